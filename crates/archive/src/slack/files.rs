//! Describes the files of a Slack message in Markdown: links, previews and captions.

use serde_json::Value;

use super::layout::join;
use super::mrkdwn::{link, quote, unescape};
use super::{first_text, is_within, list, text};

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

/// A line that links to a file. An address on Slack's file hosts is never used, because it carries
/// a token that opens all of the workspace's files.
pub(super) fn file_line(file: &Value) -> String {
    let name = file_name(file);
    let name = match (name.as_str(), text(file, "mode")) {
        ("", "tombstone") => "a file that was deleted",
        ("", "hidden_by_limit") => "a file that Slack's free plan hides",
        ("", _) => "a file that is no longer available",
        (name, _) => name,
    };

    let url = first_text(file, &["external_url", "url_private"]);
    let may_have_token = url.contains("=xox") || url.contains("//files.slack");
    let is_outside_slack = is_external(file) && url.contains("://") && !may_have_token;
    let target = if is_outside_slack { url } else { text(file, "permalink") };
    format!("📎 {}", link(name, target))
}

/// What the export has of a snippet or a post, which stands in for the file.
pub(super) fn preview(file: &Value) -> String {
    let whole = text(file, "plain_text");
    let start = text(file, "preview");
    let content = if whole.is_empty() { start } else { whole }.replace("\r\n", "\n");
    if content.trim().is_empty() || file["mode"] == "email" {
        return String::new();
    }

    let has_more = file["preview_is_truncated"] == true || file["lines_more"].as_u64() > Some(0);
    let ellipsis = if has_more && whole.is_empty() { "\n…" } else { "" };
    let content = format!("{}{ellipsis}", content.trim_end());
    if content.contains("```") { quote(&content) } else { format!("```\n{content}\n```") }
}

/// What Slack shows beside a file: its title and description, a clip's transcript, or an email.
pub(super) fn caption(file: &Value, message: &str) -> String {
    let name = file_name(file);
    let titles = [first_text(file, &["subject", "title"]), text(file, "alt_txt")].map(unescape);
    let titles =
        titles.into_iter().filter(|title| !is_within(title, &name) && !message.contains(title));
    let quoted = match text(file, "mode") {
        "email" => email(file),
        _ => text(&file["transcription"]["preview"], "content").to_owned(),
    };
    join(titles.chain([quote(&quoted)]), "\n")
}

/// An email as text: its headers, and then its body.
fn email(file: &Value) -> String {
    let headers = [("From", "from"), ("To", "to"), ("Cc", "cc"), ("Attachments", "attachments")];
    let mut lines = Vec::new();
    for (label, key) in headers {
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
