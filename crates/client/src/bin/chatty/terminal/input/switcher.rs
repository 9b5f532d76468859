//! The quick switcher (Ctrl-K), with which the user opens a conversation by typing part of its
//! name. This file handles its keys and computes its rows. `widgets/conversation_list.rs` draws it.
//!
//! The rows for a query such as `de` are, from top to bottom:
//!
//! 1. The user's own conversations that match, such as `deck`.
//! 2. Matching rooms from the directory, which lists all rooms that the user can see, such as
//!    `join #den`.
//! 3. Unless a name matches exactly, an offer to use the query as a name: `join or create #de`.
//!
//! A half-typed name must not create a room by accident. So that last row needs a second Enter,
//! unless the user has selected it deliberately with Down.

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
    /// Opens the row with this index, which was clicked.
    Click(usize),
    /// Edits the query.
    Edit(KeyEvent),
    /// Pastes text into the query.
    Paste(String),
}

impl SwitcherKey {
    /// What a key press means while the switcher is open.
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
    /// The index of the selected row.
    selected: usize,
    /// Whether the user has pressed Down or Enter since they last edited the query. If not, the row
    /// is only selected because it is the first.
    is_selection_deliberate: bool,
    /// A copy of the user's conversations. It is only replaced when the query changes or there are
    /// more conversations, so that a new mention doesn't reorder the rows under the selection.
    conversations: Vec<ConversationSummary>,
    /// All rooms that the user can see, joined or not.
    directory: Vec<DirectoryRoom>,
}

/// A row of the switcher.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SwitcherRow<'a> {
    /// One of the user's conversations.
    Known(&'a ConversationSummary),
    /// "Join #name": an existing room that the user has not joined.
    Unjoined(&'a str),
    /// "Join or create #name": there is no conversation of that name.
    Room(String),
    /// "Message @name": there is no direct conversation with that name.
    Person(String),
}

/// The kinds of conversation that a query looks for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    /// The query starts with `#`.
    Rooms,
    /// The query starts with `@`.
    People,
}

impl Scope {
    fn includes(self, conversation: &ConversationSummary) -> bool {
        // A group conversation has a room's ID, but is presented like a direct conversation.
        let is_room =
            matches!(conversation.id, ConversationId::Room(_)) && conversation.group.is_none();
        match self {
            Self::All => true,
            Self::Rooms => is_room,
            Self::People => !is_room,
        }
    }
}

/// How well a name matches the query, best first. The examples are queries for `engine-room`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MatchQuality {
    Exact,
    /// `eng`.
    Prefix,
    /// `ro`.
    WordPrefix,
    /// `gin`.
    Contains,
    /// `egrm`.
    Subsequence,
}

/// The sort key of a matching conversation. The fields are compared in order. `false` sorts first,
/// so conversations with mentions or unread messages come before the others.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct MatchRank {
    quality: MatchQuality,
    has_no_mentions: bool,
    is_read: bool,
    name: String,
}

/// Handles a key. `switcher` is `None` while the switcher is closed. If the user chooses a row,
/// this closes the switcher and returns the action that opens the row's conversation.
pub fn on_key(
    switcher: &mut Option<Switcher>,
    key: SwitcherKey,
    conversations: &[ConversationSummary],
) -> Option<Action> {
    match key {
        SwitcherKey::Open => {
            let conversations = conversations.to_vec();
            *switcher = Some(Switcher { conversations, ..Switcher::default() });
        }
        SwitcherKey::Close => *switcher = None,
        SwitcherKey::Confirm => {
            let open = switcher.as_mut()?;
            let may_create_room =
                matches!(open.rows().get(open.selected), Some(SwitcherRow::Room(_)));
            if may_create_room && !open.is_selection_deliberate {
                // The row now asks the user to press Enter again.
                open.is_selection_deliberate = true;
                return None;
            }

            let closed = switcher.take()?;
            return closed.selected_action();
        }
        SwitcherKey::Click(row) => {
            let mut closed = switcher.take()?;
            closed.selected = row;
            return closed.selected_action();
        }
        SwitcherKey::Up => {
            let open = switcher.as_mut()?;
            open.selected = open.selected.saturating_sub(1);
        }
        SwitcherKey::Down => {
            let open = switcher.as_mut()?;
            let last_row = open.rows().len().saturating_sub(1);
            open.selected = (open.selected + 1).min(last_row);
            open.is_selection_deliberate = true;
        }
        SwitcherKey::Edit(key) => {
            let open = switcher.as_mut()?;
            let edited = open.query.key(key);
            if edited == Edited::Text {
                open.on_query_changed(conversations);
            }
        }
        SwitcherKey::Paste(text) => {
            let open = switcher.as_mut()?;
            let first_line = text.trim().lines().next().unwrap_or_default();
            open.query.insert(first_line);
            open.on_query_changed(conversations);
        }
    }
    None
}

