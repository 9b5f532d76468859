//! Prepares an app's layout for a front end, and finds what can be clicked in a timeline entry.
//!
//! As in Slack, a *layout* consists of *blocks*, such as a header or a section of text. A block can
//! have *controls*, such as buttons, menus and text fields. The blocks are grouped into *parts*,
//! and a part can have a coloured *bar* beside it. A simpler entry has no layout, but only a list
//! of buttons.
//!
//! - [`parts`] converts a layout for a front end that draws blocks, such as the web app.
//! - [`as_text`] writes a layout as text for the other front ends. A section with two buttons
//!   becomes `Deploy now? [Yes] [No]`, and the user can then enter `/click Yes`.
//! - [`targets`] lists an entry's *targets*: the buttons and menu choices that can be clicked.
//!
//! Throughout, `names` matches the names to highlight in a text. `plain` replaces control
//! characters, so that an app's text can't control a terminal.

use chatty_protocol::types::button::ButtonStyle;
use chatty_protocol::types::layout::{Block, Control, ControlKind, Layout};
use chatty_protocol::types::markup::{Markup, Tables};
use chatty_protocol::types::text::{MentionMatcher, plain, spans};

use crate::conversations::timeline::RawEntry;
use crate::model::{AppBlock, AppControl, AppPart, TextSpan};
use crate::tr;

/// The most choices of one menu that [`as_text`] lists.
const LISTED_CHOICES_MAX: usize = 10;

/// Parses a block's Markdown for a front end that draws blocks, and so can draw tables too.
fn rich_markdown(text: &str, names: &MentionMatcher) -> Vec<TextSpan> {
    // `Flattened` also recognizes the form in which Slack's table blocks are written as text.
    match Markup::parse(text, Tables::Flattened) {
        // `rich_spans` is `None` if the text has no table, and no code with a language.
        Some(markup) => markup.rich_spans(names).unwrap_or_else(|| markup.spans(names)),
        None => spans_without_markup(text, names),
    }
}

/// Parses a block's Markdown for [`as_text`], without tables or the languages of code.
fn simple_markdown(text: &str, names: &MentionMatcher) -> Vec<TextSpan> {
    match Markup::parse(text, Tables::None) {
        Some(markup) => markup.spans(names),
        None => spans_without_markup(text, names),
    }
}

/// The spans of a text in which `Markup::parse` has found no markup.
fn spans_without_markup(text: &str, names: &MentionMatcher) -> Vec<TextSpan> {
    spans(text, names).into_iter().map(Into::into).collect()
}

/// Converts a layout for a front end that draws blocks.
///
/// `errors` are the app's complaints about a submitted form, as pairs of block ID and message.
/// `active_room` is the ID of the room to preselect in controls that ask for that.
pub(super) fn parts(
    layout: &Layout,
    names: &MentionMatcher,
    errors: &[(String, String)],
    active_room: Option<&str>,
) -> Vec<AppPart> {
    // Controls are numbered from 0 through the whole layout.
    let mut control_count = 0_u16;
    let mut convert_control = |control: &Control| {
        control_count = control_count.saturating_add(1);

        let wants_active_room = control.starts_here && control.initial.is_empty();
        let preselected_room = active_room.filter(|_| wants_active_room).map(str::to_owned);
        let error = errors.iter().find(|(block_id, _)| *block_id == control.block_id);

        AppControl {
            index: control_count - 1,
            // Unlike the index, the key stays the same if the app adds or removes other controls.
            key: format!("{:?}\n{}\n{}", control.kind, control.block_id, control.action_id),
            kind: control.kind,
            label: control.label.clone(),
            choices: control.choices.clone(),
            initial: control.initial.iter().cloned().chain(preselected_room).collect(),
            min: control.min.clone(),
            max: control.max.clone(),
            is_primary: control.is_primary,
            is_dangerous: control.is_dangerous,
            question: control.question.clone(),
            accept_label: control.accept_label.clone(),
            decline_label: control.decline_label.clone(),
            url: control.url.clone(),
            is_required: control.is_required,
            is_reported: control.is_reported,
            error: error.map(|(_, message)| message.clone()),
        }
    };

    let mut convert_block = |block: &Block| match block {
        Block::Header(text) => AppBlock::Header(text.clone()),
        Block::Section { text, fields, accessory } => AppBlock::Section {
            text: rich_markdown(text, names),
            fields: fields.iter().map(|field| rich_markdown(field, names)).collect(),
            accessory: accessory.as_ref().map(&mut convert_control),
        },
        Block::Context(text) => AppBlock::Context(rich_markdown(text, names)),
        Block::Divider => AppBlock::Divider,
        Block::Actions(controls) => {
            AppBlock::Actions(controls.iter().map(&mut convert_control).collect())
        }
        Block::Input { label, hint, control } => AppBlock::Input {
            label: label.clone(),
            hint: hint.clone(),
            control: convert_control(control),
        },
        Block::Unsupported(kind) => AppBlock::Unsupported(kind.clone()),
    };

    let parts = layout.parts.iter().map(|part| AppPart {
        bar: part.bar.map(|colour| format!("#{colour:06x}")),
        blocks: part.blocks.iter().map(&mut convert_block).collect(),
    });
    parts.collect()
}

