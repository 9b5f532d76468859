//! Client faults: cut off, reset at a random or the worst moment, slow, or killed.

use super::{FaultStep, InjectionStart};
use crate::schedule::Injection;
use crate::user::CrashLoss;
use crate::world::{Action, World};

impl World {
    pub(crate) fn reset_client(&mut self, p: usize) -> bool {
        let connection = self.connections.iter().rev().find(|(_, l)| l.user == p && l.up_at_client);
        match connection.map(|(id, connection)| (*id, connection.conn.0)) {
            Some((id, conn)) => {
                self.later(0, Action::Disconnected { user: p, conn });
                self.later(0, Action::SessionDown { connection: id });
                true
            }
            None => false,
        }
    }

    /// Breaks the connection when the next acknowledgement is sent, so that it is lost.
    pub(super) fn arm_lost_answer(&mut self, p: usize, nth: usize) -> InjectionStart {
        if self.users[p].loses_answer.is_some() {
            return InjectionStart::No;
        }
        self.users[p].loses_answer = Some(nth);
        InjectionStart::Armed
    }

    pub(super) fn slow_client(&mut self, p: usize, injection: &Injection) -> bool {
        // Each item takes the client up to 50 ms.
        self.users[p].slow = (u64::from(injection.strength) * 500, self.time + injection.duration);
        true
    }

    pub(crate) fn crash_client(&mut self, p: usize, long: u64, loss: CrashLoss) -> bool {
        if !self.users[p].is_running() {
            return false;
        }

        let connections: Vec<u64> = self
            .connections
            .iter()
            .filter(|(_, connection)| connection.user == p && connection.up_at_client)
            .map(|(id, _)| *id)
            .collect();
        for connection in connections {
            self.client_hung_up(connection);
        }

        self.kill_client(p, loss);
        self.later(long, Action::FaultStep(FaultStep::RestartClient(p)));
        true
    }
}
