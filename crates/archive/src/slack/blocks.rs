//! Checks the blocks and attachments that an app or a webhook sends in Slack's format, and converts
//! them to the [`Layout`] that chatty's clients show. Here that conversion is called *drawing*.
//!
//! A *payload* is the JSON of a message or of a *view*, which is a modal or an App Home. Its
//! `blocks` are sections, rows of buttons, inputs and so on. A message can also have `attachments`,
//! Slack's older cards with a coloured bar. A payload is drawn as a list of [`Part`]s: one for its
//! own blocks, and one for each attachment. `controls.rs` draws the buttons, menus and input
//! fields, which are called *controls*.
//!
//! A layout also stores its *source*: the payload itself, compressed with [`pack`]. Apps get their
//! own JSON back from it.
//!
//! A parameter named `path` is a JSON pointer to the value that is being drawn, such as
//! `/blocks/1/element`. Errors report it.

use std::collections::BTreeSet;

use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::types::layout::{Block, ControlKind, Layout, Part};
use chatty_protocol::types::to_bytes;
use serde_json::Value;

use super::budget::{OverBudget, check_budget};
use super::controls::{Directory, plain_label};
use super::layout::{join, marked};
use super::mrkdwn::{Converter, Names};
use super::{converter_names, list, text};

// These five limits are Slack's.
const MESSAGE_BLOCKS_MAX: usize = 50;
const VIEW_BLOCKS_MAX: usize = 100;
const ATTACHMENTS_MAX: usize = 100;
const FIELDS_MAX: usize = 10;
const ELEMENTS_MAX: usize = 25;

/// The most bytes that a source is unpacked to. No request's body is larger.
const SOURCE_BYTES_MAX: usize = 1 << 20;
const DEFLATE_LEVEL: u8 = 6;
/// The colour of an attachment's bar if it has no valid one, as `0xRRGGBB`.
const GREY: u32 = 0xdd_dd_dd;
/// The fields of an attachment that are left out of its main text, and handled separately.
const SEPARATE_KEYS: [&str; 7] =
    ["pretext", "color", "fields", "blocks", "actions", "footer", "fallback"];

/// Where blocks are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Surface {
    /// A message.
    Message,
    /// A modal, whose inputs are submitted together.
    Modal,
    /// An App Home, the page that an app shows to each user.
    Home,
}

/// Why a payload's blocks or attachments are refused. It is displayed like Slack's own errors.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("[ERROR] {reason} [json-pointer:{path}]")]
pub struct InvalidBlocks {
    reason: String,
    /// A JSON pointer to the invalid value.
    path: String,
}

impl InvalidBlocks {
    fn new(reason: &str, path: &str) -> Self {
        Self { reason: reason.into(), path: path.into() }
    }
}

impl From<OverBudget> for InvalidBlocks {
    fn from(excess: OverBudget) -> Self {
        Self::new(&excess.to_string(), "/blocks")
    }
}

/// Fails with `reason` unless the condition holds.
pub(super) fn require(holds: bool, reason: &str, path: &str) -> Result<(), InvalidBlocks> {
    if holds { Ok(()) } else { Err(InvalidBlocks::new(reason, path)) }
}

/// Compresses a payload, so that it can be stored as the source of a layout.
pub fn pack(source: &Value) -> Vec<u8> {
    miniz_oxide::deflate::compress_to_vec(source.to_string().as_bytes(), DEFLATE_LEVEL)
}

/// The reverse of [`pack`]. Returns an empty object if the bytes don't unpack to a JSON object.
pub fn unpack(packed: &[u8]) -> Value {
    let json = miniz_oxide::inflate::decompress_to_vec_with_limit(packed, SOURCE_BYTES_MAX);
    let source = json.ok().and_then(|json| serde_json::from_slice(&json).ok());
    Value::Object(source.unwrap_or_default())
}

