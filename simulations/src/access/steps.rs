//! The steps of a story: requests, faults, and what operators and the sign-on provider do.

use std::sync::LazyLock;
use std::time::Duration;

use chatty_core::chat::features::account::provider::ProviderIdentity;
use chatty_core::chat::features::{
    Close, Effect, Feature, History, Keep, Kick, LegacyRequest, ListRooms, Mark, Nick, Open, Role,
    Topic, Who,
};
use chatty_core::id::AccountId;
use chatty_core::kit::feature_request;
use chatty_core::rng::Rng;
use chatty_core::session::{Plain, Request, Send};
use chatty_core::token::Token;
use chatty_core::types::setting_table::REQUIRE_SECOND_FACTOR;
use chatty_protocol::features::effect;

use super::Explorer;
use super::cluster::SERVERS;
use super::draw::{Dice, Draw, ISSUER, Need, PROVIDER_USERS, Scope, provider_user_number};
use super::model::{Inactivity, Kind, Subject};
use super::requests::Generate;

const STEPS_PER_STORY: usize = 80;
pub(super) const BETWEEN_STEPS: Duration = Duration::from_millis(200);
const SIGN_ON_LASTS: Duration = Duration::from_secs(7 * 86_400);

#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    action: usize,
    seed: u64,
}

/// A request, and how a story shows it.
pub(super) type Drawn = (Request, Box<dyn std::fmt::Debug>);

#[derive(Clone, Copy)]
pub(super) struct RequestKind {
    pub(super) name: &'static str,
    pub(super) scope: Scope,
    pub(super) need: Need,
    pub(super) draw: fn(&mut Draw<'_>) -> Option<Drawn>,
}

impl RequestKind {
    const fn new<R: Generate>(draw: fn(&mut Draw<'_>) -> Option<Drawn>) -> Self {
        Self { name: R::NAME, scope: R::SCOPE, need: R::NEED, draw }
    }

    pub(super) const fn numbered<R: Generate + Feature + 'static>() -> Self {
        Self::new::<R>(|draw| {
            let request = R::generate(draw)?;
            Some((feature_request(draw.request, draw.mid, &request), Box::new(request)))
        })
    }

    /// A request of the first release, by its wire kind.
    pub(super) const fn by_kind<R: Generate + Clone + Into<Request> + 'static>() -> Self {
        Self::new::<R>(|draw| R::generate(draw).map(|it| (it.clone().into(), Box::new(it) as _)))
    }

    const fn by_number<R: Generate + LegacyRequest + 'static>() -> Self {
        Self::new::<R>(|draw| {
            let request = R::generate(draw)?;
            Some((request.with_mid(draw.request, draw.mid), Box::new(request)))
        })
    }

    pub(super) const SEND: Self = Self::new::<Send>(|draw| {
        Send::generate(draw).map(|send| (Request::Send(send.clone()), Box::new(send) as _))
    });
}

pub(super) struct Action {
    pub(super) name: &'static str,
    /// How often it is drawn, in a story that has it.
    weight: u64,
    pub(super) kind: ActionKind,
}

pub(super) enum ActionKind {
    Request(RequestKind),
    /// It returns whether it had an effect.
    Other(fn(&mut Explorer, usize) -> bool),
}

impl Action {
    const fn request(kind: RequestKind, effect: Effect) -> Self {
        let weight = if matches!(effect, Effect::Changes) { 4 } else { 1 };
        Self { name: kind.name, weight, kind: ActionKind::Request(kind) }
    }

    const fn other(name: &'static str, weight: u64, run: fn(&mut Explorer, usize) -> bool) -> Self {
        Self { name, weight, kind: ActionKind::Other(run) }
    }
}

macro_rules! numbered {
    ($($request:ty),*) => {
        [$(Action::request(RequestKind::numbered::<$request>(), <$request>::EFFECT)),*]
    };
}

macro_rules! legacy {
    ($($kind:ident $(or $number:literal)? => $request:ty,)*) => {
        [$(
            Action::request(RequestKind::by_kind::<$request>(), Effect::Reads),
            $(Action::request(RequestKind::by_number::<$request>(), effect($number)),)?
        )*]
    };
}

macro_rules! plain {
    ($kind:ident, $scope:ident) => {{
        let draw = |draw: &mut Draw<'_>| -> Option<Drawn> {
            let request = Request::$kind(Plain { request: draw.request });
            Some((request.clone(), Box::new(request)))
        };
        let (name, scope, need) = (stringify!($kind), Scope::$scope, Need::Nothing);
        Action::request(RequestKind { name, scope, need, draw }, Effect::Reads)
    }};
}

