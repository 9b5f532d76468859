//! What happens to the rooms of a user who becomes an external member.

use super::administrators::team;
use crate::chat::features::room::naming::DeleteRoom;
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
