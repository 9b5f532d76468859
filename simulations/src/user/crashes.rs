//! Client crashes: the journal, what a crash loses, and the restart.

use std::collections::BTreeMap;

use chatty_core::client::{Input, Journal, Note, Ticket};
use chatty_core::id::RoomId;
use chatty_core::session::{Level, Target};

use super::{CrashLoss, CrashOutcome};
use crate::environment::randomness::RandomStream;
use crate::history::ClientOp;
use crate::world::{Action, World};

impl World {
    /// Starts a journal write, which takes a random time.
    pub(super) fn write_journal(&mut self, p: usize, batch: u64, notes: Vec<Note>) {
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
        let person = &mut self.users[p];
        if person.crashes != life || !person.running {
            return Ok(());
        }
        let kept = person.writing.iter().take_while(|(nth, _)| *nth <= batch).count();
        for (_, notes) in person.writing.drain(..kept) {
            notes.into_iter().for_each(|note| {
                if let Some(journal) = &mut person.journal {
                    journal.apply(note);
                }
            });
        }
        self.drive(p, Some(Input::Kept(batch)))
    }

    /// Crashes a client. A message whose outcome the program never learned is judged by the
    /// journal.
    pub(crate) fn kill_client(&mut self, p: usize, loses: CrashLoss) {
        let person = &mut self.users[p];
        person.running = false;
        person.timer_at = None;
        person.dials.clear();
        person.writing.clear();
        person.opened.clear();
        person.opens.clear();
        person.reads.clear();
        person.recorded_ops.push(ClientOp::Ended);
        person.config.token = person.client().token().to_vec();
        person.config.servers = person.client().servers();
        if loses == CrashLoss::All {
            person.config.token = Vec::new();
            person.journal = person.journal.is_some().then(Journal::default);
        }
        person.ui_state.on_crash(loses);
        let account = person.account();
        let kept: BTreeMap<String, Ticket> = person
            .journal
            .iter()
            .flat_map(|journal| journal.messages())
            .map(|(nth, waiting)| (waiting.text.clone(), Ticket::restored(*nth)))
            .collect();
        let writes = person.journal.is_some() && loses == CrashLoss::Memory;
        let mut lost = false;
        for (_, mut said) in std::mem::take(&mut person.sent) {
            let settled =
                said.refused.is_some() || said.was_kicked || said.level == Some(Level::Replicated);
            if let Some(ticket) = kept.get(&said.text) {
                // The restarted client reports it again, because its completion may not be in the
                // journal yet.
                said.level = None;
                person.sent.insert(*ticket, said);
                continue;
            }
            said.after_crash = match (settled, writes) {
                (true, _) => CrashOutcome::Settled,
                (false, true) => CrashOutcome::NotJournaled,
                (false, false) => CrashOutcome::Unknown,
            };
            lost |= said.after_crash == CrashOutcome::Unknown;
            said.account = said.account.or(account);
            person.sent_before_crash.push(said);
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
        let person = &mut self.users[p];
        person.crashes += 1;
        person.running = true;
        person.asked = false;
        person.session = session;
        person.received.clear();
        person.config.journal = person.journal.clone();
        person.restart_front_end(seed);
        for (ticket, said) in person.sent.iter().filter(|(_, said)| !said.direct) {
            if let Some(waiting) = person.journal.as_ref().and_then(|journal| {
                journal.messages().values().find(|waiting| waiting.text == said.text)
            }) && let Target::Room(name) = &waiting.to
            {
                let sent = ClientOp::Sent { ticket: ticket.0, room: RoomId::public(name) };
                person.recorded_ops.push(sent);
            }
        }
        self.record_client_ops(p);
        self.on_timer(p)
    }
}