/// Gives an ID such as `_0` to each object that has none under `id_key`. No other of these objects
/// has the same ID.
fn assign_missing_ids<'a>(objects: impl IntoIterator<Item = &'a mut Value>, id_key: &str) {
    let objects: Vec<_> = objects.into_iter().filter(|object| object.is_object()).collect();
    let used_ids: BTreeSet<_> =
        objects.iter().map(|object| text(object, id_key).to_owned()).collect();
    let mut unused_ids =
        (0..).map(|number| format!("_{number}")).filter(|id| !used_ids.contains(id));
    for object in objects.into_iter().filter(|object| text(object, id_key).is_empty()) {
        object[id_key] = unused_ids.next().into();
    }
}

/// The elements of an array field. There are none if the field is missing or not an array.
fn list_mut<'a>(object: &'a mut Value, key: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    object.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten()
}

/// Gives each block a `block_id` and each control an `action_id` if it has none, as Slack does.
/// Apps look up what a user has entered by these IDs.
pub fn assign_ids(payload: &mut Value) {
    // Iterating over the fields is the way to borrow two of them mutably at once.
    let mut blocks = Vec::new();
    let mut attachments = Vec::new();
    for (key, value) in payload.as_object_mut().into_iter().flatten() {
        match (key.as_str(), value) {
            ("blocks", Value::Array(elements)) => blocks.extend(elements),
            ("attachments", Value::Array(elements)) => attachments.extend(elements),
            _ => {}
        }
    }
    blocks.extend(attachments.into_iter().flat_map(|attachment| list_mut(attachment, "blocks")));

    // An `action_id` only needs to be unique within its block.
    for block in &mut blocks {
        match text(block, "type") {
            "actions" => assign_missing_ids(list_mut(block, "elements"), "action_id"),
            "input" => assign_missing_ids(block.get_mut("element"), "action_id"),
            "section" if block["accessory"]["type"] != "image" => {
                assign_missing_ids(block.get_mut("accessory"), "action_id");
            }
            _ => {}
        }
    }
    assign_missing_ids(blocks, "block_id");
}

/// Converts a payload's `text`, `blocks` and `attachments` to the parts of a layout. A view has
/// only blocks, which need their IDs from [`assign_ids`] first. `directory` has the users and rooms
/// that the payload refers to.
///
/// # Errors
/// The payload breaks one of Slack's rules, or is over budget. The error describes the first
/// violation.
pub fn draw(
    payload: &Value,
    surface: Surface,
    directory: &Directory,
) -> Result<Vec<Part>, InvalidBlocks> {
    check_budget(payload)?;
    let names = converter_names(&directory.names);
    let mut drawing = Drawing::new(&names, directory, surface);
    let drawn = drawing.parts(payload);
    drawing.converter.output.check()?;

    let mut parts = drawn?;
    if surface == Surface::Message {
        parts.retain(|part| !part.blocks.is_empty());
    }
    Ok(parts)
}

/// Makes the layout of a message, or returns `None` if it has neither blocks nor attachments.
///
/// The layout shares the message's size limit with its text and buttons, which take `used_bytes`.
///
/// # Errors
/// The payload is invalid, or its layout is too large. The message can still be stored as text.
pub fn message_layout(
    payload: &Value,
    directory: &Directory,
    used_bytes: usize,
) -> Result<Option<Layout>, InvalidBlocks> {
    if list(payload, "blocks").is_empty() && list(payload, "attachments").is_empty() {
        return Ok(None);
    }

    check_budget(payload)?;
    let too_large = format!("with its text and buttons, it must fit into {TEXT_BYTES_MAX} bytes");
    require(used_bytes < TEXT_BYTES_MAX, &too_large, "/blocks")?;

    // The source keeps only the fields that are drawn.
    let present_keys = ["text", "mrkdwn", "blocks", "attachments"]
        .into_iter()
        .filter(|key| !payload[*key].is_null());
    let mut source = Value::from_iter(present_keys.map(|key| (key, payload[key].clone())));
    assign_ids(&mut source);

    let parts = draw(&source, Surface::Message, directory)?;
    let layout = Layout { parts, source: pack(&source).into() };
    require(used_bytes + to_bytes(&layout).len() <= TEXT_BYTES_MAX, &too_large, "/blocks")?;
    Ok(Some(layout))
}

