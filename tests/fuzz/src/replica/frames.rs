//! Generates a peer's frames from likely values.

use std::sync::Arc;

use chatty_core::event::{
    Body, Boot, Direct, Event, Floor, Join, Keep, Kick, Leave, Mark, Msg, Nick, Rank, Retention,
    Role, RoomCreate, Topic,
};
use chatty_core::id::{EventId, Log, RoomId, ServerId, ServerName};
use chatty_core::session::ServerState;
use chatty_core::time::Hlc;
use chatty_core::vector::Vector;
use chatty_core::wire::frame::{
    Events, Frame, Have, Haves, Lagging, Leaving, Load, Logs, PresenceUpdate, Push, Range,
    RolledBack, Settle, Settled, Want,
};

use super::{WALL_MS, World, account, chain_of, mid, room};
use crate::input::Input;

pub(super) const fn no_haves() -> Haves {
    Haves { haves: Vec::new() }
}

impl World {
    pub(super) fn frame(&mut self, input: &mut Input<'_>) -> Frame {
        match input.byte() % 20 {
            0..=7 => self.events(input),
            8..=9 => self.range(input),
            10..=11 => Frame::Have(self.haves(input)),
            12 => Frame::Vector(self.haves(input)),
            13 => {
                let log = self.log(input);
                let about = self.held(log);
                let push = input.one(&[Push::Unchanged, Push::Start]);
                Frame::Want(Want { log, from: input.number(about), to: input.number(about), push })
            }
            14 => Frame::Prune(Logs { logs: self.logs(input) }),
            15 => Frame::Forked(Logs { logs: self.logs(input) }),
            16 => Frame::Digest(self.server.replica.broadcast().digest()),
            17 => {
                let announced = input.number(0);
                let held = input.number(0);
                Frame::RolledBack(RolledBack { log: self.log(input), announced, held })
            }
            18 => {
                let scope = (account(input), Some(room(input)));
                let full = input.byte().is_multiple_of(2);
                let (here, gone) = if full { (vec![scope], vec![]) } else { (vec![], vec![scope]) };
                Frame::Presence(PresenceUpdate { full, here, gone })
            }
            _ => match input.byte() {
                // These use few byte values, so that existing corpus inputs keep their meaning.
                0xfe.. => {
                    let log = self.log(input);
                    let event = EventId { log, seq: input.number(self.held(log)) };
                    if input.byte().is_multiple_of(2) {
                        Frame::Settle(Settle { event })
                    } else {
                        Frame::Settled(Settled { event, own: input.number(0) })
                    }
                }
                0xf8.. => {
                    let state = input.one(&[ServerState::Ready, ServerState::Stopping]);
                    let clients = u32::try_from(input.number(0)).unwrap_or(u32::MAX);
                    Frame::Load(Load { clients, state })
                }
                byte if byte.is_multiple_of(2) => Frame::Lagging(Lagging {}),
                _ => Frame::Leaving(Leaving {}),
            },
        }
    }

    fn logs(&self, input: &mut Input<'_>) -> Vec<Log> {
        (0..input.below(4)).map(|_| self.log(input)).collect()
    }

