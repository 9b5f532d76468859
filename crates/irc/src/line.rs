//! The syntax of IRC lines: RFC 1459, section 2.3.1, with IRCv3 message tags.
//!
//! A line has optional tags, an optional source (its sender), a command and parameters. The last
//! parameter can contain spaces if it starts with a colon:
//!
//! ```text
//! @account=ann;bot :ann!~u@host PRIVMSG #tea :Good morning
//! ```
//!
//! [`LineReader`] parses a client's bytes into [`Line`]s. [`Message`] builds a line for a client.

mod message;
mod reader;
#[cfg(test)]
mod tests;

pub use message::{Message, push_tag};
pub(crate) use reader::parse_tags;
pub use reader::{BadLine, Line, LineReader, Problem};

/// The maximum length of a line, not counting its tags and its CRLF.
pub const LINE_BYTES_MAX: usize = 510;
/// The maximum length of a client's tags, from the `@` to the space after them.
pub const TAGS_BYTES_MAX: usize = 4096;

/// The characters that must be escaped in a tag's value. Each is paired with the character that
/// stands for it after a backslash. For example, a space is written as `\s`.
const TAG_ESCAPES: [(char, char); 5] =
    [(';', ':'), (' ', 's'), ('\\', '\\'), ('\r', 'r'), ('\n', 'n')];
