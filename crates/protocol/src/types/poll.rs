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
    /// The poll that a message's text is.
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut lines = text.strip_prefix(QUESTION)?.lines().peekable();
        let question = lines.next()?;
        let is_multiple = lines.peek()?.starts_with(ANY_OF);
        let options =
            lines.map(|line| line.strip_prefix(if is_multiple { ANY_OF } else { ONE_OF }));
        let options: Vec<_> = options.take(OPTIONS_MAX + 1).collect::<Option<_>>()?;
        (2..=OPTIONS_MAX).contains(&options.len()).then_some(Self {
            question,
            options,
            is_multiple,
        })
    }

    /// The text of a new poll. Empty options are left out.
    ///
    /// # Errors
    /// It lacks a question, or has too few or too many different options.
    pub fn text(question: &str, options: &[String], is_multiple: bool) -> Result<String, Text> {
        let one_line = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        let options: Vec<_> = options
            .iter()
            .map(|option| one_line(option))
            .filter(|option| !option.is_empty())
            .collect();
        let has_twins = (1..options.len()).any(|nth| options[..nth].contains(&options[nth]));
        if question.trim().is_empty() || has_twins || !(2..=OPTIONS_MAX).contains(&options.len()) {
            return Err(text!(
                "poll-invalid",
                "a poll needs a question and 2 to {max} different options",
                max = OPTIONS_MAX
            ));
        }

        let mark = if is_multiple { ANY_OF } else { ONE_OF };
        Ok(format!(
            "{QUESTION}{}\n{mark}{}",
            one_line(question),
            options.join(&format!("\n{mark}"))
        ))
    }

    /// The vote for the options with these numbers, which start at 1.
    pub fn choices(numbers: &[u8]) -> Option<u16> {
        numbers.iter().try_fold(0, |all, number| {
            (1..=OPTIONS_MAX).contains(&usize::from(*number)).then(|| all | 1 << (number - 1))
        })
    }

    /// Whether a user can vote so. Each bit stands for an option, the lowest for the first.
    pub const fn allows(&self, choices: u16) -> bool {
        choices >> self.options.len() == 0 && (self.is_multiple || choices.count_ones() <= 1)
    }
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
