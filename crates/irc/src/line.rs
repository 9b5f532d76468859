//! The syntax of IRC lines: RFC 1459, section 2.3.1, with IRCv3 message tags.

mod message;
mod reader;
#[cfg(test)]
mod tests;

pub use message::{Message, push_tag};
pub(crate) use reader::parse_tags;
pub use reader::{BadLine, Line, LineReader, Problem};

/// The maximum length of a line, without its tags and its CRLF.
pub const LINE_BYTES_MAX: usize = 510;
/// The maximum length of a client's tags, from the `@` to the space after them.
pub const TAGS_BYTES_MAX: usize = 4096;

/// The characters that can't appear in a tag's value, and the letters that escape them.
const TAG_ESCAPES: [(char, char); 5] =
    [(';', ':'), (' ', 's'), ('\\', '\\'), ('\r', 'r'), ('\n', 'n')];
