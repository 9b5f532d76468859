//! What is written for clients, and what has to wait.

use crate::chat::features::account::tests::accounts::{PASSWORD, log_in, register};
use crate::chat::features::admin::tests::owner::{owned, submit};
use crate::chat::features::invite::tests::invitations::invite;
use crate::chat::features::invite::tests::newcomers::attach_where_guests_are_refused;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::types::event::Change;
use crate::types::id::RoomId;
use crate::wire::session::Mode;

#[test]
fn no_change_is_written_before_all_servers_support_it() {
    let (mut world, (ann, _), (bob, _)) = owned();
    let link = invite(&mut world, ann, None, 5);
    world.exchange(bob, register("bob"));
    // The same users attach to a server that has never seen its peer and has stopped waiting for
    // it.
    let mut other = with_disk(Limits::default(), 2);
    other.pass_ms(1600);
    other.replica.chat.state = world.replica.chat.state.clone();
    let (cid, _) = other.guest("cid");
    other.open(cid, "den", Mode::Join);
    let room = RoomId::public("den");
    let join_policy = Some(Door::Invited);
    let received = [
        submit(&mut other, cid, &SetRoom { room, door: join_policy, listing: None, writers: None }),
        attach_where_guests_are_refused(&mut other, "dan", Some(&link)),
        log_in(&mut other, 2, "bob", PASSWORD).unwrap_err(),
    ];
    let reason = "s2 has not been seen yet; start it";
    assert!(received.iter().all(|received| received.ends_with(reason)), "{received:?}");
    assert!(other.written.iter().all(|event| event.kind != Change::KIND));
}
