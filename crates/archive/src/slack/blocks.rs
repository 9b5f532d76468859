//! Checks the blocks and attachments of a message or a view, and turns them into what clients draw.

use std::collections::BTreeSet;

use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::types::layout::{Block, ControlKind, Layout, Part};
use chatty_protocol::types::to_bytes;
use serde_json::Value;

use super::controls::{Directory, plain_label};
use super::layout::{join, marked};
use super::mrkdwn::{Converter, Names};
use super::{list, text};

/// Slack's limits.
const MESSAGE_BLOCKS_MAX: usize = 50;
const VIEW_BLOCKS_MAX: usize = 100;
const ATTACHMENTS_MAX: usize = 100;
const FIELDS_MAX: usize = 10;
const ELEMENTS_MAX: usize = 25;
/// The most bytes that a source is unpacked to. No request's body is larger.
const SOURCE_BYTES_MAX: usize = 1 << 20;
const GREY: u32 = 0xdd_dd_dd;

/// What has blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Surface {
    /// A message.
    Message,
    /// A modal, whose inputs are submitted together.
    Modal,
    /// An App Home.
    Home,
}

/// What is wrong with some blocks, in the form of Slack's explanations.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("[ERROR] {reason} [json-pointer:{path}]")]
pub struct InvalidBlocks {
    reason: String,
    path: String,
}

pub(super) fn require(holds: bool, reason: &str, path: &str) -> Result<(), InvalidBlocks> {
    if holds { Ok(()) } else { Err(InvalidBlocks { reason: reason.into(), path: path.into() }) }
}

/// Compresses JSON.
pub fn pack(source: &Value) -> Vec<u8> {
    miniz_oxide::deflate::compress_to_vec(source.to_string().as_bytes(), 6)
}

/// The reverse of [`pack`]. Anything but an object gives an empty one.
pub fn unpack(packed: &[u8]) -> Value {
    let json = miniz_oxide::inflate::decompress_to_vec_with_limit(packed, SOURCE_BYTES_MAX);
    let source = json.ok().and_then(|json| serde_json::from_slice(&json).ok());
    Value::Object(source.unwrap_or_default())
}

/// Gives each object that lacks this key a value that none of the others has.
fn assign<'a>(objects: impl IntoIterator<Item = &'a mut Value>, key: &str) {
    let objects: Vec<_> = objects.into_iter().filter(|object| object.is_object()).collect();
    let taken: BTreeSet<_> = objects.iter().map(|object| text(object, key).to_owned()).collect();
    let mut free = (0..).map(|number| format!("_{number}")).filter(|id| !taken.contains(id));
    for object in objects.into_iter().filter(|object| text(object, key).is_empty()) {
        object[key] = free.next().into();
    }
}

fn items<'a>(object: &'a mut Value, key: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    object.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten()
}

/// Gives each block and each control an ID if it has none, as Slack does. Apps find values by these.
pub fn assign_ids(payload: &mut Value) {
    let mut blocks = Vec::new();
    let mut attachments = Vec::new();
    for (key, value) in payload.as_object_mut().into_iter().flatten() {
        match (key.as_str(), value) {
            ("blocks", Value::Array(all)) => blocks.extend(all),
            ("attachments", Value::Array(all)) => attachments.extend(all),
            _ => {}
        }
    }

    blocks.extend(attachments.into_iter().flat_map(|attachment| items(attachment, "blocks")));
    for block in &mut blocks {
        match text(block, "type") {
            "actions" => assign(items(block, "elements"), "action_id"),
            "input" => assign(block.get_mut("element"), "action_id"),
            "section" if block["accessory"]["type"] != "image" => {
                assign(block.get_mut("accessory"), "action_id");
            }
            _ => {}
        }
    }
    assign(blocks, "block_id");
}