impl Switcher {
    /// Replaces the switcher's conversations if there are more now, for example because it opened
    /// before they had loaded. The selection stays on its row.
    pub fn update_conversations(&mut self, conversations: &[ConversationSummary]) {
        if conversations.len() <= self.conversations.len() {
            return;
        }
        self.keeping_selection(|switcher| switcher.conversations = conversations.to_vec());
    }

    /// Sets the room directory, which loads after the switcher opens. A row that the user has
    /// selected deliberately stays selected.
    pub fn update_directory(&mut self, rooms: &[DirectoryRoom]) {
        if self.directory == rooms {
            return;
        }
        if self.is_selection_deliberate {
            self.keeping_selection(|switcher| switcher.directory = rooms.to_vec());
        } else {
            self.directory = rooms.to_vec();
        }
    }

    /// Selects the first row, and copies the current conversations.
    fn on_query_changed(&mut self, conversations: &[ConversationSummary]) {
        self.selected = 0;
        self.is_selection_deliberate = false;
        self.conversations = conversations.to_vec();
    }

    /// Applies a change that may reorder the rows, and selects the same row afterwards. If that row
    /// is gone, the first is selected.
    fn keeping_selection(&mut self, change: impl FnOnce(&mut Self)) {
        // A row is recognized by its action.
        let action = self.selected_action();
        change(self);
        let new_index = self.rows().into_iter().position(|row| Some(row.into_action()) == action);
        self.selected = new_index.unwrap_or(0);
    }

    /// The text field in which the user types the query.
    pub fn query(&self) -> &Editor {
        &self.query
    }

    /// The index of the selected row.
    pub fn at(&self) -> usize {
        self.selected
    }

    /// Whether the user has selected the row deliberately. Only then does Enter on a
    /// [`SwitcherRow::Room`] act at once, without asking first.
    pub fn is_selected(&self) -> bool {
        self.is_selection_deliberate
    }

    /// The rows for the current query, from top to bottom.
    pub fn rows(&self) -> Vec<SwitcherRow<'_>> {
        let typed = self.query.text().trim();
        let (scope, name) = match typed.split_at_checked(1) {
            Some(("#", name)) => (Scope::Rooms, name),
            Some(("@", name)) => (Scope::People, name),
            _ => (Scope::All, typed),
        };
        let pattern = name.to_lowercase();

        let mut rows = Vec::new();
        let mut has_exact_match = false;
        for (rank, conversation) in self.matching_conversations(scope, &pattern) {
            has_exact_match |= rank.quality == MatchQuality::Exact;
            rows.push(SwitcherRow::Known(conversation));
        }
        if name.is_empty() {
            return rows;
        }

        if scope != Scope::People {
            for (quality, room) in self.matching_unjoined_rooms(&pattern) {
                has_exact_match |= quality == MatchQuality::Exact;
                rows.push(SwitcherRow::Unjoined(room));
            }
        }

