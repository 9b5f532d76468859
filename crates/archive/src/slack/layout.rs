//! Flattens a message's blocks and attachments to lines of text. Images become links, and controls
//! that are not links are left out.

use serde_json::Value;

use super::mrkdwn::{Converter, link, plain, quote, unescape};
use super::{emoji, first_text, list, text};

/// Joins the parts that are not blank.
fn join(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    let parts: Vec<String> = parts.into_iter().filter(|part| !part.trim().is_empty()).collect();
    parts.iter().map(|part| part.trim_end()).collect::<Vec<_>>().join(separator)
}

/// Puts marks around a text, inside its outer spaces.
fn marked(text: &str, mark: &str) -> String {
    let inner = text.trim();
    if inner.is_empty() || inner.contains('\n') || inner.contains(mark) {
        return text.to_owned();
    }
    text.replacen(inner, &format!("{mark}{inner}{mark}"), 1)
}

/// The sign for an attachment's colour, which is often all that says whether something failed.
fn status_sign(colour: &str) -> Option<&'static str> {
    let rgb = u32::from_str_radix(colour.trim_start_matches('#'), 16).unwrap_or(0);
    match (colour, rgb.to_be_bytes()) {
        ("danger", _) | (_, [0, 0xa0..=0xff, ..0x60, ..0x60]) => Some("❌"),
        ("warning", _) => Some("⚠️"),
        ("good", _) | (_, [0, ..0x60, 0xa0..=0xff, ..0x90]) => Some("✅"),
        _ => None,
    }
}