// A new wire kind stops this from compiling, until it has an action below.
const _: fn(&Request) = |request| match request {
    Request::Feature(_) | Request::Open(_) | Request::Close(_) | Request::Nick(_) => {}
    Request::Topic(_) | Request::Kick(_) | Request::Role(_) | Request::History(_) => {}
    Request::Rooms(_) | Request::Who(_) | Request::Mark(_) | Request::Keep(_) => {}
    Request::Send(_) | Request::Status(_) | Request::Ping(_) | Request::Verify(_) => {}
    Request::Detach(_) | Request::Attach(_) | Request::Unattended(_) => {}
};

/// Every story has this many of the first actions.
const ALWAYS: usize = 2;

pub(super) static ACTIONS: LazyLock<Vec<Action>> = LazyLock::new(|| {
    let others = [
        Action { weight: 6, ..Action::request(RequestKind::SEND, Effect::Changes) },
        Action::other("partition", 4, Explorer::partition),
        plain!(Status, Chat),
        plain!(Ping, Api),
        plain!(Verify, Chat),
        plain!(Detach, Api),
        // `perform.rs` sends `Attach` and `Unattended` for every new session.
        Action::other("new guest", 2, Explorer::add_guest),
        Action::other("new external member", 2, Explorer::add_external),
        Action::other("comparison for an external member", 1, Explorer::compare_for_external),
        Action::other("kick and return of an app's user", 1, |explorer, server| {
            explorer.kick_and_readmit(server).is_some()
        }),
        Action::other("demotion of an app's masked user", 1, |explorer, server| {
            explorer.mask_and_demote(server).is_some()
        }),
        Action::other("comparison for an app", 1, |explorer, server| {
            explorer.compare_for_app(server).is_some()
        }),
        Action::other("restart", 2, Explorer::restart),
        Action::other("wipe", 2, Explorer::wipe),
        Action::other("backup", 2, Explorer::back_up),
        Action::other("restore", 2, Explorer::restore),
        Action::other("a week", 2, Explorer::let_sign_ons_expire),
        Action::other("refusal by the provider", 4, Explorer::refuse_at_provider),
        Action::other("factor requirement", 2, Explorer::require_factor),
        Action::other("operator's reset link", 4, Explorer::make_reset_link),
        Action::other("token of 0.3.0", 4, Explorer::reseal_token),
    ];

    let numbered = chatty_protocol::with_requests!(numbered);
    let legacy = chatty_protocol::with_legacy_requests!(legacy);
    others.into_iter().chain(numbered).chain(legacy).collect()
});

/// The steps of a seed. Each story has only some of the actions, so that those meet often.
pub(super) fn story(seed: u64) -> Vec<Step> {
    let mut rng = Rng::new(seed);
    let rarity = [2, 5, 12][rng.below(3) as usize];
    let mut weighted = Vec::new();
    for (index, action) in ACTIONS.iter().enumerate() {
        let is_other = matches!(action.kind, ActionKind::Other(_));
        if index < ALWAYS || rng.one_in(if is_other { 3 } else { rarity }) {
            weighted.extend((0..action.weight).map(|_| index));
        }
    }

    let step = |_| {
        let action = weighted[rng.below(weighted.len() as u64) as usize];
        Step { action, seed: rng.bits() }
    };
    (0..STEPS_PER_STORY).map(step).collect()
}

impl Explorer {
    pub(super) fn take_step(&mut self, story: u64, step: Step) {
        self.dice = Dice::new(step.seed, Rng::new(!story).bits());
        self.pass(BETWEEN_STEPS);

        let any = self.dice.below(SERVERS);
        let server = self.cluster.isolated.filter(|_| self.dice.one_in(4)).unwrap_or(any);
        let action = &ACTIONS[step.action];
        match action.kind {
            ActionKind::Request(kind) => self.draw_and_perform(server, kind),
            ActionKind::Other(run) => {
                if run(self, server) {
                    self.findings.succeeded.insert(action.name);
                }
            }
        }
        self.check_step();
    }

    pub(super) fn pass(&mut self, time: Duration) {
        self.cluster.advance(time);
        self.check_deliveries();
    }

    /// A server that catches up passes through states that the model never sees, so its deliveries aren't judged.
    pub(super) fn after_fault(&mut self, what: impl FnOnce() -> String) -> bool {
        self.tell(|_| what());
        self.skip_deliveries();
        true
    }

    fn partition(&mut self, server: usize) -> bool {
        let heals = self.cluster.isolated.is_some() && !self.dice.one_in(4);
        self.cluster.partition((!heals).then_some(server));
        self.after_fault(|| match heals {
            true => "the partition heals".into(),
            false => format!("only s{} is cut off", server + 1),
        })
    }

    fn restart(&mut self, server: usize) -> bool {
        self.cluster.restart(server);
        self.after_fault(|| format!("s{} restarts", server + 1))
    }

    fn wipe(&mut self, server: usize) -> bool {
        let server = self.cluster.isolated.unwrap_or(server);
        self.cluster.wipe(server);
        self.after_fault(|| format!("s{} loses its disk, and catches up", server + 1))
    }

