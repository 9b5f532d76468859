//! Reads and sets a room's topic.
//!
//! [`Topic`] sets the text, or only asks for it, and responds with the text either way. The topic's
//! register doesn't record who set it. A client that wants the author and the time sends
//! [`TopicLine`], which reads the event that set the topic from the disk. That event's body is an
//! [`event::Topic`].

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
        let topic_event_key = context.state().winner(&RegisterKey::Topic(self.room));
        match topic_event_key {
            // The event is not a message, so it is read from its log and not from the timeline.
            Some(key) => context.read_event(room, key),
            // No topic was ever set. Reading no entries responds with an empty page.
            None => context.read_entries(room, Vec::new()),
        }
        Ok(())
    }
}

/// Writes a room's topic, unless that is redundant. `permit` names the room, and proves that the
/// requester's permission was checked.
fn set_topic(
    context: &mut RequestContext<'_>,
    permit: Writable,
    text: &str,
) -> Result<(), Refusal> {
    let room = permit.room();
    // Until this server has caught up with what the requester saw elsewhere, it can't tell whether
    // the write is redundant.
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

        // The state only includes a new topic once it is on the disk, so the response takes that
        // from the request.
        let current = context.state().topic(room);
        let topic = self.text.as_deref().unwrap_or(current).to_string();
        let name = context.state().name(room).unwrap_or(&self.room).to_string();
        context.answer(Item::TopicIs(TopicIs { request: self.request, room: name, topic }));
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // Don't set the topic again. Respond with the current one, which someone may have changed.
        Self { text: None, ..self.clone() }.execute(context)
    }
}

/// Runs after a topic is on the disk. Erases the topic if its room is already deleted.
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
        let topic_event = Event {
            seq: 1,
            hlc: Hlc::default(),
            wall_ms: 77,
            room: RoomId::new(1),
            actor: AccountId::new(1),
            mid: Mid::new(1),
            kind: body.kind(),
            body: body.encode(),
        };
        let page = [Line { origin: Origin::new(1), event: Arc::new(topic_event) }];
        let found = ["milk", "tea"].map(|topic| TopicLine::read(&page, topic));
        assert_eq!(found, [Some(("ann".to_string(), 77)), None]);
    }
}
