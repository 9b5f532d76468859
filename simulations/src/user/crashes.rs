//! Client crashes: the journal, what a crash loses, and the restart.

use std::collections::BTreeMap;

use chatty_core::client::{Input, Journal, JournalRecord, Ticket};
use chatty_core::id::RoomId;
use chatty_core::session::{Level, Target};

use super::{CrashLoss, CrashOutcome};
use crate::environment::randomness::RandomStream;
use crate::history::ClientOp;
use crate::world::{Action, World};

impl World {
    /// Starts a journal write, which takes a random time.
    pub(super) fn write_journal(&mut self, p: usize, batch: u64, notes: Vec<JournalRecord>) {
        self.users[p].writing.push((batch, notes));
        let micros = 100 + self.randomness.of(RandomStream::Client(p)).below(5000);
        let life = self.users[p].crashes;
        self.later(micros, Action::JournalWritten { user: p, life, batch });
    }

    /// Completes a client's journal writes up to this batch.
    pub(crate) fn on_journal_written(
        &mut self,
        p: usize,
        life: u64,
        batch: u64,
    ) -> Result<(), String> {
        let user = &mut self.users[p];
        if user.crashes != life || !user.running {
            return Ok(());
        }

        let stored = user.writing.iter().take_while(|(nth, _)| *nth <= batch).count();
        for (_, notes) in user.writing.drain(..stored) {
            notes.into_iter().for_each(|note| {
                if let Some(journal) = &mut user.journal {
                    journal.apply(note);
                }
            });
        }
        self.drive(p, Some(Input::Kept(batch)))
    }

    /// Crashes a client. A message whose outcome the program never learned is judged by the
    /// journal.
    pub(crate) fn kill_client(&mut self, p: usize, loss: CrashLoss) {
        let user = &mut self.users[p];
        user.running = false;
        user.timer_at = None;
        user.dials.clear();
        user.writing.clear();
        user.opened.clear();
        user.opens.clear();
        user.reads.clear();
        user.awaited.clear();
        user.pins.clear();
        user.carried_bans.clear();
        user.recorded_ops.push(ClientOp::Ended);
        user.config.token = user.client().token().to_vec();
        user.config.servers = user.client().servers();

        if loss == CrashLoss::All {
            user.config.token = Vec::new();
            user.journal = user.journal.is_some().then(Journal::default);
        }

        user.ui_state.on_crash(loss);
        let account = user.account();
        let stored: BTreeMap<String, Ticket> = user
            .journal
            .iter()
            .flat_map(|journal| journal.messages())
            .map(|(nth, waiting)| (waiting.text.clone(), Ticket::restored(*nth)))
            .collect();

        let writes = user.journal.is_some() && loss == CrashLoss::Memory;
        let mut lost = false;
        for (_, mut message) in std::mem::take(&mut user.sent) {
            let settled = message.refused.is_some()
                || message.was_kicked
                || message.level == Some(Level::Replicated);
            if let Some(ticket) = stored.get(&message.text) {
                // The restarted client reports it again, because its completion may not be in the
                // journal yet.
                message.level = None;
                user.sent.insert(*ticket, message);
                continue;
            }

            message.after_crash = match (settled, writes) {
                (true, _) => CrashOutcome::Settled,
                (false, true) => CrashOutcome::NotJournaled,
                (false, false) => CrashOutcome::Unknown,
            };
            lost |= message.after_crash == CrashOutcome::Unknown;
            message.account = message.account.or(account);
            user.sent_before_crash.push(message);
        }

        if lost {
            self.orphans.extend(account);
        }
        self.record_client_ops(p);
    }

    /// Restarts a client from its journal.
    pub(crate) fn restart_client(&mut self, p: usize) -> Result<(), String> {
        let seed = self.randomness.of(RandomStream::Client(p)).bits();
        let session = self.new_session(p);
        let user = &mut self.users[p];
        user.crashes += 1;
        user.running = true;
        user.has_requested_rooms = false;
        user.session = session;
        user.received.clear();
        user.config.journal = user.journal.clone();
        user.restart_front_end(seed);

        for (ticket, message) in user.sent.iter().filter(|(_, message)| !message.direct) {
            if let Some(waiting) = user.journal.as_ref().and_then(|journal| {
                journal.messages().values().find(|waiting| waiting.text == message.text)
            }) && let Target::Room(name) = &waiting.to
            {
                let sent = ClientOp::Sent { ticket: ticket.0, room: RoomId::public(name) };
                user.recorded_ops.push(sent);
            }
        }
        self.record_client_ops(p);
        self.on_timer(p)
    }
}
