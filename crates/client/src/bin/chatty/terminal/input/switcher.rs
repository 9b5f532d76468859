//! The quick switcher (Ctrl-K), which filters all conversations as the user types.

use chatty_view::{Action, ConversationId, ConversationSummary, DirectoryRoom};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::editor::{Edited, Editor};

/// What a key does in the switcher. The emoji picker and the search panel use the same keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SwitcherKey {
    /// Opens the switcher.
    Open,
    /// Closes the switcher, if it is open.
    Close,
    /// Selects the previous row.
    Up,
    /// Selects the next row.
    Down,
    /// Opens the selected row.
    Confirm,
    /// Opens the row that was clicked.
    Click(usize),
    /// Edits the query.
    Edit(KeyEvent),
    /// Pastes text into the query.
    Paste(String),
}

impl SwitcherKey {
    /// Maps a key while the switcher is open.
    pub fn of(key: KeyEvent) -> Self {
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            KeyCode::Esc => Self::Close,
            KeyCode::Char('c' | 'd' | 'g' | 'k') if control => Self::Close,
            KeyCode::Up | KeyCode::BackTab => Self::Up,
            KeyCode::Char('p') if control => Self::Up,
            KeyCode::Down | KeyCode::Tab => Self::Down,
            KeyCode::Char('n') if control => Self::Down,
            KeyCode::Enter => Self::Confirm,
            KeyCode::Char('j' | 'm') if control => Self::Confirm,
            _ => Self::Edit(key),
        }
    }
}

/// The open switcher.
#[derive(Debug, Default)]
pub struct Switcher {
    query: Editor,
    /// The index of the highlighted row.
    at: usize,
    /// Whether the user has chosen the highlighted row since the last edit. If not, it is only
    /// highlighted because it is the first match.
    is_selected: bool,
    /// The conversations as of the last edit of the query, so that a new mention doesn't reorder
    /// the rows under the user's selection.
    list: Vec<ConversationSummary>,
    /// All rooms that the user can see, joined or not.
    directory: Vec<DirectoryRoom>,
}

/// A row of the switcher.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SwitcherRow<'a> {
    /// A conversation.
    Known(&'a ConversationSummary),
    /// "Join #name": an existing room that the user has not joined.
    Unjoined(&'a str),
    /// "Join or create #name": there is no conversation of that name.
    Room(String),
    /// "Write to @name": there is no direct conversation with that name.
    Person(String),
}

/// How well a name matches the query, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MatchQuality {
    Exact,
    Prefix,
    WordPrefix,
    Contains,
    Subsequence,
}

/// The sort key of a matching conversation. The fields are compared in order, and `false` is first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct MatchRank {
    quality: MatchQuality,
    has_no_mentions: bool,
    is_read: bool,
    name: String,
}

/// Handles a key, whether or not the switcher is open. A choice closes it and returns an action for
/// the view.
pub fn on_key(
    switcher: &mut Option<Switcher>,
    key: SwitcherKey,
    list: &[ConversationSummary],
) -> Option<Action> {
    match key {
        SwitcherKey::Open => {
            *switcher = Some(Switcher { list: list.to_vec(), ..Switcher::default() })
        }
        SwitcherKey::Close => *switcher = None,
        SwitcherKey::Confirm => {
            let open = switcher.as_mut()?;
            // Enter after a half-typed name must not create a room.
            let may_create = matches!(open.rows().get(open.at), Some(SwitcherRow::Room(_)));
            if !may_create || open.is_selected {
                return switcher.take()?.choice();
            }
            open.is_selected = true;
        }
        SwitcherKey::Click(at) => {
            let mut closed = switcher.take()?;
            closed.at = at;
            return closed.choice();
        }
        SwitcherKey::Up => {
            let switcher = switcher.as_mut()?;
            switcher.at = switcher.at.saturating_sub(1);
        }
        SwitcherKey::Down => {
            let switcher = switcher.as_mut()?;
            switcher.at = (switcher.at + 1).min(switcher.rows().len().saturating_sub(1));
            switcher.is_selected = true;
        }
        SwitcherKey::Edit(key) => {
            let switcher = switcher.as_mut()?;
            if switcher.query.key(key) == Edited::Text {
                switcher.on_query_changed(list);
            }
        }
        SwitcherKey::Paste(text) => {
            let switcher = switcher.as_mut()?;
            switcher.query.insert(text.trim().lines().next().unwrap_or_default());
            switcher.on_query_changed(list);
        }
    }
    None
}

