//! Resolving the user that a request refers to.

use crate::chat::features::Who;
use crate::chat::features::admin::tests::owner::submit;
use crate::chat::features::moderation::admit::AdmitUser;
use crate::chat::features::user_ref::UserRef;
use crate::chat::tests::transcript::NOBODY;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::types::id::{RequestId, RoomId};
use crate::wire::session::{Mode, Request};

#[test]
fn nonexistent_account_is_refused() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    world.open(ann, "tea", Mode::Join);
    let admit = AdmitUser { room: RoomId::public("tea"), whom: UserRef::Account(NOBODY) };
    assert_eq!(submit(&mut world, ann, &admit), "Unknown: there is no such account");
}

#[test]
fn nick_resembling_unhyphenated_account_id_is_a_nick() {
    let mut world = with_disk(Limits::default(), 1);
    let nick = "0123456789abcdef0123456789abcdef";
    let (ann, _) = world.guest(nick);
    let who = |n| Request::from(Who { request: RequestId(n), room: format!("@{nick}") });
    let received = world.exchange(ann, who).concat();
    assert!(received.contains(&format!(": {nick} ")), "{received}");
}
