//! What a program asked and nobody has answered, across fail-overs.
//!
//! An ask without an answer is repeated at the next server until its deadline. That does no harm: reads read
//! again, and every change has a name, the same each time, by which a server knows that it was made. Servers of the
//! first release do not know names: there a repeated topic is set once more, whatever was set since. On some later
//! ones joining and leaving a room have none.
//!
//! Asks go before messages, but for one: whoever leaves a room has said there first what he said before.

use std::collections::BTreeMap;

use super::ask::{Answer, Ask, Wish};
use super::io::{Failure, Ticket};
use super::meant::Meant;
use crate::types::id::{RequestId, RoomId};
use crate::types::time::Time;
use crate::wire::session::{CloseMode, Code, FEATURES_SINCE, Request};

/// The most asks that may wait for an answer. More are refused as busy.
const ASKS_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Stage {
    /// Messages that were said before it go first.
    Behind,
    Unsent,
    Asked,
    Later(Time),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Open {
    /// `None` for the client's own asks.
    ticket: Option<Ticket>,
    wish: Wish,
    /// The room that it is about, if that was open under the name in the wish.
    room: Option<RoomId>,
    /// The client's own asks have none: a room that is open for its program must be open at its server, too, however
    /// long that takes.
    deadline: Option<Time>,
    stage: Stage,
    /// The last message that goes before it to its room, by the order in which they were said.
    behind: Option<u64>,
    /// Whether a server was ever asked.
    was_sent: bool,
    /// Whether a server may have done it without saying so.
    doubtful: bool,
    /// What came so far of an answer in parts.
    parts: Option<Answer>,
}

impl Open {
    /// Nothing was asked of this server yet.
    const fn first_stage(&self) -> Stage {
        if self.behind.is_some() { Stage::Behind } else { Stage::Unsent }
    }

    const fn meant<'a>(&self, name: &'a str) -> Meant<'a> {
        Meant { name, room: self.room }
    }
}

/// Asks without an answer, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Asks {
    open: BTreeMap<RequestId, Open>,
    /// How many are not [`Stage::Asked`]: most of the time none, and then nothing is searched.
    waiting: usize,
}

impl Asks {
    /// Something is asked; about that room, if it is known.
    pub(super) fn submit(
        &mut self,
        request: RequestId,
        ticket: Ticket,
        wish: (Wish, Option<RoomId>),
        deadline: Time,
    ) -> Result<(), Failure> {
        if self.open.len() >= ASKS_MAX {
            let reason = "too many pending requests".into();
            return Err(Failure::Refused(Code::Busy, reason));
        }
        self.insert(request, Some(ticket), wish, Some(deadline));
        Ok(())
    }

    /// An ask of the client's own, whose answer is told to nobody.
    pub(super) fn again(&mut self, request: RequestId, (ask, room): (Ask, RoomId)) {
        self.insert(request, None, (Wish::Ask(ask), Some(room)), None);
    }

    fn insert(
        &mut self,
        request: RequestId,
        ticket: Option<Ticket>,
        (wish, room): (Wish, Option<RoomId>),
        deadline: Option<Time>,
    ) {
        self.waiting += 1;
        let (stage, behind, parts) = (Stage::Unsent, None, None);
        let (was_sent, doubtful) = (false, false);
        let asked = Open { ticket, wish, room, deadline, stage, behind, was_sent, doubtful, parts };
        self.open.insert(request, asked);
    }

    /// A server has told the time. A change that no server was asked for yet is asked for now. By a name of an earlier
    /// time it would pass for a repetition, and those undo nothing that others did since. By one that says no time no
    /// disk would find it.
    pub(super) fn say_when(&mut self, clock_ms: u64) {
        let unsent = self.open.values_mut().filter(|asked| !asked.was_sent);
        unsent.for_each(|asked| asked.wish.say_when(clock_ms));
    }

    /// If that leaves a room, what was said there up to this message goes first. Whoever joins it again meanwhile
    /// joins after he left.
    pub(super) fn put_behind(&mut self, request: RequestId, said: u64) {
        let behind = self.open.get(&request).and_then(|asked| match asked.wish.ask()? {
            Ask::Close { mode: CloseMode::Leave, .. } => Some(said),
            Ask::Open { room, .. } => self.left_behind(asked.meant(room)),
            _ => None,
        });
        if let Some(asked) = self.open.get_mut(&request) {
            asked.behind = behind;
            asked.stage = asked.first_stage();
        }
    }

