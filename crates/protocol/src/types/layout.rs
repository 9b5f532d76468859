//! The blocks that an app shows in a message or a view, in the form in which clients draw them.
//!
//! Apps describe their interface in the JSON of Slack's Block Kit. The server's gateway converts
//! that to a [`Layout`], so clients never read the JSON. A layout consists of [`Part`]s, a part of
//! [`Block`]s, and a block may have [`Control`]s, such as buttons, menus and text fields. A *view*
//! is a layout outside a message: a modal dialog, or an app's own page (its App Home).
//!
//! What a user has entered in a control is a list of strings, the control's *values*. This module
//! also checks those: [`Control::allows`] says whether the control can hold them at all, and
//! [`Control::is_complete`] whether they are ready to be submitted.
//!
//! Like [`content`](super::content), these types are not part of the public API, so that every
//! `match` can be exhaustive. A client that can't decode a later version's layout shows the
//! message's text.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::id::{AccountId, RoomId};

/// The most characters in a text field, as in Slack.
pub const INPUT_CHARS_MAX: usize = 3000;
/// The most values that a user can choose in one control.
pub const VALUES_MAX: usize = 100;

/// What a message or a view shows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Layout {
    pub parts: Vec<Part>,
    /// The app's JSON that the layout was made from, compressed. For a view, it is also encrypted.
    pub source: ByteBuf,
}

/// A group of blocks: the main blocks of a message or a view, or those of one Slack attachment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Part {
    /// The colour of the bar beside an attachment, as `0xRRGGBB`.
    pub bar: Option<u32>,
    pub blocks: Vec<Block>,
}

/// One block of a layout. The variants have the names of Slack's block types. The texts of sections
/// and contexts are Markdown, and all other texts are plain.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Block {
    Header(String),
    /// A paragraph, optionally with short texts in columns (`fields`) and a control beside it.
    Section {
        text: String,
        fields: Vec<String>,
        accessory: Option<Control>,
    },
    /// A line of secondary text.
    Context(String),
    Divider,
    /// A row of controls.
    Actions(Vec<Control>),
    /// A labelled field of a form.
    Input {
        label: String,
        hint: String,
        control: Control,
    },
    /// A block that chatty can't show. The string is Slack's name for its type.
    Unsupported(String),
}

/// Something that a user can click, choose from or fill in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Control {
    pub kind: ControlKind,
    /// Where the control is in [`Layout::source`], as a JSON pointer.
    pub path: String,
    /// The app's ID for the block that contains the control.
    pub block_id: String,
    /// The app's ID for the control within its block.
    pub action_id: String,
    /// A button's text, or another control's placeholder. For an unsupported control, this is
    /// Slack's name for its type.
    pub label: String,
    /// The options to choose from. A control for users or rooms lists only those that are chosen
    /// initially.
    pub choices: Vec<Choice>,
    /// The values that the control starts with.
    pub initial: Vec<String>,
    /// The lower limit as a decimal number, or empty for none. Depending on the kind, it limits a
    /// number, a text's length, or how many options are chosen.
    pub min: String,
    /// The upper limit, in the same form as `min`.
    pub max: String,
    /// Whether a button is highlighted as the main action.
    pub is_primary: bool,
    /// Whether a button is highlighted as a destructive action.
    pub is_dangerous: bool,
    /// A question that the user must confirm before the control acts. Empty if there is none.
    pub question: String,
    /// The label of the button that confirms `question`. It may be empty.
    pub accept_label: String,
    /// The label of the button that declines `question`. It may be empty.
    pub decline_label: String,
    /// The web or mail address that a button opens instead of notifying the app.
    pub url: String,
    /// Whether the control must have a value before its form can be submitted.
    pub is_required: bool,
    /// Whether the app is notified each time that the control is used.
    pub is_reported: bool,
    /// Whether a control for rooms starts with the current room chosen, if `initial` is empty.
    pub starts_here: bool,
}

// Where a variant has a doc comment, it gives the form of a value.
/// What a control is, and so what its values are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ControlKind {
    #[default]
    Button,
    Select,
    MultiSelect,
    Overflow,
    Radio,
    Checkboxes,
    /// `2027-01-31`.
    Date,
    /// `23:59`.
    Time,
    /// Unix seconds.
    DateTime,
    Text,
    Multiline,
    Integer,
    Decimal,
    Email,
    Url,
    /// An account's ID.
    User,
    Users,
    /// A room's ID.
    Room,
    Rooms,
    Unsupported,
}

/// An option of a control.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
pub struct Choice {
    pub label: String,
    pub value: String,
    pub description: String,
    /// The web or mail address that an item of an overflow menu opens.
    pub url: String,
}

impl Block {
    pub fn controls(&self) -> &[Control] {
        match self {
            Self::Section { accessory, .. } => accessory.as_slice(),
            Self::Actions(controls) => controls,
            Self::Input { control, .. } => std::slice::from_ref(control),
            Self::Header(_) | Self::Context(_) | Self::Divider | Self::Unsupported(_) => &[],
        }
    }
}

impl Layout {
    pub fn blocks(&self) -> impl Iterator<Item = &Block> {
        self.parts.iter().flat_map(|part| &part.blocks)
    }

