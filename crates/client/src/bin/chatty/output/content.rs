//! The keys that `--json` prints only for some kinds of message, such as polls and alerts. The HTTP
//! API uses the same keys.

use chatty_client::DetailedMessage;
use chatty_client::sanitize::rfc3339;
use chatty_protocol::types::alert::{AlertContent, acknowledgers};
use chatty_protocol::types::content::Content;
use chatty_protocol::types::message::Reaction;
use chatty_protocol::types::message_link;
use chatty_protocol::types::note::Notes;
use chatty_protocol::types::poll::Poll;
use serde_json::{Map, Value, json};

/// Returns the keys that apply to a message. For ordinary text, there are usually none.
pub(super) fn keys(message: &DetailedMessage) -> Map<String, Value> {
    let mut object = Map::new();
    if let Some((key, value)) = content_entry(message) {
        object.insert(key.to_owned(), value);
    }
    if let Some(page) = &message.notes.preview {
        object.insert("preview".to_owned(), json!(page));
    }

    // The user groups that the message mentions. An entry without a name stands for a single user.
    let names = message.attention.groups.iter().map(|group| &group.name);
    let groups: Vec<&String> = names.filter(|name| !name.is_empty()).collect();
    if !groups.is_empty() {
        object.insert("groups".to_owned(), json!(groups));
    }

    let buttons: Vec<&String> = message.buttons.iter().map(|button| &button.label).collect();
    if !buttons.is_empty() {
        object.insert("buttons".to_owned(), json!(buttons));
    }
    object
}

/// The key and value that describe a message that is not ordinary text.
fn content_entry(message: &DetailedMessage) -> Option<(&'static str, Value)> {
    match message.content() {
        Content::Text(_) => None,
        Content::Poll(poll) => Some(("poll", poll_object(&poll, &message.notes))),
        Content::Forward { original, comment } => {
            let object = json!({
                "link": message_link::format(original),
                "mid": original.mid.to_string(),
                "author": original.account.to_string(),
                "comment": comment,
            });
            Some(("forward", object))
        }
        Content::Call => Some(("call", true.into())),
        Content::Alert { .. } => {
            let alert = message.alert.as_ref()?;
            Some(("alert", alert_object(alert, &message.reactions)))
        }
    }
}

/// Describes an alert. `reactions` are those to its message.
pub(super) fn alert_object(alert: &AlertContent, reactions: &[Reaction]) -> Value {
    let report = &alert.report;
    let labels = report.labels.iter().map(|label| (label.name.clone(), label.value.clone()));
    json!({
        "state": alert.state(reactions).as_str(),
        "title": report.title,
        "description": report.description,
        "labels": Value::from_iter(labels),
        "source": report.source,
        "runbook": report.runbook,
        "started": report.started_ms.map(rfc3339),
        "resolved": report.resolved_ms.map(rfc3339),
        "group": alert.group,
        "unpaged": alert.is_unpaged,
        "acknowledged_by": Vec::from_iter(acknowledgers(reactions).map(|(_, nick)| nick)),
    })
}

fn poll_object(poll: &Poll<'_>, notes: &Notes) -> Value {
    let options = poll.options.iter().enumerate().map(|(nth, text)| {
        let votes = notes.votes.get(nth);
        let nicks: Vec<_> =
            votes.iter().flat_map(|votes| &votes.users).map(|(_, nick)| nick).collect();
        json!({ "text": text, "votes": votes.map_or(0, |votes| votes.count()), "nicks": nicks })
    });
    json!({
        "question": poll.question,
        "multiple": poll.is_multiple,
        "closed": notes.is_closed,
        "voters": notes.voters,
        "options": Vec::from_iter(options),
    })
}
