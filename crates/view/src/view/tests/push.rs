//! Push subscriptions, and rooms in which every message notifies.

use chatty_core::chat::features::account::push::{
    GetPushKey, NotifyAllRooms, PushKey, SetNotifyAll, SubscribePush, UnsubscribePush,
};
use chatty_core::chat::features::account::settings::{ChangeSetting, Settings, Switch};

use super::*;
use crate::model::{AccountAction, RequestStatus};

const ENDPOINT: &str = "https://127.0.0.1:1/ann";

fn started() -> TestFrontEnd {
    let mut front = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    front.is_told(told("galley", 0, 0));
    front
}

/// The requests of one kind that the server has received.
fn requests<F: Feature + serde::de::DeserializeOwned>(front: &TestFrontEnd) -> Vec<F> {
    let matching = front.asked.iter().filter(|(number, _)| *number == F::NUMBER);
    matching.map(|(_, bytes)| postcard::from_bytes(bytes).unwrap()).collect()
}

fn subscribe(front: &mut TestFrontEnd) {
    let [endpoint, p256dh, auth] = [ENDPOINT, "04ff", "0a"].map(Secret::new);
    front.act(Action::SubscribePush(endpoint, p256dh, auth));
}

fn snapshot(front: &TestFrontEnd) -> Snapshot {
    front.view.snapshot(&Viewport::new(50, None))
}

#[test]
fn key_is_requested_only_if_wanted_and_once_connected() {
    assert!(requests::<GetPushKey>(&started()).is_empty());
    let mut front = TestFrontEnd::before_any_server(ServerAge::Now, vec![], vec![]);
    front.act(Action::LoadPushKey);
    front.pass(0);
    front.item(Item::Fact(PushKey::new(vec![4, 255]).to_fact()));
    front.fails_over();
    assert_eq!(requests::<GetPushKey>(&front).len(), 1);
    assert_eq!(snapshot(&front).push.key.as_deref(), Some("04ff"));
}

#[test]
fn subscription_is_sent_again_after_a_failover_or_a_new_password() {
    let mut front = started();
    subscribe(&mut front);
    subscribe(&mut front);
    let sent = requests::<SubscribePush>(&front);
    let keys: Vec<_> =
        sent.iter().map(|it| (&it.subscription.p256dh, &it.subscription.auth)).collect();
    assert_eq!(keys, [(&vec![4, 255], &vec![10])]);
    assert_eq!(snapshot(&front).push.status, RequestStatus::Done);
    front.fails_over();
    assert_eq!(requests::<SubscribePush>(&front).len(), 2);
    let change = AccountAction::ChangePassword(Secret::new("old"), Secret::new("new"));
    front.act(Action::Account(change));
    assert_eq!(requests::<SubscribePush>(&front).len(), 3);

    front.act(Action::UnsubscribePush(Secret::new(ENDPOINT)));
    front.fails_over();
    assert_eq!(requests::<UnsubscribePush>(&front), [UnsubscribePush::new(ENDPOINT.into())]);
    assert_eq!(requests::<SubscribePush>(&front).len(), 3);
    assert_eq!(snapshot(&front).push.status, RequestStatus::Idle);
}

#[test]
fn another_account_inherits_neither_subscription_nor_rooms() {
    let mut front = started();
    subscribe(&mut front);
    front.item(Item::Fact(NotifyAllRooms::new(vec![RoomId::public("deck")]).to_fact()));
    front.me = MATE;
    front.act(Action::Account(AccountAction::LogIn("mate".into(), Secret::new("correct horse"))));
    front.pass(1000);
    assert_eq!(snapshot(&front).push.account, Some(MATE));
    assert_eq!(requests::<SubscribePush>(&front).len(), 1);
    assert!(!front.view.notifies_all(room("deck")));
}

#[test]
fn every_message_notifies_in_a_chosen_room_unless_it_is_muted() {
    let mut front = started();
    front.view.handle(front.now(), Input::Visibility(Visibility::Hidden));
    front.hears(room("deck"), COOK, "before", Mid::at(MS, 1));
    let rooms = ["deck", "galley"].map(RoomId::public).to_vec();
    front.item(Item::Fact(NotifyAllRooms::new(rooms).to_fact()));
    assert!(snapshot(&front).active.unwrap().notifies_all);
    front.hears(room("deck"), COOK, "open room", Mid::at(MS, 2));
    front.hears(room("deck"), ME, "my own", Mid::at(MS, 3));
    let mut galley = told("galley", 1, 0);
    galley.newest.as_mut().unwrap().key.seq += 1;
    front.is_told(galley);
    let settings = vec![Setting::Muted(RoomId::public("deck"))];
    front.item(Item::Fact(Settings { settings }.to_fact()));
    front.hears(room("deck"), COOK, "muted", Mid::at(MS, 4));
    assert_eq!(front.calls, ["cook: open room", "cook: soup"]);
    assert!(!snapshot(&front).active.unwrap().notifies_all);
}

#[test]
fn notify_command_changes_the_setting_and_unmutes() {
    let mut front = started();
    let [deck, galley] = ["deck", "galley"].map(RoomId::public);
    front.item(Item::Fact(Settings { settings: vec![Setting::Muted(galley)] }.to_fact()));
    for line in [
        "/notify",
        "/notify galley",
        "/notify galley all",
        "/notify all #galley",
        "/notify mentions",
        "/notify all nowhere",
    ] {
        front.types(line);
    }
    let expected = [SetNotifyAll::new(galley, Switch::On), SetNotifyAll::new(deck, Switch::Off)];
    assert_eq!(requests::<SetNotifyAll>(&front), expected);
    let unmute = ChangeSetting { what: Setting::Muted(galley), to: Switch::Off };
    assert_eq!(requests::<ChangeSetting>(&front), [unmute]);
}