    fn haves(&self, input: &mut Input<'_>) -> Haves {
        let have = |input: &mut Input<'_>| {
            let log = self.log(input);
            let announced = self.announced.get(&log).copied().unwrap_or_default();
            let (upto, chain) = match input.byte() % 3 {
                0 => announced,
                1 => (input.number(announced.0), announced.1),
                _ => (input.number(announced.0), u64::from(input.byte())),
            };
            Have { log, upto, chain }
        };
        Haves { haves: (0..1 + input.below(3)).map(|_| have(input)).collect() }
    }

    /// Usually the next events of a log, as its origin would send them.
    fn next_events(&mut self, input: &mut Input<'_>) -> (Log, u64, Vec<Arc<Event>>, u64) {
        let log = self.log(input);
        let (upto, before) = self.announced.get(&log).copied().unwrap_or_default();
        let mode = input.byte() % 8;
        let base = if mode == 0 { input.number(upto) } else { upto + 1 };
        let n = input.below(4) as u64;
        let numbers = (0..=n).map(|nth| match mode {
            1 => input_number(base, nth),
            _ => base.wrapping_add(nth),
        });
        let numbers: Vec<u64> = numbers.collect();
        let events: Vec<Arc<Event>> =
            numbers.into_iter().map(|seq| Arc::new(event(input, seq))).collect();
        let chain = chain_of(&events, before);
        match mode {
            0 | 1 => {}
            2 => return (log, base, events, chain ^ 1),
            3 => return (log, base.saturating_add(1), events, chain),
            _ => {
                self.announced.insert(log, (upto + n + 1, chain));
            }
        }
        (log, base, events, chain)
    }

    fn events(&mut self, input: &mut Input<'_>) -> Frame {
        let (log, base, events, chain) = self.next_events(input);
        Frame::Events(Events { log, base, hops: input.byte(), events, chain })
    }

    fn range(&mut self, input: &mut Input<'_>) -> Frame {
        let (log, base, mut events, chain) = self.next_events(input);
        if input.byte().is_multiple_of(8) {
            events.clear();
        }
        Frame::Range(Range { log, base, events, chain, done: input.byte().is_multiple_of(2) })
    }
}

/// Numbers events with a hole after the first.
const fn input_number(base: u64, nth: u64) -> u64 {
    if nth == 0 { base } else { base.wrapping_add(nth + 1) }
}

fn event(input: &mut Input<'_>, seq: u64) -> Event {
    let hlc = match input.byte() % 8 {
        0 => Hlc::from_bits(input.number(0)),
        1 => Hlc::at_ms(input.number(WALL_MS)),
        _ => Hlc::from_bits(Hlc::at_ms(WALL_MS).bits().wrapping_add(seq)),
    };
    let (kind, body) = match input.byte() % 8 {
        0 => (u16::from(input.byte()), input.piece().to_vec()),
        _ => {
            let body = body(input);
            (body.kind(), body.encode())
        }
    };
    let wall_ms = hlc.ms();
    Event {
        seq,
        hlc,
        wall_ms,
        room: room(input),
        actor: account(input),
        mid: mid(input),
        kind,
        body,
    }
}

fn name(input: &mut Input<'_>) -> String {
    match input.byte() % 4 {
        0 => "ann".into(),
        1 => "Ann".into(),
        2 => "bob~000000".into(),
        _ => String::from_utf8_lossy(input.piece()).into_owned(),
    }
}

fn body(input: &mut Input<'_>) -> Body {
    let nick = name(input);
    match input.byte() % 16 {
        0..=3 => Msg { nick, text: name(input) }.into(),
        4 => Direct { nick, to: account(input), to_nick: name(input), text: name(input) }.into(),
        5 => Join { nick }.into(),
        6 => Leave { nick }.into(),
        7 => {
            let account = account(input);
            let account_nick = name(input);
            Kick { nick, account, account_nick, reason: String::new() }.into()
        }
        8 => {
            let role = input.one(&[Rank::Member, Rank::Op, Rank::Founder]);
            Role { nick, account: account(input), account_nick: name(input), role }.into()
        }
        9 => Topic { nick, text: name(input) }.into(),
        10 => RoomCreate { name: nick }.into(),
        11 => Nick { nick, before: String::new() }.into(),
        12 => {
            let log = Log::of(super::peer_origin(input.below(2)));
            let seen: Vector = [(log, input.number(3))].into_iter().collect();
            Mark { seen }.into()
        }
        13 => {
            let retention = Retention { age_ms: input.number(1), messages: input.number(2) };
            Keep { nick, keep: retention }.into()
        }
        14 => Floor { ms: input.number(WALL_MS) }.into(),
        _ => Boot {
            server: ServerId::new(u128::from(input.byte())),
            slot: ServerName::new("s2").expect("a name"),
            generation: input.number(1),
            prev: None,
            addr: RoomId::new(1).to_string(),
        }
        .into(),
    }
}
