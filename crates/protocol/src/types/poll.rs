//! Polls. A poll is a message whose text has this form, so that every client can send and read one:
//!
//! ```text
//! 📊 Which day?
//! ○ Monday
//! ○ Tuesday
//! ```
//!
//! With `☐` instead of `○`, a user can choose several options.
//!
//! A vote's *choices* are a number with one bit for each option. The lowest bit is the first
//! option, so a vote for Tuesday is `0b10`.

use crate::text;
use crate::types::translatable::Text;

/// The fewest options of a poll.
const OPTIONS_MIN: usize = 2;
/// The most options of a poll.
pub const OPTIONS_MAX: usize = 10;

const QUESTION_PREFIX: &str = "📊 ";
const SINGLE_CHOICE_PREFIX: &str = "○ ";
const MULTIPLE_CHOICE_PREFIX: &str = "☐ ";

/// A question with options.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Poll<'a> {
    /// The question.
    pub question: &'a str,
    /// From two to [`OPTIONS_MAX`] options.
    pub options: Vec<&'a str>,
    /// Whether a user can choose several options.
    pub is_multiple: bool,
}

impl<'a> Poll<'a> {
    /// Parses a message's text. Returns `None` if it doesn't have the form of a poll.
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut lines = text.strip_prefix(QUESTION_PREFIX)?.lines().peekable();
        let question = lines.next()?;
        let is_multiple = lines.peek()?.starts_with(MULTIPLE_CHOICE_PREFIX);

        let option_prefix = if is_multiple { MULTIPLE_CHOICE_PREFIX } else { SINGLE_CHOICE_PREFIX };
        let mut options = Vec::new();
        // One option too many is enough to reject the text.
        for line in lines.take(OPTIONS_MAX + 1) {
            options.push(line.strip_prefix(option_prefix)?);
        }
        if !(OPTIONS_MIN..=OPTIONS_MAX).contains(&options.len()) {
            return None;
        }
        Some(Self { question, options, is_multiple })
    }

    /// Builds the message text of a new poll. Empty options are left out.
    ///
    /// # Errors
    /// The question is empty, an option is repeated, or there are too few or too many options.
    pub fn text(question: &str, options: &[String], is_multiple: bool) -> Result<String, Text> {
        let options: Vec<_> = options
            .iter()
            .map(|option| one_line(option))
            .filter(|option| !option.is_empty())
            .collect();
        // Each option is compared with those before it.
        let has_duplicates = (1..options.len()).any(|nth| options[..nth].contains(&options[nth]));
        let has_valid_count = (OPTIONS_MIN..=OPTIONS_MAX).contains(&options.len());
        if question.trim().is_empty() || has_duplicates || !has_valid_count {
            return Err(text!(
                "poll-invalid",
                "a poll needs a question and 2 to {max} different options",
                max = OPTIONS_MAX
            ));
        }

        let option_prefix = if is_multiple { MULTIPLE_CHOICE_PREFIX } else { SINGLE_CHOICE_PREFIX };
        let question = one_line(question);
        let options = options.join(&format!("\n{option_prefix}"));
        Ok(format!("{QUESTION_PREFIX}{question}\n{option_prefix}{options}"))
    }

    /// Converts option numbers, which start at 1, to a vote's choices. Returns `None` if a number
    /// is out of range.
    pub fn choices(numbers: &[u8]) -> Option<u16> {
        let mut choices: u16 = 0;
        for &number in numbers {
            if !(1..=OPTIONS_MAX).contains(&usize::from(number)) {
                return None;
            }
            choices |= 1 << (number - 1);
        }
        Some(choices)
    }

    /// Whether a vote is valid in this poll. `choices` has one bit for each option, and the lowest
    /// is the first. A vote for no option is valid.
    pub const fn allows(&self, choices: u16) -> bool {
        let choices_beyond_last_option = choices >> self.options.len();
        choices_beyond_last_option == 0 && (self.is_multiple || choices.count_ones() <= 1)
    }
}

/// Trims a text and replaces each run of whitespace in it with one space.
fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_keeps_each_option_on_its_line() {
        let options = ["Mon\n○ day", " ", "Tue"].map(String::from);
        let text = Poll::text(" Which\nday? ", &options, false).unwrap();
        let poll = Poll::parse(&text).unwrap();
        assert_eq!((poll.question, &poll.options[..]), ("Which day?", &["Mon ○ day", "Tue"][..]));
        assert_eq!(
            [0, 1, 2, 3, 4].map(|choices| poll.allows(choices)),
            [true, true, true, false, false]
        );
        assert!(Poll::parse(&Poll::text("Days?", &options, true).unwrap()).unwrap().allows(3));
    }

    #[test]
    fn other_texts_are_not_polls() {
        let eleven_options = format!("📊 Q{}", "\n○ a".repeat(11));
        for text in [
            "📊 Sales are up",
            "📊 Q\n○ a",
            "📊 Q\n○ a\n☐ b",
            "📊 Q\n○ a\n○ b\nthanks",
            &eleven_options,
        ] {
            assert_eq!(Poll::parse(text), None, "{text}");
        }
        assert!(Poll::text("Q", &["a".into(), "a ".into()], false).is_err());
    }
}