/// The parts that a payload's `text`, `blocks` and `attachments` are drawn as.
///
/// # Errors
/// The first thing that Slack would refuse too.
pub fn draw(
    payload: &Value,
    surface: Surface,
    directory: &Directory,
) -> Result<Vec<Part>, InvalidBlocks> {
    let names = Names {
        users: directory.names.clone(),
        channels: directory.names.clone(),
        ..Names::default()
    };
    let mut drawing = Drawing { converter: Converter::new(&names), directory, surface };
    let mut blocks = drawing.blocks(payload, "")?;
    if surface != Surface::Message {
        let ids: BTreeSet<_> =
            list(payload, "blocks").iter().map(|block| text(block, "block_id")).collect();
        require(ids.len() == list(payload, "blocks").len(), "block_id must be unique", "/blocks")?;
        return Ok(vec![Part { bar: None, blocks }]);
    }

    if blocks.is_empty() {
        blocks.extend(paragraph(drawing.converter.main_text(payload)));
    }

    let mut parts = vec![Part { bar: None, blocks }];
    let attachments = list(payload, "attachments");
    require(attachments.len() <= ATTACHMENTS_MAX, "too many attachments", "/attachments")?;
    for (index, attachment) in attachments.iter().enumerate() {
        let pretext = paragraph(drawing.converter.field(attachment, "pretext"));
        parts.push(Part { bar: None, blocks: pretext.into_iter().collect() });
        parts.push(drawing.attachment(attachment, &format!("/attachments/{index}"))?);
    }
    parts.retain(|part| !part.blocks.is_empty());
    Ok(parts)
}

/// The layout of a message whose text and buttons take `used` bytes. One without blocks and attachments has none.
///
/// # Errors
/// Why it can only be stored as text.
pub fn message_layout(
    payload: &Value,
    directory: &Directory,
    used: usize,
) -> Result<Option<Layout>, InvalidBlocks> {
    if list(payload, "blocks").is_empty() && list(payload, "attachments").is_empty() {
        return Ok(None);
    }

    let given = ["text", "mrkdwn", "blocks", "attachments"]
        .into_iter()
        .filter(|key| !payload[*key].is_null());
    let mut source = Value::from_iter(given.map(|key| (key, payload[key].clone())));
    assign_ids(&mut source);
    let too_large = format!("with its text and buttons, it must fit into {TEXT_BYTES_MAX} bytes");
    require(used < TEXT_BYTES_MAX, &too_large, "/blocks")?;
    let layout =
        Layout { parts: draw(&source, Surface::Message, directory)?, source: pack(&source).into() };
    require(used + to_bytes(&layout).len() <= TEXT_BYTES_MAX, &too_large, "/blocks")?;
    Ok(Some(layout))
}

fn paragraph(text: String) -> Option<Block> {
    (!text.trim().is_empty()).then_some(Block::Section {
        text,
        fields: Vec::new(),
        accessory: None,
    })
}

fn colour(name: &str) -> u32 {
    let digits = name.trim_start_matches('#');
    match name {
        "good" => 0x2e_b6_7d,
        "warning" => 0xda_a0_38,
        "danger" => 0xd0_1e_1e,
        _ if digits.len() == 3 => {
            colour(&digits.chars().flat_map(|digit| [digit; 2]).collect::<String>())
        }
        _ => u32::from_str_radix(digits, 16).ok().filter(|_| digits.len() == 6).unwrap_or(GREY),
    }
}

pub(super) struct Drawing<'a> {
    pub(super) converter: Converter<'a>,
    pub(super) directory: &'a Directory,
    surface: Surface,
}

