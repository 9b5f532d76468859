//! Polls. A poll is a message whose text has this form, so that every client can send and read one:
//!
//! ```text
//! 📊 Which day?
//! ○ Monday
//! ○ Tuesday
//! ```
//!
//! With `☐` instead of `○`, a user can choose several options.

use crate::text;
use crate::types::translatable::Text;

/// The most options of a poll.
pub const OPTIONS_MAX: usize = 10;

const QUESTION: &str = "📊 ";
const ONE_OF: &str = "○ ";
const ANY_OF: &str = "☐ ";

/// A question with options.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Poll<'a> {
    /// The question.
    pub question: &'a str,
    /// From two to [`OPTIONS_MAX`] options.
    pub options: Vec<&'a str>,
    /// Whether a user can choose several.
    pub is_multiple: bool,
}

impl<'a> Poll<'a> {
    /// Parses a message's text. Returns `None` if it doesn't have the form of a poll.
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut lines = text.strip_prefix(QUESTION)?.lines().peekable();
        let question = lines.next()?;
        let is_multiple = lines.peek()?.starts_with(ANY_OF);

        let mark = if is_multiple { ANY_OF } else { ONE_OF };
        let mut options = Vec::new();
        // One option too many is enough to reject the text.
        for line in lines.take(OPTIONS_MAX + 1) {
            options.push(line.strip_prefix(mark)?);
        }
        if !(2..=OPTIONS_MAX).contains(&options.len()) {
            return None;
        }
        Some(Self { question, options, is_multiple })
    }

    /// The text of a new poll. Empty options are left out.
    ///
    /// # Errors
    /// It lacks a question, or has too few or too many different options.
    pub fn text(question: &str, options: &[String], is_multiple: bool) -> Result<String, Text> {
        let options: Vec<_> = options
            .iter()
            .map(|option| one_line(option))
            .filter(|option| !option.is_empty())
            .collect();
        let has_duplicates = (1..options.len()).any(|nth| options[..nth].contains(&options[nth]));
        if question.trim().is_empty()
            || has_duplicates
            || !(2..=OPTIONS_MAX).contains(&options.len())
        {
            return Err(text!(
                "poll-invalid",
                "a poll needs a question and 2 to {max} different options",
                max = OPTIONS_MAX
            ));
        }

        let mark = if is_multiple { ANY_OF } else { ONE_OF };
        let question = one_line(question);
        let options = options.join(&format!("\n{mark}"));
        Ok(format!("{QUESTION}{question}\n{mark}{options}"))
    }

    /// Converts option numbers, which start at 1, to the bits of a vote. Returns `None` if a number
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

    /// Whether a vote is valid in this poll. Each bit is an option, and the lowest is the first.
    pub const fn allows(&self, choices: u16) -> bool {
        let are_all_options = choices >> self.options.len() == 0;
        are_all_options && (self.is_multiple || choices.count_ones() <= 1)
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
        let eleven = format!("📊 Q{}", "\n○ a".repeat(11));
        for text in
            ["📊 Sales are up", "📊 Q\n○ a", "📊 Q\n○ a\n☐ b", "📊 Q\n○ a\n○ b\nthanks", &eleven]
        {
            assert_eq!(Poll::parse(text), None, "{text}");
        }
        assert!(Poll::text("Q", &["a".into(), "a ".into()], false).is_err());
    }
}