    /// What goes before the leaving of a room that is under way.
    fn left_behind(&self, room: Meant<'_>) -> Option<u64> {
        self.open.values().rev().find_map(|asked| match asked.wish.ask()? {
            Ask::Close { room: left, .. } if asked.meant(left).is(room) => asked.behind,
            _ => None,
        })
    }

    /// Lets those go that wait for messages, once a server has taken what was said in that room up to that message.
    pub(super) fn let_go(&mut self, is_said: impl Fn(Meant<'_>, u64) -> bool) {
        if self.waiting == 0 {
            return;
        }
        for asked in self.open.values_mut().filter(|asked| asked.stage == Stage::Behind) {
            if let (Some(Ask::Close { room, .. } | Ask::Open { room, .. }), Some(behind)) =
                (asked.wish.ask(), asked.behind)
                && is_said(asked.meant(room), behind)
            {
                asked.stage = Stage::Unsent;
            }
        }
    }

    /// Takes out what a server of that version does not know, if it is to be asked: whose it was, and
    /// whether an earlier server may have done it.
    pub(super) fn unknown_to(&mut self, minor: u16) -> Vec<(Ticket, bool)> {
        if minor >= FEATURES_SINCE || self.waiting == 0 {
            return Vec::new();
        }
        let is_unknown = |asked: &Open| {
            matches!(asked.wish, Wish::Feature { .. }) && asked.stage != Stage::Asked
        };
        let unknown: Vec<RequestId> = (self.open.iter())
            .filter(|(_, asked)| is_unknown(asked))
            .map(|(request, _)| *request)
            .collect();
        let taken = unknown.into_iter().filter_map(|request| self.remove(request));
        taken.filter_map(|asked| Some((asked.ticket?, asked.doubtful))).collect()
    }

    /// What may be sent now to a server of that minor version, oldest first.
    pub(super) fn due(&mut self, now: Time, minor: u16) -> Vec<Request> {
        let mut due = Vec::new();
        if self.waiting == 0 {
            return due;
        }
        for (request, asked) in &mut self.open {
            let ready = match asked.stage {
                Stage::Unsent => true,
                Stage::Later(at) => at <= now,
                Stage::Behind | Stage::Asked => false,
            };
            if ready {
                asked.stage = Stage::Asked;
                asked.was_sent = true;
                self.waiting -= 1;
                due.push(asked.wish.request(*request, asked.room, minor));
            }
        }
        due
    }

    /// Whether nothing waits for an answer.
    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.open.values().filter_map(|asked| asked.deadline).min()
    }

    pub(super) fn retry_at(&self) -> Option<Time> {
        if self.waiting == 0 {
            return None;
        }
        let later = |asked: &Open| match asked.stage {
            Stage::Later(at) => Some(at),
            Stage::Behind | Stage::Unsent | Stage::Asked => None,
        };
        self.open.values().filter_map(later).min()
    }

    /// A part of an answer; more follow.
    pub(super) fn part(&mut self, request: RequestId, part: Answer) {
        if let Some(asked) = self.open.get_mut(&request) {
            match &mut asked.parts {
                Some(parts) => parts.extend(part),
                none => *none = Some(part),
            }
        }
    }

    /// The last part with those before it.
    pub(super) fn whole(&mut self, request: RequestId, last: Answer) -> Answer {
        match self.open.get_mut(&request).and_then(|asked| asked.parts.take()) {
            Some(mut whole) => {
                whole.extend(last);
                whole
            }
            None => last,
        }
    }

    /// Whether an earlier server may have done it without saying so.
    pub(super) fn is_doubtful(&self, request: RequestId) -> bool {
        self.open.get(&request).is_some_and(|asked| asked.doubtful)
    }

    /// The room that an ask is about, if it was open then.
    pub(super) fn room_of(&self, request: RequestId) -> Option<RoomId> {
        self.open.get(&request)?.room
    }

    /// Takes out an ask that was answered: whose it was, and what.
    pub(super) fn answered(&mut self, request: RequestId) -> Option<(Ticket, Wish)> {
        let asked = self.remove(request)?;
        Some((asked.ticket?, asked.wish))
    }

