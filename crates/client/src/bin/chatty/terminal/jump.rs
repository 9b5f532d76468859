//! Ctrl-K: typed letters narrow all conversations down to the one that is meant.

use chatty_view::{Action, ConversationId, ConversationSummary, DirectoryRoom};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::editor::{Edited, Editor};

/// What a key does in the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JumpKey {
    /// Opens it.
    Open,
    /// Closes it; nothing if it is closed.
    Close,
    /// Marks the row above.
    Up,
    /// Marks the row below.
    Down,
    /// Goes where the marked row says.
    Go,
    /// Goes where that row says: it was clicked.
    Take(usize),
    /// Changes the letters.
    Edit(KeyEvent),
    /// Puts text to the letters.
    Paste(String),
}

impl JumpKey {
    /// What a key does while the list is open.
    pub fn of(key: KeyEvent) -> Self {
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            KeyCode::Esc => Self::Close,
            KeyCode::Char('c' | 'd' | 'g' | 'k') if control => Self::Close,
            KeyCode::Up | KeyCode::BackTab => Self::Up,
            KeyCode::Char('p') if control => Self::Up,
            KeyCode::Down | KeyCode::Tab => Self::Down,
            KeyCode::Char('n') if control => Self::Down,
            KeyCode::Enter => Self::Go,
            KeyCode::Char('j' | 'm') if control => Self::Go,
            _ => Self::Edit(key),
        }
    }
}

/// The open list.
#[derive(Debug, Default)]
pub struct Jump {
    letters: Editor,
    at: usize,
    /// Whether the user has selected the marked row since the last edit, as opposed to it being the first match.
    is_selected: bool,
    /// The conversations as they were when a letter was typed last. Whoever has chosen a row does not go elsewhere because
    /// somebody calls meanwhile.
    list: Vec<ConversationSummary>,
    /// All rooms that the user can see, joined or not.
    directory: Vec<DirectoryRoom>,
}

/// A row of the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Row<'a> {
    /// A conversation.
    Known(&'a ConversationSummary),
    /// "Join #name": an existing room that the user has not joined.
    Unjoined(&'a str),
    /// "Join or create #name": there is no conversation of that name.
    Room(String),
    /// "Write to @name": the same of a person.
    Person(String),
}

/// How well a name fits the letters, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    Whole,
    Begins,
    WordBegins,
    Contains,
    InOrder,
}

/// Carries out a key in the list, open or not. A choice closes it and is for the view.
pub fn on_key(
    jump: &mut Option<Jump>,
    key: JumpKey,
    list: &[ConversationSummary],
) -> Option<Action> {
    match key {
        JumpKey::Open => *jump = Some(Jump { list: list.to_vec(), ..Jump::default() }),
        JumpKey::Close => *jump = None,
        JumpKey::Go => {
            let open = jump.as_mut()?;
            // Enter after a half-typed name must not create a room.
            let may_create = matches!(open.rows().get(open.at), Some(Row::Room(_)));
            if !may_create || std::mem::replace(&mut open.is_selected, true) {
                return jump.take()?.choice();
            }
        }
        JumpKey::Take(at) => return Jump { at, ..jump.take()? }.choice(),
        JumpKey::Up => {
            let jump = jump.as_mut()?;
            jump.at = jump.at.saturating_sub(1);
        }
        JumpKey::Down => {
            let jump = jump.as_mut()?;
            jump.at = (jump.at + 1).min(jump.rows().len().saturating_sub(1));
            jump.is_selected = true;
        }
        JumpKey::Edit(key) => {
            let jump = jump.as_mut()?;
            if jump.letters.key(key) == Edited::Text {
                (jump.at, jump.is_selected, jump.list) = (0, false, list.to_vec());
            }
        }
        JumpKey::Paste(text) => {
            let jump = jump.as_mut()?;
            jump.letters.insert(text.trim().lines().next().unwrap_or_default());
            (jump.at, jump.is_selected, jump.list) = (0, false, list.to_vec());
        }
    }
    None
}

impl Jump {
    /// Takes in conversations that were not there when it was opened: before the first list comes there are none. The
    /// mark stays on its row.
    pub fn learn(&mut self, list: &[ConversationSummary]) {
        if list.len() <= self.list.len() {
            return;
        }
        self.keeping_mark(|jump| jump.list = list.to_vec());
    }

    /// Takes in the room directory, which loads after the dialog opens. The mark stays on a row that the user chose.
    pub fn learn_directory(&mut self, rooms: &[DirectoryRoom]) {
        if self.directory == rooms {
            return;
        }
        if self.is_selected {
            self.keeping_mark(|jump| jump.directory = rooms.to_vec());
        } else {
            self.directory = rooms.to_vec();
        }
    }

    fn keeping_mark(&mut self, change: impl FnOnce(&mut Self)) {
        let marked = self.choice();
        change(self);
        let at = self.rows().into_iter().position(|row| Some(row.choice()) == marked);
        self.at = at.unwrap_or_default();
    }

