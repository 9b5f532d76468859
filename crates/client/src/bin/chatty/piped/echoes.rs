//! Keeps a piped session from printing the user's own messages twice.
//!
//! The session prints an outgoing message as soon as it is typed. Later the server delivers the
//! same message back, as it does to every member. That copy is the *echo*. It is recognised by its
//! room and its text, and is not printed.

use std::collections::VecDeque;

use chatty_protocol::id::RoomId;

/// The most echoes that are awaited at once. Beyond that, the oldest is forgotten.
const ECHOES_MAX: usize = 1000;

/// An outgoing message whose echo has not arrived yet.
struct Echo {
    /// The session's own number for the message. The echo doesn't carry it.
    number: u64,
    /// `None` for a direct message.
    room: Option<RoomId>,
    text: String,
}

/// The awaited echoes, oldest first.
#[derive(Default)]
pub struct Echoes(VecDeque<Echo>);

impl Echoes {
    /// Starts to await the echo of a message that was just printed. `room` is `None` for a direct
    /// message.
    pub fn expect(&mut self, number: u64, room: Option<RoomId>, text: String) {
        self.0.push_back(Echo { number, room, text });
        if self.0.len() > ECHOES_MAX {
            self.0.pop_front();
        }
    }

    /// Removes the oldest awaited echo with this room and text. Returns whether there was one, in
    /// which case the incoming message must not be printed.
    pub fn take_match(&mut self, room: Option<RoomId>, text: &str) -> bool {
        let index = self.0.iter().position(|echo| echo.text == text && echo.room == room);
        index.and_then(|index| self.0.remove(index)).is_some()
    }

    /// Stops awaiting the echo of a rejected message. Returns its text, or `None` if the echo was
    /// not awaited.
    pub fn refused(&mut self, number: u64) -> Option<String> {
        let index = self.0.iter().position(|echo| echo.number == number)?;
        self.0.remove(index).map(|echo| echo.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEA: RoomId = RoomId::new(1);
    const SOUP: RoomId = RoomId::new(2);

    /// Awaits message number 1, which is "hello" in `TEA`.
    fn awaiting_hello() -> Echoes {
        let mut echoes = Echoes::default();
        echoes.expect(1, Some(TEA), "hello".into());
        echoes
    }

    #[test]
    fn an_echo_matches_once_by_room_and_text() {
        let mut echoes = awaiting_hello();
        let matches = [(SOUP, "hello"), (TEA, "bye"), (TEA, "hello"), (TEA, "hello")]
            .map(|(room, text)| echoes.take_match(Some(room), text));
        assert_eq!(matches, [false, false, true, false]);
    }

    #[test]
    fn rejected_and_excess_messages_are_forgotten() {
        let mut echoes = awaiting_hello();
        assert_eq!([1, 1].map(|number| echoes.refused(number)), [Some("hello".into()), None]);
        for number in 0..=ECHOES_MAX as u64 {
            echoes.expect(number, None, number.to_string());
        }
        assert_eq!([0, 1].map(|number| echoes.refused(number)), [None, Some("1".into())]);
    }
}
