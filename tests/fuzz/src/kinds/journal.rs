//! Sample records of a client's journal.

use std::collections::BTreeSet;

use chatty_core::client::JournalRecord;
use chatty_core::id::{AccountId, Mid};
use chatty_core::session::Level;

use super::{Kind, account, count, named, targets, text};

named!(JournalRecord, name_of, KNOWN = Account Said Named Meant Done);

/// Each record alone, and all of them together.
pub(super) fn values() -> Vec<Kind> {
    let sent = targets().into_iter().zip([Level::Stored, Level::Replicated].into_iter().cycle());
    let sent =
        sent.map(|(to, level)| JournalRecord::Said { nth: 1, to, text: text("hello"), level });
    let mut notes = vec![JournalRecord::Account(AccountId::new(1))];
    notes.extend(sent);
    notes.extend([
        JournalRecord::Named { nth: 1, mid: Mid::at(5, 6) },
        JournalRecord::Meant { nth: 1, account: account() },
        JournalRecord::Done { nth: 1 },
    ]);
    let each = notes
        .iter()
        .map(|note| (name_of(note).to_owned(), JournalRecord::encode(&vec![note.clone()])));
    count(each.chain([(text("all"), JournalRecord::encode(&notes))]).collect())
}

pub(super) fn known() -> BTreeSet<String> {
    KNOWN.iter().map(|name| (*name).to_owned()).collect()
}

pub(super) fn of(bytes: &[u8]) -> BTreeSet<String> {
    let notes = JournalRecord::decode(bytes).filter(|notes| JournalRecord::encode(notes) == bytes);
    notes.iter().flatten().map(|note| name_of(note).to_owned()).collect()
}