    /// The letters typed.
    pub fn letters(&self) -> &Editor {
        &self.letters
    }

    /// Which row is marked.
    pub fn at(&self) -> usize {
        self.at
    }

    /// Whether Enter on a [`Row::Room`] acts at once, without asking first.
    pub fn is_selected(&self) -> bool {
        self.is_selected
    }

    /// What the letters fit, best first: of those that fit equally well, first where somebody calls, then
    /// where something is unread, then by name. `@` wants people only, `#` rooms only.
    pub fn rows(&self) -> Vec<Row<'_>> {
        let typed = self.letters.text().trim();
        let (mark, name) = match typed.split_at_checked(1) {
            Some((mark @ ("#" | "@"), name)) => (mark, name),
            _ => ("", typed),
        };
        let letters = name.to_lowercase();
        let is_wanted = |entry: &&ConversationSummary| match entry.id {
            ConversationId::Room(_) => mark != "@",
            ConversationId::Person(_) => mark != "#",
        };
        let mut found = Vec::new();
        for entry in self.list.iter().filter(is_wanted) {
            let known = entry.name.to_lowercase();
            if let Some(fit) = fit(&known, &letters) {
                found.push(((fit, entry.mentions == 0, entry.unread == 0, known), entry));
            }
        }
        found.sort_by(|(a, _), (b, _)| a.cmp(b));
        let is_joined = |room: &DirectoryRoom| {
            self.list.iter().any(|entry| entry.id == ConversationId::Room(room.id))
        };
        let mut unjoined: Vec<(Fit, &str)> = (self.directory.iter())
            .filter(|_| mark != "@" && !name.is_empty())
            .filter_map(|room| Some((fit(&room.name.to_lowercase(), &letters)?, room)))
            .filter(|(_, room)| !is_joined(room))
            .map(|(fit, room)| (fit, room.name.as_str()))
            .collect();
        unjoined.sort_unstable();
        let is_there = found.first().is_some_and(|((fit, ..), _)| *fit == Fit::Whole)
            || unjoined.first().is_some_and(|(fit, _)| *fit == Fit::Whole);
        let new = (!is_there && !name.is_empty()).then(|| match mark {
            "@" => Row::Person(name.to_owned()),
            _ => Row::Room(name.to_owned()),
        });
        let known = found.into_iter().map(|(_, entry)| Row::Known(entry));
        known.chain(unjoined.into_iter().map(|(_, name)| Row::Unjoined(name))).chain(new).collect()
    }

    fn choice(&self) -> Option<Action> {
        self.rows().into_iter().nth(self.at).map(Row::choice)
    }
}

impl Row<'_> {
    /// What comes of choosing it.
    fn choice(self) -> Action {
        match self {
            Self::Known(entry) => Action::Open(entry.id),
            Self::Unjoined(name) => Action::OpenByName(name.to_owned()),
            Self::Room(name) => Action::OpenByName(name),
            Self::Person(name) => Action::OpenByName(format!("@{name}")),
        }
    }
}

