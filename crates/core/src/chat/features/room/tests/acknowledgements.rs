//! A person's acknowledgement always counts, and nobody else can remove it.

use std::time::Duration;

use super::webhooks::{secret, set_origins, update_of};
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::admin::tests::owner::{once, pass, submit};
use crate::chat::features::members::user_groups::SetUserGroup;
use crate::chat::features::room::paging::{CreatePagingWebhook, PostAlerts};
use crate::chat::features::room::webhooks::CreateWebhook;
use crate::chat::features::timeline::annotations::{ClearReaction, React};
use crate::chat::features::user_ref::UserRef;
use crate::chat::sessions::messages::tests::attention::{Team, acknowledge, tea, urgent};
use crate::chat::tests::world::WALL_MS;
use crate::types::alert::Report;
use crate::types::annotation::{Annotation, AnnotationKind};
use crate::types::attention::ACKNOWLEDGEMENT;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid};
use crate::types::message::{EMOJI_PER_MESSAGE_MAX, REACTORS_NAMED, Reaction};
use crate::types::time::Hlc;

/// The team, whose owner is Ann, and an alert that pages Bob.
fn with_alert() -> (Team, Identity) {
    let mut team = Team::new();
    let Team { ann, bob, .. } = team;
    set_origins(&mut team.world, &[Some("https://chat.example")]);
    team.succeeds(ann, &ClaimOwnership { secret: pass(0) });
    let members = vec![UserRef::Account(bob.account)];
    team.succeeds(ann, &SetUserGroup::new("crew".into(), Some(members), None));

    let webhook = CreateWebhook::new(tea(), "pager".into());
    let request = CreatePagingWebhook::new(webhook, "crew".into());
    let secret = secret(&update_of(&mut team.world, ann.session, 900, &request));
    team.world.pass_ms(100);

    let report = Report { started_ms: Some(WALL_MS), title: "disk".into(), ..Report::default() };
    let sender = team.world.session();
    assert_eq!(once(&mut team.world, sender, 0, &PostAlerts::new(secret, vec![report])), "done");
    let posted = team.world.written.iter().find(|event| event.is_alert());
    let alert = posted.unwrap().identity().unwrap();
    (team, alert)
}

/// Stores a reaction of the `nth` app, whatever the limits are.
fn react_as_app(team: &mut Team, nth: usize, message: Identity, emoji: &str) {
    let app = AccountId::of_app(WALL_MS + nth as u64, 0);
    let kind = AnnotationKind::Reaction { emoji: emoji.into(), added: true };
    let annotation = Annotation { author: message.account, peer: None, access: Vec::new(), kind };
    let change = annotation.to_change("app".into(), message.mid);

    // The ID is earlier than that of any user's reaction.
    let identity = (message.room, app, Mid::at(WALL_MS - 1, nth as u128));
    let world = &mut team.world;
    world.replica.append_change(world.now, Hlc::default(), identity, &change).unwrap();
    world.advance(Duration::from_millis(10));
}

fn count_check_marks(team: &Team, message: Identity) -> usize {
    let reactions = team.stored(message).event.details().annotations.unwrap_or_default().reactions;
    let found = reactions.iter().find(|reaction| reaction.emoji == ACKNOWLEDGEMENT);
    found.map_or(0, Reaction::count)
}

fn is_open(team: &Team, alert: Identity) -> bool {
    team.stored(alert).event.details().open_alert().is_some()
}

#[track_caller]
fn assert_clearing_is_refused(team: &mut Team, message: Identity) {
    for emoji in [ACKNOWLEDGEMENT.to_owned(), format!("{ACKNOWLEDGEMENT}\u{fe0f}")] {
        let clear = ClearReaction::new(message, emoji);
        let refusal = submit(&mut team.world, team.ann.session, &clear);
        assert!(refusal.contains("only the person who added it"), "{refusal}");
    }
}

#[test]
fn only_whoever_acknowledged_an_alert_can_reopen_it() {
    let (mut team, alert) = with_alert();
    let Team { ann, bob, .. } = team;

    // A bot's check mark is an ordinary reaction.
    react_as_app(&mut team, 1, alert, ACKNOWLEDGEMENT);
    assert_eq!(count_check_marks(&team, alert), 1);
    team.succeeds(ann, &ClearReaction::new(alert, ACKNOWLEDGEMENT.into()));
    assert_eq!(count_check_marks(&team, alert), 0);

    team.succeeds(bob, &acknowledge(alert));
    assert_clearing_is_refused(&mut team, alert);
    let removal = React::new(alert, ACKNOWLEDGEMENT.into(), false);
    team.succeeds(ann, &removal);
    assert!(!is_open(&team, alert));

    team.succeeds(bob, &removal);
    assert!(is_open(&team, alert));
}

#[test]
fn moderator_cannot_clear_the_acknowledgement_of_an_urgent_message() {
    let mut team = Team::new();
    let Team { ann, bob, cat, .. } = team;
    let message = team.send(ann, &urgent("@bob"));

    // Cat is no recipient, so this is an ordinary reaction.
    team.succeeds(cat, &acknowledge(message));
    team.succeeds(ann, &ClearReaction::new(message, ACKNOWLEDGEMENT.into()));
    assert_eq!(count_check_marks(&team, message), 0);

    team.succeeds(bob, &acknowledge(message));
    assert_clearing_is_refused(&mut team, message);
    assert!(!team.stored(message).event.details().awaits_acknowledgement(bob.account));
}

#[test]
fn acknowledgement_counts_after_many_bots_and_at_the_emoji_limit() {
    let (mut team, alert) = with_alert();
    for (nth, emoji) in ('😀'..).take(EMOJI_PER_MESSAGE_MAX).enumerate() {
        react_as_app(&mut team, nth, alert, &emoji.to_string());
    }
    for nth in 0..REACTORS_NAMED {
        react_as_app(&mut team, EMOJI_PER_MESSAGE_MAX + nth, alert, ACKNOWLEDGEMENT);
    }
    assert!(is_open(&team, alert));

    team.succeeds(team.bob, &acknowledge(alert));
    assert_eq!(count_check_marks(&team, alert), REACTORS_NAMED + 1);
    assert!(!is_open(&team, alert));
    assert_clearing_is_refused(&mut team, alert);
}