/// A section with only this text, or `None` if the text is blank.
fn paragraph(text: String) -> Option<Block> {
    if text.trim().is_empty() {
        return None;
    }
    Some(Block::Section { text, fields: Vec::new(), accessory: None })
}

/// Converts an attachment's `color` to `0xRRGGBB`. It is one of three names, `#rgb` or `#rrggbb`.
fn parse_colour(colour: &str) -> u32 {
    let digits = colour.trim_start_matches('#');
    match colour {
        "good" => 0x2e_b6_7d,
        "warning" => 0xda_a0_38,
        "danger" => 0xd0_1e_1e,
        _ if digits.len() == 3 => {
            let doubled: String = digits.chars().flat_map(|digit| [digit; 2]).collect();
            parse_colour(&doubled)
        }
        _ if digits.len() == 6 => u32::from_str_radix(digits, 16).unwrap_or(GREY),
        _ => GREY,
    }
}

/// What is needed to draw one payload. `controls.rs` adds the methods that draw controls.
pub(super) struct Drawing<'a> {
    /// Converts texts to Markdown. Its `element` flattens any block or element to text, and its
    /// `field` does so for one field of an object.
    pub(super) converter: Converter<'a>,
    /// The users and rooms that the payload refers to.
    pub(super) directory: &'a Directory,
    surface: Surface,
}

impl<'a> Drawing<'a> {
    pub(super) const fn new(names: &'a Names, directory: &'a Directory, surface: Surface) -> Self {
        Self { converter: Converter::new(names), directory, surface }
    }

    /// Draws a whole payload. The first part has its own blocks, and any part may be empty. The
    /// caller checks the budgets.
    pub(super) fn parts(&mut self, payload: &Value) -> Result<Vec<Part>, InvalidBlocks> {
        let root_path = "";
        let mut blocks = self.blocks(payload, root_path)?;

        let is_view = self.surface != Surface::Message;
        if is_view {
            let given_blocks = list(payload, "blocks");
            let ids: BTreeSet<_> =
                given_blocks.iter().map(|block| text(block, "block_id")).collect();
            require(ids.len() == given_blocks.len(), "block_id must be unique", "/blocks")?;
            return Ok(vec![Part { bar: None, blocks }]);
        }

        // A message's `text` is only shown if it has no blocks.
        if blocks.is_empty() {
            blocks.extend(paragraph(self.converter.main_text(payload)));
        }

        let mut parts = vec![Part { bar: None, blocks }];
        let attachments = list(payload, "attachments");
        require(attachments.len() <= ATTACHMENTS_MAX, "too many attachments", "/attachments")?;
        for (index, attachment) in attachments.iter().enumerate() {
            // A `pretext` is shown above its attachment, without the bar, so it is a part of its
            // own.
            let pretext = paragraph(self.converter.field(attachment, "pretext"));
            parts.push(Part { bar: None, blocks: pretext.into_iter().collect() });
            parts.push(self.attachment(attachment, &format!("/attachments/{index}"))?);
        }
        Ok(parts)
    }

    /// Draws the `blocks` of `parent`, which is the payload or one of its attachments.
    fn blocks(&mut self, parent: &Value, path: &str) -> Result<Vec<Block>, InvalidBlocks> {
        let blocks = list(parent, "blocks");
        let max =
            if self.surface == Surface::Message { MESSAGE_BLOCKS_MAX } else { VIEW_BLOCKS_MAX };
        let list_path = format!("{path}/blocks");
        require(blocks.len() <= max, &format!("no more than {max} items allowed"), &list_path)?;

        let numbered = blocks.iter().enumerate();
        numbered.map(|(index, block)| self.block(block, &format!("{list_path}/{index}"))).collect()
    }

