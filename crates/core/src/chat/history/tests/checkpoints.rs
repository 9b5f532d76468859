//! Checkpoints carry the buffered read markers and positions over a crash.

use crate::chat::history::positions::{self, PositionKey};
use crate::chat::history::read_markers::READ_EVENT;
use crate::chat::registers;
use crate::chat::registers::values::Position;
use crate::chat::sessions::delivery::tests::follow::{follow, last, lobby, mark, with_disk_of};
use crate::chat::state::read_state::{LOGS_MAX, ReadState};
use crate::chat::tests::world::{World, room};
use crate::io::Input;
use crate::replica::{Checkpoint, Replica};
use crate::store::register::{Register, RegisterKey};
use crate::types::event::Merge;
use crate::types::id::{AccountId, Origin, RoomId};
use crate::types::time::Key;
use crate::types::to_bytes;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::Welcome;

/// Bob has read the lobby's only message and has a read time there. Both are only buffered.
fn after_reading() -> (World, Welcome) {
    let (mut world, ann, (bob, welcome)) = lobby();
    world.send_message(ann, room("lobby"), 1, "hello");
    let key = last(&world);
    mark(&mut world, bob, key);
    save_read_time(&mut world, welcome.account);
    (world, welcome)
}

fn read_time_key(account: AccountId) -> PositionKey {
    PositionKey::read_time(account, RoomId::public("lobby"))
}

fn save_read_time(world: &mut World, account: AccountId) {
    let Replica { node, chat } = &mut world.replica;
    let position = Position { time_ms: 7, ..Position::default() };
    assert!(positions::save(chat, node, world.now, read_time_key(account), position));
}

/// Buffers a marker for each of this many accounts, which covers this many logs.
fn buffer_markers(world: &mut World, accounts: u128, logs: usize) {
    let mut read = ReadState::default();
    for log in 1..=logs as u128 {
        read.add(Key { origin: Origin::new(log), seq: 1, ..Key::MIN });
    }
    let payload = to_bytes(&read);

    let Replica { node, chat } = &mut world.replica;
    for account in (1..=accounts).map(AccountId::new) {
        let room = RoomId::public("lobby");
        let event = RawEphemeral { account, room, number: READ_EVENT, what: payload.clone() };
        chat.on_remote_read(node, world.now, &event);
    }
}

fn marker_count(world: &World) -> usize {
    world.replica.chat.marks.unwritten().count()
}

#[test]
fn next_run_gets_markers_and_positions_from_the_checkpoint() {
    let (world, bob) = after_reading();
    let saved = world.replica.checkpoint().encode();

    let mut restarted = with_disk_of(1, &world);
    assert!(restarted.replica.restore_checkpoint(restarted.now, &saved));

    let chat = &restarted.replica.chat;
    let read_time = chat.positions.get(&chat.state, read_time_key(bob.account));
    assert_eq!(read_time.map(|position| position.time_ms), Some(7));

    let session = restarted.again(&bob, Vec::new());
    assert_eq!(follow(&mut restarted, session), ["lobby 0/0 ann: hello", "~done"]);
}

#[test]
fn checkpoint_stays_the_same_until_it_is_empty() {
    let (mut world, _) = after_reading();
    let saved = world.replica.checkpoint().encode();
    world.pass_ms(1000);
    assert_eq!(world.replica.checkpoint().encode(), saved);

    // A drain writes the buffers. A position stays there for a few more seconds.
    world.input(Input::Drain);
    world.pass_ms(60_000);
    assert!(world.replica.checkpoint().encode().is_empty());
}

#[test]
fn damaged_or_foreign_checkpoint_is_ignored() {
    let (world, _) = after_reading();
    let saved = world.replica.checkpoint().encode();

    let mut restarted = with_disk_of(1, &world);
    for index in 1..saved.len() {
        let mut flipped = saved.clone();
        flipped[index] ^= 1;
        assert!(!restarted.replica.restore_checkpoint(restarted.now, &flipped));
        assert!(!restarted.replica.restore_checkpoint(restarted.now, &saved[..index]));
    }
    assert_eq!(marker_count(&restarted), 0);

    let mut other = with_disk_of(2, &world);
    assert!(!other.replica.restore_checkpoint(other.now, &saved));
    assert_eq!(marker_count(&other), 0);
}

#[test]
fn deleted_accounts_and_rooms_are_neither_saved_nor_written() {
    type Deletion = fn(AccountId) -> (RegisterKey, Vec<u8>);
    let deletions: [Deletion; 2] = [
        |account| (registers::account_deletion(account).raw(), Vec::new()),
        |_| (registers::room_deletion(RoomId::public("lobby")).raw(), to_bytes(&0_u64)),
    ];

    for deletion in deletions {
        let (mut world, bob) = after_reading();
        let (register, value) = deletion(bob.account);
        let key = last(&world);
        let stored = Register::Feature { key, merge: Merge::First, value, by: bob.account };
        world.replica.chat.state.write_for_tests(register, stored);
        assert!(world.replica.checkpoint().encode().is_empty());

        let Replica { node, chat } = &mut world.replica;
        let next_seq = node.broadcast.next_seq();
        chat.marks.write_soon();
        chat.write_marks(node, world.now);
        assert_eq!(node.broadcast.next_seq(), next_seq);
    }
}

#[test]
fn position_of_a_user_without_an_account_is_not_saved() {
    let (mut world, ..) = lobby();
    save_read_time(&mut world, AccountId::new(99));
    assert!(world.replica.checkpoint().encode().is_empty());
}

#[test]
fn large_checkpoint_is_made_in_steps_and_less_often() {
    let (mut world, ..) = lobby();
    let usual_pause = world.replica.checkpoint().pause();
    buffer_markers(&mut world, 10_000, 3);

    let mut first_step = world.replica.start_checkpoint();
    world.replica.extend_checkpoint(&mut first_step);
    let whole = world.replica.checkpoint();
    assert!(first_step.encode().len() < whole.encode().len() / 5);
    assert!(whole.pause() > usual_pause);

    let mut restarted = with_disk_of(1, &world);
    assert!(restarted.replica.restore_checkpoint(restarted.now, &whole.encode()));
    assert_eq!(marker_count(&restarted), 10_000);
}

#[test]
fn checkpoint_is_bounded() {
    let (mut world, ..) = lobby();
    buffer_markers(&mut world, 4000, LOGS_MAX);

    let size = world.replica.checkpoint().encode().len();
    assert!((Checkpoint::BYTES_MAX - 10_000..=Checkpoint::BYTES_MAX).contains(&size), "{size}");
}