    /// The controls of all blocks, in order. Requests identify a control by its index in this
    /// order.
    pub fn controls(&self) -> impl Iterator<Item = &Control> {
        self.blocks().flat_map(Block::controls)
    }

    /// All texts and URLs that the controls show to a user. The message's own text doesn't contain
    /// them.
    pub fn control_labels(&self) -> Vec<&str> {
        let mut labels = Vec::new();
        for control in self.controls() {
            labels.extend([&control.label, &control.question]);
            labels.extend([&control.accept_label, &control.decline_label, &control.url]);
            for choice in &control.choices {
                labels.extend([&choice.label, &choice.description, &choice.url]);
            }
        }
        labels.into_iter().map(String::as_str).filter(|label| !label.is_empty()).collect()
    }

    /// Whether `values` has one list for each of [`Self::controls`], and each control allows its
    /// list.
    pub fn allows(&self, values: &[Vec<String>]) -> bool {
        self.controls().count() == values.len()
            && self.controls().zip(values).all(|(control, values)| control.allows(values))
    }
}

/// Whether a text has digits where the pattern has zeros, and is otherwise the same.
fn has_form(text: &str, pattern: &str) -> bool {
    if text.len() != pattern.len() {
        return false;
    }
    text.bytes().zip(pattern.bytes()).all(|(byte, wanted)| match wanted {
        b'0' => byte.is_ascii_digit(),
        _ => byte == wanted,
    })
}

impl ControlKind {
    /// Whether a control of this kind can have more than one value.
    pub const fn takes_several(self) -> bool {
        matches!(self, Self::MultiSelect | Self::Checkboxes | Self::Users | Self::Rooms)
    }
}

impl Control {
    /// Whether a user could have entered these values in this control. They need not be
    /// [complete](Self::is_complete).
    pub fn allows(&self, values: &[String]) -> bool {
        let count_max = if self.kind.takes_several() { VALUES_MAX } else { 1 };
        values.len() <= count_max && values.iter().all(|value| self.allows_value(value))
    }

    fn allows_value(&self, value: &str) -> bool {
        use ControlKind as Kind;
        match self.kind {
            Kind::Button | Kind::Unsupported => false,
            Kind::Select | Kind::MultiSelect | Kind::Overflow | Kind::Radio | Kind::Checkboxes => {
                self.choices.iter().any(|choice| choice.value == value)
            }
            Kind::Date => has_form(value, "0000-00-00"),
            Kind::Time => has_form(value, "00:00"),
            Kind::DateTime => value.parse::<i64>().is_ok(),
            Kind::Integer | Kind::Decimal => value.parse::<f64>().is_ok_and(f64::is_finite),
            Kind::Text | Kind::Multiline | Kind::Email | Kind::Url => {
                !value.is_empty() && value.chars().count() <= INPUT_CHARS_MAX
            }
            Kind::User | Kind::Users => value.parse::<AccountId>().is_ok(),
            Kind::Room | Kind::Rooms => value.parse::<RoomId>().is_ok(),
        }
    }

    /// Whether a form can be submitted with these values: a required control has one, and they are
    /// within `min` and `max`. The caller must have checked them with [`Self::allows`].
    pub fn is_complete(&self, values: &[String]) -> bool {
        let Some(first) = values.first() else { return !self.is_required };

        // The quantity that `min` and `max` limit.
        let amount = match self.kind {
            // `allows` accepts any number, so a fraction in an integer field is only caught here.
            ControlKind::Integer if first.parse::<i128>().is_err() => return false,
            ControlKind::Integer | ControlKind::Decimal => first.parse().unwrap_or(0.0),
            kind if kind.takes_several() => values.len() as f64,
            // A text's length is counted in UTF-16 units, as browsers do.
            _ => first.encode_utf16().count() as f64,
        };

        // An empty limit doesn't parse, and so doesn't apply.
        let is_below = self.min.parse().is_ok_and(|min: f64| amount < min);
        let is_above = self.max.parse().is_ok_and(|max: f64| amount > max);
        !is_below && !is_above
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_must_be_of_the_controls_kind_and_within_its_limits() {
        use ControlKind::*;
        for (kind, values, is_allowed, is_complete) in [
            (Select, &["a"][..], true, false),
            (Select, &["forged"], false, false),
            (Select, &["a", "a"], false, false),
            (Checkboxes, &["a", "a"], true, true),
            (Button, &["a"], false, false),
            (Date, &["2027-1-31"], false, false),
            (Text, &[], true, false),
            (Text, &["abc"], true, true),
            (Text, &["abcd"], true, false),
            (Integer, &["2.5"], true, false),
            (Decimal, &["2.5"], true, true),
            (Decimal, &["NaN"], false, false),
            (User, &["ann"], false, false),
        ] {
            let control = Control {
                kind,
                choices: vec![Choice { value: "a".into(), ..Choice::default() }],
                min: "2".into(),
                max: "3".into(),
                is_required: true,
                ..Control::default()
            };
            let values: Vec<_> = values.iter().map(ToString::to_string).collect();
            assert_eq!(control.allows(&values), is_allowed, "{kind:?} {values:?}");
            assert_eq!(
                is_allowed && control.is_complete(&values),
                is_complete,
                "{kind:?} {values:?}"
            );
        }
    }
}
