//! Describes the files of a Slack message in Markdown, for imports and for flattened blocks.
//!
//! A message has a JSON object for each file, whose `mode` says what kind of file it is, such as
//! `email`, `external` or `tombstone` (deleted). Three texts can be made from that object:
//!
//! - The [`caption`] is what Slack shows beside the file.
//! - The [`file_line`] links to the file, and stands in for it if its bytes are missing.
//! - The [`preview`] follows that line, if the object has some of the file's text.

use serde_json::Value;

use super::layout::join;
use super::mrkdwn::{link, quote, unescape};
use super::{first_text, is_within, list, text};

/// A file's name, or else its title. Empty if it has neither.
pub(super) fn file_name(file: &Value) -> String {
    unescape(first_text(file, &["name", "title"]))
}

/// Whether a file is a document of another service, such as Google Drive.
pub(super) fn is_external(file: &Value) -> bool {
    file["is_external"] == true || file["mode"] == "external"
}

/// The URL to download, or `None` if `url` is empty or is a path in the export.
pub(super) fn download_url(url: &str) -> Option<String> {
    url.contains("://").then(|| url.to_owned())
}

/// A line such as `📎 [plan.txt](URL)`, which links to the file's page in Slack, or to the document
/// of another service. An address on Slack's file hosts is never used, because it carries a token
/// that opens all of the workspace's files.
pub(super) fn file_line(file: &Value) -> String {
    let name = file_name(file);
    let name = match (name.as_str(), text(file, "mode")) {
        ("", "tombstone") => "a file that was deleted",
        ("", "hidden_by_limit") => "a file that Slack's free plan hides",
        ("", _) => "a file that is no longer available",
        (name, _) => name,
    };

    let url = first_text(file, &["external_url", "url_private"]);
    // Slack's tokens start with `xox`.
    let may_have_token = url.contains("=xox") || url.contains("//files.slack");
    let is_outside_slack = is_external(file) && url.contains("://") && !may_have_token;
    let target = if is_outside_slack { url } else { text(file, "permalink") };
    format!("📎 {}", link(name, target))
}

/// The text of a snippet or a post as a code block, as far as the file's object has it. Empty for
/// other files, and for an email, whose text is in its [`caption`].
pub(super) fn preview(file: &Value) -> String {
    let whole = text(file, "plain_text");
    let content = if whole.is_empty() { text(file, "preview") } else { whole };
    let content = content.replace("\r\n", "\n");
    if content.trim().is_empty() || file["mode"] == "email" {
        return String::new();
    }

    let has_more_lines = file["lines_more"].as_u64().is_some_and(|lines| lines > 0);
    let is_truncated = whole.is_empty() && (file["preview_is_truncated"] == true || has_more_lines);
    let ellipsis = if is_truncated { "\n…" } else { "" };
    let content = format!("{}{ellipsis}", content.trim_end());

    // Three backticks would end a code block early, so such a text becomes a quote.
    if content.contains("```") { quote(&content) } else { format!("```\n{content}\n```") }
}

/// What Slack shows beside a file: its title and description, and then a quote of an email or of a
/// clip's transcript. A title or description is left out if the file's name or `message_text`
/// already contains it.
pub(super) fn caption(file: &Value, message_text: &str) -> String {
    let name = file_name(file);
    let title = unescape(first_text(file, &["subject", "title"]));
    let description = unescape(text(file, "alt_txt"));
    let new_lines = [title, description]
        .into_iter()
        .filter(|line| !is_within(line, &name) && !message_text.contains(line));

    let quoted = match text(file, "mode") {
        "email" => email(file),
        _ => text(&file["transcription"]["preview"], "content").to_owned(),
    };
    join(new_lines.chain([quote(&quoted)]), "\n")
}

/// An email as text: its headers, and then its body.
fn email(file: &Value) -> String {
    let headers = [("From", "from"), ("To", "to"), ("Cc", "cc"), ("Attachments", "attachments")];
    let mut lines = Vec::new();
    for (label, key) in headers {
        // An item is a person, as originally written or by their address, or an attached file.
        let items = list(file, key).iter();
        let values = items.map(|item| first_text(item, &["original", "address", "filename"]));
        let values = join(values.map(str::to_owned), ", ");
        if !values.is_empty() {
            lines.push(format!("{label}: {values}"));
        }
    }

    lines.push(first_text(file, &["plain_text", "preview_plain_text"]).to_owned());
    join(lines, "\n")
}
