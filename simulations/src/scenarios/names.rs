//! Scenarios on claiming names.

use chatty_core::chat::features::account::register::RegisterAccount;
use chatty_core::chat::features::{LegacyRequest as _, Nick};
use chatty_core::id::RequestId;
use chatty_core::kit;
use chatty_core::session::{Code, Item, Request};
use chatty_core::types::secret::Secret;

use super::context::ScenarioContext;
use super::visitors::{Guest, Visitor};
use super::{ScenarioResult, ScenarioStop};

/// The password of every registered user.
pub(super) const PASSWORD: &str = "correct horse";

/// The request to register a name.
pub(super) fn register(name: &str) -> RegisterAccount {
    RegisterAccount { name: name.into(), password: Secret::new(PASSWORD), device: "laptop".into() }
}

/// How a user claims a name.
#[derive(Clone, Copy)]
enum ClaimMethod {
    /// They request it when they attach.
    OnAttach,
    /// They change their name to it.
    Renames,
    /// They register it.
    Registers,
}

/// A user who is about to claim a name.
struct Claimant {
    who: Visitor,
    method: ClaimMethod,
    request: RequestId,
}

impl Claimant {
    fn at(stage: &mut ScenarioContext<'_>, n: usize) -> ScenarioResult<Self> {
        let way = match stage.rng.below(4) {
            0 => ClaimMethod::OnAttach,
            1 => ClaimMethod::Registers,
            _ => ClaimMethod::Renames,
        };
        let who = match way {
            ClaimMethod::OnAttach => stage.connect(n),
            ClaimMethod::Renames | ClaimMethod::Registers => stage.guest(n)?.id,
        };
        Ok(Self { who, method: way, request: stage.request_id() })
    }

    fn request_name(&self, stage: &mut ScenarioContext<'_>, name: &str) {
        let (request, mid) = (self.request, stage.mid());
        let asked = match self.method {
            ClaimMethod::OnAttach => return stage.attach(self.who, Some(name), &[]),
            ClaimMethod::Renames => Nick { request, nick: name.into() }.with_mid(request, mid),
            ClaimMethod::Registers => kit::feature_request(request, mid, &register(name)),
        };
        stage.request(self.who, asked);
    }

    /// Whether the server granted them the name.
    fn is_granted(&self, stage: &mut ScenarioContext<'_>, name: &str) -> ScenarioResult<bool> {
        let answer = match self.method {
            ClaimMethod::OnAttach => {
                return stage
                    .attach_result(self.who)?
                    .map_or(Err(ScenarioStop::Inconclusive), |w| Ok(w.nick == name));
            }
            ClaimMethod::Renames | ClaimMethod::Registers => {
                stage.answer(self.who, self.request)?
            }
        };
        match answer {
            Item::Done(_) => Ok(true),
            Item::Refused(refused) if refused.code == Code::Conflict => Ok(false),
            Item::Named(named) if named.nick == name => Ok(true),
            Item::Named(named) => {
                let what =
                    format!("{name} is taken, and its second claimant goes by {}", named.nick);
                Err(stage.violation(what))
            }
            _ => Err(ScenarioStop::Inconclusive),
        }
    }
}

/// While their servers are connected, exactly one of two claims succeeds.
pub(super) fn two_ask(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, other] = stage.servers()?;
    let b = if stage.rng.one_in(4) { a } else { other };
    let [first, second] = [Claimant::at(stage, a)?, Claimant::at(stage, b)?];
    let name = format!("crown{}", first.request.0);
    // Wait until their current names are known everywhere and nothing else is in flight.
    stage.wait_for_sync(&[a, b])?;
    let bond = stage.link_state(a, b).ok_or(ScenarioStop::Inconclusive)?;
    first.request_name(stage, &name);
    match stage.rng.below(3) {
        0 => {}
        1 => stage.pause(20)?,
        _ => {
            first.is_granted(stage, &name)?;
        }
    }
    second.request_name(stage, &name);
    let has = [first.is_granted(stage, &name), second.is_granted(stage, &name)];
    if stage.link_state(a, b) != Some(bond) {
        return Err(ScenarioStop::Inconclusive);
    }
    match has {
        [Ok(true), Ok(true)] => {
            Err(stage.violation(format!("two were told that {name} is theirs")))
        }
        [Ok(false), Ok(false)] => {
            Err(stage.violation(format!("{name} was refused to both who asked for it")))
        }
        [Ok(_), Ok(_)] => Ok(()),
        [Err(stop), _] | [_, Err(stop)] => Err(stop),
    }
}