    fn block(&mut self, block: &Value, path: &str) -> Result<Block, InvalidBlocks> {
        match text(block, "type") {
            "" => Err(InvalidBlocks::new("missing required field: type", path)),
            "divider" => Ok(Block::Divider),
            "header" => Ok(Block::Header(plain_label(&block["text"]))),
            "context" => Ok(Block::Context(self.converter.element(block))),
            "section" => self.section_block(block, path),
            "actions" | "context_actions" => self.actions_block(block, path),
            "input" => self.input_block(block, path),
            // Any other block is flattened to its text, if it has any.
            kind => {
                let flattened = paragraph(self.converter.element(block));
                Ok(flattened.unwrap_or_else(|| Block::Unsupported(kind.into())))
            }
        }
    }

    /// Draws a row of controls.
    fn actions_block(&mut self, block: &Value, path: &str) -> Result<Block, InvalidBlocks> {
        let elements = list(block, "elements");
        let reason = format!("must have 1 to {ELEMENTS_MAX} elements");
        require((1..=ELEMENTS_MAX).contains(&elements.len()), &reason, path)?;

        let block_id = text(block, "block_id");
        let controls = self.controls(elements, block_id, &format!("{path}/elements"))?;
        Ok(Block::Actions(controls))
    }

    /// Draws one control with a label.
    fn input_block(&mut self, block: &Value, path: &str) -> Result<Block, InvalidBlocks> {
        require(block["label"].is_object(), "missing required field: label", path)?;
        let block_id = text(block, "block_id");
        let mut control = self.control(&block["element"], block_id, format!("{path}/element"))?;
        require(control.kind != ControlKind::Button, "a button is no input", path)?;

        // The app is notified of each use of an input only if it asks for that.
        control.is_reported = block["dispatch_action"] == true;
        control.is_required = self.surface == Surface::Modal && block["optional"] != true;
        Ok(Block::Input {
            label: plain_label(&block["label"]),
            hint: plain_label(&block["hint"]),
            control,
        })
    }

    /// Draws a text with its fields, and with its *accessory*: an image or a control beside it.
    fn section_block(&mut self, block: &Value, path: &str) -> Result<Block, InvalidBlocks> {
        let fields = list(block, "fields");
        let has_text = block["text"]["text"].is_string();
        require(has_text || !fields.is_empty(), "must define either text or fields", path)?;
        let too_many_fields = format!("no more than {FIELDS_MAX} fields allowed");
        require(fields.len() <= FIELDS_MAX, &too_many_fields, path)?;

        let mut body = self.converter.field(block, "text");
        let element = &block["accessory"];
        let mut accessory = None;
        if element["type"] == "image" {
            // An image becomes a link below the text.
            body = join([body, self.converter.element(element)], "\n");
        } else if !element.is_null() {
            let block_id = text(block, "block_id");
            accessory = Some(self.control(element, block_id, format!("{path}/accessory"))?);
        }

        let fields = fields.iter().map(|field| self.converter.element(field)).collect();
        Ok(Block::Section { text: body, fields, accessory })
    }