/// Whether a message's layout shows more than its text does. The text is enough if the layout has
/// only plain paragraphs, and no bar.
pub(super) fn adds_to_text(layout: &Layout) -> bool {
    let has_bar = layout.parts.iter().any(|part| part.bar.is_some());
    has_bar || !layout.blocks().all(is_only_text)
}

/// Whether a block is a plain paragraph: a section without columns (`fields`), and without a
/// control beside it (`accessory`).
fn is_only_text(block: &Block) -> bool {
    matches!(block, Block::Section { fields, accessory: None, .. } if fields.is_empty())
}

/// Something that the user can click: a button, or one choice of a menu.
#[derive(Clone)]
pub(super) struct Target {
    /// What the user sees, and passes to `/click`. This is `app_label`, followed by a number if
    /// another target in the entry has the same `app_label`, as in `Approve 2`.
    pub(super) label: String,
    /// The label that the app gave the button or choice.
    pub(super) app_label: String,
    /// The position of the target's control in the layout, which all choices of a menu share. In an
    /// entry without a layout, this is the position among the entry's buttons.
    pub(super) control_index: usize,
    /// The value of a menu's choice, or `None` for a button.
    pub(super) choice: Option<String>,
    /// A question that the user must confirm before the click is sent. Empty if there is none.
    pub(super) question: String,
    /// Whether a button is highlighted as the main action.
    pub(super) is_primary: bool,
    /// Whether a button is highlighted as a destructive action.
    pub(super) is_dangerous: bool,
}

impl Target {
    /// Creates a target without a choice or a highlight.
    fn new(control_index: usize, app_label: &str, question: &str) -> Self {
        Self {
            label: plain(app_label),
            app_label: plain(app_label),
            control_index,
            choice: None,
            question: plain(question),
            is_primary: false,
            is_dangerous: false,
        }
    }
}

/// Lists what can be clicked in an entry: first the buttons, and then the choices of menus.
pub(super) fn targets(entry: &RawEntry) -> Vec<Target> {
    let mut targets: Vec<Target> = match &entry.layout {
        None => button_targets(entry),
        Some(layout) if is_from_app(entry) => layout_targets(layout),
        // A webhook can post a layout too, but no app would receive a click on it.
        Some(_) => Vec::new(),
    };

    // `false` sorts first, so this moves the buttons to the front. The sort is stable.
    targets.sort_by_key(|target| target.choice.is_some());
    // A `Click` refers to its target by a `u8` index.
    targets.truncate(usize::from(u8::MAX));
    number_duplicates(&mut targets);
    targets
}

/// The targets of an entry that has no layout: one for each of its buttons.
fn button_targets(entry: &RawEntry) -> Vec<Target> {
    let targets = entry.buttons.iter().enumerate().map(|(index, button)| Target {
        is_primary: button.style == ButtonStyle::Primary,
        is_dangerous: button.style == ButtonStyle::Danger,
        ..Target::new(index, &button.label, &button.question)
    });
    targets.collect()
}

/// The targets of a layout: those buttons and menu choices whose use is reported to the app. A
/// button or choice with a URL is no target, because it opens that link instead.
fn layout_targets(layout: &Layout) -> Vec<Target> {
    let mut targets = Vec::new();
    for (index, control) in layout.controls().enumerate() {
        if !control.is_reported {
            continue;
        }

        match control.kind {
            ControlKind::Button if control.url.is_empty() => targets.push(Target {
                is_primary: control.is_primary,
                is_dangerous: control.is_dangerous,
                ..Target::new(index, &control.label, &control.question)
            }),
            // These are the menus in which the user picks exactly one choice.
            ControlKind::Select | ControlKind::Overflow | ControlKind::Radio => {
                let choices = control.choices.iter().filter(|choice| choice.url.is_empty());
                targets.extend(choices.map(|choice| Target {
                    choice: Some(choice.value.clone()),
                    ..Target::new(index, &choice.label, &control.question)
                }));
            }
            _ => {}
        }
    }
    targets
}

/// Appends 1, 2 and so on to the labels of targets that have the same `app_label`, ignoring case.
fn number_duplicates(targets: &mut [Target]) {
    let lowercase_labels: Vec<_> =
        targets.iter().map(|target| target.app_label.to_lowercase()).collect();

    for (index, target) in targets.iter_mut().enumerate() {
        let own_label = &lowercase_labels[index];
        let count_in =
            |labels: &[String]| labels.iter().filter(|label| *label == own_label).count();
        if count_in(&lowercase_labels) > 1 {
            // The first target with this label gets 1, the second 2, and so on.
            let number = count_in(&lowercase_labels[..=index]);
            target.label = format!("{} {number}", target.app_label);
        }
    }
}

/// Whether the entry's author is an app, and not a webhook or a user.
pub(super) fn is_from_app(entry: &RawEntry) -> bool {
    entry.who.as_ref().is_some_and(|(account, _)| account.is_app())
}

