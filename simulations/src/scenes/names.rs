//! Scenarios on claiming names.

use chatty_core::chat::features::register::Register;
use chatty_core::chat::features::{Nick, Released as _};
use chatty_core::id::RequestId;
use chatty_core::kit;
use chatty_core::session::{Code, Item, Request};
use chatty_core::types::secret::Secret;

use super::stage::Stage;
use super::visitors::{Guest, Visitor};
use super::{Played, Stop};

/// The password of every registered user.
pub(super) const PASSWORD: &str = "correct horse";

/// The request to register a name.
pub(super) fn register(name: &str) -> Register {
    Register { name: name.into(), password: Secret::new(PASSWORD), device: "laptop".into() }
}

/// How a user claims a name.
#[derive(Clone, Copy)]
enum Way {
    /// They request it when they attach.
    Comes,
    /// They change their name to it.
    Renames,
    /// They register it.
    Registers,
}

/// A user who is about to claim a name.
struct Claimant {
    who: Visitor,
    way: Way,
    request: RequestId,
}

impl Claimant {
    fn at(stage: &mut Stage<'_>, n: usize) -> Played<Self> {
        let way = match stage.rng.below(4) {
            0 => Way::Comes,
            1 => Way::Registers,
            _ => Way::Renames,
        };
        let who = match way {
            Way::Comes => stage.visit(n),
            Way::Renames | Way::Registers => stage.guest(n)?.id,
        };
        Ok(Self { who, way, request: stage.request_id() })
    }

    fn asks(&self, stage: &mut Stage<'_>, name: &str) {
        let (request, mid) = (self.request, stage.mid());
        let asked = match self.way {
            Way::Comes => return stage.attaches(self.who, Some(name), &[]),
            Way::Renames => Nick { request, nick: name.into() }.named(request, mid),
            Way::Registers => kit::asked(request, mid, &register(name)),
        };
        stage.request(self.who, asked);
    }

    /// Whether the server granted them the name.
    fn has(&self, stage: &mut Stage<'_>, name: &str) -> Played<bool> {
        let answer = match self.way {
            Way::Comes => {
                return stage.let_in(self.who)?.map_or(Err(Stop::Off), |w| Ok(w.nick == name));
            }
            Way::Renames | Way::Registers => stage.answer(self.who, self.request)?,
        };
        match answer {
            Item::Done(_) => Ok(true),
            Item::Refused(refused) if refused.code == Code::Conflict => Ok(false),
            Item::Named(named) if named.nick == name => Ok(true),
            Item::Named(named) => {
                let what =
                    format!("{name} is taken, and its second claimant goes by {}", named.nick);
                Err(stage.broken(what))
            }
            _ => Err(Stop::Off),
        }
    }
}

/// While their servers are connected, exactly one of two claims succeeds.
pub(super) fn two_ask(stage: &mut Stage<'_>) -> Played {
    let [a, other] = stage.servers()?;
    let b = if stage.rng.one_in(4) { a } else { other };
    let [first, second] = [Claimant::at(stage, a)?, Claimant::at(stage, b)?];
    let name = format!("crown{}", first.request.0);
    // Wait until their current names are known everywhere and nothing else is in flight.
    stage.all_know(&[a, b])?;
    let bond = stage.bond(a, b).ok_or(Stop::Off)?;
    first.asks(stage, &name);
    match stage.rng.below(3) {
        0 => {}
        1 => stage.pause(20)?,
        _ => {
            first.has(stage, &name)?;
        }
    }
    second.asks(stage, &name);
    let has = [first.has(stage, &name), second.has(stage, &name)];
    if stage.bond(a, b) != Some(bond) {
        return Err(Stop::Off);
    }
    match has {
        [Ok(true), Ok(true)] => Err(stage.broken(format!("two were told that {name} is theirs"))),
        [Ok(false), Ok(false)] => {
            Err(stage.broken(format!("{name} was refused to both who asked for it")))
        }
        [Ok(_), Ok(_)] => Ok(()),
        [Err(stop), _] | [_, Err(stop)] => Err(stop),
    }
}

impl Stage<'_> {
    /// Checks that every user was told their current name.
    fn know_their_names(&self, n: usize, people: &[Guest]) -> Played {
        for guest in people {
            let (told, has) = (self.name_told(guest.id), self.rooms(n)?.nick(guest.account));
            if told != has.as_deref() {
                let what = format!("somebody was told that he is {told:?}, and is {has:?}");
                return Err(self.broken(what));
            }
        }
        Ok(())
    }
}

/// Two servers that are connected only through a third may both grant a name provisionally.
/// Afterwards, both agree on one holder, and the other user is told.
pub(super) fn two_ask_where_a_link_is_missing(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let people = [stage.guest(a)?, stage.guest(b)?];
    stage.all_know(&[a, b])?;
    let name = format!("crown{}", stage.request_id().0);
    stage.unlink(a, b);
    let mut asked = Vec::new();
    for guest in &people {
        let (request, mid, nick) = (stage.request_id(), stage.mid(), name.clone());
        stage.request(guest.id, Nick { request, nick }.named(request, mid));
        asked.push((guest.id, request));
    }
    for (who, request) in asked {
        match stage.answer(who, request)? {
            Item::Named(_) => {}
            Item::Refused(refused) if refused.code == Code::Conflict => {}
            _ => return Err(Stop::Off),
        }
    }
    stage.mend();
    stage.all_know(&[a, b])?;
    let holders = [stage.rooms(a)?.account(&name), stage.rooms(b)?.account(&name)];
    let has = |guest: &Guest| holders == [Some(guest.account); 2];
    if !people.iter().any(has) {
        let what = format!("of two who asked for {name}, it is {holders:?} who have it");
        return Err(stage.broken(what));
    }
    stage.know_their_names(a, &people)
}

/// Both sides of a partition grant a name. After it heals, the first claimant keeps the name, and
/// the other is told.
pub(super) fn two_ask_across_a_cut(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let people = [stage.guest(a)?, stage.guest(b)?];
    stage.all_know(&[a, b])?;
    stage.cut_off(b);
    let name = format!("crown{}", stage.request_id().0);
    for guest in &people {
        let asked = |request| Request::from(Nick { request, nick: name.clone() });
        let Item::Named(_) = stage.ask(guest.id, asked)? else { return Err(Stop::Off) };
    }
    stage.mend();
    stage.all_know(&[a, b])?;
    for n in [a, b] {
        if stage.rooms(n)?.account(&name) != Some(people[0].account) {
            let what = format!("by {} {name} is not his who asked for it first", stage.slot(n));
            return Err(stage.broken(what));
        }
    }
    stage.know_their_names(a, &people)
}

/// A registered name belongs to its holder, even if someone else claimed it earlier across a
/// partition.
pub(super) fn the_second_registers(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (guest, person) = (stage.guest(a)?, stage.guest(b)?);
    stage.all_know(&[a, b])?;
    stage.cut_off(b);
    let name = format!("crown{}", stage.request_id().0);
    let asked = |request| Request::from(Nick { request, nick: name.clone() });
    let Item::Named(named) = stage.ask(guest.id, asked)? else { return Err(Stop::Off) };
    stage.does(person.id, &register(&name))?;
    stage.mend();
    stage.all_know(&[a, b])?;
    for n in [a, b] {
        let holder = stage.rooms(n)?.account(&name);
        if named.nick == name && holder != Some(person.account) {
            return Err(stage.broken(format!("{name} is not his who registered it")));
        }
    }
    Ok(())
}
