//! Client crashes: the journal, what a crash loses, and the restart.

use std::collections::BTreeMap;

use chatty_core::client::{Input, Journal, Note, Ticket};
use chatty_core::id::RoomId;
use chatty_core::session::{Level, Target};

use super::{Left, Loses};
use crate::history::Did;
use crate::luck::Stream;
use crate::world::{Action, World};

impl World {
    /// Starts a journal write, which takes a random time.
    pub(super) fn write_down(&mut self, p: usize, batch: u64, notes: Vec<Note>) {
        self.people[p].writing.push((batch, notes));
        let micros = 100 + self.luck.of(Stream::Client(p)).below(5000);
        let life = self.people[p].lives;
        self.later(micros, Action::Kept { person: p, life, batch });
    }

    /// Completes a client's journal writes up to this batch.
    pub(crate) fn on_kept(&mut self, p: usize, life: u64, batch: u64) -> Result<(), String> {
        let person = &mut self.people[p];
        if person.lives != life || !person.running {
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
    pub(crate) fn person_dies(&mut self, p: usize, loses: Loses) {
        let person = &mut self.people[p];
        person.running = false;
        person.timer_at = None;
        person.dials.clear();
        person.writing.clear();
        person.opened.clear();
        person.opens.clear();
        person.reads.clear();
        person.dids.push(Did::Ended);
        person.config.token = person.client().token().to_vec();
        if loses == Loses::All {
            person.config.token = Vec::new();
            person.journal = person.journal.is_some().then(Journal::default);
        }
        person.habits.lose_face(loses);
        let account = person.account();
        let kept: BTreeMap<String, Ticket> = person
            .journal
            .iter()
            .flat_map(|journal| journal.messages())
            .map(|(nth, waiting)| (waiting.text.clone(), Ticket::restored(*nth)))
            .collect();
        let writes = person.journal.is_some() && loses == Loses::Memory;
        let mut lost = false;
        for (_, mut said) in std::mem::take(&mut person.said) {
            let settled =
                said.refused.is_some() || said.put_out || said.level == Some(Level::Replicated);
            if let Some(ticket) = kept.get(&said.text) {
                // The restarted client reports it again, because its completion may not be in the
                // journal yet.
                said.level = None;
                person.said.insert(*ticket, said);
                continue;
            }
            said.left = match (settled, writes) {
                (true, _) => Left::Settled,
                (false, true) => Left::Never,
                (false, false) => Left::Perhaps,
            };
            lost |= said.left == Left::Perhaps;
            said.account = said.account.or(account);
            person.past.push(said);
        }
        if lost {
            self.orphans.extend(account);
        }
        self.note_dids(p);
    }

    /// Restarts a client from its journal.
    pub(crate) fn person_returns(&mut self, p: usize) -> Result<(), String> {
        let seed = self.luck.of(Stream::Client(p)).bits();
        let session = self.new_session(p);
        let person = &mut self.people[p];
        person.lives += 1;
        person.running = true;
        person.asked = false;
        person.session = session;
        person.told.clear();
        person.config.journal = person.journal.clone();
        person.show_face(seed);
        for (ticket, said) in person.said.iter().filter(|(_, said)| !said.direct) {
            if let Some(waiting) = person.journal.as_ref().and_then(|journal| {
                journal.messages().values().find(|waiting| waiting.text == said.text)
            }) && let Target::Room(name) = &waiting.to
            {
                let sent = Did::Sent { ticket: ticket.0, room: RoomId::public(name) };
                person.dids.push(sent);
            }
        }
        self.note_dids(p);
        self.on_timer(p)
    }
}
