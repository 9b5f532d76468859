//! The implementation of each fault: injection, detection and healing.

pub mod clock;
pub mod disks;
pub mod links;
pub mod power;
pub mod processes;
pub mod relayed;

use chatty_core::id::Origin;
use chatty_core::time::Time;
use chatty_simulations::history::{ClientOp, History, OpKind, Server};
use chatty_tests::Server as Process;

use crate::rounds::fault::RoundContext;

/// Stops a server, runs `act` on it and starts it again.
///
/// # Errors
/// A step failed.
fn while_stopped<T>(
    context: &mut RoundContext<'_>,
    server: Server,
    act: impl FnOnce(&Process) -> Result<T, String>,
) -> Result<T, String> {
    context.recorder.note(OpKind::Down(server));
    let stopped = context.stage.server(server)?;
    stopped.stop()?;
    let done = act(stopped)?;
    context.stage.start(server)?;
    context.recorder.note(OpKind::Up(server));
    Ok(done)
}

/// How many messages that were sent and acknowledged in this interval a server's run wrote to its
/// own log.
pub(super) fn accepted_by(history: &History, run: Origin, from: Time, until: Time) -> usize {
    let mut sent = std::collections::BTreeSet::new();
    let mut taken = std::collections::BTreeSet::new();
    for op in history.ops.iter().filter(|op| from < op.at && op.at < until) {
        match &op.what {
            OpKind::Client(session, ClientOp::Sent { ticket, .. }) => {
                sent.insert((*session, *ticket));
            }
            OpKind::Client(session, ClientOp::Answered { ticket, key: Some(key), .. })
                if key.origin == run && sent.contains(&(*session, *ticket)) =>
            {
                taken.insert((*session, *ticket));
            }
            _ => {}
        }
    }
    taken.len()
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{Mid, RoomId};
    use chatty_core::session::Level;
    use chatty_core::time::Key;
    use chatty_simulations::history::Op;

    use super::*;

    #[test]
    fn counts_messages_accepted_by_run_in_interval() {
        let at = |s: u64| Time::from_micros(s * 1_000_000);
        let run = Origin::new(7);
        let one = |messages: u64, acknowledged_at: u64, origin| {
            let sent = ClientOp::Sent { ticket: messages, room: RoomId::public("lobby") };
            let mid = Mid::default();
            let level = Level::Stored;
            let key = Some(Key { origin, ..Key::MIN });
            let answer = ClientOp::Answered { ticket: messages, mid, key, level, server: 0 };
            let op = |s, client_op| Op { at: at(s), what: OpKind::Client(0, client_op) };
            [op(messages, sent), op(acknowledged_at, answer)]
        };
        let count = |ops: [Op; 2]| {
            let history = History { ops: ops.into(), ..History::default() };
            accepted_by(&history, run, at(10), at(20))
        };
        assert_eq!(count(one(11, 12, run)), 1);
        assert_eq!(count(one(11, 12, Origin::new(8))), 0, "another server took it");
        assert_eq!(count(one(9, 12, run)), 0, "it was said before");
        assert_eq!(count(one(11, 21, run)), 0, "it may have been taken after");
    }
}
