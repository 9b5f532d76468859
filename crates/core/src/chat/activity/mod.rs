//! Activity.

pub(crate) mod requests {
    use crate::chat::features::timeline::{activity::*, flags::*};
    use crate::chat::features::{Refusal, RequestContext};
    use crate::types::{id::RoomId, time::Key};
    type Outcome = Result<(), Refusal>;
    pub(crate) fn list(_: &mut RequestContext<'_>, _: &ListActivity) {}
    pub(crate) fn get_threads(c: &mut RequestContext<'_>, _: &GetThreads) -> Outcome {
        c.done();
        Ok(())
    }
    pub(crate) fn set_flags(c: &mut RequestContext<'_>, _: &SetFlags) -> Outcome {
        c.done();
        Ok(())
    }
    pub(crate) fn mark_all_read(c: &mut RequestContext<'_>, _: MarkAllRead) -> Outcome {
        c.done();
        Ok(())
    }
    pub(crate) fn mark_position(c: &mut RequestContext<'_>, s: &[(RoomId, Key)]) -> Outcome {
        c.mark(s)?;
        c.done();
        Ok(())
    }
}
pub(crate) mod watchers {
    pub(crate) fn watch(c: &mut crate::chat::features::RequestContext<'_>) {
        c.done();
    }
}