    /// Draws an attachment, except for its `pretext`, as a part with a coloured bar.
    fn attachment(&mut self, attachment: &Value, path: &str) -> Result<Part, InvalidBlocks> {
        let Some(all_fields) = attachment.as_object() else {
            return Err(InvalidBlocks::new("must be an object", path));
        };

        // The author, the title, the text and the image are flattened to one paragraph.
        let main_content = all_fields
            .iter()
            .filter(|(key, _)| !SEPARATE_KEYS.contains(&key.as_str()))
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect();
        let keeps_link_preview = true;
        let main_text = self.converter.attachment(&Value::Object(main_content), keeps_link_preview);
        let mut blocks: Vec<_> = paragraph(main_text).into_iter().collect();

        // Consecutive short fields share a section. Every other field gets its own.
        let both_short = |one: &Value, next: &Value| one["short"] == true && next["short"] == true;
        for fields in list(attachment, "fields").chunk_by(both_short) {
            blocks.push(self.attachment_fields(fields));
        }
        blocks.extend(self.blocks(attachment, path)?);

        // The `fallback` describes the attachment, and is shown only in place of other content.
        let actions = list(attachment, "actions");
        if blocks.is_empty() && text(attachment, "pretext").is_empty() && actions.is_empty() {
            blocks.extend(paragraph(self.converter.field(attachment, "fallback")));
        }

        require(actions.len() <= ELEMENTS_MAX, "too many actions", path)?;
        if !actions.is_empty() {
            // An attachment's `callback_id` takes the place of a `block_id`.
            let callback_id = text(attachment, "callback_id");
            let controls = self.controls(actions, callback_id, &format!("{path}/actions"))?;
            blocks.push(Block::Actions(controls));
        }

        let footer = self.converter.field(attachment, "footer");
        if !footer.is_empty() {
            blocks.push(Block::Context(footer));
        }
        Ok(Part { bar: Some(parse_colour(text(attachment, "color"))), blocks })
    }

