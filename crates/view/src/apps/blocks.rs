//! Prepares an app's blocks for a front end: as they are drawn, or as text with labels to click.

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

/// `errors` are by block ID. `here` is the ID of the current room.
pub(super) fn parts(
    layout: &Layout,
    names: &MentionMatcher,
    errors: &[(String, String)],
    here: Option<&str>,
) -> Vec<AppPart> {
    let mut count = 0_u16;
    let mut shown = |control: &Control| {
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

    let mut block = |block: &Block| match block {
        Block::Header(text) => AppBlock::Header(text.clone()),
        Block::Section { text, fields, accessory } => AppBlock::Section {
            text: formatted(text, names),
            fields: fields.iter().map(|field| formatted(field, names)).collect(),
            accessory: accessory.as_ref().map(&mut shown),
        },
        Block::Context(text) => AppBlock::Context(formatted(text, names)),
        Block::Divider => AppBlock::Divider,
        Block::Actions(controls) => AppBlock::Actions(controls.iter().map(&mut shown).collect()),
        Block::Input { label, hint, control } => {
            AppBlock::Input { label: label.clone(), hint: hint.clone(), control: shown(control) }
        }
        Block::Unsupported(kind) => AppBlock::Unsupported(kind.clone()),
    };

    let parts = layout.parts.iter().map(|part| AppPart {
        bar: part.bar.map(|colour| format!("#{colour:06x}")),
        blocks: part.blocks.iter().map(&mut block).collect(),
    });
    parts.collect()
}

/// Whether a message's blocks show more than its text does.
pub(super) fn adds_to_text(layout: &Layout) -> bool {
    let is_text = |block: &Block| matches!(block, Block::Section { fields, accessory: None, .. } if fields.is_empty());
    layout.parts.iter().any(|part| part.bar.is_some()) || !layout.blocks().all(is_text)
}

/// A button, or a choice of a menu.
#[derive(Clone)]
pub(super) struct Target {
    /// It has a number if another in the entry has the same words.
    pub(super) label: String,
    pub(super) words: String,
    /// Its position among the controls, or among the buttons of an entry without blocks.
    pub(super) index: usize,
    pub(super) choice: Option<String>,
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
                all.extend(control.choices.iter().filter(|choice| choice.url.is_empty()).map(
                    |choice| Target {
                        choice: Some(choice.value.clone()),
                        ..target(index, &choice.label, &control.question)
                    },
                ));
            }
            _ => {}
        }
    }

    all.sort_by_key(|target| target.choice.is_some());
    all.truncate(usize::from(u8::MAX));
    let words: Vec<_> = all.iter().map(|target| target.words.to_lowercase()).collect();
    for (at, target) in all.iter_mut().enumerate() {
        let same = |others: &[String]| others.iter().filter(|other| **other == words[at]).count();
        if same(&words) > 1 {
            target.label = format!("{} {}", target.words, same(&words[..=at]));
        }
    }
    all
}

pub(super) fn is_of_app(entry: &RawEntry) -> bool {
    entry.who.as_ref().is_some_and(|(account, _)| account.is_app())
}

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
    match (labels.join(" "), control.kind) {
        _ if !control.url.is_empty() => format!("{}: {}", control.label, control.url),
        (labels, _) if labels.is_empty() => {
            tr!("view-control-needs-web", "(a field that needs the web app)")
        }
        (labels, ControlKind::Select) if !control.label.is_empty() => {
            format!("{}: {labels}", control.label)
        }
        (labels, _) => labels,
    }
}

/// What stands for a red, amber or green bar, which is often all that says whether something failed.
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
    let signed = layout.parts.iter().flat_map(|part| {
        let signs = part.bar.and_then(sign).into_iter().map(Some).chain(std::iter::repeat(None));
        part.blocks.iter().zip(signs)
    });

    for (block, sign) in signed {
        let mut line = match block {
            Block::Header(text) => vec![TextSpan::Bold(vec![TextSpan::Text(plain(text))])],
            Block::Section { text, fields, .. } => {
                let texts: Vec<_> = [text]
                    .into_iter()
                    .chain(fields)
                    .filter(|text| !text.is_empty())
                    .cloned()
                    .collect();
                parsed(&texts.join("\n"), names, Tables::None)
            }
            Block::Context(text) => parsed(text, names, Tables::None),
            Block::Input { label, .. } => vec![TextSpan::Text(plain(label))],
            Block::Actions(_) | Block::Divider | Block::Unsupported(_) => Vec::new(),
        };

        let labels =
            plain(&controls.by_ref().take(block.controls().len()).collect::<Vec<_>>().join(" "));
        if !labels.is_empty() {
            let is_in_line = line.last().is_some_and(|span| !span.is_block());
            line.push(TextSpan::Text(if is_in_line { format!(" {labels}") } else { labels }));
        }

        line.splice(..0, sign.map(|sign| TextSpan::Text(format!("{sign} "))));
        let is_inline = |span: Option<&TextSpan>| span.is_some_and(|span| !span.is_block());
        if is_inline(shown.last()) && is_inline(line.first()) {
            shown.push(TextSpan::Text("\n".into()));
        }
        shown.extend(line);
    }
    shown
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