impl Switcher {
    /// Adds conversations that arrived after the switcher opened, for example before the first list
    /// loaded. The selection stays on its row.
    pub fn update_conversations(&mut self, list: &[ConversationSummary]) {
        if list.len() <= self.list.len() {
            return;
        }
        self.keeping_selection(|switcher| switcher.list = list.to_vec());
    }

    /// Adds the room directory, which loads after the switcher opens. A row that the user chose
    /// stays selected.
    pub fn update_directory(&mut self, rooms: &[DirectoryRoom]) {
        if self.directory == rooms {
            return;
        }
        if self.is_selected {
            self.keeping_selection(|switcher| switcher.directory = rooms.to_vec());
        } else {
            self.directory = rooms.to_vec();
        }
    }

    /// Returns to the first match, and takes the current conversations.
    fn on_query_changed(&mut self, list: &[ConversationSummary]) {
        self.at = 0;
        self.is_selected = false;
        self.list = list.to_vec();
    }

    /// Applies a change that may reorder the rows, and selects the same row afterwards. If that row
    /// is gone, the first is selected.
    fn keeping_selection(&mut self, change: impl FnOnce(&mut Self)) {
        let marked = self.choice();
        change(self);
        let at = self.rows().into_iter().position(|row| Some(row.choice()) == marked);
        self.at = at.unwrap_or_default();
    }

    /// The query.
    pub fn query(&self) -> &Editor {
        &self.query
    }

    /// The index of the selected row.
    pub fn at(&self) -> usize {
        self.at
    }

    /// Whether Enter on a [`SwitcherRow::Room`] acts at once, without asking first.
    pub fn is_selected(&self) -> bool {
        self.is_selected
    }

    /// The matches, best first. Ties are ordered by mentions, then unread messages, then name. A
    /// leading `@` matches only users, and `#` only rooms.
    pub fn rows(&self) -> Vec<SwitcherRow<'_>> {
        let typed = self.query.text().trim();
        let (sigil, name) = match typed.split_at_checked(1) {
            Some((sigil @ ("#" | "@"), name)) => (sigil, name),
            _ => ("", typed),
        };
        let letters = name.to_lowercase();

        let mut rows = Vec::new();
        let mut has_exact_match = false;
        for (rank, entry) in self.matching_conversations(sigil, &letters) {
            has_exact_match |= rank.quality == MatchQuality::Exact;
            rows.push(SwitcherRow::Known(entry));
        }
        if name.is_empty() {
            return rows;
        }

        if sigil != "@" {
            for (quality, room) in self.matching_unjoined_rooms(&letters) {
                has_exact_match |= quality == MatchQuality::Exact;
                rows.push(SwitcherRow::Unjoined(room));
            }
        }

        if !has_exact_match {
            rows.push(match sigil {
                "@" => SwitcherRow::Person(name.to_owned()),
                _ => SwitcherRow::Room(name.to_owned()),
            });
        }
        rows
    }

    /// The user's conversations that match the lowercase `letters`, best first. `sigil` is the
    /// query's leading `#` or `@`, or empty.
    fn matching_conversations(
        &self,
        sigil: &str,
        letters: &str,
    ) -> Vec<(MatchRank, &ConversationSummary)> {
        let mut found = Vec::new();
        for entry in &self.list {
            let is_wanted = match entry.id {
                // A group conversation is presented like a direct one.
                ConversationId::Room(_) if entry.group.is_some() => sigil != "#",
                ConversationId::Room(_) => sigil != "@",
                ConversationId::Person(_) => sigil != "#",
            };
            if !is_wanted {
                continue;
            }

            let name = entry.name.to_lowercase();
            let full_name = entry.full_name.as_deref().map(str::to_lowercase);
            let names = full_name.iter().chain([&name]);
            let best = names.filter_map(|name| match_quality(name, letters)).min();
            let Some(quality) = best else { continue };

            let has_no_mentions = entry.mentions == 0;
            let is_read = entry.unread == 0;
            found.push((MatchRank { quality, has_no_mentions, is_read, name }, entry));
        }

        found.sort_by(|(a, _), (b, _)| a.cmp(b));
        found
    }

    /// The names of the rooms that match the lowercase `letters` and that the user has not joined,
    /// best first.
    fn matching_unjoined_rooms(&self, letters: &str) -> Vec<(MatchQuality, &str)> {
        let mut found = Vec::new();
        for room in &self.directory {
            let Some(quality) = match_quality(&room.name.to_lowercase(), letters) else { continue };
            let is_joined = self.list.iter().any(|entry| entry.id == ConversationId::Room(room.id));
            if !is_joined {
                found.push((quality, room.name.as_str()));
            }
        }

        found.sort_unstable();
        found
    }

    /// The action for the selected row.
    fn choice(&self) -> Option<Action> {
        self.rows().into_iter().nth(self.at).map(SwitcherRow::choice)
    }
}

