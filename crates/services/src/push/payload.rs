//! The notification that the web app's service worker shows.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chatty_core::event::Identity;
use chatty_core::id::{Mid, RoomId};
use chatty_core::types::push::Occasion;
use chatty_core::types::push::{Push, Subscription};
use chatty_core::types::translatable::{Arg, Text};

/// A topic has at most 32 characters (RFC 8030, section 5.4).
const TOPIC_BYTES: usize = 24;

/// A text as the service worker translates it.
fn coded(text: &Text) -> serde_json::Value {
    let Some(code) = text.code() else { return text.to_string().into() };
    let args = text.args().iter().map(|(name, value)| match value {
        Arg::Bytes(bytes) => (name.clone(), serde_json::json!({ "bytes": bytes })),
        other => (name.clone(), other.to_string().into()),
    });
    serde_json::json!({ "code": code, "args": serde_json::Map::from_iter(args) })
}

/// The plaintext of a push.
pub(super) fn json(push: &Push, includes_text: bool) -> Vec<u8> {
    if push.is_test {
        return serde_json::json!({ "test": push.text }).to_string().into_bytes();
    }
    let Identity { room, account, mid } = push.message;

    // The open app uses the same title and tag, so that one notification replaces the other.
    let (title, tag) = match &push.room {
        Some(name) => (format!("{} in {name}", push.author), format!("#{room}")),
        None => (push.author.clone(), format!("@{account}")),
    };
    let body = if includes_text { &push.summary } else { "New message" };
    let link = format!("message/{room}/{account}/{mid}");
    let mut payload = serde_json::json!({
        "title": title, "body": body, "tag": tag, "link": link, "time_ms": push.time_ms,
    });

    // The service worker translates the fixed words.
    if let Some(room) = &push.room {
        let args = serde_json::json!({ "author": coded(&push.author_label), "room": room });
        payload["title_text"] = serde_json::json!({ "code": "push-title", "args": args });
    } else if push.author_label.code().is_some() {
        payload["title_text"] = coded(&push.author_label);
    }

    if !includes_text {
        payload["body_text"] = serde_json::json!({ "code": "push-hidden-text" });
    } else if push.summary.code().is_some() {
        payload["body_text"] = coded(&push.summary);
    }

    if push.is_call {
        payload["body_text"] = serde_json::json!({ "code": "push-call" });
        payload["call"] = true.into();
    }

    if let Some(occasion) = push.occasion {
        let (code, english) = if occasion == Occasion::Reminder {
            ("push-reminder", "Reminder")
        } else {
            ("push-not-sent", "Your scheduled message was not sent")
        };
        payload["title"] = english.into();
        payload["title_text"] = serde_json::json!({ "code": code });
        payload["call"] = false.into();
        if occasion == Occasion::NotSent {
            payload["link"] = "/?saved=scheduled".into();
        }
    }

    if let Some(round) = push.urgent_round {
        payload["urgent"] = true.into();
        payload["round"] = round.into();
    }
    payload.to_string().into_bytes()
}

/// The topic under which the push service keeps only a conversation's latest push. It differs for
/// each subscription, so that the service can't tell who shares a room. An urgent
/// message or a plan has its own, so that no ordinary one replaces it.
pub(super) fn topic(
    subscription: &Subscription,
    room: RoomId,
    urgent: Option<Mid>,
) -> Option<String> {
    let mut hasher = blake3::Hasher::new_derive_key("chatty push topic");
    hasher.update(&subscription.auth).update(&room.to_bytes());
    if let Some(mid) = urgent {
        hasher.update(&mid.to_bytes());
    }
    // Google throttles pushes that have a topic.
    (!subscription.is_at_google())
        .then(|| URL_SAFE_NO_PAD.encode(&hasher.finalize().as_bytes()[..TOPIC_BYTES]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn google_gets_no_topic() {
        let has_topic = |host| {
            topic(
                &Subscription::new(format!("https://{host}/1"), vec![4; 65], vec![0; 16]),
                RoomId::public("tea"),
                None,
            )
            .is_some()
        };
        assert_eq!(
            ["fcm.googleapis.com", "jmt17.google.com", "web.push.apple.com"].map(has_topic),
            [false, false, true]
        );
    }
}