/// How well a name fits the letters; both in small letters.
fn fit(name: &str, letters: &str) -> Option<Fit> {
    if name == letters {
        return Some(Fit::Whole);
    }
    if name.starts_with(letters) {
        return Some(Fit::Begins);
    }
    let begins_word = |(at, _): (usize, &str)| {
        name.get(..at).is_some_and(|before| !before.ends_with(char::is_alphanumeric))
    };
    if name.match_indices(letters).any(begins_word) {
        return Some(Fit::WordBegins);
    }
    if name.contains(letters) {
        return Some(Fit::Contains);
    }
    let mut rest = name.chars();
    let mut wanted = letters.chars().filter(|c| !c.is_whitespace());
    wanted.all(|letter| rest.any(|c| c == letter)).then_some(Fit::InOrder)
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{AccountId, RoomId};

    use super::*;

    fn entry(conv: ConversationId, name: &str, unread: u8, calls: u8) -> ConversationSummary {
        let name = name.to_owned();
        let (is_closed, is_muted, is_front, has_draft) = (false, false, false, false);
        fixture!(ConversationSummary {
            id: conv,
            name,
            is_private: is_closed,
            unread,
            mentions: calls,
            is_muted,
            is_active: is_front,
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

    fn open(letters: &str) -> Option<Jump> {
        let mut jump = None;
        on_key(&mut jump, JumpKey::Open, &list());
        on_key(&mut jump, JumpKey::Paste(letters.to_owned()), &list());
        jump
    }

    /// The rows for those letters, in short.
    fn rows(letters: &str) -> Vec<String> {
        let open = open(letters).unwrap();
        let short = |row| match row {
            Row::Known(entry) => entry.name.clone(),
            Row::Unjoined(name) => format!("unjoined #{name}"),
            Row::Room(name) => format!("join #{name}"),
            Row::Person(name) => format!("message @{name}"),
        };
        open.rows().into_iter().map(short).collect()
    }

    #[test]
    fn at_first_those_that_call_stand_above_the_unread_and_the_rest() {
        assert_eq!(rows(""), ["galley", "engine-room", "deck", "mess-deck", "Radek"]);
    }

    #[test]
    fn a_name_that_begins_so_comes_before_a_word_and_before_its_middle() {
        assert_eq!(rows("de"), ["deck", "mess-deck", "Radek", "join #de"]);
        assert_eq!(rows("deck"), ["deck", "mess-deck"]);
    }

    #[test]
    fn letters_in_order_are_enough_also_with_a_blank_between_words() {
        assert_eq!(rows("egrm"), ["engine-room", "join #egrm"]);
        assert_eq!(rows("engine room"), ["engine-room", "join #engine room"]);
    }

    #[test]
    fn a_mark_wants_only_rooms_or_only_people() {
        assert_eq!(rows("@"), ["Radek"]);
        assert_eq!(rows("@bo"), ["message @bo"]);
        assert_eq!(rows("#radek"), ["join #radek"]);
    }

    #[test]
    fn enter_goes_to_the_marked_row_and_closes_the_list() {
        let mut jump = open("de");
        on_key(&mut jump, JumpKey::Down, &list());
        let act = on_key(&mut jump, JumpKey::Go, &list());
        assert_eq!(act, Some(Action::Open(ConversationId::Room(RoomId::new(4)))));
        assert!(jump.is_none());
    }

    #[test]
    fn the_marked_row_is_gone_to_though_somebody_calls_elsewhere_meanwhile() {
        let (mut jump, mut list) = (open(""), list());
        on_key(&mut jump, JumpKey::Down, &list);
        list[0].mentions = 1;
        let act = on_key(&mut jump, JumpKey::Go, &list);
        assert_eq!(act, Some(Action::Open(ConversationId::Room(RoomId::new(2)))));
    }

    #[test]
    fn a_list_that_comes_after_it_was_opened_is_there_and_the_mark_stays_on_its_row() {
        for (known, marked) in [(0, 3), (1, 1)] {
            let mut jump = None;
            on_key(&mut jump, JumpKey::Open, &list()[..known]);
            jump.as_mut().unwrap().learn(&list());
            let act = on_key(&mut jump, JumpKey::Go, &list());
            assert_eq!(act, Some(Action::Open(ConversationId::Room(RoomId::new(marked)))));
        }
    }

    #[test]
    fn what_is_not_there_is_looked_for_by_its_name() {
        let find = |letters| on_key(&mut open(letters), JumpKey::Go, &list());
        assert_eq!(find("@bo"), Some(Action::OpenByName("@bo".to_owned())));
        let clicked = on_key(&mut open("tea"), JumpKey::Take(0), &list());
        assert_eq!(clicked, Some(Action::OpenByName("tea".to_owned())));
    }

    #[test]
    fn a_room_that_is_not_listed_needs_a_second_enter_or_an_arrow_key() {
        let create = Some(Action::OpenByName("Tea".to_owned()));
        for second in [JumpKey::Go, JumpKey::Down] {
            let mut jump = open("#Te");
            assert_eq!(on_key(&mut jump, JumpKey::Go, &list()), None);
            on_key(&mut jump, JumpKey::of(KeyCode::Char('a').into()), &list());
            assert_eq!(on_key(&mut jump, second, &list()), None, "an edit asks again");
            assert_eq!(on_key(&mut jump, JumpKey::Go, &list()), create);
        }
    }

    #[test]
    fn rooms_from_the_directory_follow_joined_ones_and_are_joined_with_one_enter() {
        let directory = [(1, "deck"), (9, "den")]
            .map(|(id, name)| fixture!(DirectoryRoom { id: RoomId::new(id), name: name.into() }));
        let with_directory = |letters| {
            let mut jump = open(letters);
            jump.as_mut().unwrap().learn_directory(&directory);
            jump
        };
        let some = with_directory("#de").unwrap();
        assert_eq!(some.rows()[2..], [Row::Unjoined("den"), Row::Room("de".into())]);
        assert_eq!(with_directory("@den").unwrap().rows(), [Row::Person("den".into())]);
        let joined = on_key(&mut with_directory("Den"), JumpKey::Go, &list());
        assert_eq!(joined, Some(Action::OpenByName("den".into())));
    }

    #[test]
    fn another_letter_marks_the_first_row_again_and_the_mark_stays_in_the_list() {
        let mut jump = open("");
        for _ in 0..9 {
            on_key(&mut jump, JumpKey::Down, &list());
        }
        assert_eq!(jump.as_ref().map(Jump::at), Some(4));
        on_key(&mut jump, JumpKey::of(KeyCode::Char('d').into()), &list());
        assert_eq!(jump.as_ref().map(Jump::at), Some(0));
    }
}