impl Drawing<'_> {
    fn blocks(&mut self, owner: &Value, path: &str) -> Result<Vec<Block>, InvalidBlocks> {
        let all = list(owner, "blocks");
        let max =
            if self.surface == Surface::Message { MESSAGE_BLOCKS_MAX } else { VIEW_BLOCKS_MAX };
        require(
            all.len() <= max,
            &format!("no more than {max} items allowed"),
            &format!("{path}/blocks"),
        )?;
        let blocks = all.iter().enumerate();
        blocks.map(|(index, block)| self.block(block, &format!("{path}/blocks/{index}"))).collect()
    }

    fn block(&mut self, block: &Value, path: &str) -> Result<Block, InvalidBlocks> {
        let block_id = text(block, "block_id");
        Ok(match text(block, "type") {
            "" => {
                return require(false, "missing required field: type", path)
                    .map(|()| Block::Divider);
            }
            "divider" => Block::Divider,
            "header" => Block::Header(plain_label(&block["text"])),
            "context" => Block::Context(self.converter.element(block)),
            "section" => self.section(block, path)?,
            "actions" | "context_actions" => {
                let elements = list(block, "elements");
                let reason = format!("must have 1 to {ELEMENTS_MAX} elements");
                require((1..=ELEMENTS_MAX).contains(&elements.len()), &reason, path)?;
                Block::Actions(self.controls(elements, block_id, &format!("{path}/elements"))?)
            }
            "input" => {
                require(block["label"].is_object(), "missing required field: label", path)?;
                let mut control =
                    self.control(&block["element"], block_id, format!("{path}/element"))?;
                require(control.kind != ControlKind::Button, "a button is no input", path)?;
                control.is_reported = block["dispatch_action"] == true;
                control.is_required = self.surface == Surface::Modal && block["optional"] != true;
                Block::Input {
                    label: plain_label(&block["label"]),
                    hint: plain_label(&block["hint"]),
                    control,
                }
            }
            kind => paragraph(self.converter.element(block))
                .unwrap_or_else(|| Block::Unsupported(kind.into())),
        })
    }

    fn section(&mut self, block: &Value, path: &str) -> Result<Block, InvalidBlocks> {
        let fields = list(block, "fields");
        require(
            block["text"]["text"].is_string() || !fields.is_empty(),
            "must define either text or fields",
            path,
        )?;
        require(
            fields.len() <= FIELDS_MAX,
            &format!("no more than {FIELDS_MAX} fields allowed"),
            path,
        )?;

        let mut body = self.converter.field(block, "text");
        let element = &block["accessory"];
        let mut accessory = None;
        if element["type"] == "image" {
            body = join([body, self.converter.element(element)], "\n");
        } else if !element.is_null() {
            accessory = Some(self.control(
                element,
                text(block, "block_id"),
                format!("{path}/accessory"),
            )?);
        }
        let fields = fields.iter().map(|field| self.converter.element(field)).collect();
        Ok(Block::Section { text: body, fields, accessory })
    }

    fn attachment(&mut self, attachment: &Value, path: &str) -> Result<Part, InvalidBlocks> {
        let Some(mut main) = attachment.as_object().cloned() else {
            return require(false, "must be an object", path).map(|()| Part::default());
        };

        let drawn_apart = ["pretext", "color", "fields", "blocks", "actions", "footer", "fallback"];
        main.retain(|key, _| !drawn_apart.contains(&key.as_str()));
        let mut blocks: Vec<_> =
            paragraph(self.converter.attachment(&main.into(), true)).into_iter().collect();
        for run in
            list(attachment, "fields").chunk_by(|a, b| a["short"] == true && b["short"] == true)
        {
            let fields = run.iter().map(|field| {
                let title = marked(&self.converter.field(field, "title"), "**");
                join([title, self.converter.field(field, "value")], "\n")
            });
            blocks.push(Block::Section {
                text: String::new(),
                fields: fields.collect(),
                accessory: None,
            });
        }

        blocks.extend(self.blocks(attachment, path)?);
        if blocks.is_empty()
            && text(attachment, "pretext").is_empty()
            && list(attachment, "actions").is_empty()
        {
            blocks.extend(paragraph(self.converter.field(attachment, "fallback")));
        }

        let actions = list(attachment, "actions");
        require(actions.len() <= ELEMENTS_MAX, "too many actions", path)?;
        if !actions.is_empty() {
            let callback_id = text(attachment, "callback_id");
            blocks.push(Block::Actions(self.controls(
                actions,
                callback_id,
                &format!("{path}/actions"),
            )?));
        }

        let footer = self.converter.field(attachment, "footer");
        blocks.extend((!footer.is_empty()).then_some(Block::Context(footer)));
        Ok(Part { bar: Some(colour(text(attachment, "color"))), blocks })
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
    fn errors_point_at_the_block() {
        let input = json!({ "type": "input", "label": { "text": "a" }, "element": { "type": "static_select" } });
        let error =
            drawn(json!({ "blocks": [{ "type": "divider" }, input] }), Surface::Modal).unwrap_err();
        assert_eq!(
            error.to_string(),
            "[ERROR] must have 1 to 1000 options [json-pointer:/blocks/1/element]"
        );
    }

    fn json() -> impl Strategy<Value = Value> {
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
        fn any_json_is_drawn_or_refused_and_gets_its_ids_once(blocks in json(), attachments in json()) {
            let mut payload = json!({ "blocks": [blocks], "attachments": [attachments] });
            assign_ids(&mut payload);
            let mut again = unpack(&pack(&payload));
            assign_ids(&mut again);
            prop_assert_eq!(&again, &payload);
            for part in draw(&payload, Surface::Message, &Directory::default()).unwrap_or_default() {
                for control in part.blocks.iter().flat_map(Block::controls) {
                    prop_assert!(payload.pointer(&control.path).is_some() && control.allows(&control.initial));
                }
            }
        }
    }
}
