//! What happens to the rooms of a user who becomes an external member.

use super::administrators::team;
use crate::chat::features::room::naming::DeleteRoom;
use crate::chat::tests::transcript::show;
use crate::types::id::RoomId;

#[test]
fn owner_can_delete_a_private_room_of_only_external_members() {
    let (mut cluster, [olga, ada, bob]) = team();
    let room = RoomId::public("den");
    let response = cluster.submit(&olga, &DeleteRoom { room });
    assert!(response.contains("den still has members"), "{response}");

    cluster.make_external(&olga, &bob, None);
    assert!(cluster.converged().is_member(room, bob.account));
    assert_ne!(cluster.submit(&ada, &DeleteRoom { room }), "done");

    cluster.succeeds(&olga, &DeleteRoom { room });
    assert_eq!(cluster.converged().name(room), None);
}

#[test]
fn room_of_a_founder_who_is_made_external_passes_on_with_a_notice_and_an_audit_entry() {
    let (mut cluster, [olga, _, bob]) = team();
    let cid = cluster.guest(0, "cid");
    cluster.join_room(&cid, "lobby");

    cluster.make_external(&olga, &bob, None);
    assert_eq!(cluster.converged().founder(RoomId::public("lobby")), Some(cid.account));

    let received: Vec<_> = cluster.take(&cid).iter().map(show).collect();
    assert!(received.iter().any(|item| item.contains("bob makes cid")), "{received:?}");

    let log = cluster.audit_log(&olga);
    let transfers: Vec<_> = log.iter().filter(|entry| entry.contains("transferred")).collect();
    assert_eq!(transfers.len(), 1, "{log:?}");
    assert!(transfers[0].starts_with("olga transferred"), "{log:?}");
    assert!(log.iter().any(|entry| entry.starts_with("olga made bob an external")), "{log:?}");
}
