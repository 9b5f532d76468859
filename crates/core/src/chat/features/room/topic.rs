//! Reading and setting a room's topic. [`Topic`] deals with its text, and [`TopicLine`] fetches the
//! event that set it, which gives the author and the time.

pub use chatty_protocol::features::room::topic::{Topic, TopicLine};

use crate::chat::access::{Permission, Scope};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::Writable;
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::store::register::RegisterKey;
use crate::types::event;
use crate::types::event::Body;
use crate::wire::session::{Item, TOPIC_BYTES_MAX, TopicIs};

impl FeatureHandler for TopicLine {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.readable(self.room)?;
        match context.state().winner(&RegisterKey::Topic(self.room)) {
            // The event is not a message, so it can't be read from a timeline.
            Some(set) => context.read_event(room, set),
            None => context.read_entries(room, Vec::new()),
        }
        Ok(())
    }
}

fn set_topic(
    context: &mut RequestContext<'_>,
    permit: Writable,
    text: &str,
) -> Result<(), Refusal> {
    let room = permit.room();
    if context.state().topic(room) == text && context.is_caught_up() {
        return Ok(());
    }
    let body = Body::Topic(event::Topic { nick: context.nick(), text: text.to_owned() });
    context.write(RegisterKey::Topic(room), room, &body)
}

impl FeatureHandler for Topic {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT.and(Scope::Bot), Needs::Permit(Permission::SetTopic), Audit::None);
    const COST: u64 = cost::WRITE;

    fn cost(&self) -> u64 {
        if self.text.is_some() { Self::COST } else { cost::LOOKUP }
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        let topic = self.text.as_deref().map(|text| TextField {
            what: "topic",
            text,
            max: TOPIC_BYTES_MAX,
        });
        topic.into_iter().chain([TextField::name(&self.room)]).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.authorize_named(&self.room, Permission::Read)?;
        if let Some(text) = &self.text {
            let permit = context.room_to_write(&self.room, Permission::SetTopic)?;
            set_topic(context, permit, text)?;
        }

        let current = context.state().topic(room);
        let topic = self.text.as_deref().unwrap_or(current).to_string();
        let name = context.state().name(room).unwrap_or(&self.room).to_string();
        context.answer(Item::TopicIs(TopicIs { request: self.request, room: name, topic }));
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // Answer with the current topic, which someone may have changed since.
        Self { text: None, ..self.clone() }.execute(context)
    }
}

/// Erases the topic of a room that is deleted.
pub(crate) fn changed(context: &mut CommitContext<'_, event::Topic>) {
    context.erase_if_room_is_deleted();
}

#[cfg(test)]
mod tests {
    use crate::types::id::RoomId;
    use crate::wire::session::Line;
    use std::sync::Arc;

    use super::*;
    use crate::types::event::Event;
    use crate::types::id::{AccountId, Mid, Origin};
    use crate::types::time::Hlc;

    #[test]
    fn topic_event_gives_author_and_time_of_current_topic() {
        let body = Body::Topic(event::Topic { nick: "ann".into(), text: "milk".into() });
        let set = Event {
            seq: 1,
            hlc: Hlc::default(),
            wall_ms: 77,
            room: RoomId::new(1),
            actor: AccountId::new(1),
            mid: Mid::new(1),
            kind: body.kind(),
            body: body.encode(),
        };
        let page = [Line { origin: Origin::new(1), event: Arc::new(set) }];
        let found = ["milk", "tea"].map(|topic| TopicLine::read(&page, topic));
        assert_eq!(found, [Some(("ann".to_string(), 77)), None]);
    }
}
