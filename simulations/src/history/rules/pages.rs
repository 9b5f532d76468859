//! The rule on a history page's claim to be complete.

use std::collections::BTreeSet;
use std::time::Duration;

use chatty_core::event::Identity;
use chatty_core::id::Mid;

use super::Findings;
use crate::history::display::seconds;
use crate::history::index::{Answer, HistoryIndex};
use crate::history::{ClientOp, Op, OpKind, Rule};

/// A complete page may lack messages acknowledged this recently. Frames that report what servers
/// hold take time, and a silent link is only detected after this long.
const RECENT: Duration = Duration::from_secs(3);

/// [`Rule::Incomplete`].
pub(super) fn incomplete(facts: &HistoryIndex<'_>, found: &mut Findings) {
    for Op { at, what } in &facts.history.ops {
        let OpKind::Client(
            session,
            ClientOp::Read { room, asked, before, lines, more, complete: true },
        ) = what
        else {
            continue;
        };
        let lowest = lines.first().filter(|_| *more).map(|line| line.key);
        if *more && lowest.is_none() {
            continue; // an empty page proves nothing
        }
        let there: BTreeSet<Identity> = lines.iter().map(|line| line.identity(*room)).collect();
        let mut missing: Vec<(&Answer, Mid)> = Vec::new();
        let mut judged = false;
        for sent in facts.sent.values().filter(|sent| sent.room == *room) {
            let Some(identity) = sent.identity() else { continue };
            let Some(place) = facts.positions.get(&identity) else { continue };
            let is_old =
                |answer: &&Answer| answer.at + RECENT <= *asked && must_survive(facts, answer);
            let Some(answer) = sent.answers.iter().find(is_old) else { continue };
            // Its final position may be the smaller key of an alias that no server had at the time.
            let mut keys = sent.keys().chain([place.key]);
            let belongs = keys.all(|key| {
                lowest.is_none_or(|low| low < key) && before.is_none_or(|before| key < before)
            });
            if there.contains(&identity) {
                judged = true;
            } else if belongs && !facts.is_deleted(&identity, *at) {
                missing.push((answer, identity.mid));
            }
        }
        if judged {
            found.exercise(Rule::Incomplete);
        }
        if let Some((answer, mid)) = missing.iter().max_by_key(|(answer, _)| answer.at) {
            let what = format!(
                "{} asked at {} for a page of {}, got {} lines that were called complete, and they \
                 lack {} messages, the last of them {mid}, which {} had acknowledged {} ms before",
                facts.session(*session),
                seconds(*asked),
                facts.room(*room),
                lines.len(),
                missing.len(),
                facts.server(answer.server),
                asked.since(answer.at).as_millis(),
            );
            found.add(Rule::Incomplete, *at, what);
        }
    }
}

/// Whether an acknowledged message must still exist, because its server kept its disk.
fn must_survive(facts: &HistoryIndex<'_>, answer: &Answer) -> bool {
    !facts.is_disk_lost_after(answer.server, answer.since)
}
