//! Which server sends a push, when servers and the push service fail.

use std::time::Duration;

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::chat::push::AGE_MAX_MS;
use chatty_core::session::Target;
use chatty_core::types::push::PushOutcome::{Accepted, Failed, Gone, RetryAfter};

use super::steps::PushScenario;
use crate::scenarios::ScenarioResult;
use crate::scenarios::privacy::attach;

pub(super) fn the_first_server_is_killed(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.mention("hello")?;
    it.run(1)?;
    it.stage.kill(it.ranked[0]);
    it.expect_from(it.ranked[1], "hello")
}

/// Its connection returns before its retry, which it must then skip.
pub(super) fn the_first_server_has_no_internet(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.responses[it.ranked[0]] = Failed;
    it.mention("hello")?;
    it.run(5)?;
    it.responses = [Accepted; 3];
    it.expect_from(it.ranked[1], "hello")
}

pub(super) fn the_push_service_is_down(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.responses = [Failed; 3];
    it.mention("hello")?;
    it.run(80)?;
    it.stage.require("each server tries twice", it.attempts.len() == 6)?;
    it.responses = [Accepted; 3];
    it.expect_from(it.ranked[0], "hello")
}

pub(super) fn the_push_service_asks_to_wait(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.responses = [RetryAfter(Duration::from_secs(60)); 3];
    it.mention("hello")?;
    it.run(5)?;
    it.responses = [Accepted; 3];
    it.direct("later")?;
    it.run(55)?;
    it.stage.require("no server tries again early", it.attempts.len() == 1)?;
    it.expect(&["hello", "later"]).map(drop)
}

pub(super) fn the_push_service_forgets_a_subscription(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.responses = [Gone; 3];
    it.mention("gone")?;
    it.run(5)?;
    it.responses = [Accepted; 3];
    it.mention("later")?;
    it.expect(&[]).map(drop)
}

/// Each server first knows the message under another key.
pub(super) fn two_servers_accept_one_message(it: &mut PushScenario<'_>) -> ScenarioResult {
    let [first, _, last] = it.ranked;
    let sessions = [attach(&mut it.stage, first, &it.ann.token)?, it.ann.id];
    it.stage.stall(&[(first, Some(last)), (last, Some(first))]);
    let to = Target::Account(it.bob.account);
    let mid = it.stage.mid();
    for session in sessions {
        it.stage.send_message(session, &to, "hello", mid)?;
    }

    it.run(5)?;
    it.stage.stall(&[]);
    it.expect(&["hello"]).map(drop)
}

pub(super) fn a_restarted_server_repeats_nothing(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.stage.kill(it.ranked[0]);
    it.mention("hello")?;
    it.expect_from(it.ranked[1], "hello")?;
    it.restart(it.ranked[0]);
    it.expect(&[])?;
    it.mention("again")?;
    it.expect_from(it.ranked[0], "again")
}

pub(super) fn a_restarted_server_pushes_no_backlog(it: &mut PushScenario<'_>) -> ScenarioResult {
    let [first, _, last] = it.ranked;
    it.stage.kill(first);
    it.mention("hello")?;
    it.expect(&["hello"])?;
    it.subscribe(it.bob.id, "laptop")?;

    // It receives the new subscription before the message.
    it.stage.stall(&[(first, Some(last))]);
    it.restart(first);
    it.run(3)?;
    it.stage.stall(&[]);
    it.expect(&[]).map(drop)
}

/// The first server has a message, and knows that it lacks events, among them the message's deletion.
pub(super) fn a_server_that_is_behind_waits(it: &mut PushScenario<'_>) -> ScenarioResult {
    let [first, second, last] = it.ranked;
    let elsewhere = attach(&mut it.stage, second, &it.ann.token)?;
    it.stage.stall(&[(first, Some(second))]);
    for _ in 0..5 {
        it.post_as(&it.bob.clone(), "chatter")?;
    }

    it.run(2)?;
    let (message, _) = it.direct("deleted")?;
    it.stage.wait_for_sync(&[second, last])?;
    let request = it.stage.request_id();
    let mid = it.stage.mid();
    let deletion = chatty_core::kit::feature_request(request, mid, &DeleteMessage::new(message));
    it.stage.request(elsewhere, deletion);
    it.run(6)?;
    it.stage.stall(&[]);
    it.expect(&[]).map(drop)
}

/// The sender's server is cut off from everything for an hour.
pub(super) fn a_message_arrives_an_hour_late(it: &mut PushScenario<'_>) -> ScenarioResult {
    let [first, second, last] = it.ranked;
    it.stage.unlink(last, first);
    it.stage.unlink(last, second);
    it.responses[last] = Failed;
    let (_, key) = it.mention("old")?;
    it.run(AGE_MAX_MS / 1000)?;
    it.responses[last] = Accepted;
    it.stage.heal();
    it.expect(&[])?;
    it.stage.require("the message has arrived", it.stage.holds(first, key.event()))
}
