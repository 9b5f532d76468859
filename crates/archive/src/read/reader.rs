//! The [`Reader`] trait, which hides the differences between the export formats from the rest of an
//! import, and its implementation for chatty's own format. The others are in `slack/export.rs` and
//! `mattermost.rs`.
//!
//! A reader is given one *raw record* at a time: the JSON text of one line or one array element.
//! It converts that to chatty's [`Record`]s. There may be several, because one of Mattermost's
//! lines holds a whole thread.

use super::json::{self, Layout, Malformed};
use super::source::Source;
use crate::additions::Additions;
use crate::record::{Message, RECORDS_FILE, Record};

/// The result of converting one raw record.
#[derive(Default)]
pub(crate) struct Parsed {
    /// The converted records. An `Err` stands for a message that is skipped, and says why.
    pub(crate) records: Vec<Result<Record, Malformed>>,
    /// Descriptions of what the conversion changed or left out, for the import's report.
    pub(crate) notes: Vec<&'static str>,
    /// The keys that [`Record`] has no fields for. Only chatty's own format has any. There a line
    /// is always one record, so they belong to that record.
    pub(crate) additions: Additions,
}

/// Converts one format's raw records to chatty's records. `source` holds the export's files.
pub(crate) trait Reader: Send + Sync {
    /// How the format's files separate their raw records.
    fn layout(&self) -> Layout;

    /// Whether the user with this ID was a guest, who could see only some rooms.
    fn is_guest(&self, _user: &str) -> bool {
        false
    }

    /// The names of the files that hold messages.
    fn files(&self, source: &Source) -> Vec<String>;

    /// Converts a raw record of `file`, and adds the result to `out`. An import reads a message
    /// more than once, so the result must be the same each time.
    fn read(&self, source: &Source, file: &str, raw: &[u8], out: &mut Parsed);

    /// Whether the author with this ID is a program. It only matters for an author whom the export
    /// doesn't describe.
    fn is_bot(&self, _id: &str) -> bool {
        false
    }

    /// The ID of the user whom an import by an earlier release may have stored as a message's
    /// author. `None` if all releases agree on the author.
    fn former_author<'a>(&self, _message: &'a Message) -> Option<&'a str> {
        None
    }

    /// Whether a room was public in its Mattermost team, and was made private because some users
    /// can't join that team.
    fn is_in_closed_team(&self, _room: &str) -> bool {
        false
    }
}

/// The reader for chatty's own format, whose lines only need to be parsed.
pub(super) struct Native;

impl Reader for Native {
    fn layout(&self) -> Layout {
        Layout::Lines
    }

    fn files(&self, _: &Source) -> Vec<String> {
        vec![RECORDS_FILE.to_owned()]
    }

    fn read(&self, _: &Source, _: &str, raw: &[u8], out: &mut Parsed) {
        // The line is parsed twice, and each type ignores the other's keys.
        let result = json::parse::<Record>(raw).and_then(|mut record| {
            out.additions = json::parse::<Additions>(raw)?;
            if let Record::Message(message) = &mut record {
                // An export repeats a poll's votes as reactions, for programs without polls.
                out.additions.remove_vote_reactions(message);
            }
            Ok(record)
        });
        out.records.push(result);
    }
}
