//! The names of private rooms, at a server that doesn't know those rooms.

use chatty_protocol::features::room::naming::FindRoom;
use chatty_protocol::session::{NAME_CHECKS_SINCE, by_id};

use super::*;

const BOARD: RoomId = RoomId::group(7);

/// Connects as `account` to a server that doesn't list the private room.
fn connect_without_board(device: &mut Device, account: AccountId) {
    device.app.me = account;
    device.app.minor = NAME_CHECKS_SINCE;
    device.connect(&[]);
}

#[test]
fn private_rooms_name_is_checked_after_a_reload_but_not_for_another_account() {
    for account in [ME, MATE] {
        let mut device = Device::start(BTreeMap::new(), Vec::new());
        let board = Listing { room: BOARD, ..listed("board", 0, 0) };
        device.app.account_list.conversations.push(board);
        device.connect(&[]);
        device.app.pass(1000);

        // The next server's list replaces the stored one.
        let mut device = device.restart();
        connect_without_board(&mut device, ME);
        device.app.pass(1000);

        let mut device = device.restart();
        connect_without_board(&mut device, account);
        device.app.types("/join board");

        let check = by_id(BOARD, "board");
        let is_checked = device.app.requested::<FindRoom>().iter().any(|find| find.name == check);
        assert_eq!(is_checked, account == ME);
    }
}
