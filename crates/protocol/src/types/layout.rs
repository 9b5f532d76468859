//! An app's blocks as clients draw them. The gateway makes them from Slack's JSON, which only it reads.
//!
//! Like [`content`](super::content), these types are not part of the public API, so that every `match` can be exhaustive.
//! A client that can't decode a later version's layout shows the message's text.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::id::{AccountId, RoomId};

/// The most characters in a text field, as in Slack.
pub const INPUT_CHARS_MAX: usize = 3000;
/// The most values of one control.
pub const VALUES_MAX: usize = 100;

/// What a message or a view shows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Layout {
    pub parts: Vec<Part>,
    /// The JSON that it was made from, compressed. That of a modal or an App Home is also encrypted.
    pub source: ByteBuf,
}

/// Blocks that belong together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Part {
    /// The colour of the bar beside an attachment, as `0xRRGGBB`.
    pub bar: Option<u32>,
    pub blocks: Vec<Block>,
}

/// The texts of sections and contexts are Markdown. All others are plain.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Block {
    Header(String),
    Section {
        text: String,
        fields: Vec<String>,
        accessory: Option<Control>,
    },
    Context(String),
    Divider,
    Actions(Vec<Control>),
    Input {
        label: String,
        hint: String,
        control: Control,
    },
    /// It has Slack's name for the type.
    Unsupported(String),
}

/// Something that a user can click, choose from or fill in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Control {
    pub kind: ControlKind,
    /// Where it is in the source, as a JSON pointer.
    pub path: String,
    pub block_id: String,
    pub action_id: String,
    /// A button's text, or else a placeholder. An unsupported control has the name of its type here.
    pub label: String,
    /// Its options. A control for users or rooms has only the initial ones.
    pub choices: Vec<Choice>,
    pub initial: Vec<String>,
    /// The limits of a number, of a text's length, or of how many are chosen. They may be empty.
    pub min: String,
    pub max: String,
    pub is_primary: bool,
    pub is_dangerous: bool,
    /// What the user must confirm first, unless it is empty.
    pub question: String,
    /// The labels of the question's two buttons. They may be empty.
    pub accept_label: String,
    pub decline_label: String,
    /// The web or mail address that a button opens instead of notifying the app.
    pub url: String,
    /// Whether a form can only be submitted with a value in it.
    pub is_required: bool,
    /// Whether the app is notified of each use.
    pub is_reported: bool,
    /// Whether a control for rooms starts with the current one.
    pub starts_here: bool,
}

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

    /// Requests name a control by its position among these.
    pub fn controls(&self) -> impl Iterator<Item = &Control> {
        self.blocks().flat_map(Block::controls)
    }

    /// The words of its controls, which a message's text lacks.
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

    /// Whether there is a list of values for each control, which that control could have.
    pub fn allows(&self, values: &[Vec<String>]) -> bool {
        self.controls().count() == values.len()
            && self.controls().zip(values).all(|(control, values)| control.allows(values))
    }
}

/// Whether a text has digits where the pattern has zeros, and is otherwise the same.
fn has_form(text: &str, pattern: &str) -> bool {
    let matches =
        |(byte, wanted): (u8, u8)| byte == wanted || (wanted == b'0' && byte.is_ascii_digit());
    text.len() == pattern.len() && text.bytes().zip(pattern.bytes()).all(matches)
}

impl ControlKind {
    pub const fn takes_several(self) -> bool {
        matches!(self, Self::MultiSelect | Self::Checkboxes | Self::Users | Self::Rooms)
    }
}

impl Control {
    /// Whether a user could have entered these values, finished or not.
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

    /// Whether a form can be submitted with these values, which the control allows.
    pub fn is_complete(&self, values: &[String]) -> bool {
        let Some(first) = values.first() else { return !self.is_required };
        let amount = match self.kind {
            ControlKind::Integer if first.parse::<i128>().is_err() => return false,
            ControlKind::Integer | ControlKind::Decimal => first.parse().unwrap_or(0.0),
            kind if kind.takes_several() => values.len() as f64,
            // Browsers count UTF-16 units.
            _ => first.encode_utf16().count() as f64,
        };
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
