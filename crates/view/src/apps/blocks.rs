//! Prepares an app's blocks (its layout of sections, buttons and fields) for a front end.
//!
//! `parts` is for front ends that draw blocks. `text` is for the others: it writes the blocks as
//! text, with labels that the user can pass to `/click`.

use chatty_protocol::types::layout::{Block, Control, ControlKind, Layout};
use chatty_protocol::types::markup::{Markup, Tables};
use chatty_protocol::types::text::{MentionMatcher, plain, spans};

use crate::conversations::timeline::RawEntry;
use crate::model::{AppBlock, AppControl, AppPart, TextSpan};
use crate::tr;

/// The most choices of a menu that are listed in a text.
const LISTED_MAX: usize = 10;

fn formatted(text: &str, names: &MentionMatcher) -> Vec<TextSpan> {
    parsed(text, names, Tables::Flattened)
}

fn parsed(text: &str, names: &MentionMatcher, tables: Tables) -> Vec<TextSpan> {
    match Markup::parse(text, tables) {
        Some(markup) if matches!(tables, Tables::None) => markup.spans(names),
        Some(markup) => markup.rich_spans(names).unwrap_or_else(|| markup.spans(names)),
        None => spans(text, names).into_iter().map(Into::into).collect(),
    }
}

/// Converts a layout for drawing. `errors` are pairs of block ID and message. `here` is the ID of
/// the current room, which some controls start with.
pub(super) fn parts(
    layout: &Layout,
    names: &MentionMatcher,
    errors: &[(String, String)],
    here: Option<&str>,
) -> Vec<AppPart> {
    // Controls are numbered through the whole layout.
    let mut count = 0_u16;
    let mut convert_control = |control: &Control| {
        count = count.saturating_add(1);
        let here = here.filter(|_| control.starts_here && control.initial.is_empty());
        AppControl {
            index: count - 1,
            key: format!("{:?}\n{}\n{}", control.kind, control.block_id, control.action_id),
            kind: control.kind,
            label: control.label.clone(),
            choices: control.choices.clone(),
            initial: control.initial.iter().cloned().chain(here.map(str::to_owned)).collect(),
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
            error: errors
                .iter()
                .find(|(block, _)| *block == control.block_id)
                .map(|(_, text)| text.clone()),
        }
    };

    let mut convert_block = |block: &Block| match block {
        Block::Header(text) => AppBlock::Header(text.clone()),
        Block::Section { text, fields, accessory } => AppBlock::Section {
            text: formatted(text, names),
            fields: fields.iter().map(|field| formatted(field, names)).collect(),
            accessory: accessory.as_ref().map(&mut convert_control),
        },
        Block::Context(text) => AppBlock::Context(formatted(text, names)),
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

/// Whether a message's blocks show more than its text does.
pub(super) fn adds_to_text(layout: &Layout) -> bool {
    let has_bar = layout.parts.iter().any(|part| part.bar.is_some());
    has_bar || !layout.blocks().all(is_only_text)
}

fn is_only_text(block: &Block) -> bool {
    matches!(block, Block::Section { fields, accessory: None, .. } if fields.is_empty())
}

/// A button, or a choice of a menu.
#[derive(Clone)]
pub(super) struct Target {
    /// The words, followed by a number if another target in the entry has the same words.
    pub(super) label: String,
    /// The text that the app gave the button or choice.
    pub(super) words: String,
    /// Its position among the controls, or among the buttons of an entry without blocks.
    pub(super) index: usize,
    /// The value of a menu's choice, or `None` for a button.
    pub(super) choice: Option<String>,
    /// What the user must confirm first, or empty.
    pub(super) question: String,
    pub(super) is_primary: bool,
    pub(super) is_dangerous: bool,
}

/// What can be clicked in an entry, with the buttons first.
pub(super) fn targets(entry: &RawEntry) -> Vec<Target> {
    use chatty_protocol::types::button::ButtonStyle;
    let target = |index, words: &str, question: &str| Target {
        label: plain(words),
        words: plain(words),
        index,
        choice: None,
        question: plain(question),
        is_primary: false,
        is_dangerous: false,
    };

    let mut all = Vec::new();
    if entry.layout.is_none() {
        all.extend(entry.buttons.iter().enumerate().map(|(index, button)| Target {
            is_primary: button.style == ButtonStyle::Primary,
            is_dangerous: button.style == ButtonStyle::Danger,
            ..target(index, &button.label, &button.question)
        }));
    }

    let controls =
        entry.layout.iter().filter(|_| is_of_app(entry)).flat_map(|layout| layout.controls());
    for (index, control) in controls.enumerate().filter(|(_, control)| control.is_reported) {
        match control.kind {
            ControlKind::Button if control.url.is_empty() => all.push(Target {
                is_primary: control.is_primary,
                is_dangerous: control.is_dangerous,
                ..target(index, &control.label, &control.question)
            }),
            ControlKind::Select | ControlKind::Overflow | ControlKind::Radio => {
                let choices = control.choices.iter().filter(|choice| choice.url.is_empty());
                all.extend(choices.map(|choice| Target {
                    choice: Some(choice.value.clone()),
                    ..target(index, &choice.label, &control.question)
                }));
            }
            _ => {}
        }
    }

    all.sort_by_key(|target| target.choice.is_some());
    // A `Click` refers to its target by a `u8` index.
    all.truncate(usize::from(u8::MAX));
    number_duplicates(&mut all);
    all
}

/// Appends 1, 2 and so on to the labels of targets that have the same words, ignoring case.
fn number_duplicates(targets: &mut [Target]) {
    let words: Vec<_> = targets.iter().map(|target| target.words.to_lowercase()).collect();
    for (at, target) in targets.iter_mut().enumerate() {
        let count_in =
            |others: &[String]| others.iter().filter(|other| **other == words[at]).count();
        if count_in(&words) > 1 {
            target.label = format!("{} {}", target.words, count_in(&words[..=at]));
        }
    }
}

pub(super) fn is_of_app(entry: &RawEntry) -> bool {
    entry.who.as_ref().is_some_and(|(account, _)| account.is_app())
}

/// Writes the control at `index` as text: `[label]` for each of its targets, and its links.
fn control_text(control: &Control, index: usize, targets: &[Target]) -> String {
    let labels = targets
        .iter()
        .filter(|target| target.index == index)
        .map(|target| format!("[{}]", target.label));
    let mut labels: Vec<_> = labels.take(LISTED_MAX + 1).collect();
    if labels.len() > LISTED_MAX {
        labels[LISTED_MAX] = "…".into();
    }

    let links = control.choices.iter().filter(|choice| !choice.url.is_empty());
    labels.extend(links.map(|choice| format!("{}: {}", choice.label, choice.url)));
    let labels = labels.join(" ");

    if !control.url.is_empty() {
        format!("{}: {}", control.label, control.url)
    } else if labels.is_empty() {
        tr!("view-control-needs-web", "(a field that needs the web app)")
    } else if matches!(control.kind, ControlKind::Select) && !control.label.is_empty() {
        format!("{}: {labels}", control.label)
    } else {
        labels
    }
}

/// The emoji that stands for a red, amber or green bar (`0xRRGGBB`). The colour is often the only
/// sign of whether something failed.
const fn sign(colour: u32) -> Option<&'static str> {
    match colour.to_be_bytes() {
        [_, 0xa0..=0xff, ..0x60, ..0x60] => Some("❌"),
        [_, 0xd0..=0xff, 0x90..=0xc0, ..0x60] => Some("⚠️"),
        [_, ..0x60, 0xa0..=0xff, ..0x90] => Some("✅"),
        _ => None,
    }
}

/// The blocks as lines of text, with each control in its row.
pub(super) fn text(layout: &Layout, targets: &[Target], names: &MentionMatcher) -> Vec<TextSpan> {
    let mut controls =
        layout.controls().enumerate().map(|(index, control)| control_text(control, index, targets));
    let mut shown = Vec::new();

    for part in &layout.parts {
        // Only the first block of a part gets the sign.
        let mut bar_sign = part.bar.and_then(sign);
        for block in &part.blocks {
            let mut line = block_text(block, names);

            let labels: Vec<_> = controls.by_ref().take(block.controls().len()).collect();
            let labels = plain(&labels.join(" "));
            if !labels.is_empty() {
                let labels = if is_inline(line.last()) { format!(" {labels}") } else { labels };
                line.push(TextSpan::Text(labels));
            }

            if let Some(sign) = bar_sign.take() {
                line.insert(0, TextSpan::Text(format!("{sign} ")));
            }
            if is_inline(shown.last()) && is_inline(line.first()) {
                shown.push(TextSpan::Text("\n".into()));
            }
            shown.extend(line);
        }
    }
    shown
}

/// The text of a block, without its controls.
fn block_text(block: &Block, names: &MentionMatcher) -> Vec<TextSpan> {
    match block {
        Block::Header(text) => vec![TextSpan::Bold(vec![TextSpan::Text(plain(text))])],
        Block::Section { text, fields, .. } => {
            let texts = [text].into_iter().chain(fields);
            let texts: Vec<_> = texts.filter(|text| !text.is_empty()).cloned().collect();
            parsed(&texts.join("\n"), names, Tables::None)
        }
        Block::Context(text) => parsed(text, names, Tables::None),
        Block::Input { label, .. } => vec![TextSpan::Text(plain(label))],
        Block::Actions(_) | Block::Divider | Block::Unsupported(_) => Vec::new(),
    }
}

fn is_inline(span: Option<&TextSpan>) -> bool {
    span.is_some_and(|span| !span.is_block())
}

#[cfg(test)]
mod tests {
    use chatty_protocol::types::layout::Part;

    use super::*;

    #[test]
    fn labels_cannot_control_a_terminal() {
        let label = String::from("a\u{1b}[2J");
        let control = Control { label: label.clone(), url: label.clone(), ..Control::default() };
        let blocks = vec![
            Block::Header(label.clone()),
            Block::Input { label, hint: String::new(), control },
        ];
        let layout = Layout { parts: vec![Part { bar: None, blocks }], ..Layout::default() };
        let shown = TextSpan::plain_text(&text(&layout, &[], &MentionMatcher::default()));
        assert_eq!(shown.matches("a\u{fffd}[2J").count(), 4, "{shown:?}");
    }
}
