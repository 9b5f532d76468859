//! Who is notified of what.

use chatty_core::chat::features::Mark;
use chatty_core::chat::features::account::delete::DeleteAccount;
use chatty_core::chat::features::account::devices::RevokeDevice;
use chatty_core::chat::features::account::password::ChangePassword;
use chatty_core::chat::features::account::push::SetNotifyAll;
use chatty_core::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use chatty_core::chat::features::admin::suspend::{Suspend, Term};
use chatty_core::chat::features::moderation::ban::{Ban, BanAction};
use chatty_core::chat::features::timeline::annotations::{DeleteMessage, EditMessage};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::types::push::{PushOutcome, Urgency};
use chatty_core::types::secret::Secret;

use super::steps::PushScenario;
use crate::scenarios::ScenarioResult;
use crate::scenarios::imports::Import;
use crate::scenarios::names::{PASSWORD, register};
use crate::scenarios::privacy::attach;

fn set(it: &mut PushScenario<'_>, setting: Setting) -> ScenarioResult {
    it.change(it.bob.id, &ChangeSetting { what: setting, to: Switch::On })
}

fn notify_all(it: &mut PushScenario<'_>, to: Switch) -> ScenarioResult {
    it.change(it.bob.id, &SetNotifyAll::new(it.room, to))
}

fn ban_of_bob(it: &PushScenario<'_>) -> Ban {
    let sentence = BanAction::Banned { for_ms: 0, reason: String::new() };
    Ban { room: it.room, whom: UserRef::Account(it.bob.account), sentence }
}

pub(super) fn each_kind_is_pushed_once(it: &mut PushScenario<'_>) -> ScenarioResult {
    set(it, Setting::Word("Regatta".into()))?;
    it.post("chatter")?;
    it.mention("mention")?;
    it.direct("direct")?;
    it.post("the regatta highlight")?;
    let pushes = it.expect(&["mention", "direct", "highlight"])?;
    let is_right =
        pushes.iter().all(|a| a.server == it.ranked[0] && a.push.urgency == Urgency::High);
    it.stage.require("the first server sends them urgently", is_right)?;

    notify_all(it, Switch::On)?;
    it.subscribe(it.bob.id, "laptop")?;
    it.post("chatter")?;
    let pushes = it.expect(&["chatter", "chatter"])?;
    let one = &pushes[0].push;
    let other = &pushes[1].push;
    let is_right = one.subscription != other.subscription && one.urgency == Urgency::Normal;
    it.stage.require("each device gets an ordinary push", is_right)
}

pub(super) fn settings_suppress_pushes(it: &mut PushScenario<'_>) -> ScenarioResult {
    notify_all(it, Switch::On)?;
    it.post_as(&it.bob.clone(), "own")?;
    it.expect(&[])?;
    notify_all(it, Switch::Off)?;
    it.post("unwanted")?;
    it.expect(&[])?;

    notify_all(it, Switch::On)?;
    set(it, Setting::Word("muted".into()))?;
    set(it, Setting::Muted(it.room))?;
    let (direct, _) = it.direct("muted")?;
    set(it, Setting::Muted(direct.room))?;
    it.post("muted")?;
    it.mention("mention")?;
    it.expect(&["mention"])?;

    set(it, Setting::Ignored(it.ann.account))?;
    it.mention("blocked")?;
    it.expect(&[]).map(drop)
}

pub(super) fn a_read_message_is_not_pushed(it: &mut PushScenario<'_>) -> ScenarioResult {
    let read = [it.mention("read")?, it.direct("read")?];
    it.mention("unread")?;
    it.run(1)?;
    let shown = read.map(|(message, key)| (message.room, key)).to_vec();
    it.stage.call(it.bob.id, |request| Mark { request, shown: shown.clone() }.into())?;
    it.expect(&["unread"]).map(drop)
}