impl SwitcherRow<'_> {
    /// The action for choosing this row.
    fn choice(self) -> Action {
        match self {
            Self::Known(entry) => Action::Open(entry.id),
            Self::Unjoined(name) => Action::OpenByName(name.to_owned()),
            Self::Room(name) => Action::OpenByName(name),
            Self::Person(name) => Action::OpenByName(format!("@{name}")),
        }
    }
}

/// How well a name matches the query. Both must be lowercase.
fn match_quality(name: &str, letters: &str) -> Option<MatchQuality> {
    if name == letters {
        return Some(MatchQuality::Exact);
    }
    if name.starts_with(letters) {
        return Some(MatchQuality::Prefix);
    }

    let begins_word = |(at, _): (usize, &str)| {
        name.get(..at).is_some_and(|before| !before.ends_with(char::is_alphanumeric))
    };
    if name.match_indices(letters).any(begins_word) {
        return Some(MatchQuality::WordPrefix);
    }
    if name.contains(letters) {
        return Some(MatchQuality::Contains);
    }

    // Each letter must occur in the name, somewhere after the previous letter.
    let mut rest = name.chars();
    let mut wanted = letters.chars().filter(|c| !c.is_whitespace());
    wanted.all(|letter| rest.any(|c| c == letter)).then_some(MatchQuality::Subsequence)
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::{AccountId, RoomId};

    use super::*;

    fn entry(conv: ConversationId, name: &str, unread: u8, calls: u8) -> ConversationSummary {
        let name = name.to_owned();
        let is_closed = false;
        let is_muted = false;
        let is_active = false;
        let has_draft = false;
        fixture!(ConversationSummary {
            id: conv,
            name,
            is_private: is_closed,
            unread,
            mentions: calls,
            is_muted,
            is_active,
            has_draft
        })
    }

    fn list() -> Vec<ConversationSummary> {
        let room = |nth| ConversationId::Room(RoomId::new(nth));
        vec![
            entry(room(1), "deck", 0, 0),
            entry(room(2), "engine-room", 12, 0),
            entry(room(3), "galley", 2, 2),
            entry(room(4), "mess-deck", 0, 0),
            entry(ConversationId::Person(AccountId::new(5)), "Radek", 0, 0),
        ]
    }

    #[test]
    fn full_name_finds_a_direct_conversation() {
        let mut list = list();
        list[4].full_name = Some("Radosław Nowak".into());
        let mut switcher = None;
        on_key(&mut switcher, SwitcherKey::Open, &list);
        on_key(&mut switcher, SwitcherKey::Paste("nowak".into()), &list);
        let chosen = on_key(&mut switcher, SwitcherKey::Confirm, &list);
        assert_eq!(chosen, Some(Action::Open(list[4].id)));
    }

    fn open(letters: &str) -> Option<Switcher> {
        let mut switcher = None;
        on_key(&mut switcher, SwitcherKey::Open, &list());
        on_key(&mut switcher, SwitcherKey::Paste(letters.to_owned()), &list());
        switcher
    }

    /// The labels of the rows for this query.
    fn rows(letters: &str) -> Vec<String> {
        let open = open(letters).unwrap();
        let short = |row| match row {
            SwitcherRow::Known(entry) => entry.name.clone(),
            SwitcherRow::Unjoined(name) => format!("unjoined #{name}"),
            SwitcherRow::Room(name) => format!("join #{name}"),
            SwitcherRow::Person(name) => format!("message @{name}"),
        };
        open.rows().into_iter().map(short).collect()
    }

    #[test]
    fn empty_query_orders_by_mentions_then_unread() {
        assert_eq!(rows(""), ["galley", "engine-room", "deck", "mess-deck", "Radek"]);
    }

    #[test]
    fn prefix_ranks_above_word_prefix_and_substring() {
        assert_eq!(rows("de"), ["deck", "mess-deck", "Radek", "join #de"]);
        assert_eq!(rows("deck"), ["deck", "mess-deck"]);
    }

    #[test]
    fn subsequence_matches_and_ignores_spaces() {
        assert_eq!(rows("egrm"), ["engine-room", "join #egrm"]);
        assert_eq!(rows("engine room"), ["engine-room", "join #engine room"]);
    }

    #[test]
    fn sigil_restricts_to_rooms_or_users() {
        assert_eq!(rows("@"), ["Radek"]);
        assert_eq!(rows("@bo"), ["message @bo"]);
        assert_eq!(rows("#radek"), ["join #radek"]);
    }

    #[test]
    fn enter_opens_selected_row_and_closes_switcher() {
        let mut switcher = open("de");
        on_key(&mut switcher, SwitcherKey::Down, &list());
        let act = on_key(&mut switcher, SwitcherKey::Confirm, &list());
        assert_eq!(act, Some(Action::Open(ConversationId::Room(RoomId::new(4)))));
        assert!(switcher.is_none());
    }

    #[test]
    fn new_mention_does_not_change_selection() {
        let mut switcher = open("");
        let mut list = list();
        on_key(&mut switcher, SwitcherKey::Down, &list);
        list[0].mentions = 1;
        let act = on_key(&mut switcher, SwitcherKey::Confirm, &list);
        assert_eq!(act, Some(Action::Open(ConversationId::Room(RoomId::new(2)))));
    }

    #[test]
    fn late_conversation_list_keeps_selection() {
        for (known, marked) in [(0, 3), (1, 1)] {
            let mut switcher = None;
            on_key(&mut switcher, SwitcherKey::Open, &list()[..known]);
            switcher.as_mut().unwrap().update_conversations(&list());
            let act = on_key(&mut switcher, SwitcherKey::Confirm, &list());
            assert_eq!(act, Some(Action::Open(ConversationId::Room(RoomId::new(marked)))));
        }
    }

    #[test]
    fn unknown_name_is_opened_by_name() {
        let find = |letters| on_key(&mut open(letters), SwitcherKey::Confirm, &list());
        assert_eq!(find("@bo"), Some(Action::OpenByName("@bo".to_owned())));
        let clicked = on_key(&mut open("tea"), SwitcherKey::Click(0), &list());
        assert_eq!(clicked, Some(Action::OpenByName("tea".to_owned())));
    }

    #[test]
    fn a_room_that_is_not_listed_needs_a_second_enter_or_an_arrow_key() {
        let create = Some(Action::OpenByName("Tea".to_owned()));
        for second in [SwitcherKey::Confirm, SwitcherKey::Down] {
            let mut switcher = open("#Te");
            assert_eq!(on_key(&mut switcher, SwitcherKey::Confirm, &list()), None);
            on_key(&mut switcher, SwitcherKey::of(KeyCode::Char('a').into()), &list());
            assert_eq!(on_key(&mut switcher, second, &list()), None, "an edit asks again");
            assert_eq!(on_key(&mut switcher, SwitcherKey::Confirm, &list()), create);
        }
    }

    #[test]
    fn rooms_from_the_directory_follow_joined_ones_and_are_joined_with_one_enter() {
        let directory = [(1, "deck"), (9, "den")]
            .map(|(id, name)| fixture!(DirectoryRoom { id: RoomId::new(id), name: name.into() }));
        let with_directory = |letters| {
            let mut switcher = open(letters);
            switcher.as_mut().unwrap().update_directory(&directory);
            switcher
        };
        let some = with_directory("#de").unwrap();
        assert_eq!(
            some.rows()[2..],
            [SwitcherRow::Unjoined("den"), SwitcherRow::Room("de".into())]
        );
        assert_eq!(with_directory("@den").unwrap().rows(), [SwitcherRow::Person("den".into())]);
        let joined = on_key(&mut with_directory("Den"), SwitcherKey::Confirm, &list());
        assert_eq!(joined, Some(Action::OpenByName("den".into())));
    }

    #[test]
    fn typing_resets_selection_and_selection_stays_in_range() {
        let mut switcher = open("");
        for _ in 0..9 {
            on_key(&mut switcher, SwitcherKey::Down, &list());
        }
        assert_eq!(switcher.as_ref().map(Switcher::at), Some(4));
        on_key(&mut switcher, SwitcherKey::of(KeyCode::Char('d').into()), &list());
        assert_eq!(switcher.as_ref().map(Switcher::at), Some(0));
    }
}