    fn back_up(&mut self, server: usize) -> bool {
        self.cluster.back_up(server);
        self.after_fault(|| format!("s{} makes a backup", server + 1))
    }

    fn restore(&mut self, _: usize) -> bool {
        self.cluster.restore();
        let links = self.model.links.iter_mut().map(|(_, link)| &mut link.grant);
        links.chain(self.model.admissions.values_mut()).for_each(|it| it.has_ended = false);
        self.after_fault(|| "the chat is restored from its last backup".into())
    }

    fn let_sign_ons_expire(&mut self, server: usize) -> bool {
        let confirmed_by_ms = self.cluster.now_ms();
        self.cluster.advance(SIGN_ON_LASTS);
        self.cluster.advance(Duration::from_secs(1));

        let known = self.knowledge(server);
        let before = self.cluster.position(server);
        let is_due = |account: &AccountId| {
            known.holds(Subject::Linked(*account))
                && !known.has_lapsed(*account)
                && !known.is_owner(*account)
        };
        let due: Vec<_> = self.model.users.iter().map(|(_, user)| user.0).filter(is_due).collect();
        self.cluster.operate(server, |replica, now| replica.provider_checked(now, true));

        let event = self.cluster.position(server);
        for account in due.into_iter().filter(|_| event != before) {
            self.model.record(Subject::Lapse(account), confirmed_by_ms, event);
            self.model.record(Subject::Refused(account), 0, event);
        }
        self.after_fault(|| format!("a week passes, and s{} reaches the provider", server + 1))
    }

    fn refuse_at_provider(&mut self, server: usize) -> bool {
        let name = self.dice.among(&PROVIDER_USERS);
        let Some(&account) = self.model.provider_users.get(name) else { return false };
        let known = self.knowledge(server);
        let is_refused = known.has_lapsed(account) && known.holds(Subject::Refused(account));
        // If the sides of a partition linked the account to different users, the last known one counts.
        let is_linked = known.holds(Subject::Linked(account))
            && known.value(Subject::SignedOnAs(account)) == provider_user_number(name);
        if !is_linked
            || is_refused
            || known.inactivity(account) == Some(Inactivity::Deleted)
            || !self.cluster.servers.is_ready(server)
        {
            return false;
        }

        let signed_on_ms = known.value(Subject::SignedOnAt(account));
        let identity = ProviderIdentity::new(ISSUER, name);
        let start = self.cluster.position(server);
        self.cluster.operate(server, |replica, now| replica.provider_denied(now, &identity));

        let known = self.knowledge(server);
        let has_ended = self.cluster.position(server) != start
            && !known.is_owner(account)
            && !known.holds(Subject::Password(account));
        if has_ended
            && self.cluster.written_since(server, start).all(|event| event.audit_record().is_none())
        {
            self.report(super::Rule::Audit, "the provider's refusal left no audit entry");
        }

        let event = self.cluster.position(server);
        self.model.record(Subject::Lapse(account), signed_on_ms, event);
        self.model.record(Subject::Refused(account), 1, event);
        self.tell(|_| format!("s{}: the provider refuses {account:?}", server + 1));
        true
    }

    fn require_factor(&mut self, server: usize) -> bool {
        let is_required = !self.knowledge(server).holds(Subject::FactorRequired);
        let value = if is_required { "yes" } else { "no" };
        let stored = self.cluster.operate(server, |replica, now| {
            replica.store_setting(now, REQUIRE_SECOND_FACTOR, Some(value))
        });
        let Ok(event) = stored else { return false };
        self.model.record(Subject::FactorRequired, is_required.into(), event);
        self.tell(|_| {
            format!("s{}: the operator sets require_second_factor = {value}", server + 1)
        });
        true
    }

    fn make_reset_link(&mut self, server: usize) -> bool {
        let Some((_, (_, name))) = self.dice.pick(&self.model.users).cloned() else { return false };
        let link = self.cluster.operate(server, |replica, now| replica.reset_link(now, &name));
        let Ok(link) = link else { return false };
        self.model.reset_links.push((self.dice.number(), link.secret));
        self.tell(|_| format!("s{}: the operator makes a reset link for {name}", server + 1));
        true
    }

    /// Makes the newest token what a server of 0.3.0 issues, which has no scope.
    fn reseal_token(&mut self, _: usize) -> bool {
        let config = &self.cluster.servers.configs[0];
        let Some((_, credential)) = self.model.credentials.last_mut() else { return false };
        let Some(token) = Token::open(&credential.token, &config.token_key, config.me.cluster)
        else {
            return false;
        };

        credential.token = token.seal(&config.token_key);
        let kind = credential.holder.kind;
        let session = credential.session.take();
        session.into_iter().for_each(|session| self.cluster.disconnect(session));
        self.tell(|_| format!("a server of 0.3.0 renews {kind} of {:?}", token.account));
        kind != Kind::Guest
    }
}