    /// Whether a room is to be closed anyway.
    pub(super) fn closes(&self, room: RoomId, id_of: impl Fn(&str) -> RoomId) -> bool {
        let closes = |asked: &Open| match asked.wish.ask() {
            Some(Ask::Close { room: name, .. }) => {
                asked.room.unwrap_or_else(|| id_of(name)) == room
            }
            _ => false,
        };
        self.open.values().any(closes)
    }

    /// Whether a room is to be opened anyway.
    pub(super) fn opens(&self, room: RoomId, id_of: impl Fn(&str) -> RoomId) -> bool {
        let opens = |asked: &Open| match asked.wish.ask() {
            Some(Ask::Open { room: name, .. }) => asked.room.unwrap_or_else(|| id_of(name)) == room,
            _ => false,
        };
        self.open.values().any(opens)
    }

    /// As [`Self::answered`], also for the client's own.
    pub(super) fn taken(&mut self, request: RequestId) -> Option<(Option<Ticket>, Wish)> {
        self.remove(request).map(|asked| (asked.ticket, asked.wish))
    }

    fn remove(&mut self, request: RequestId) -> Option<Open> {
        let asked = self.open.remove(&request)?;
        if asked.stage != Stage::Asked {
            self.waiting -= 1;
        }
        Some(asked)
    }

    pub(super) fn busy(&mut self, request: RequestId, again: Time) {
        if let Some(asked) = self.open.get_mut(&request) {
            if asked.stage == Stage::Asked {
                self.waiting += 1;
            }
            asked.stage = Stage::Later(again);
        }
    }

    /// The connection is lost: everything goes again, but for the client's own. The next server says which rooms are
    /// open there.
    pub(super) fn lost(&mut self) {
        self.open.retain(|_, asked| asked.ticket.is_some());
        for asked in self.open.values_mut() {
            asked.doubtful |= asked.stage == Stage::Asked && asked.wish.changes_something();
            asked.stage = asked.first_stage();
            asked.parts = None;
        }
        self.waiting = self.open.len();
    }

    /// Takes out what nobody answered in time.
    pub(super) fn expire(&mut self, now: Time) -> Vec<Ticket> {
        let late: Vec<_> = self
            .open
            .iter()
            .filter(|(_, asked)| asked.deadline.is_some_and(|deadline| deadline <= now))
            .map(|(request, _)| *request)
            .collect();
        late.into_iter().filter_map(|request| self.remove(request)?.ticket).collect()
    }

