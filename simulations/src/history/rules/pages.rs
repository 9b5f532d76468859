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
pub(super) fn incomplete(index: &HistoryIndex<'_>, found: &mut Findings) {
    for Op { at, what } in &index.history.ops {
        let OpKind::Client(
            session,
            ClientOp::Read {
                room,
                asked: requested_at,
                before,
                lines: messages,
                more,
                complete: true,
            },
        ) = what
        else {
            continue;
        };

        let lowest = messages.first().filter(|_| *more).map(|message| message.key);
        if *more && lowest.is_none() {
            continue; // an empty page proves nothing
        }

        let there: BTreeSet<Identity> =
            messages.iter().map(|message| message.identity(*room)).collect();
        let mut missing: Vec<(&Answer, Mid)> = Vec::new();
        let mut judged = false;
        for sent in index.sent.values().filter(|sent| sent.room == *room) {
            let Some(identity) = sent.identity() else { continue };
            let Some(position) = index.positions.get(&identity) else { continue };
            let is_old = |answer: &&Answer| {
                answer.at + RECENT <= *requested_at && must_survive(index, answer)
            };
            let Some(answer) = sent.answers.iter().find(is_old) else { continue };

            // Its final position may be the smaller key of an alias that no server had at the time.
            let mut keys = sent.keys().chain([position.key]);
            let belongs = keys.all(|key| {
                lowest.is_none_or(|low| low < key) && before.is_none_or(|before| key < before)
            });
            if there.contains(&identity) {
                judged = true;
            } else if belongs && !index.is_deleted(&identity, *at) {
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
                index.session(*session),
                seconds(*requested_at),
                index.room(*room),
                messages.len(),
                missing.len(),
                index.server(answer.server),
                requested_at.since(answer.at).as_millis(),
            );
            found.add(Rule::Incomplete, *at, what);
        }
    }
}

/// Whether an acknowledged message must still exist, because its server kept its disk.
fn must_survive(index: &HistoryIndex<'_>, answer: &Answer) -> bool {
    !index.is_disk_lost_after(answer.server, answer.since)
}