        if !has_exact_match {
            rows.push(match scope {
                Scope::People => SwitcherRow::Person(name.to_owned()),
                Scope::All | Scope::Rooms => SwitcherRow::Room(name.to_owned()),
            });
        }
        rows
    }

    /// The user's conversations in `scope` that match the lowercase `pattern`, best first.
    fn matching_conversations(
        &self,
        scope: Scope,
        pattern: &str,
    ) -> Vec<(MatchRank, &ConversationSummary)> {
        let mut found = Vec::new();
        for conversation in &self.conversations {
            if !scope.includes(conversation) {
                continue;
            }

            // A direct conversation also matches by the other user's full name. The better match
            // counts, and that is the smaller one.
            let name = conversation.name.to_lowercase();
            let full_name = conversation.full_name.as_deref().map(str::to_lowercase);
            let names = full_name.iter().chain([&name]);
            let best = names.filter_map(|name| match_quality(name, pattern)).min();
            let Some(quality) = best else { continue };

            let has_no_mentions = conversation.mentions == 0;
            let is_read = conversation.unread == 0;
            found.push((MatchRank { quality, has_no_mentions, is_read, name }, conversation));
        }

        found.sort_by(|(a, _), (b, _)| a.cmp(b));
        found
    }

    /// The names of the rooms that match the lowercase `pattern` and that the user has not joined,
    /// best first.
    fn matching_unjoined_rooms(&self, pattern: &str) -> Vec<(MatchQuality, &str)> {
        let mut found = Vec::new();
        for room in &self.directory {
            let Some(quality) = match_quality(&room.name.to_lowercase(), pattern) else { continue };
            let id = ConversationId::Room(room.id);
            let is_joined = self.conversations.iter().any(|conversation| conversation.id == id);
            if !is_joined {
                found.push((quality, room.name.as_str()));
            }
        }

        found.sort_unstable();
        found
    }

    /// The action that opens the selected row. `None` if there is no such row.
    fn selected_action(&self) -> Option<Action> {
        self.rows().into_iter().nth(self.selected).map(SwitcherRow::into_action)
    }
}

impl SwitcherRow<'_> {
    /// The action that opens this row's conversation. `OpenByName` joins or creates a room if
    /// necessary.
    fn into_action(self) -> Action {
        match self {
            Self::Known(conversation) => Action::Open(conversation.id),
            Self::Unjoined(name) => Action::OpenByName(name.to_owned()),
            Self::Room(name) => Action::OpenByName(name),
            Self::Person(name) => Action::OpenByName(format!("@{name}")),
        }
    }
}

