//! Flattens a Slack message to lines of Markdown, for imports and for blocks that can't be drawn.
//! [`Converter::message`] is the entry point.
//!
//! A message is JSON, and has its content in up to three fields:
//!
//! - `text` is in Slack's markup, *mrkdwn*. If there are blocks, it is only their *fallback*.
//! - `blocks` are sections, images, tables and so on, which contain *elements* such as buttons.
//!   What a person types becomes a block of *rich text*, which `rich_text.rs` converts.
//! - `attachments` are an older kind of card, with a title, fields and a coloured bar. Slack also
//!   uses them for link previews and forwarded messages.
//!
//! Images become links, and controls that are not links are left out. The converter records each
//! kind of loss as a *note*, for an import's report.

use serde_json::Value;

use super::budget::{OverBudget, PAYLOAD_KEYS, check_budget};
use super::files::file_line;
use super::mrkdwn::{Converter, link, quote};
use super::rich_text::has_unclear_styles;
use super::{first_text, is_within, letters, list, text};
use crate::markdown::simplify;

/// The note for a block or an element in which nothing could be converted.
pub(super) const UNKNOWN_ELEMENT: &str = "block or element without text left out";
/// The note for an interactive element.
const CONTROL_LEFT_OUT: &str = "app's button, menu or input field left out";
/// The note for a message that is over budget.
const ONLY_WORDS: &str = "message's blocks reduced to their words, because they are too complex";
/// The fields whose strings are kept of a message that is over budget.
const WORD_KEYS: [&str; 5] = ["pretext", "title", "text", "value", "footer"];
/// An element is interactive if its `type` ends with one of these suffixes.
const CONTROL_SUFFIXES: [&str; 6] = ["button", "buttons", "select", "picker", "_input", "overflow"];
/// The most options that Slack allows in a group of checkboxes.
const OPTIONS_MAX: usize = 10;
/// The most cells that a table's short rows are padded to.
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

/// Joins the parts that are not blank, each without its trailing whitespace.
pub(super) fn join(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    let parts: Vec<String> = parts.into_iter().filter(|part| !part.trim().is_empty()).collect();
    parts.iter().map(|part| part.trim_end()).collect::<Vec<_>>().join(separator)
}

/// Puts a Markdown mark such as `**` on both sides of a text, inside any outer spaces. A text that
/// is blank, has several lines or already contains the mark stays as it is.
pub(super) fn marked(text: &str, mark: &str) -> String {
    let inner = text.trim();
    if inner.is_empty() || inner.contains('\n') || inner.contains(mark) {
        return text.to_owned();
    }
    text.replacen(inner, &format!("{mark}{inner}{mark}"), 1)
}

/// The emoji that stands for an attachment's colour, which is often all that says whether something
/// failed. `colour` is one of Slack's three names, or has the form `#36a64f`.
fn status_sign(colour: &str) -> Option<&'static str> {
    let rgb = u32::from_str_radix(colour.trim_start_matches('#'), 16).unwrap_or(0);
    let [excess, red, green, blue] = rgb.to_be_bytes();
    let is_rgb = excess == 0;
    let is_red = is_rgb && red >= 0xa0 && green < 0x60 && blue < 0x60;
    let is_green = is_rgb && red < 0x60 && green >= 0xa0 && blue < 0x90;

    match colour {
        "danger" => Some("❌"),
        // A layout has this value in place of the name.
        "warning" | "#daa038" => Some("⚠️"),
        "good" => Some("✅"),
        _ if is_red => Some("❌"),
        _ if is_green => Some("✅"),
        _ => None,
    }
}

/// Puts the [`status_sign`] of a colour, if it has one, before a text that is not empty.
pub(super) fn with_status_sign(markdown: String, colour: &str) -> String {
    let Some(sign) = status_sign(colour) else { return markdown };
    if markdown.is_empty() {
        return markdown;
    }

    // Quotes, lists and code blocks must start their line.
    let needs_own_line = ["> ", "- ", "1. ", "```"].iter().any(|mark| markdown.starts_with(mark));
    let separator = if needs_own_line { '\n' } else { ' ' };
    format!("{sign}{separator}{markdown}")
}

