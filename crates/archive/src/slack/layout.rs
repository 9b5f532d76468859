//! Flattens a message's blocks and attachments to lines of text. Images become links, and controls
//! that are not links are left out, with a note.

use serde_json::Value;

use super::files::file_line;
use super::mrkdwn::{Converter, link, quote};
use super::rich_text::has_unclear_styles;
use super::{first_text, is_within, letters, list, text};
use crate::markdown::simplify;

pub(super) const UNKNOWN_ELEMENT: &str = "block or element without text left out";
const CONTROL: &str = "app's button, menu or input field left out";
/// How the types of interactive elements end.
const CONTROL_SUFFIXES: [&str; 6] = ["button", "buttons", "select", "picker", "_input", "overflow"];
/// Slack's limit for a group of checkboxes.
const OPTIONS_MAX: usize = 10;
/// Shorter rows of a table are filled up to at most this many cells.
const PADDED_COLUMNS_MAX: usize = 32;
/// The fields in which cards, tasks and blocks of unknown types have their content.
const CONTENT_KEYS: [&str; 16] = [
    "title",
    "subtitle",
    "label",
    "hero_image",
    "text",
    "body",
    "description",
    "details",
    "output",
    "fields",
    "elements",
    "blocks",
    "child_blocks",
    "tasks",
    "sources",
    "actions",
];

/// Joins the parts that are not blank.
pub(super) fn join(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    let parts: Vec<String> = parts.into_iter().filter(|part| !part.trim().is_empty()).collect();
    parts.iter().map(|part| part.trim_end()).collect::<Vec<_>>().join(separator)
}

