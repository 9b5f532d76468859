//! Streams, which are messages that an app writes piece by piece, and the status that an app shows meanwhile.
//!
//! Each piece is an edit that doesn't mark the message as edited. A message counts as complete once it has a layout or
//! buttons.

use chatty_core::chat::features::apps::{LABEL_BYTES_MAX, SetAppStatus};
use serde_json::{Value, json};

use super::super::call::Call;
use super::chat::{self, Subject};
use super::content::Content;
use super::ids::find_channel;
use super::{Arguments, Outcome, SlackError, objects};

/// The text of a stream that has none yet.
const WAITING: &str = "…";

/// Returns `text` followed by the Markdown that a call adds. A task only gets a line once it has ended, because lines are
/// never changed.
fn extended(mut text: String, arguments: &Arguments) -> String {
    text += arguments.0["markdown_text"].as_str().unwrap_or_default();
    for chunk in arguments.0["chunks"].as_array().into_iter().flatten() {
        let field = |key: &str| chunk[key].as_str().unwrap_or_default();
        let line = match (field("type"), field("status")) {
            ("markdown_text", _) => {
                text += field("text");
                continue;
            }
            ("plan_update", _) => format!("**{}**", field("title")),
            ("task_update", "complete") => format!("✓ {}", field("title")),
            ("task_update", "error") => format!("✗ {}", field("title")),
            _ => continue,
        };

        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
        text += &line;
        text.push('\n');
    }

    if text.trim().is_empty() { WAITING.into() } else { text }
}

pub(super) async fn start(call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let text = extended(String::new(), arguments);
    let content = Content::of(call, &json!({ "markdown_text": text })).await?;
    chat::post(call, conversation, &content, arguments).await
}

/// Adds a piece to a stream. The last piece ends the stream, and can have blocks.
pub(super) async fn append(call: &mut Call, arguments: &Arguments, is_last: bool) -> Outcome {
    let subject = Subject::own(call, arguments, "message_not_owned_by_app").await?;
    let details = subject.entry.event.details();
    if details.extensions.layout().is_some() || !details.buttons.is_empty() {
        return Err(SlackError::new("message_not_in_streaming_state", "that message is complete"));
    }

    let before = subject.entry.event.text().filter(|text| *text != WAITING).unwrap_or_default();
    let text = extended(before.to_owned(), arguments);
    let content = Content::of(call, &payload(&text, arguments)).await?;

    let mut edit = content.edit_of(subject.message);
    edit.extensions.set_streamed();
    if is_last && content.layout.is_none() && content.buttons.is_empty() {
        // An empty layout marks the message as complete.
        edit.extensions.set_layout(&Default::default());
    }
    subject.edit(call, edit).await?;

    if is_last {
        // A new message would end the app's status, but an edit doesn't.
        _ = call.feature(SetAppStatus::new(subject.message.room, String::new())).await;
    }

    let mut response = subject.response();
    response["message"] = objects::written(call, subject.message.mid, &content, arguments);
    Ok(content.warn(response))
}

/// The whole message as an app would post it: the text so far, followed by any blocks in the call.
fn payload(text: &str, arguments: &Arguments) -> Value {
    match arguments.0["blocks"].as_array() {
        Some(added) if !added.is_empty() => {
            let mut blocks = vec![json!({ "type": "markdown", "text": text })];
            blocks.extend_from_slice(added);
            json!({ "blocks": blocks })
        }
        _ => json!({ "markdown_text": text }),
    }
}

/// Shows what the app is doing, like a typing indicator.
pub(super) async fn set_status(call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel_id")?).await?;
    let mut status = chatty_archive::slack::plain_label(&arguments.0["status"]);
    status.truncate(status.floor_char_boundary(LABEL_BYTES_MAX));
    call.feature(SetAppStatus::new(conversation.id, status)).await?;
    Ok(json!({}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pieces_are_joined_as_they_are_and_finished_tasks_get_a_line() {
        let task = |status| json!({ "type": "task_update", "title": "Search", "status": status });
        let chunks = json!([{ "type": "markdown_text", "text": "rld**" }, task("in_progress"), task("complete")]);
        assert_eq!(
            extended("**wo".into(), &Arguments(json!({ "chunks": chunks }))),
            "**world**\n✓ Search\n"
        );
        assert_eq!(extended(String::new(), &Arguments(json!({}))), WAITING);
    }
}
