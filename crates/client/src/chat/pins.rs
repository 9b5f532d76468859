//! A room's pinned messages.

use chatty_core::chat::features::timeline::pins::{ListPins, Pin, Place};
use chatty_core::client::{Answer, Failure};
use chatty_core::id::{AccountId, Mid, Origin};
use chatty_core::session::{Code, Line, PAGE_LINES_MAX, Target, id_and_name};
use chatty_core::time::{Hlc, Key};

use super::{Chat, unexpected_answer};
use crate::events::Message;

/// Most messages reach a server within this time of getting their ID. Messages written offline
/// arrive later.
const SENT_WITHIN_MS: u64 = 60_000;
/// The maximum number of pages to search for a message that arrived later.
const PAGES_MAX: usize = 20;
/// The maximum clock skew between servers.
const SKEW_MAX_MS: u64 = 10_000;

impl Chat {
    /// The pinned messages of a room, oldest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn pins(&self, room: &str) -> Result<Vec<Message>, Failure> {
        let name = self.room_name(room).await?;
        let id = self.room_id(room).await?;
        let Answer::Page(page) = self.ask_feature(ListPins { room: id }).await? else {
            return Err(unexpected_answer());
        };
        let me = self.state().account.unwrap_or_default();
        let read = |line| Message::of(line, false, Some(&name), me);
        Ok(page.lines.iter().filter_map(read).collect())
    }

    /// Pins a message for everyone in the room.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn pin(&self, room: &str, line: Mid) -> Result<(), Failure> {
        let author = self.find_message(room, line).await?.event.actor;
        self.set_pin(room, (author, line), Place::Up).await
    }

    /// Unpins a message.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn unpin(&self, room: &str, line: Mid) -> Result<(), Failure> {
        let pinned = self.pins(room).await?.into_iter().find(|message| message.mid == line);
        let Some(pinned) = pinned else {
            let room = id_and_name(room).1;
            let why =
                format!("{line} is not pinned in {room}; `pins {room} --json` lists the pins");
            return Err(Failure::Refused(Code::Unknown, why));
        };
        self.set_pin(room, (pinned.account, line), Place::Down).await
    }

    async fn set_pin(
        &self,
        room: &str,
        (author, line): (AccountId, Mid),
        place: Place,
    ) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        self.ask_feature(Pin { room, author, line, place }).await.map(drop)
    }

    /// Finds a message by its ID. The search starts shortly after the time in the ID, where most
    /// messages are.
    async fn find_message(&self, room: &str, mid: Mid) -> Result<Line, Failure> {
        let key = |ms| Key { hlc: Hlc::at_ms(ms), origin: Origin::new(0), seq: 0 };
        let soon = key(mid.unix_ms().saturating_add(SENT_WITHIN_MS));
        let oldest = key(mid.unix_ms().saturating_sub(SKEW_MAX_MS));
        for (mut before, until) in [(Some(soon), oldest), (None, soon)] {
            for _ in 0..PAGES_MAX {
                let of = Target::Room(room.to_owned());
                let page = self.page(of, before, PAGE_LINES_MAX).await?;
                if let Some(line) = page.lines.iter().find(|line| line.event.mid == mid) {
                    return Ok(line.clone());
                }
                before = page.lines.first().map(Line::key);
                if !page.more || before.is_none_or(|before| before < until) {
                    break;
                }
            }
        }
        let room = id_and_name(room).1;
        let why = format!(
            "{room} has no message {mid}; `history {room} --json` shows each message's mid"
        );
        Err(Failure::Refused(Code::Unknown, why))
    }
}