/// Writes a control as text: `[label]` for each of its targets, and `label: URL` for each link.
/// `index` is the control's position in the layout, and `targets` are those of the whole entry.
fn control_text(control: &Control, index: usize, targets: &[Target]) -> String {
    let own_targets = targets.iter().filter(|target| target.control_index == index);
    let labels = own_targets.map(|target| format!("[{}]", target.label));

    // Take one label too many. If there is one, an ellipsis replaces it.
    let mut items: Vec<_> = labels.take(LISTED_CHOICES_MAX + 1).collect();
    if items.len() > LISTED_CHOICES_MAX {
        items[LISTED_CHOICES_MAX] = "…".into();
    }

    let links = control.choices.iter().filter(|choice| !choice.url.is_empty());
    items.extend(links.map(|choice| format!("{}: {}", choice.label, choice.url)));
    let list = items.join(" ");

    if !control.url.is_empty() {
        // The control is a button that opens a link.
        format!("{}: {}", control.label, control.url)
    } else if list.is_empty() {
        tr!("view-control-needs-web", "(a field that needs the web app)")
    } else if matches!(control.kind, ControlKind::Select) && !control.label.is_empty() {
        // A menu's label is its placeholder, such as "Choose a region".
        format!("{}: {list}", control.label)
    } else {
        list
    }
}

/// The emoji that stands for a red, amber or green bar (`0xRRGGBB`), or `None` for other colours.
/// The colour is often the only sign of whether something failed.
const fn bar_emoji(colour: u32) -> Option<&'static str> {
    let [_, red, green, blue] = colour.to_be_bytes();
    match (red, green, blue) {
        (0xa0..=0xff, ..0x60, ..0x60) => Some("❌"),
        (0xd0..=0xff, 0x90..=0xc0, ..0x60) => Some("⚠️"),
        (..0x60, 0xa0..=0xff, ..0x90) => Some("✅"),
        _ => None,
    }
}

/// Writes a layout as text. Each block gets a row, which ends with the block's controls. `targets`
/// are those of the layout's entry.
pub(super) fn as_text(
    layout: &Layout,
    targets: &[Target],
    names: &MentionMatcher,
) -> Vec<TextSpan> {
    // The texts of all controls, in order. Each block below takes its own from the front.
    let mut control_texts =
        layout.controls().enumerate().map(|(index, control)| control_text(control, index, targets));
    let mut output = Vec::new();

    for part in &layout.parts {
        // Only the first block of a part gets the emoji.
        let mut pending_emoji = part.bar.and_then(bar_emoji);
        for block in &part.blocks {
            let mut row = block_text(block, names);

            let own_controls: Vec<_> =
                control_texts.by_ref().take(block.controls().len()).collect();
            let controls = plain(&own_controls.join(" "));
            if !controls.is_empty() {
                let needs_space = is_inline(row.last());
                let suffix = if needs_space { format!(" {controls}") } else { controls };
                row.push(TextSpan::Text(suffix));
            }

            if let Some(emoji) = pending_emoji.take() {
                row.insert(0, TextSpan::Text(format!("{emoji} ")));
            }

            let needs_line_break = is_inline(output.last()) && is_inline(row.first());
            if needs_line_break {
                output.push(TextSpan::Text("\n".into()));
            }
            output.extend(row);
        }
    }
    output
}

/// The text of a block, without its controls.
fn block_text(block: &Block, names: &MentionMatcher) -> Vec<TextSpan> {
    match block {
        Block::Header(text) => vec![TextSpan::Bold(vec![TextSpan::Text(plain(text))])],
        Block::Section { text, fields, .. } => {
            // The section's text and each of its fields get a line.
            let lines = [text].into_iter().chain(fields);
            let lines: Vec<_> = lines.filter(|line| !line.is_empty()).cloned().collect();
            simple_markdown(&lines.join("\n"), names)
        }
        Block::Context(text) => simple_markdown(text, names),
        Block::Input { label, .. } => vec![TextSpan::Text(plain(label))],
        Block::Actions(_) | Block::Divider | Block::Unsupported(_) => Vec::new(),
    }
}

/// Whether there is a span, and it flows within a line. The other spans, such as a quote or a list,
/// stand on lines of their own, so they need no separator.
fn is_inline(span: Option<&TextSpan>) -> bool {
    span.is_some_and(|span| !span.is_block())
}

#[cfg(test)]
mod tests {
    use chatty_protocol::types::layout::Part;

    use super::*;

    #[test]
    fn labels_cannot_control_a_terminal() {
        // The label has an escape sequence that would clear a terminal's screen.
        let label = String::from("a\u{1b}[2J");
        let control = Control { label: label.clone(), url: label.clone(), ..Control::default() };
        let blocks = vec![
            Block::Header(label.clone()),
            Block::Input { label, hint: String::new(), control },
        ];
        let layout = Layout { parts: vec![Part { bar: None, blocks }], ..Layout::default() };
        let shown = TextSpan::plain_text(&as_text(&layout, &[], &MentionMatcher::default()));
        // It appears in the header, the input's label, and the control's label and URL.
        assert_eq!(shown.matches("a\u{fffd}[2J").count(), 4, "{shown:?}");
    }
}
