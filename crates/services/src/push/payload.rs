//! The notification that the web app's service worker shows.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chatty_core::event::Identity;
use chatty_core::id::{Mid, RoomId};
use chatty_core::types::push::Occasion;
use chatty_core::types::push::{Push, Subscription};

/// The maximum number of characters of a message that a notification shows.
const BODY_CHARS_MAX: usize = 200;
/// A topic has at most 32 characters (RFC 8030, section 5.4).
const TOPIC_BYTES: usize = 24;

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
    let body = match push.text.char_indices().nth(BODY_CHARS_MAX) {
        _ if !includes_text => "New message".to_owned(),
        Some((end, _)) => format!("{}…", &push.text[..end]),
        None => push.text.clone(),
    };
    let link = format!("message/{room}/{account}/{mid}");
    let mut payload = serde_json::json!({
        "title": title, "body": body, "tag": tag, "link": link, "time_ms": push.time_ms,
    });
    // The service worker translates the fixed words.
    if let Some(room) = &push.room {
        let args = serde_json::json!({ "author": push.author, "room": room });
        payload["title_text"] = serde_json::json!({ "code": "push-title", "args": args });
    }
    if !includes_text {
        payload["body_text"] = serde_json::json!({ "code": "push-hidden-text" });
    } else if let Some(file) = push.file.as_ref().filter(|it| body.starts_with(&it.text_with(""))) {
        let args = serde_json::json!({
            "name": file.name, "size": { "bytes": file.size }, "caption": file.caption(&body),
        });
        payload["body_text"] = serde_json::json!({ "code": "push-file", "args": args });
    }
    if chatty_core::types::call::is_announcement(&push.text, room) {
        payload["body_text"] = serde_json::json!({ "code": "push-call" });
        payload["call"] = true.into();
    }
    if let Some(occasion) = push.occasion {
        let (code, english) = if occasion == Occasion::Reminder {
            ("push-reminder", "Reminder")
        } else {
            ("push-not-sent", "Your scheduled message was not sent")
        };
        (payload["title"], payload["title_text"]) =
            (english.into(), serde_json::json!({ "code": code }));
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