/// How well `name` matches `pattern`, or `None` if it doesn't match. Both must be lowercase.
fn match_quality(name: &str, pattern: &str) -> Option<MatchQuality> {
    if name == pattern {
        return Some(MatchQuality::Exact);
    }
    if name.starts_with(pattern) {
        return Some(MatchQuality::Prefix);
    }

    let is_word_start = |offset: usize| {
        name.get(..offset).is_some_and(|before| !before.ends_with(char::is_alphanumeric))
    };
    if name.match_indices(pattern).any(|(offset, _)| is_word_start(offset)) {
        return Some(MatchQuality::WordPrefix);
    }
    if name.contains(pattern) {
        return Some(MatchQuality::Contains);
    }

    // `any` consumes the name up to each letter that it finds, so the letters must occur in order.
    let mut rest_of_name = name.chars();
    let mut letters = pattern.chars().filter(|c| !c.is_whitespace());
    let is_subsequence = letters.all(|letter| rest_of_name.any(|c| c == letter));
    is_subsequence.then_some(MatchQuality::Subsequence)
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::{AccountId, RoomId};

    use super::*;

    fn conversation(
        id: ConversationId,
        name: &str,
        unread: u8,
        mentions: u8,
    ) -> ConversationSummary {
        fixture!(ConversationSummary {
            id,
            name: name.to_owned(),
            is_private: false,
            unread,
            mentions,
            is_muted: false,
            is_active: false,
            has_draft: false,
        })
    }

    fn list() -> Vec<ConversationSummary> {
        let room = |nth| ConversationId::Room(RoomId::new(nth));
        vec![
            conversation(room(1), "deck", 0, 0),
            conversation(room(2), "engine-room", 12, 0),
            conversation(room(3), "galley", 2, 2),
            conversation(room(4), "mess-deck", 0, 0),
            conversation(ConversationId::Person(AccountId::new(5)), "Radek", 0, 0),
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

    /// A switcher that is open with this query.
    fn open(query: &str) -> Option<Switcher> {
        let mut switcher = None;
        on_key(&mut switcher, SwitcherKey::Open, &list());
        on_key(&mut switcher, SwitcherKey::Paste(query.to_owned()), &list());
        switcher
    }

    /// The labels of the rows for this query.
    fn rows(query: &str) -> Vec<String> {
        let open = open(query).unwrap();
        let label = |row| match row {
            SwitcherRow::Known(conversation) => conversation.name.clone(),
            SwitcherRow::Unjoined(name) => format!("unjoined #{name}"),
            SwitcherRow::Room(name) => format!("join #{name}"),
            SwitcherRow::Person(name) => format!("message @{name}"),
        };
        open.rows().into_iter().map(label).collect()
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
        let action = on_key(&mut switcher, SwitcherKey::Confirm, &list());
        assert_eq!(action, Some(Action::Open(ConversationId::Room(RoomId::new(4)))));
        assert!(switcher.is_none());
    }

    #[test]
    fn new_mention_does_not_change_selection() {
        let mut switcher = open("");
        let mut list = list();
        on_key(&mut switcher, SwitcherKey::Down, &list);
        list[0].mentions = 1;
        let action = on_key(&mut switcher, SwitcherKey::Confirm, &list);
        assert_eq!(action, Some(Action::Open(ConversationId::Room(RoomId::new(2)))));
    }

    #[test]
    fn late_conversation_list_keeps_selection() {
        // If the switcher opens empty, the best row is selected afterwards: galley (room 3).
        // If it opens with only deck (room 1), that stays selected.
        for (loaded_count, expected_room) in [(0, 3), (1, 1)] {
            let mut switcher = None;
            on_key(&mut switcher, SwitcherKey::Open, &list()[..loaded_count]);
            switcher.as_mut().unwrap().update_conversations(&list());
            let action = on_key(&mut switcher, SwitcherKey::Confirm, &list());
            assert_eq!(
                action,
                Some(Action::Open(ConversationId::Room(RoomId::new(expected_room))))
            );
        }
    }

    #[test]
    fn unknown_name_is_opened_by_name() {
        let find = |query| on_key(&mut open(query), SwitcherKey::Confirm, &list());
        assert_eq!(find("@bo"), Some(Action::OpenByName("@bo".to_owned())));
        let clicked = on_key(&mut open("tea"), SwitcherKey::Click(0), &list());
        assert_eq!(clicked, Some(Action::OpenByName("tea".to_owned())));
    }

    #[test]
    fn a_room_that_is_not_listed_needs_a_second_enter_or_an_arrow_key() {
        let create = Some(Action::OpenByName("Tea".to_owned()));
        for second_key in [SwitcherKey::Confirm, SwitcherKey::Down] {
            let mut switcher = open("#Te");
            assert_eq!(on_key(&mut switcher, SwitcherKey::Confirm, &list()), None);
            on_key(&mut switcher, SwitcherKey::of(KeyCode::Char('a').into()), &list());
            let action = on_key(&mut switcher, second_key, &list());
            assert_eq!(action, None, "editing the query cancels the first Enter");
            assert_eq!(on_key(&mut switcher, SwitcherKey::Confirm, &list()), create);
        }
    }

    #[test]
    fn rooms_from_the_directory_follow_joined_ones_and_are_joined_with_one_enter() {
        let directory = [(1, "deck"), (9, "den")]
            .map(|(id, name)| fixture!(DirectoryRoom { id: RoomId::new(id), name: name.into() }));
        let with_directory = |query| {
            let mut switcher = open(query);
            switcher.as_mut().unwrap().update_directory(&directory);
            switcher
        };
        let switcher = with_directory("#de").unwrap();
        assert_eq!(
            switcher.rows()[2..],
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