/// An attachment's title in bold, linked to `url`. Either may be empty.
fn title_line(title: &str, url: &str) -> String {
    if title.is_empty() {
        link("", url)
    } else if url.is_empty() || title.contains("://") {
        // A link can't contain another, so the URL follows a title that has a link of its own.
        join([marked(title, "**"), link("", url)], " ")
    } else {
        marked(&link(title, url), "**")
    }
}

/// The strings in the [`WORD_KEYS`] of a message, however deeply they are nested, one to a line.
fn words_of(message: &Value) -> String {
    let mut lines = vec![text(message, "text")];
    let mut pending: Vec<&Value> = PAYLOAD_KEYS.iter().rev().map(|key| &message[*key]).collect();
    while let Some(value) = pending.pop() {
        lines.extend(WORD_KEYS.iter().filter_map(|key| value[*key].as_str()));
        match value {
            Value::Array(items) => pending.extend(items.iter().rev()),
            Value::Object(fields) => pending.extend(fields.values().rev()),
            _ => {}
        }
    }

    // What a person types is both in `text` and in the blocks.
    let nested = lines[1..].join("\n");
    if is_within(&nested, lines[0]) { lines[0].to_owned() } else { lines.join("\n") }
}

impl Converter<'_> {
    /// Converts a whole message. If it is over budget, only its words are kept.
    pub(super) fn message(&mut self, message: &Value) -> String {
        if let Ok(markdown) = self.message_within_budget(message) {
            return markdown;
        }

        self.mentions.clear();
        self.notes.insert(ONLY_WORDS);
        self.mrkdwn(words_of(message).trim())
    }

    /// Converts a whole message: its `text` or `blocks`, and then its `attachments`.
    pub(super) fn message_within_budget(&mut self, message: &Value) -> Result<String, OverBudget> {
        check_budget(message)?;
        let body = self.body(message);

        // Link previews are left out, unless the message has no body and they are all that it says.
        let keeps_previews = body.trim().is_empty();
        let attachments = list(message, "attachments")
            .iter()
            .map(|attachment| self.attachment(attachment, keeps_previews));
        let markdown = join([body].into_iter().chain(attachments), "\n");
        self.output.check()?;
        Ok(markdown)
    }

    /// Converts a message's `text` or its `blocks`, whichever conveys its content better.
    fn body(&mut self, message: &Value) -> String {
        // What a person types is both in `text` and in blocks of rich text. Then `text` is used,
        // unless it would get the styles wrong. It is also used if there are no blocks.
        let blocks = list(message, "blocks");
        let mut unmatched = letters(text(message, "text"));
        let text_repeats_blocks = blocks.iter().all(|block| {
            text(block, "type") == "rich_text" && self.match_against_text(block, &mut unmatched)
        });
        let prefers_text = text_repeats_blocks && !blocks.iter().any(has_unclear_styles);

        let mut body = if prefers_text { self.main_text(message) } else { String::new() };
        if body.trim().is_empty() {
            body = self.field(message, "blocks");
        }
        if body.trim().is_empty() {
            return self.main_text(message);
        }
        if !self.notes.contains(UNKNOWN_ELEMENT) {
            return body;
        }

        // Part of the blocks was lost, and the fallback may describe it. If one of the two texts
        // contains the other, that one is enough.
        let fallback = self.main_text(message);
        if is_within(&body, &fallback) {
            fallback
        } else if is_within(&fallback, &body) {
            body
        } else {
            join([body, fallback], "\n")
        }
    }

    /// Converts a message's `text`, which is mrkdwn unless the message switches that off.
    pub(super) fn main_text(&mut self, message: &Value) -> String {
        if message["mrkdwn"] == false {
            self.plain_text_with_mentions(text(message, "text"))
        } else {
            self.field(message, "text")
        }
    }

    /// Converts an attachment. A forwarded message becomes a quote. A link preview, which Slack
    /// calls an *unfurl*, is left out unless `keeps_preview` is set.
    pub(super) fn attachment(&mut self, attachment: &Value, keeps_preview: bool) -> String {
        let is_forwarded = attachment["is_share"] == true || attachment["is_msg_unfurl"] == true;
        let previewed_url = first_text(attachment, &["from_url", "original_url", "app_unfurl_url"]);
        let is_preview =
            !is_forwarded && (attachment["is_app_unfurl"] == true || !previewed_url.is_empty());
        if is_preview && !keeps_preview {
            return self.leave_out("link preview left out");
        }

        let mut lines = self.attachment_content(attachment);
        if lines.iter().all(|line| line.trim().is_empty()) {
            lines.push(self.field(attachment, "fallback"));
        }
        if is_preview && !lines.iter().any(|line| line.contains(previewed_url)) {
            lines.push(link("", previewed_url));
        }

        lines.push(link("", text(attachment, "image_url")));
        lines.push(self.elements(attachment, "actions", " · "));
        lines.push(self.field(attachment, "footer"));

        let markdown = with_status_sign(join(lines, "\n"), text(attachment, "color"));
        if is_forwarded { quote(&markdown) } else { markdown }
    }

    /// Converts what an attachment shows above its image, actions and footer. Any of the lines may
    /// be empty.
    fn attachment_content(&mut self, attachment: &Value) -> Vec<String> {
        let title = self.field(attachment, "title");
        let mut lines = vec![
            self.field(attachment, "pretext"),
            link(text(attachment, "author_name"), text(attachment, "author_link")),
            title_line(&title, text(attachment, "title_link")),
            self.field(attachment, "text"),
        ];

        // A forwarded message may have its content only in its blocks.
        if text(attachment, "text").is_empty() {
            for forwarded in list(attachment, "message_blocks") {
                lines.push(self.field(&forwarded["message"], "blocks"));
            }
        }

        for file in list(attachment, "files") {
            self.notes.insert("file of a forwarded message only linked");
            lines.push(file_line(file));
        }
        if !text(attachment, "thumb_url").is_empty() {
            self.notes.insert("attachment's thumbnail left out");
        }

        // Each of these becomes a line such as `**Count:** 3`.
        for pair in list(attachment, "fields") {
            let name = self.field(pair, "title");
            let value = self.field(pair, "value");
            let label = if name.is_empty() { name } else { marked(&format!("{name}:"), "**") };
            lines.push(join([label, value], " "));
        }

        lines.push(self.elements(attachment, "blocks", "\n"));
        lines
    }

    /// Converts whatever an object has under `key`. A missing key gives an empty text.
    pub(super) fn field(&mut self, object: &Value, key: &str) -> String {
        self.element(&object[key])
    }

    /// Converts each element of the array that an object has under `key`, and joins the results.
    fn elements(&mut self, object: &Value, key: &str, separator: &str) -> String {
        join(list(object, key).iter().map(|element| self.element(element)), separator)
    }

    /// Converts a block, an element or any other JSON value. A string is read as mrkdwn, and each
    /// item of an array starts a new line. The result is empty once the output budget is spent.
    pub(super) fn element(&mut self, element: &Value) -> String {
        if self.output.check().is_err() {
            return String::new();
        }

        let markdown = match element {
            Value::String(mrkdwn) => self.mrkdwn(mrkdwn),
            Value::Number(_) | Value::Bool(_) => element.to_string(),
            Value::Null => String::new(),
            Value::Array(items) => join(items.iter().map(|item| self.element(item)), "\n"),
            Value::Object(_) => self.element_by_type(element),
        };

        // Dropping the result keeps the elements around this one from copying it again.
        self.output.spend(markdown.len());
        if self.output.check().is_ok() { markdown } else { String::new() }
    }

    /// Converts a block or an element according to its `type`.
    fn element_by_type(&mut self, element: &Value) -> String {
        match text(element, "type") {
            "header" => marked(&self.field(element, "text"), "**"),
            // `simplify` rewrites the Markdown that chatty doesn't format, such as headings.
            "markdown" => self.references(&simplify(text(element, "text"))),
            "plain_text" | "raw_text" if element["text"].is_string() => {
                self.plain_text(text(element, "text"))
            }
            "mrkdwn" => self.field(element, "text"),
            "raw_number" if element["text"].is_null() => self.field(element, "value"),

            // A table is recognized by its rows, whatever its type.
            _ if element["rows"].is_array() => {
                join([self.field(element, "caption"), self.table(list(element, "rows"))], "\n")
            }
            "divider" => self.leave_out("divider left out"),
            "section" => {
                let body = self.field(element, "text");
                let fields = self.elements(element, "fields", "\n");
                join([body, fields, self.field(element, "accessory")], "\n")
            }
            "context" | "actions" | "context_actions" => self.elements(element, "elements", " · "),
            "image" => self.image(element),
            "video" => {
                let url = first_text(element, &["title_url", "video_url"]);
                let title = link(&self.field(element, "title"), url);
                join([title, self.field(element, "description")], "\n")
            }
            "call" if element["call"]["v1"].is_object() => {
                let call = &element["call"]["v1"];
                format!("📞 {}", link(text(call, "name"), text(call, "join_url")))
            }
            "file" if element["file"].is_object() => file_line(&element["file"]),

            "button" if !text(element, "url").is_empty() => {
                link(&self.field(element, "text"), text(element, "url"))
            }
            "checkboxes" | "radio_buttons" => self.checklist(element),
            "input" => join([self.field(element, "label"), self.field(element, "element")], "\n"),
            kind if CONTROL_SUFFIXES.iter().any(|suffix| kind.ends_with(suffix)) => {
                self.leave_out(CONTROL_LEFT_OUT)
            }

            "rich_text" => self.field(element, "elements"),
            "rich_text_section" => self.spans(element),
            "rich_text_quote" => quote(&self.spans(element)),
            "rich_text_preformatted" => self.preformatted(element),
            "rich_text_list" => self.rich_list(element),

            _ => self.other_element(element),
        }
    }

    /// Converts an image to a link, below the image's title unless the link repeats that.
    fn image(&mut self, element: &Value) -> String {
        if element["slack_file"].is_object() {
            self.notes.insert("image in an app's message only named");
        }

        let image_link = link(text(element, "alt_text"), text(element, "image_url"));
        let title = self.field(element, "title");
        let title = if is_within(&title, &image_link) { String::new() } else { title };
        join([title, image_link], "\n")
    }

    /// Converts checkboxes or radio buttons to a line for each option, with the chosen ones ticked.
    fn checklist(&mut self, element: &Value) -> String {
        let lines = list(element, "options").iter().map(|option| {
            let mut initial_options = list(element, "initial_options").iter().take(OPTIONS_MAX);
            let is_chosen = element["initial_option"] == *option
                || initial_options.any(|initial| initial == option);
            let checkbox = if is_chosen { '☑' } else { '☐' };
            format!("{checkbox} {}", self.element(option))
        });
        join(lines, "\n")
    }

    /// Converts an object of any other type, by collecting its [`CONTENT_KEYS`] and its URL.
    fn other_element(&mut self, element: &Value) -> String {
        let parts = CONTENT_KEYS.map(|key| self.field(element, key));
        let url = link("", text(element, "url"));
        let content = join(parts.into_iter().chain([url]), "\n");

        // An object without a type, such as an option, and a table's number lose nothing here.
        let is_unknown_type = !matches!(text(element, "type"), "" | "raw_number");
        if content.is_empty() {
            self.notes.insert(UNKNOWN_ELEMENT);
        } else if is_unknown_type {
            self.notes.insert("block of an unknown type reduced to its text");
        }
        content
    }

    /// Converts a table to a line for each row, such as `Monday | Cleo`. Short rows are padded,
    /// because clients show lines as a table only if they have equally many cells.
    fn table(&mut self, rows: &[Value]) -> String {
        // A row that is not an array counts as a single cell.
        let rows =
            rows.iter().map(|row| row.as_array().map_or(std::slice::from_ref(row), Vec::as_slice));
        let longest_row = rows.clone().map(<[Value]>::len).max().unwrap_or(0);

        // A table inside a cell ends up on one line, where padding would only multiply the work.
        let is_nested = std::mem::replace(&mut self.is_in_table, true);
        let padded_width = if is_nested { 0 } else { longest_row.min(PADDED_COLUMNS_MAX) };

        let lines = rows.map(|row| {
            let mut cells: Vec<String> = row.iter().map(|cell| self.table_cell(cell)).collect();
            cells.resize(padded_width.max(row.len()), String::new());
            cells.join(" | ")
        });
        let table = join(lines, "\n");
        self.is_in_table = is_nested;
        table
    }

    /// Converts a table's cell to a text that neither ends its row nor starts another cell.
    fn table_cell(&mut self, cell: &Value) -> String {
        self.element(cell).replace('\n', " ").replace('|', "\\|")
    }
}
