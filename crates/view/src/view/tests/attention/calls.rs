//! When a call rings.

use super::*;
use crate::model::{CallAction, CallMedia};

#[test]
fn declined_call_does_not_ring_again_after_a_partition_and_the_caller_learns_of_it() {
    let mut team = Team::on_the_web();
    team.move_to(ANN, 0);
    team.move_to(BOB, 2);
    let ids = [ANN, BOB].map(|user| team.users[user].view.client().account().unwrap());
    team.types(ANN, "/msg bob hello");
    let join = CallAction::Join {
        conversation: ConversationId::Person(ids[BOB]),
        origin: "https://chat.example".into(),
        device: 1,
        media: CallMedia { has_voice: true, has_camera: false, has_screen: false },
        attempt: 1,
        offer: String::new(),
    };
    team.act(ANN, Action::Call(join));
    let call_of = |team: &Team, user| team.snapshot(user).calls.calls.remove(0);
    assert!(call_of(&team, BOB).rings_until_ms.is_some());

    team.only_server = Some(2);
    team.servers.unlink(2);
    team.act(BOB, Action::Call(CallAction::Decline(ConversationId::Person(ids[ANN]))));
    team.pass(4000);
    [0, 1].into_iter().for_each(|other| team.servers.link(2, other));
    team.pass(4000);
    assert_eq!(call_of(&team, BOB).rings_until_ms, None);
    assert_eq!(call_of(&team, ANN).declined, [ids[BOB]]);
}