impl Converter<'_> {
    pub(super) fn message(&mut self, message: &Value) -> String {
        let blocks = list(message, "blocks");
        // What people type is in both places. Otherwise `text` is only the fallback for the blocks.
        let is_typed = blocks.iter().all(|block| text(block, "type") == "rich_text");
        let mut body = if is_typed { self.main_text(message) } else { String::new() };
        if body.trim().is_empty() {
            body = self.elements(message, "blocks", "\n");
        }
        if body.trim().is_empty() {
            body = self.main_text(message);
        }
        let attachments = list(message, "attachments").iter().map(|it| self.attachment(it));
        join([body].into_iter().chain(attachments), "\n")
    }

    fn main_text(&mut self, message: &Value) -> String {
        if message["mrkdwn"] == false {
            plain(text(message, "text"))
        } else {
            self.field(message, "text")
        }
    }

    fn attachment(&mut self, attachment: &Value) -> String {
        let is_shared = attachment["is_share"] == true;
        if !is_shared && !first_text(attachment, &["from_url", "original_url"]).is_empty() {
            self.has_preview = true;
            return String::new();
        }
        let title = self.field(attachment, "title");
        let mut lines = vec![
            self.field(attachment, "pretext"),
            link(text(attachment, "author_name"), text(attachment, "author_link")),
            match text(attachment, "title_link") {
                _ if title.is_empty() => title,
                // A link can't contain another.
                url if url.is_empty() || title.contains("://") => {
                    join([marked(&title, "**"), link("", url)], " ")
                }
                url => marked(&link(&title, url), "**"),
            },
            self.field(attachment, "text"),
        ];
        for field in list(attachment, "fields") {
            let (name, value) = (self.field(field, "title"), self.field(field, "value"));
            let name = if name.is_empty() { name } else { marked(&format!("{name}:"), "**") };
            lines.push(join([name, value], " "));
        }
        lines.push(self.elements(attachment, "blocks", "\n"));
        if lines.iter().all(|line| line.trim().is_empty()) {
            lines.push(self.field(attachment, "fallback"));
        }
        lines.push(link("", text(attachment, "image_url")));
        lines.push(self.elements(attachment, "actions", " · "));
        lines.push(self.field(attachment, "footer"));
        let mut lines = join(lines, "\n");
        if let Some(sign) = status_sign(text(attachment, "color")).filter(|_| !lines.is_empty()) {
            // Quotes, lists and code blocks must start their line.
            let is_block = ["> ", "- ", "1. ", "```"].iter().any(|mark| lines.starts_with(mark));
            lines = format!("{sign}{}{lines}", if is_block { '\n' } else { ' ' });
        }
        if is_shared { quote(&lines) } else { lines }
    }

    fn field(&mut self, object: &Value, key: &str) -> String {
        self.element(&object[key])
    }

    fn elements(&mut self, object: &Value, key: &str, separator: &str) -> String {
        join(list(object, key).iter().map(|element| self.element(element)), separator)
    }

    /// A block, an element of one, or a plain value.
    fn element(&mut self, element: &Value) -> String {
        match element {
            Value::String(text) => return self.mrkdwn(text),
            Value::Number(_) | Value::Bool(_) => return element.to_string(),
            Value::Null | Value::Array(_) => return String::new(),
            Value::Object(_) => {}
        }
        match text(element, "type") {
            "header" => marked(&self.field(element, "text"), "**"),
            "markdown" => text(element, "text").to_owned(),
            "plain_text" | "raw_text" if element["text"].is_string() => {
                plain(text(element, "text"))
            }
            "table" => {
                let rows = list(element, "rows").iter().filter_map(Value::as_array);
                join(
                    rows.map(|row| {
                        Vec::from_iter(row.iter().map(|cell| self.element(cell))).join(" | ")
                    }),
                    "\n",
                )
            }
            "section" => {
                let text = self.field(element, "text");
                let fields = self.elements(element, "fields", "\n");
                join([text, fields, self.field(element, "accessory")], "\n")
            }
            "context" | "actions" => self.elements(element, "elements", " · "),
            "image" => link(text(element, "alt_text"), text(element, "image_url")),
            "video" => link(
                &self.field(element, "title"),
                first_text(element, &["title_url", "video_url"]),
            ),
            "button" if text(element, "url").is_empty() => String::new(),
            "button" => link(&self.field(element, "text"), text(element, "url")),
            "rich_text" => self.elements(element, "elements", "\n"),
            "rich_text_section" => self.spans(element),
            "rich_text_quote" => quote(&self.spans(element)),
            "rich_text_preformatted" => format!("```\n{}\n```", self.spans(element)),
            "rich_text_list" => {
                let is_ordered = text(element, "style") == "ordered";
                let items = (1..).zip(list(element, "elements")).map(|(number, item): (u32, _)| {
                    let mark = if is_ordered { format!("{number}.") } else { "-".to_owned() };
                    format!("{mark} {}", self.spans(item))
                });
                join(items, "\n")
            }
            _ => self.field(element, "text"),
        }
    }

    /// The elements of a paragraph of rich text.
    fn spans(&mut self, paragraph: &Value) -> String {
        const STYLES: [(&str, &str); 4] =
            [("code", "`"), ("italic", "_"), ("bold", "**"), ("strike", "~~")];
        let span = |span: &Value| {
            let plain = match text(span, "type") {
                "link" => link(text(span, "text"), text(span, "url")),
                "user" => self.user(text(span, "user_id"), ""),
                "channel" => self.channel(text(span, "channel_id"), ""),
                "broadcast" => format!("@{}", text(span, "range")),
                "emoji" => {
                    let name = text(span, "name");
                    emoji::by_name(name).map_or_else(|| format!(":{name}:"), str::to_owned)
                }
                _ => first_text(span, &["text", "fallback"]).to_owned(),
            };
            let styles = STYLES.into_iter().filter(|(style, _)| span["style"][style] == true);
            styles.fold(plain, |text, (_, mark)| marked(&text, mark))
        };
        list(paragraph, "elements").iter().map(span).collect()
    }
}

/// A line for a file, which an export names but doesn't contain. Its `url_private` is not used,
/// because it carries a token that opens all of the workspace's files.
pub(super) fn file_line(file: &Value) -> String {
    let name = unescape(first_text(file, &["name", "title"]));
    let name = if name.is_empty() { "a file that is no longer available" } else { &name };
    format!("📎 {}", link(name, text(file, "permalink")))
}
