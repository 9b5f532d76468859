//! Visitors: bare sessions at chosen servers. What they ask arrives at once, and so does what they are told.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::chat::features::{Close, Feature, Open};
use chatty_core::event::Body;
use chatty_core::id::{AccountId, Mid, RequestId, RoomId, SessionId};
use chatty_core::io::Input;
use chatty_core::kit;
use chatty_core::session::{
    Attach, CLIENT_MINOR, CloseMode, Code, Direct, Item, Level, Line, Mode, Refused, Request, Send,
    Target, Welcome,
};
use chatty_core::vector::Vector;

use super::stage::{News, Stage};
use super::{Played, Stop};
use crate::world::World;

/// How often a busy server is asked again.
const TRIES: usize = 30;

/// A visitor, by the number of his session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Visitor(u64);

/// A visitor who has an account.
#[derive(Clone, Debug)]
pub(super) struct Guest {
    pub(super) id: Visitor,
    pub(super) account: AccountId,
    pub(super) nick: String,
    pub(super) token: Vec<u8>,
}

/// All visitors of a world.
#[derive(Debug, Default)]
pub(crate) struct Visitors(BTreeMap<u64, Visit>);

/// Where one is, and what he was told.
#[derive(Debug)]
struct Visit {
    server: usize,
    run: u64,
    up: bool,
    told: Vec<Arc<Item>>,
}

impl World {
    /// A server tells somebody something. Returns whether that is a visitor.
    pub(crate) fn tell_visitor(
        &mut self,
        n: usize,
        session: u64,
        item: &Arc<Item>,
        cost: usize,
    ) -> bool {
        let Some(visit) = self.visitors.0.get_mut(&session) else { return false };
        // A clone of his server has nobody to tell it to.
        if visit.server == n {
            visit.told.push(Arc::clone(item));
            self.give(n, Input::Drained(SessionId(session), cost));
        }
        true
    }

    /// A server ends a visit.
    pub(crate) fn end_visit(&mut self, n: usize, session: u64) {
        if let Some(visit) = self.visitors.0.get_mut(&session)
            && visit.server == n
            && std::mem::take(&mut visit.up)
        {
            self.give(n, Input::SessionDown(SessionId(session)));
        }
    }

    /// All visitors go.
    pub(super) fn end_visits(&mut self) {
        for (session, visit) in std::mem::take(&mut self.visitors.0) {
            if visit.up && self.servers[visit.server].run == visit.run {
                self.give(visit.server, Input::SessionDown(SessionId(session)));
            }
        }
    }
}

