//! Entries from the offline cache, which stand in for the newest page until a server sends it.

use chatty_protocol::time::Key;

use super::{EntryPosition, OlderEntries, RawEntry, Timeline};

impl Timeline {
    pub(crate) const fn is_cached(&self) -> bool {
        self.cached.is_some()
    }

    pub(crate) fn show_cached(&mut self, entries: Vec<(Key, RawEntry)>, has_older: bool) {
        let keys = entries.iter().map(|(key, _)| *key).collect();
        let above = if has_older { OlderEntries::Unloaded } else { OlderEntries::Nothing };
        self.replace_newest(entries, above);
        self.lower_notes();
        self.cached = Some(keys);
    }

    /// Removes the cached entries, except those that this page is about to replace, which keep their IDs.
    pub(crate) fn drop_cached(&mut self, page: &[(Key, RawEntry)]) {
        let Some(mut cached) = self.cached.take() else { return };
        for (key, _) in page {
            cached.remove(key);
        }
        self.forget(|key| cached.contains(&key));
        self.above = OlderEntries::Unloaded;

        // Newer messages would hide the notes, so `lower_notes` must find them.
        let notes = self.positioned.iter().filter(|(_, entry)| entry.key.is_none());
        for position in notes.map(|(position, _)| *position).collect::<Vec<_>>() {
            if let Some(note) = self.take(position) {
                self.put(EntryPosition(Key::MIN, position.1), note);
            }
        }
    }
}