    /// Draws some of an attachment's fields as one section. Each has a bold title above its value.
    fn attachment_fields(&mut self, fields: &[Value]) -> Block {
        let texts = fields.iter().map(|field| {
            let bold_title = marked(&self.converter.field(field, "title"), "**");
            join([bold_title, self.converter.field(field, "value")], "\n")
        });
        Block::Section { text: String::new(), fields: texts.collect(), accessory: None }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn drawn(mut payload: Value, surface: Surface) -> Result<Vec<Part>, InvalidBlocks> {
        assign_ids(&mut payload);
        draw(&payload, surface, &Directory::default())
    }

    #[test]
    fn identical_buttons_keep_their_rows() {
        let row = |name: &str| {
            let button = json!({ "type": "button", "text": { "type": "plain_text", "text": "Delete" }, "value": name });
            json!({ "type": "section", "text": { "type": "mrkdwn", "text": format!("*{name}*") }, "accessory": button })
        };
        let payload = json!({ "blocks": [row("a"), { "type": "divider" }, row("c")] });
        let parts = drawn(payload.clone(), Surface::Message).unwrap();
        let Block::Section { text, accessory: Some(button), .. } = &parts[0].blocks[2] else {
            panic!("{parts:?}")
        };
        assert_eq!(
            (text.as_str(), &payload.pointer(&button.path).unwrap()["value"]),
            ("**c**", &json!("c"))
        );
    }

    #[test]
    fn only_web_and_mail_addresses_become_links() {
        for (url, is_link) in [
            ("https://a.example", true),
            ("mailto:a@b.example", true),
            ("javascript:alert(1)", false),
            ("slack://open", false),
        ] {
            let button = json!({ "type": "button", "text": { "text": "<b>Go</b>" }, "url": url });
            let parts = drawn(
                json!({ "blocks": [{ "type": "actions", "elements": [button] }] }),
                Surface::Message,
            )
            .unwrap();
            let control = &parts[0].blocks[0].controls()[0];
            assert_eq!(
                (control.label.as_str(), control.url == url),
                ("<b>Go</b>", is_link),
                "{url}"
            );
        }
    }

    #[test]
    fn attachment_gets_its_bar_and_its_pretext_stays_outside() {
        let attachment = json!({ "pretext": "Look", "color": "#f00", "title": "Down", "fallback": "no", "footer": "now" });
        let parts =
            drawn(json!({ "text": "Alert", "attachments": [attachment] }), Surface::Message)
                .unwrap();
        assert_eq!(
            parts.iter().map(|part| part.bar).collect::<Vec<_>>(),
            [None, None, Some(0xff_00_00)]
        );
        assert_eq!(
            parts[2].blocks,
            [paragraph("**Down**".into()).unwrap(), Block::Context("now".into())]
        );
    }

    #[test]
    fn backticks_in_code_stay_inside_its_block() {
        let code = json!({ "type": "rich_text_preformatted", "elements": [{ "type": "text", "text": "a\n````` @channel" }] });
        let payload = json!({ "blocks": [{ "type": "rich_text", "elements": [code] }] });
        let parts = drawn(payload, Surface::Message).unwrap();
        let Block::Section { text, .. } = &parts[0].blocks[0] else { panic!("{parts:?}") };
        assert_eq!(chatty_protocol::types::markup::parse(text).len(), 1, "{text}");
    }

    #[test]
    fn confirmation_keeps_its_labels_and_a_report_can_list_them() {
        let confirm = json!({ "title": { "text": "Sure?" }, "confirm": { "text": "Do it" }, "deny": { "text": "Keep" } });
        let button = json!({ "type": "button", "text": { "text": "Delete" }, "confirm": confirm });
        let payload = json!({ "blocks": [{ "type": "actions", "elements": [button] }] });
        let layout =
            Layout { parts: drawn(payload, Surface::Message).unwrap(), ..Layout::default() };
        assert_eq!(layout.control_labels(), ["Delete", "Sure?", "Do it", "Keep"]);
    }

    #[test]
    fn dates_and_mentions_are_converted_in_labels() {
        let label = json!({ "type": "mrkdwn", "text": "*Due* <!date^1^{date}|Jan 1> <@U1|ann>" });
        let element = json!({ "type": "checkboxes", "options": [{ "text": label }], "confirm": { "text": label } });
        let payload = json!({ "blocks": [{ "type": "actions", "elements": [element] }] });
        let layout =
            Layout { parts: drawn(payload, Surface::Message).unwrap(), ..Layout::default() };
        assert_eq!(layout.control_labels(), ["Due Jan 1 @ann"; 2]);
    }

    #[test]
    fn errors_point_at_the_block() {
        let input = json!({ "type": "input", "label": { "text": "a" }, "element": { "type": "static_select" } });
        let error =
            drawn(json!({ "blocks": [{ "type": "divider" }, input] }), Surface::Modal).unwrap_err();
        assert_eq!(
            error.to_string(),
            "[ERROR] must have 1 to 1000 options [json-pointer:/blocks/1/element]"
        );
    }

    /// Generates nested JSON from the keys and the values that occur in payloads.
    fn arbitrary_json() -> impl Strategy<Value = Value> {
        let words = [
            "section",
            "actions",
            "input",
            "button",
            "static_select",
            "feedback_buttons",
            "checkboxes",
            "é#",
            "",
        ];
        let keys = [
            "type",
            "text",
            "blocks",
            "attachments",
            "elements",
            "element",
            "accessory",
            "label",
            "options",
            "color",
            "actions",
            "fields",
        ];
        let leaf = prop_oneof![
            Just(Value::Null),
            Just(json!(7)),
            prop::sample::select(words.to_vec()).prop_map(Value::from)
        ];
        leaf.prop_recursive(5, 60, 5, move |inner| {
            let key = prop::sample::select(keys.to_vec()).prop_map(String::from);
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from),
                prop::collection::btree_map(key, inner, 0..6)
                    .prop_map(|map| map.into_iter().collect()),
            ]
        })
    }

    proptest! {
        #[test]
        fn any_json_is_drawn_or_refused_and_gets_its_ids_once(
            blocks in arbitrary_json(), attachments in arbitrary_json(),
        ) {
            let mut payload = json!({ "blocks": [blocks], "attachments": [attachments] });
            assign_ids(&mut payload);
            let mut assigned_twice = unpack(&pack(&payload));
            assign_ids(&mut assigned_twice);
            prop_assert_eq!(&assigned_twice, &payload);

            for part in draw(&payload, Surface::Message, &Directory::default()).unwrap_or_default() {
                for control in part.blocks.iter().flat_map(Block::controls) {
                    prop_assert!(payload.pointer(&control.path).is_some() && control.allows(&control.initial));
                }
            }
        }
    }
}