impl Stage<'_> {
    fn visit_of(&self, who: Visitor) -> Option<&Visit> {
        self.world.visitors.0.get(&who.0)
    }

    /// Whether his session lives.
    pub(super) fn is_there(&self, who: Visitor) -> bool {
        self.visit_of(who).is_some_and(|visit| {
            let server = &self.world.servers[visit.server];
            visit.up && server.is_alive() && server.run == visit.run
        })
    }

    /// Somebody connects to a server.
    pub(super) fn visit(&mut self, n: usize) -> Visitor {
        let session = self.world.next_id();
        let run = self.world.servers[n].run;
        let visit = Visit { server: n, run, up: true, told: Vec::new() };
        self.world.visitors.0.insert(session, visit);
        self.world.give(n, Input::SessionUp(SessionId(session)));
        Visitor(session)
    }

    /// He asks something.
    pub(super) fn request(&mut self, who: Visitor, request: Request) {
        let here = self.visit_of(who).map(|visit| visit.server).filter(|_| self.is_there(who));
        if let Some(n) = here {
            self.world.give(n, Input::Request(SessionId(who.0), request));
        }
    }

    /// A number for a request, which no other one has.
    pub(super) fn request_id(&mut self) -> RequestId {
        RequestId(self.world.next_id())
    }

    /// A name for a change or a message, by the right time.
    pub(super) fn mid(&mut self) -> Mid {
        let unique = self.world.next_id();
        Mid::at(self.wall_ms(), unique.into())
    }

    /// The right time, in unix milliseconds.
    pub(super) fn wall_ms(&self) -> u64 {
        kit::WALL_MS + self.world.time.as_micros() / 1000
    }

    fn find<T>(&self, who: Visitor, pick: impl Fn(&Item) -> Option<T>) -> Option<T> {
        self.visit_of(who)?.told.iter().find_map(|item| pick(item))
    }

    /// Waits for the first thing of a kind that he is told. If his session ends before, the play is off.
    pub(super) fn told<T>(&mut self, who: Visitor, pick: impl Fn(&Item) -> Option<T>) -> Played<T> {
        self.until(|stage| stage.find(who, &pick).is_some() || !stage.is_there(who))?;
        self.find(who, &pick).ok_or(Stop::Off)
    }

    /// The answer to a request.
    pub(super) fn answer(&mut self, who: Visitor, request: RequestId) -> Played<Item> {
        self.told(who, |item| (item.request() == request).then(|| item.clone()))
    }

    /// Has him ask until he has an answer. If a server cannot do it now, the play is off.
    pub(super) fn ask(&mut self, who: Visitor, ask: impl Fn(RequestId) -> Request) -> Played<Item> {
        for _ in 0..TRIES {
            let request = self.request_id();
            self.request(who, ask(request));
            let answer = self.answer(who, request)?;
            let Item::Refused(refused) = &answer else { return Ok(answer) };
            if is_unable(refused) {
                return Err(Stop::Off);
            }
            if refused.code != Code::Busy {
                return Ok(answer);
            }
            self.pass(Duration::from_millis(refused.retry_ms.into()))?;
        }
        Err(Stop::Off)
    }

    /// The same for a feature. The request keeps its name, however often it is repeated.
    pub(super) fn ask_feature<F: Feature>(&mut self, who: Visitor, feature: &F) -> Played<Item> {
        let mid = self.mid();
        self.ask(who, |request| kit::asked(request, mid, feature))
    }

    /// He does something that he may do. Returns what his server has written by then.
    pub(super) fn does<F: Feature>(&mut self, who: Visitor, feature: &F) -> Played<News> {
        match self.ask_feature(who, feature)? {
            Item::Done(_) | Item::RoomOpened(_) => self.news_at(who),
            _ => Err(Stop::Off),
        }
    }

    /// He opens a room.
    pub(super) fn opens(&mut self, who: Visitor, room: &str, mode: Mode) -> Played<Item> {
        self.ask(who, |request| Request::from(Open { request, room: room.into(), last: 5, mode }))
    }

    /// He makes a room by joining it. Gives its id and its name.
    pub(super) fn makes_room(&mut self, who: &Guest) -> Played<(RoomId, String)> {
        let name = format!("vault{}", self.request_id().0);
        match self.opens(who.id, &name, Mode::Join)? {
            Item::RoomOpened(opened) => Ok((opened.room.id, name)),
            _ => Err(Stop::Off),
        }
    }

    /// He says something in a room, under that id.
    pub(super) fn says(&mut self, who: Visitor, room: &str, text: &str, mid: Mid) -> Played<Item> {
        self.sends(who, &Target::Room(room.into()), text, mid)
    }

    /// Sends a message to a room or a user, under that id.
    pub(super) fn sends(
        &mut self,
        who: Visitor,
        to: &Target,
        text: &str,
        mid: Mid,
    ) -> Played<Item> {
        self.ask(who, |request| {
            let (to, text) = (to.clone(), text.into());
            Request::Send(Send { request, to, mid, text, level: Level::Stored })
        })
    }

    /// Whether he was ever shown a message of that text.
    pub(super) fn was_shown(&self, who: Visitor, text: &str) -> bool {
        let says = |line: &Line| match line.event.body() {
            Some(Body::Msg(message)) => message.text == text,
            Some(Body::Direct(message)) => message.text == text,
            _ => false,
        };
        let shows = |item: &Item| lines_of(item).iter().any(says).then_some(());
        self.find(who, shows).is_some()
    }

    /// The name that he was told last to have.
    pub(super) fn name_told(&self, who: Visitor) -> Option<&str> {
        self.visit_of(who)?.told.iter().rev().find_map(|item| name_in(item))
    }

    /// He leaves a room for good.
    pub(super) fn leaves(&mut self, who: Visitor, room: &str) -> Played {
        let mode = CloseMode::Leave;
        let leaves = |request| Request::from(Close { request, room: room.into(), mode });
        match self.ask(who, leaves)? {
            Item::Done(_) => Ok(()),
            _ => Err(Stop::Off),
        }
    }

    /// He attaches.
    pub(super) fn attaches(&mut self, who: Visitor, nick: Option<&str>, token: &[u8]) {
        let attach = Attach {
            minor: CLIENT_MINOR,
            token: token.to_vec(),
            nick: nick.map(str::to_string),
            cursor: Vector::new(),
            rooms: Vec::new(),
            direct: Direct::Ignore,
        };
        self.request(who, Request::Attach(attach));
    }

    /// The answer when he attaches.
    pub(super) fn let_in(&mut self, who: Visitor) -> Played<Result<Welcome, Refused>> {
        let at_the_door = |item: &Item| match item {
            Item::Welcome(welcome) => Some(Ok(welcome.clone())),
            Item::Refused(refused) if refused.request == RequestId(0) => Some(Err(refused.clone())),
            _ => None,
        };
        match self.told(who, at_the_door)? {
            Err(refused) if refused.code == Code::Busy || is_unable(&refused) => Err(Stop::Off),
            told => Ok(told),
        }
    }

    /// A guest comes to a server, under a name that nobody else has.
    pub(super) fn guest(&mut self, n: usize) -> Played<Guest> {
        let id = self.visit(n);
        let nick = format!("visitor{}", id.0);
        self.attaches(id, Some(&nick), &[]);
        let Ok(welcome) = self.let_in(id)? else { return Err(Stop::Off) };
        Ok(Guest { id, account: welcome.account, nick: welcome.nick, token: welcome.token })
    }

    /// What his server has written by now.
    fn news_at(&self, who: Visitor) -> Played<News> {
        let visit = self.visit_of(who).filter(|_| self.is_there(who));
        visit.map(|visit| self.news(visit.server)).ok_or(Stop::Off)
    }
}

/// The lines in something that is told.
fn lines_of(item: &Item) -> &[Line] {
    match item {
        Item::Event(shown) => std::slice::from_ref(&shown.line),
        Item::Moved(moved) => std::slice::from_ref(&moved.shown.line),
        Item::Page(page) => &page.lines,
        Item::RoomOpened(opened) => &opened.lines,
        _ => &[],
    }
}

/// The name that somebody is told to have.
fn name_in(item: &Item) -> Option<&str> {
    match item {
        Item::Welcome(welcome) => Some(&welcome.nick),
        Item::Named(named) => Some(&named.nick),
        _ => None,
    }
}

/// Whether that refusal is about the server, and not about the request.
fn is_unable(refused: &Refused) -> bool {
    [Code::NotReady, Code::ClockSkew, Code::Storage].contains(&refused.code)
}
