//! Suppresses echoes. An outgoing message is printed when it is sent, and not again when the server delivers it.

use std::collections::VecDeque;

use chatty_protocol::id::RoomId;

/// The most echoes that are awaited.
const ECHOES_MAX: usize = 1000;

struct Echo {
    id: u64,
    /// `None` for a direct message.
    room: Option<RoomId>,
    text: String,
}

/// The awaited echoes, oldest first.
#[derive(Default)]
pub struct Echoes(VecDeque<Echo>);

impl Echoes {
    /// Records a message that was printed.
    pub fn expect(&mut self, id: u64, room: Option<RoomId>, text: String) {
        self.0.push_back(Echo { id, room, text });
        if self.0.len() > ECHOES_MAX {
            self.0.pop_front();
        }
    }

    /// Returns whether an incoming message is the echo of one that was printed, and forgets that one.
    pub fn take_match(&mut self, room: Option<RoomId>, text: &str) -> bool {
        let found = self.0.iter().position(|echo| echo.text == text && echo.room == room);
        found.and_then(|at| self.0.remove(at)).is_some()
    }

    /// Forgets a rejected message and returns its text.
    pub fn refused(&mut self, id: u64) -> Option<String> {
        let at = self.0.iter().position(|echo| echo.id == id)?;
        self.0.remove(at).map(|echo| echo.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEA: RoomId = RoomId::new(1);
    const SOUP: RoomId = RoomId::new(2);

    /// One awaited message.
    fn hello() -> Echoes {
        let mut echoes = Echoes::default();
        echoes.expect(1, Some(TEA), "hello".into());
        echoes
    }

    #[test]
    fn an_echo_matches_once_by_room_and_text() {
        let mut echoes = hello();
        let matches = [(SOUP, "hello"), (TEA, "bye"), (TEA, "hello"), (TEA, "hello")]
            .map(|(room, text)| echoes.take_match(Some(room), text));
        assert_eq!(matches, [false, false, true, false]);
    }

    #[test]
    fn rejected_and_excess_messages_are_forgotten() {
        let mut echoes = hello();
        assert_eq!([1, 1].map(|id| echoes.refused(id)), [Some("hello".into()), None]);
        for id in 0..=ECHOES_MAX as u64 {
            echoes.expect(id, None, id.to_string());
        }
        assert_eq!([0, 1].map(|id| echoes.refused(id)), [None, Some("1".into())]);
    }
}
