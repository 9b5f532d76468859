//! How ignored users and highlight words affect unread counts.

use crate::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use crate::chat::sessions::delivery::tests::fanout::deliver_from_s2;
use crate::chat::sessions::delivery::tests::follow::{follow, later, lobby, with_disk_of};
use crate::chat::tests::world::*;
use crate::types::id::{AccountId, SessionId};
use crate::wire::session::Target;

/// Enables or disables a setting.
fn set(world: &mut World, id: SessionId, setting: Setting, to: Switch) {
    world.exchange(id, |n| numbered_request(n, &ChangeSetting { what: setting, to }));
}

/// The updates that a device receives at the next tick, with recounted rooms shown as "no news".
fn recounted(world: &mut World, id: SessionId) -> Vec<String> {
    let word = |line: String| if line.starts_with("later ") { "no news".into() } else { line };
    let mut lines: Vec<String> = later(world, id).into_iter().map(word).collect();
    lines.sort();
    lines
}

#[test]
fn ignored_users_messages_are_not_unread_on_any_device() {
    let (mut world, ann, (bob, welcome)) = lobby();
    let two = world.again(&welcome, Vec::new());
    follow(&mut world, two);
    world.send_message(ann, room("lobby"), 1, "@bob: tea?");
    world.send_message(ann, Target::Nick("bob".into()), 2, "psst");
    let all = ["@ann 1/1 ann: psst", "lobby 1/1 ann: @bob: tea?"];
    assert_eq!(later(&mut world, two), all);
    let ignored = Setting::Ignored(world.replica.replicated_state().account("ann").unwrap());
    set(&mut world, bob, ignored.clone(), Switch::On);
    let none = ["@ann 0/0 ann: psst", "lobby 0/0 ann: @bob: tea?", "no news", "no news"];
    assert_eq!(recounted(&mut world, two), none);
    world.send_message(ann, room("lobby"), 3, "bob?");
    assert_eq!(later(&mut world, two), ["lobby 0/0 ann: bob?"]);
    set(&mut world, bob, ignored, Switch::Off);
    let again = ["@ann 1/1 ann: psst", "lobby 2/2 ann: bob?", "no news", "no news"];
    assert_eq!(recounted(&mut world, two), again);
}

#[test]
fn message_stays_unread_behind_many_ignored_ones() {
    let (mut world, ann, (bob, _)) = lobby();
    set(&mut world, bob, Setting::Ignored(AccountId::new(5)), Switch::On);
    follow(&mut world, bob);
    world.send_message(ann, room("lobby"), 1, "tea?");
    let messages = (1..=101).map(|nth: u64| (1500 + nth, 100 + u128::from(nth), "spam"));
    deliver_from_s2(&mut world, 1, &messages.collect::<Vec<_>>());
    assert_eq!(later(&mut world, bob), ["lobby 1/0 zoe: spam"]);
}

#[test]
fn ignore_list_applies_after_reattach() {
    let (mut world, ann, (bob, welcome)) = lobby();
    let ignored = Setting::Ignored(world.replica.replicated_state().account("ann").unwrap());
    set(&mut world, bob, ignored, Switch::On);
    world.send_message(ann, room("lobby"), 1, "@bob: tea?");
    let two = world.again(&welcome, Vec::new());
    assert_eq!(follow(&mut world, two), ["lobby 0/0 ann: @bob: tea?", "~done"]);
}

#[test]
fn new_highlight_word_applies_to_earlier_messages_on_all_devices() {
    let (mut world, ann, (bob, welcome)) = lobby();
    let two = world.again(&welcome, Vec::new());
    follow(&mut world, two);
    world.send_message(ann, room("lobby"), 1, "Tea?");
    assert_eq!(later(&mut world, two), ["lobby 1/0 ann: Tea?"]);
    let tea = Setting::Word("tea".into());
    set(&mut world, bob, tea.clone(), Switch::On);
    assert_eq!(recounted(&mut world, two), ["lobby 1/1 ann: Tea?", "no news"]);
    world.send_message(ann, room("lobby"), 2, "/me has tea");
    assert_eq!(later(&mut world, two), ["lobby 2/2 ann: /me has tea"]);
    set(&mut world, bob, tea, Switch::Off);
    assert_eq!(recounted(&mut world, two), ["lobby 2/0 ann: /me has tea", "no news"]);
}

#[test]
fn highlight_words_are_loaded_at_startup() {
    let (mut world, ann, (bob, welcome)) = lobby();
    set(&mut world, bob, Setting::Word("tea".into()), Switch::On);
    world.send_message(ann, room("lobby"), 1, "Tea?");
    let mut world = with_disk_of(1, &world);
    let id = world.again(&welcome, Vec::new());
    assert_eq!(follow(&mut world, id), ["lobby 1/1 ann: Tea?", "~done"]);
}

#[test]
fn new_highlight_word_does_not_update_fully_read_room() {
    let (mut world, ann, _) = lobby();
    follow(&mut world, ann);
    world.send_message(ann, room("lobby"), 1, "Tea?");
    later(&mut world, ann);
    set(&mut world, ann, Setting::Word("tea".into()), Switch::On);
    assert_eq!(recounted(&mut world, ann), [] as [&str; 0]);
}

#[test]
fn highlight_applies_at_next_tick_despite_new_follower() {
    let (mut world, ann, (bob, _)) = lobby();
    follow(&mut world, bob);
    world.send_message(ann, room("lobby"), 1, "Tea?");
    later(&mut world, bob);
    set(&mut world, bob, Setting::Word("tea".into()), Switch::On);
    follow(&mut world, ann);
    assert_eq!(recounted(&mut world, bob), ["lobby 1/1 ann: Tea?", "no news"]);
}