    /// Whose asks are open, and whether a server may have done them.
    pub(super) fn drain(&mut self) -> Vec<(Ticket, bool)> {
        self.lost();
        self.waiting = 0;
        let open = std::mem::take(&mut self.open).into_values();
        open.filter_map(|asked| Some((asked.ticket?, asked.doubtful))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::features::{self, Close, Effect, ListRooms, Released as _, Topic};
    use crate::kit::read;
    use crate::types::id::Mid;
    use crate::wire::session::{JOINS_SINCE, Mode};

    const fn at(ms: u64) -> Time {
        Time::from_micros(ms * 1000)
    }

    fn ids(requests: &[Request]) -> Vec<u64> {
        let id = |request: &Request| match request {
            Request::Rooms(rooms) => read::<ListRooms>(rooms).request.0,
            other => panic!("{other:?}"),
        };
        requests.iter().map(id).collect()
    }

    fn asks(n: u64) -> Asks {
        let mut asks = Asks::default();
        for n in 1..=n {
            let wish = (Wish::Ask(Ask::Rooms), None);
            asks.submit(RequestId(n), Ticket(n), wish, at(1000 * n)).unwrap();
        }
        asks
    }

    #[test]
    fn an_ask_goes_once_and_again_after_the_time_that_a_busy_server_says() {
        let mut asks = asks(3);
        assert_eq!(asks.waiting, 3);
        assert_eq!(ids(&asks.due(at(0), 0)), [1, 2, 3]);
        assert_eq!((asks.waiting, ids(&asks.due(at(0), 0)), asks.retry_at()), (0, vec![], None));
        asks.busy(RequestId(2), at(50));
        asks.busy(RequestId(3), at(70));
        asks.busy(RequestId(3), at(60));
        asks.busy(RequestId(9), at(10));
        assert_eq!((asks.waiting, asks.retry_at()), (2, Some(at(50))));
        assert_eq!(ids(&asks.due(at(49), 0)), [] as [u64; 0]);
        assert_eq!(ids(&asks.due(at(50), 0)), [2]);
        assert_eq!((asks.waiting, asks.retry_at()), (1, Some(at(60))));
        assert_eq!(asks.answered(RequestId(3)).map(|(ticket, _)| ticket), Some(Ticket(3)));
        assert_eq!((asks.waiting, asks.retry_at()), (0, None));
        asks.lost();
        assert_eq!((asks.waiting, ids(&asks.due(at(0), 0))), (2, vec![1, 2]));
    }

    #[test]
    fn an_ask_without_an_answer_ends_at_its_deadline() {
        let mut asks = asks(2);
        asks.again(RequestId(3), (Ask::Rooms, RoomId::new(1)));
        assert_eq!(asks.deadline(), Some(at(1000)), "the client's own has none");
        assert_eq!(asks.expire(at(999)), []);
        assert_eq!(asks.expire(at(1000)), [Ticket(1)]);
        assert_eq!((asks.waiting, asks.drain(), asks.waiting), (2, vec![(Ticket(2), false)], 0));
        assert_eq!((asks.deadline(), asks.waiting), (None, 0));
    }

    #[test]
    fn asks_are_bounded() {
        let mut asks = asks(ASKS_MAX as u64);
        let more = asks.submit(RequestId(0), Ticket(0), (Wish::Ask(Ask::Rooms), None), at(0));
        assert!(matches!(more, Err(Failure::Refused(Code::Busy, _))));
    }

    #[test]
    fn an_older_server_is_asked_for_no_feature_and_says_nothing_of_what_another_did() {
        let mut asks = asks(1);
        for (n, effect) in [(2_u64, Effect::Changes), (3, Effect::Reads)] {
            let wish = Wish::Feature { number: 1, mid: Mid::new(n.into()), what: vec![], effect };
            asks.submit(RequestId(n), Ticket(n), (wish, None), at(1000)).unwrap();
        }
        let mut unsent = asks.clone();
        assert!(unsent.unknown_to(FEATURES_SINCE).is_empty());
        assert_eq!(unsent.unknown_to(0), [(Ticket(2), false), (Ticket(3), false)]);
        assert_eq!(ids(&unsent.due(at(0), 0)), [1]);

        asks.due(at(0), 0);
        asks.lost();
        assert_eq!(asks.unknown_to(0), [(Ticket(2), true), (Ticket(3), false)]);
    }

    #[test]
    fn a_change_keeps_its_name_and_goes_without_it_to_an_older_server() {
        let (room, text, mid) = ("lobby".to_owned(), Some("tea".to_owned()), Mid::new(5));
        let wish = Wish::Change(Ask::Topic { room: room.clone(), text: text.clone() }, mid);
        let mut asks = Asks::default();
        asks.submit(RequestId(1), Ticket(1), (wish, None), at(1000)).unwrap();
        let mut sent = |minor| {
            asks.lost();
            asks.due(at(0), minor)
        };
        let topic = Topic { request: RequestId(1), room, text };
        let named = topic.named(RequestId(1), mid);
        assert_eq!(sent(FEATURES_SINCE), std::slice::from_ref(&named));
        assert_eq!(sent(0), [Request::from(topic)]);
        assert_eq!(sent(FEATURES_SINCE), [named]);
    }

    #[test]
    fn joining_and_leaving_a_room_have_names_for_servers_that_take_them() {
        let (request, room, mid) = (RequestId(1), || "lobby".to_owned(), Mid::new(5));
        let joins = Ask::Open { room: room(), last: 0, mode: Mode::Join };
        let leaves = Ask::Close { room: room(), mode: CloseMode::Leave };
        assert!(joins.has_name() && leaves.has_name());
        let sent = |minor| {
            let asks = [joins.clone(), leaves.clone()];
            asks.map(|ask| Wish::Change(ask, mid).request(request, None, minor))
        };
        let open = features::Open { request, room: room(), last: 0, mode: Mode::Join };
        let close = Close { request, room: room(), mode: CloseMode::Leave };
        assert_eq!(sent(JOINS_SINCE), [open.named(request, mid), close.named(request, mid)]);
        assert_eq!(sent(JOINS_SINCE - 1), [Request::from(open), Request::from(close)]);
    }
}