impl ScenarioContext<'_> {
    /// Checks that every user was told their current name.
    fn expect_names_reported(&self, n: usize, people: &[Guest]) -> ScenarioResult {
        for guest in people {
            let (told, has) = (self.reported_name(guest.id), self.rooms(n)?.nick(guest.account));
            if told != has.as_deref() {
                let what = format!("a user was given the name {told:?}, but has {has:?}");
                return Err(self.violation(what));
            }
        }
        Ok(())
    }
}

/// Two servers that are connected only through a third may both grant a name provisionally.
/// Afterwards, both agree on one holder, and the other user is told.
pub(super) fn two_ask_where_a_link_is_missing(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let people = [stage.guest(a)?, stage.guest(b)?];
    stage.wait_for_sync(&[a, b])?;
    let name = format!("crown{}", stage.request_id().0);
    stage.unlink(a, b);
    let mut asked = Vec::new();
    for guest in &people {
        let (request, mid, nick) = (stage.request_id(), stage.mid(), name.clone());
        stage.request(guest.id, Nick { request, nick }.with_mid(request, mid));
        asked.push((guest.id, request));
    }
    for (who, request) in asked {
        match stage.answer(who, request)? {
            Item::Named(_) => {}
            Item::Refused(refused) if refused.code == Code::Conflict => {}
            _ => return Err(ScenarioStop::Inconclusive),
        }
    }
    stage.heal();
    stage.wait_for_sync(&[a, b])?;
    let holders = [stage.rooms(a)?.account(&name), stage.rooms(b)?.account(&name)];
    let has = |guest: &Guest| holders == [Some(guest.account); 2];
    if !people.iter().any(has) {
        let what = format!("of two who asked for {name}, it is {holders:?} who have it");
        return Err(stage.violation(what));
    }
    stage.expect_names_reported(a, &people)
}

/// Both sides of a partition grant a name. After it heals, the first claimant keeps the name, and
/// the other is told.
pub(super) fn two_ask_across_a_cut(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let people = [stage.guest(a)?, stage.guest(b)?];
    stage.wait_for_sync(&[a, b])?;
    stage.cut_off(b);
    let name = format!("crown{}", stage.request_id().0);
    for guest in &people {
        let asked = |request| Request::from(Nick { request, nick: name.clone() });
        let Item::Named(_) = stage.ask(guest.id, asked)? else {
            return Err(ScenarioStop::Inconclusive);
        };
    }
    stage.heal();
    stage.wait_for_sync(&[a, b])?;
    for n in [a, b] {
        if stage.rooms(n)?.account(&name) != Some(people[0].account) {
            let what = format!(
                "on {}, {name} does not belong to its first claimant",
                stage.server_name(n)
            );
            return Err(stage.violation(what));
        }
    }
    stage.expect_names_reported(a, &people)
}

/// A registered name belongs to its holder, even if someone else claimed it earlier across a
/// partition.
pub(super) fn the_second_registers(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (guest, person) = (stage.guest(a)?, stage.guest(b)?);
    stage.wait_for_sync(&[a, b])?;
    stage.cut_off(b);
    let name = format!("crown{}", stage.request_id().0);
    let asked = |request| Request::from(Nick { request, nick: name.clone() });
    let Item::Named(named) = stage.ask(guest.id, asked)? else {
        return Err(ScenarioStop::Inconclusive);
    };
    stage.perform(person.id, &register(&name))?;
    stage.heal();
    stage.wait_for_sync(&[a, b])?;
    for n in [a, b] {
        let holder = stage.rooms(n)?.account(&name);
        if named.nick == name && holder != Some(person.account) {
            return Err(stage.violation(format!("{name} does not belong to its registrant")));
        }
    }
    Ok(())
}
