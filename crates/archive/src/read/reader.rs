//! What each format implements.

use super::json::{self, Layout, Malformed};
use super::source::Source;
use crate::additions::Additions;
use crate::record::{Message, RECORDS_FILE, Record};

/// What a reader made of one record.
#[derive(Default)]
pub(crate) struct Parsed {
    /// An error stands for a message that is skipped.
    pub(crate) records: Vec<Result<Record, Malformed>>,
    /// What its messages have lost.
    pub(crate) notes: Vec<&'static str>,
    /// Only chatty's own format has any, and one record to a line.
    pub(crate) additions: Additions,
}

/// Converts a format's records to chatty's.
pub(crate) trait Reader: Send + Sync {
    /// How its files separate their records.
    fn layout(&self) -> Layout;

    fn is_guest(&self, _user: &str) -> bool {
        false
    }

    /// The files that hold messages.
    fn files(&self, source: &Source) -> Vec<String>;

    /// Converts a record of a file. It is called more than once, and must give the same result.
    fn read(&self, source: &Source, file: &str, record: &[u8], out: &mut Parsed);

    /// Whether an author whom the export doesn't describe is a program.
    fn is_bot(&self, _id: &str) -> bool {
        false
    }

    /// The ID of the author whom an earlier release gave a message, if that may be another.
    fn former_author<'a>(&self, _message: &'a Message) -> Option<&'a str> {
        None
    }

    /// Whether a room is private only because some users can't join its team.
    fn is_in_closed_team(&self, _room: &str) -> bool {
        false
    }
}

/// chatty's own format, which needs no conversion.
pub(super) struct Native;

impl Reader for Native {
    fn layout(&self) -> Layout {
        Layout::Lines
    }

    fn files(&self, _: &Source) -> Vec<String> {
        vec![RECORDS_FILE.to_owned()]
    }

    fn read(&self, _: &Source, _: &str, record: &[u8], out: &mut Parsed) {
        let parsed = json::parse(record).and_then(|mut parsed| {
            out.additions = json::parse(record)?;
            if let Record::Message(message) = &mut parsed {
                out.additions.remove_vote_reactions(message);
            }
            Ok(parsed)
        });
        out.records.push(parsed);
    }
}
