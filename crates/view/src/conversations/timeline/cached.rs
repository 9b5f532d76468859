//! Shows entries from the offline cache in a timeline, until a server sends the newest page.
//!
//! The timeline remembers the keys of the cached entries, so that it can remove those that the
//! server's page lacks. A *note* is an entry that this client has generated, such as the output of
//! a command. It has no key, and stays when the cached entries go.

use chatty_protocol::time::Key;

use super::{EntryPosition, OlderEntries, RawEntry, Timeline};

impl Timeline {
    /// Whether the timeline shows cached entries in place of the newest page.
    pub(crate) const fn is_cached(&self) -> bool {
        self.cached.is_some()
    }

    /// Shows cached entries as the newest page. `has_older` says whether the history continues
    /// before them.
    pub(crate) fn show_cached(&mut self, entries: Vec<(Key, RawEntry)>, has_older: bool) {
        let keys = entries.iter().map(|(key, _)| *key).collect();
        let older = if has_older { OlderEntries::Unloaded } else { OlderEntries::Nothing };
        self.replace_newest(entries, older);
        // Notes that were written before anything was loaded move to the end, where they are seen.
        self.lower_notes();
        self.cached = Some(keys);
    }

    /// Removes the cached entries, except those that are also in the server's `page`. The caller
    /// replaces those in place, so that they keep their entry IDs.
    pub(crate) fn drop_cached(&mut self, page: &[(Key, RawEntry)]) {
        let Some(mut keys_to_drop) = self.cached.take() else { return };
        for (key, _) in page {
            keys_to_drop.remove(key);
        }
        self.forget(|key| keys_to_drop.contains(&key));
        self.above = OlderEntries::Unloaded;

        // The notes must not end up above the server's newer messages, out of sight. Move them to
        // `Key::MIN`, from where the next call of `lower_notes` takes them to the end.
        let notes = self.positioned.iter().filter(|(_, entry)| entry.key.is_none());
        let positions: Vec<EntryPosition> = notes.map(|(position, _)| *position).collect();
        for position in positions {
            let EntryPosition(_, note_number) = position;
            if let Some(note) = self.take(position) {
                self.put(EntryPosition(Key::MIN, note_number), note);
            }
        }
    }
}
