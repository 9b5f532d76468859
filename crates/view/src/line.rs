//! What an event reads like.

use chatty_core::event::{Body, Direct, Msg, Rank, Retention};
use chatty_core::id::AccountId;
use chatty_core::session::Line;
use chatty_core::types::manner::Manner;

use crate::model::{DeliveryState, EntryId, EntryKind};
use crate::timeline::Entry;

/// The entry of a line that people see in its conversation; `None` for all others.
pub(crate) fn entry(id: EntryId, line: &Line, me: Option<AccountId>) -> Option<Entry> {
    let event = &line.event;
    let besides = event.besides();
    let names_me = me.is_some_and(|me| besides.mentions.contains(&me));
    let (kind, nick, text) = match event.body()? {
        Body::Msg(Msg { nick, text }) | Body::Direct(Direct { nick, text, .. }) => {
            // As its server understood it: for older servers everything was said.
            let bare = besides.manner.unmarked(&text);
            let (manner, bare) = bare.map_or((Manner::Said, &*text), |bare| (besides.manner, bare));
            (kind(manner), nick, shown(manner, bare))
        }
        body => {
            let (nick, text) = happened(body, event.is_ban())?;
            let text = format!("{nick} {text}");
            (EntryKind::Event, nick, text)
        }
    };
    Some(Entry {
        id,
        kind,
        who: Some((event.actor, nick)),
        mid: line.identity().map(|identity| identity.mid),
        key: Some(line.key()),
        time_ms: event.wall_ms,
        text,
        state: DeliveryState::Replicated,
        names_me,
    })
}

/// The kind of a line that somebody wrote.
const fn kind(manner: Manner) -> EntryKind {
    match manner {
        Manner::Said => EntryKind::Message,
        Manner::Done => EntryKind::Emote,
        Manner::Notice => EntryKind::Notice,
    }
}

/// What somebody typed to get such a line.
pub(crate) fn written(kind: EntryKind, text: &str) -> String {
    let manner = match kind {
        EntryKind::Emote => Manner::Done,
        EntryKind::Notice => Manner::Notice,
        EntryKind::Message | EntryKind::Event | EntryKind::Info | EntryKind::Error => Manner::Said,
    };
    format!("{}{text}", manner.mark())
}

/// What is shown of a text behind its mark.
fn shown(manner: Manner, bare: &str) -> String {
    if manner == Manner::Said { bare } else { bare.trim() }.to_owned()
}

/// The same for something that I am just saying.
pub(crate) fn saying(id: EntryId, me: (AccountId, String), text: &str, time_ms: u64) -> Entry {
    let (manner, bare) = Manner::of(text);
    Entry {
        id,
        kind: kind(manner),
        who: Some(me),
        mid: None,
        key: None,
        time_ms,
        text: shown(manner, bare),
        state: DeliveryState::Sending,
        names_me: false,
    }
}

/// Something that this program says.
pub(crate) fn note(id: EntryId, kind: EntryKind, text: String, time_ms: u64) -> Entry {
    Entry {
        id,
        kind,
        who: None,
        mid: None,
        key: None,
        time_ms,
        text,
        state: DeliveryState::Replicated,
        names_me: false,
    }
}

/// Who did something, and what he did, in words that follow his name.
fn happened(body: Body, is_ban: bool) -> Option<(String, String)> {
    Some(match body {
        Body::Join(body) => (body.nick, "joined".into()),
        Body::Leave(body) => (body.nick, "left".into()),
        Body::Kick(body) => {
            let why =
                if body.reason.is_empty() { String::new() } else { format!(": {}", body.reason) };
            let whom = body.account_nick;
            (
                body.nick,
                if is_ban { format!("banned {whom}{why}") } else { format!("removed {whom}{why}") },
            )
        }
        Body::Role(body) => {
            let what = match body.role {
                Rank::Member => "is no longer a moderator",
                Rank::Op | Rank::Founder => "is now a moderator",
            };
            (body.nick, format!("changed a role: {} {what}", body.account_nick))
        }
        Body::Topic(body) if body.text.is_empty() => (body.nick, "cleared the topic".into()),
        Body::Topic(body) => (body.nick, format!("set the topic: {}", body.text)),
        Body::Keep(body) => (body.nick, format!("set message retention: {}", kept(body.keep))),
        Body::Nick(body) if body.before.is_empty() => return None,
        Body::Nick(body) => (body.before, format!("is now known as {}", body.nick)),
        Body::Boot(_)
        | Body::Msg(_)
        | Body::Direct(_)
        | Body::RoomCreate(_)
        | Body::Mark(_)
        | Body::Floor(_) => return None,
    })
}

/// How long messages are kept, in words.
pub(crate) fn kept(keep: Retention) -> String {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let days = (keep.age_ms > 0).then(|| match keep.age_ms.div_ceil(DAY_MS) {
        1 => "a day".to_owned(),
        days => format!("{days} days"),
    });
    let messages = (keep.messages > 0).then(|| format!("the last {} messages", keep.messages));
    match (days, messages) {
        (None, None) => "forever".into(),
        (Some(one), None) | (None, Some(one)) => one,
        (Some(days), Some(messages)) => format!("{days}, and {messages}"),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use chatty_core::event::{Besides, Event};
    use chatty_core::id::{Mid, Origin, RoomId};
    use chatty_core::time::Hlc;

    use super::*;

    #[test]
    fn a_line_is_shown_as_the_server_that_took_it_understood_it() {
        let shown = |text: &str, manner| {
            let body = Body::Msg(Msg { nick: "ann".into(), text: text.into() });
            let besides = Besides { manner, ..Besides::default() }.encode();
            let event = Event {
                seq: 1,
                hlc: Hlc::at_ms(5),
                wall_ms: 5,
                room: RoomId::new(1),
                actor: AccountId::new(2),
                mid: Mid::new(3),
                kind: body.kind(),
                body: [body.encode(), besides].concat(),
            };
            let line = Line { origin: Origin::new(9), event: Arc::new(event) };
            let entry = entry(EntryId(1), &line, None).unwrap();
            (entry.kind, entry.text)
        };
        let waves = "/me waves".to_owned();
        assert_eq!(shown(&waves, Manner::Done), (EntryKind::Emote, "waves".into()));
        assert_eq!(shown("/notice stored", Manner::Notice), (EntryKind::Notice, "stored".into()));
        // An older server took no notice of such marks.
        assert_eq!(shown(&waves, Manner::Said), (EntryKind::Message, waves.clone()));
        assert_eq!(shown("waves", Manner::Done), (EntryKind::Message, "waves".into()));
    }
}