pub(super) fn deletions_and_edits_apply(it: &mut PushScenario<'_>) -> ScenarioResult {
    let [(deleted, _), (edited, _)] = [it.mention("deleted")?, it.direct("original")?];
    it.change(it.ann.id, &DeleteMessage::new(deleted))?;
    it.change(it.ann.id, &EditMessage::new(edited, "edited".into()))?;
    it.expect(&["edited"])?;

    it.stage.claim_ownership(&it.bob)?;
    it.direct("erased")?;
    it.change(it.bob.id, &DeleteAccount::new(it.ann.account, true))?;
    it.expect(&[]).map(drop)
}

pub(super) fn an_expired_message_is_not_pushed(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.responses = [PushOutcome::Failed; 3];
    let (message, _) = it.mention("expired")?;
    for _ in 0..10 {
        it.run(1)?;
        it.post("chatter")?;
    }

    let has_expired = it.stage.state(it.ranked[1])?.cutoff_ms(it.room) >= message.mid.unix_ms();
    it.stage.require("the message has expired", has_expired)?;
    it.responses = [PushOutcome::Accepted; 3];
    it.expect(&[]).map(drop)
}

pub(super) fn a_removed_user_gets_nothing(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.mention("banned")?;
    it.direct("direct")?;
    it.change(it.ann.id, &ban_of_bob(it))?;
    it.expect(&["direct"])?;

    it.stage.claim_ownership(&it.ann)?;
    it.direct("suspended")?;
    let suspend = Suspend { account: it.bob.account, term: Term::ForGood, reason: String::new() };
    it.change(it.ann.id, &suspend)?;
    it.expect(&[]).map(drop)
}

/// The first server receives a message, but not the ban that the sender's server already knew.
pub(super) fn a_message_overtakes_a_ban(it: &mut PushScenario<'_>) -> ScenarioResult {
    let [first, second, last] = it.ranked;
    let moderator = attach(&mut it.stage, second, &it.ann.token)?;
    it.change(it.bob.id, &SetNotifyAll::new(it.room, Switch::On))?;
    it.stage.stall(&[(first, Some(second))]);
    let ban = it.stage.perform(moderator, &ban_of_bob(it))?;
    it.stage.wait_for_events(last, ban)?;

    let (_, key) = it.post("secret")?;
    it.run(5)?;
    let is_set_up = it.stage.holds(first, key.event()) && !it.stage.knows(first, ban);
    it.stage.require("the message overtakes the ban", is_set_up)?;
    it.stage.stall(&[]);
    it.expect(&[]).map(drop)
}

pub(super) fn a_subscription_ends_with_its_login(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.change(it.bob.id, &register(&it.bob.nick))?;
    it.direct("registered")?;
    it.expect(&[])?;

    let (phone, _) = it.stage.log_in(it.ranked[1], &it.bob.nick)?;
    it.subscribe(phone, "phone")?;
    it.subscribe(it.bob.id, "laptop")?;
    it.direct("both")?;
    it.expect(&["both", "both"])?;

    let device = it.stage.phone_of(&it.bob)?;
    it.change(it.bob.id, &RevokeDevice { device })?;
    it.direct("revoked")?;
    let pushes = it.expect(&["revoked"])?;
    it.stage
        .require("the laptop gets it", pushes[0].push.subscription.endpoint.ends_with("laptop"))?;

    let old = Secret::new(PASSWORD);
    let new = Secret::new("battery staple");
    it.change(it.bob.id, &ChangePassword { old, new })?;
    it.direct("changed")?;
    it.expect(&[]).map(drop)
}

/// An imported mention is not pushed, even if it is only a second old.
pub(super) fn an_imported_message_is_not_pushed(scenario: &mut PushScenario<'_>) -> ScenarioResult {
    scenario.run(2)?;
    let mut messages = Import::archive(scenario.room, scenario.stage.wall_ms() - 1000, 1);
    messages[0].mentions = vec![scenario.bob.account];
    scenario.stage.import(scenario.ranked[0], &messages)?;
    scenario.mention("new")?;
    scenario.expect(&["new"]).map(drop)
}