/// Puts marks around a text, inside its outer spaces.
pub(super) fn marked(text: &str, mark: &str) -> String {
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
        let mut typed = letters(text(message, "text"));
        let is_typed = blocks.iter().all(|block| {
            text(block, "type") == "rich_text" && self.is_repeated_in(block, &mut typed)
        });
        let is_typed = is_typed && !blocks.iter().any(has_unclear_styles);
        let mut body = if is_typed { self.main_text(message) } else { String::new() };
        if body.trim().is_empty() {
            body = self.field(message, "blocks");
        }

        if body.trim().is_empty() {
            body = self.main_text(message);
        } else if self.notes.contains(UNKNOWN_ELEMENT) {
            // The fallback may describe what the blocks couldn't show.
            let fallback = self.main_text(message);
            if is_within(&body, &fallback) {
                body = fallback;
            } else if !is_within(&fallback, &body) {
                body = join([body, fallback], "\n");
            }
        }

        // Without a text, a preview is all that the message says.
        let keeps_previews = body.trim().is_empty();
        let attachments = list(message, "attachments")
            .iter()
            .map(|attachment| self.attachment(attachment, keeps_previews));
        join([body].into_iter().chain(attachments), "\n")
    }

    pub(super) fn main_text(&mut self, message: &Value) -> String {
        if message["mrkdwn"] == false {
            self.plain(text(message, "text"))
        } else {
            self.field(message, "text")
        }
    }

    pub(super) fn attachment(&mut self, attachment: &Value, keeps_preview: bool) -> String {
        let is_shared = attachment["is_share"] == true || attachment["is_msg_unfurl"] == true;
        let address = first_text(attachment, &["from_url", "original_url", "app_unfurl_url"]);
        let is_preview = !is_shared && (attachment["is_app_unfurl"] == true || !address.is_empty());
        if is_preview && !keeps_preview {
            return self.leave_out("link preview left out");
        }

        let title = self.field(attachment, "title");
        let mut lines = vec![
            self.field(attachment, "pretext"),
            link(text(attachment, "author_name"), text(attachment, "author_link")),
            match text(attachment, "title_link") {
                url if title.is_empty() => link("", url),
                // A link can't contain another.
                url if url.is_empty() || title.contains("://") => {
                    join([marked(&title, "**"), link("", url)], " ")
                }
                url => marked(&link(&title, url), "**"),
            },
            self.field(attachment, "text"),
        ];

        if text(attachment, "text").is_empty() {
            let shared = list(attachment, "message_blocks").iter();
            lines.extend(shared.map(|share| self.field(&share["message"], "blocks")));
        }

        for file in list(attachment, "files") {
            self.notes.insert("file of a forwarded message only linked");
            lines.push(file_line(file));
        }
        if !text(attachment, "thumb_url").is_empty() {
            self.notes.insert("attachment's thumbnail left out");
        }

        for field in list(attachment, "fields") {
            let name = self.field(field, "title");
            let value = self.field(field, "value");
            let name = if name.is_empty() { name } else { marked(&format!("{name}:"), "**") };
            lines.push(join([name, value], " "));
        }

        lines.push(self.elements(attachment, "blocks", "\n"));
        if lines.iter().all(|line| line.trim().is_empty()) {
            lines.push(self.field(attachment, "fallback"));
        }
        if is_preview && !lines.iter().any(|line| line.contains(address)) {
            lines.push(link("", address));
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

    pub(super) fn field(&mut self, object: &Value, key: &str) -> String {
        self.element(&object[key])
    }

    fn elements(&mut self, object: &Value, key: &str, separator: &str) -> String {
        join(list(object, key).iter().map(|element| self.element(element)), separator)
    }

    /// A block, an element of one, or a plain value.
    pub(super) fn element(&mut self, element: &Value) -> String {
        match element {
            Value::String(text) => return self.mrkdwn(text),
            Value::Number(_) | Value::Bool(_) => return element.to_string(),
            Value::Null => return String::new(),
            Value::Array(all) => return join(all.iter().map(|child| self.element(child)), "\n"),
            Value::Object(_) => {}
        }
        match text(element, "type") {
            "header" => marked(&self.field(element, "text"), "**"),
            "markdown" => self.references(&simplify(text(element, "text"))),
            "plain_text" | "raw_text" if element["text"].is_string() => {
                self.plain(text(element, "text"))
            }
            "mrkdwn" => self.field(element, "text"),
            "raw_number" if element["text"].is_null() => self.field(element, "value"),
            _ if element["rows"].is_array() => {
                join([self.field(element, "caption"), self.table(list(element, "rows"))], "\n")
            }
            "divider" => self.leave_out("divider left out"),
            "section" => {
                let text = self.field(element, "text");
                let fields = self.elements(element, "fields", "\n");
                join([text, fields, self.field(element, "accessory")], "\n")
            }
            "context" | "actions" | "context_actions" => self.elements(element, "elements", " · "),
            "image" => {
                if element["slack_file"].is_object() {
                    self.notes.insert("image in an app's message only named");
                }
                let image = link(text(element, "alt_text"), text(element, "image_url"));
                let title =
                    Some(self.field(element, "title")).filter(|title| !is_within(title, &image));
                join(title.into_iter().chain([image]), "\n")
            }
            "video" => {
                let url = first_text(element, &["title_url", "video_url"]);
                join(
                    [link(&self.field(element, "title"), url), self.field(element, "description")],
                    "\n",
                )
            }
            "call" if element["call"]["v1"].is_object() => {
                let call = &element["call"]["v1"];
                format!("📞 {}", link(text(call, "name"), text(call, "join_url")))
            }
            "file" if element["file"].is_object() => file_line(&element["file"]),
            "button" if !text(element, "url").is_empty() => {
                link(&self.field(element, "text"), text(element, "url"))
            }
            "checkboxes" | "radio_buttons" => {
                let options = list(element, "options").iter().map(|option| {
                    let is_chosen = element["initial_option"] == *option
                        || list(element, "initial_options")
                            .iter()
                            .take(OPTIONS_MAX)
                            .any(|initial| initial == option);
                    format!("{} {}", if is_chosen { '☑' } else { '☐' }, self.element(option))
                });
                join(options, "\n")
            }
            "input" => join([self.field(element, "label"), self.field(element, "element")], "\n"),
            kind if CONTROL_SUFFIXES.iter().any(|suffix| kind.ends_with(suffix)) => {
                self.leave_out(CONTROL)
            }
            "rich_text" => self.field(element, "elements"),
            "rich_text_section" => self.spans(element),
            "rich_text_quote" => quote(&self.spans(element)),
            "rich_text_preformatted" => self.preformatted(element),
            "rich_text_list" => self.rich_list(element),
            kind => {
                let content = CONTENT_KEYS.map(|key| self.field(element, key));
                let content =
                    join(content.into_iter().chain([link("", text(element, "url"))]), "\n");
                if content.is_empty() {
                    self.notes.insert(UNKNOWN_ELEMENT);
                } else if !matches!(kind, "" | "raw_number") {
                    self.notes.insert("block of an unknown type reduced to its text");
                }
                content
            }
        }
    }

    /// A line for each row. Clients show lines with equally many cells as a table.
    fn table(&mut self, rows: &[Value]) -> String {
        let rows =
            rows.iter().map(|row| row.as_array().map_or(std::slice::from_ref(row), Vec::as_slice));
        let width = rows.clone().map(<[Value]>::len).max().unwrap_or(0).min(PADDED_COLUMNS_MAX);
        let lines = rows.map(|row| {
            let cells =
                row.iter().map(|cell| self.element(cell).replace('\n', " ").replace('|', "\\|"));
            let mut cells: Vec<_> = cells.collect();
            cells.resize(width.max(row.len()), String::new());
            cells.join(" | ")
        });
        join(lines, "\n")
    }
}
