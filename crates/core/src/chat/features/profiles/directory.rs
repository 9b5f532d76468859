//! The directory: lists and searches the chat's users by name, one page at a time.

pub use chatty_protocol::features::profiles::directory::{
    DirectoryPosition, PeoplePage, SearchPeople,
};

use super::PROFILES_MAX;
use crate::chat::access::is_removed;
use crate::chat::features::profiles::profile::user_profile;
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::state::profiles::searchable;

/// The words of a query beyond this many are ignored.
const WORDS_MAX: usize = 8;
/// Scanning this many accounts costs about as much as listing one.
pub(crate) const SCANNED_PER_ENTRY: usize = 4;

/// Whether a word of the text starts with `prefix`. Any position counts as the start of a word,
/// except between two Latin letters, because other scripts may be written without spaces.
fn has_word(text: &str, prefix: &str) -> bool {
    let is_latin = |c: char| c.is_ascii_alphabetic();
    let starts_word = |at: usize| !(prefix.starts_with(is_latin) && text[..at].ends_with(is_latin));
    text.contains(prefix) && text.match_indices(prefix).any(|(at, _)| starts_word(at))
}

impl FeatureHandler for SearchPeople {
    const ACCESS: Access<Self> = Access::new(Scopes::API, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.query)]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.pay_list(context.state().accounts() / SCANNED_PER_ENTRY) {
            let page = people_page(self, context);
            context.answer(page.to_item());
            context.done();
        }
        Ok(())
    }
}

/// One page of the matching users that the requester can see. An exact nickname comes first.
fn people_page(request: &SearchPeople, context: &RequestContext<'_>) -> PeoplePage {
    let state = context.state();
    let now_ms = context.clock_ms();
    let mut viewer = context.viewer();

    let typed = request.query.trim().trim_start_matches('@');
    let query = searchable(typed);
    let words: Vec<_> = query.split_whitespace().take(WORDS_MAX).collect();

    let exact = state.account(typed).filter(|account| !state.is_account_deleted(*account));
    let after = request.after.as_ref().map(|cursor| (cursor.key.as_str(), cursor.account));
    let others = state.directory(after).filter(|(text, account)| {
        Some(*account) != exact && words.iter().all(|word| has_word(text, word))
    });

    // The empty key sorts before everyone.
    let first = exact.filter(|_| after.is_none()).map(|account| ("", account));
    let mut matches = first
        .into_iter()
        .chain(others)
        .filter(|(_, account)| viewer.sees(*account) && !is_removed(state, now_ms, *account));

    let limit = (request.limit as usize).clamp(1, PROFILES_MAX);
    let found: Vec<_> = matches.by_ref().take(limit).collect();
    let has_more = matches.next().is_some();
    let next = match found.last() {
        Some((key, account)) if has_more => {
            Some(DirectoryPosition::new((*key).to_owned(), *account))
        }
        _ => None,
    };

    let profiles =
        found.iter().map(|(_, id)| user_profile(context.state(), context.presence(), now_ms, *id));
    PeoplePage::new(request.clone(), profiles.collect(), next)
}
