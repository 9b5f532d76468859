//! Handles `SearchPeople`, which lists and searches the chat's users, one page at a time.
//!
//! The *directory* is an index of all users. Each has a *search text* made of their name, nickname
//! and title, without case or accents. That text is also the user's sort key, so a page continues
//! after the previous page's last text and account. A user matches if each word of the query starts
//! a word of their text: `an le` finds Ann Lee. An empty query matches everyone.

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
/// How many scanned accounts count as one entry in the server's rate limit for lists. Scanning this
/// many costs about as much as listing one.
pub(crate) const SCANNED_PER_ENTRY: usize = 4;

/// Whether a word of the text starts with `prefix`. Any position counts as the start of a word,
/// except between two Latin letters, because other scripts may be written without spaces.
fn has_word_starting_with(text: &str, prefix: &str) -> bool {
    let is_latin = |c: char| c.is_ascii_alphabetic();
    let is_inside_word = |at: usize| prefix.starts_with(is_latin) && text[..at].ends_with(is_latin);

    // `contains` is only a quick way to rule out most texts.
    text.contains(prefix) && text.match_indices(prefix).any(|(at, _)| !is_inside_word(at))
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
        // If the server is too busy for the scan, `pay_list` refuses the request itself.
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

    // The user whose nickname is exactly the query leads the first page, and is left out of the
    // other matches on every page.
    let exact_match = state.account(typed).filter(|account| !state.is_account_deleted(*account));
    let after = request.after.as_ref().map(|position| (position.key.as_str(), position.account));
    let other_matches = state.directory(after).filter(|(text, account)| {
        Some(*account) != exact_match && words.iter().all(|word| has_word_starting_with(text, word))
    });

    // The exact match gets an empty sort key. If the page ends with it, the next page then starts
    // at the beginning of the directory.
    let is_first_page = after.is_none();
    let leading_match = exact_match.filter(|_| is_first_page).map(|account| ("", account));

    // `is_removed` leaves out suspended and deleted accounts.
    let mut matches = leading_match
        .into_iter()
        .chain(other_matches)
        .filter(|(_, account)| viewer.sees(*account) && !is_removed(state, now_ms, *account));

    let limit = (request.limit as usize).clamp(1, PROFILES_MAX);
    let page: Vec<_> = matches.by_ref().take(limit).collect();
    let has_more = matches.next().is_some();
    let next_position = match page.last() {
        Some((key, account)) if has_more => {
            Some(DirectoryPosition::new((*key).to_owned(), *account))
        }
        _ => None,
    };

    let profiles =
        page.iter().map(|(_, account)| user_profile(state, context.presence(), now_ms, *account));
    PeoplePage::new(request.clone(), profiles.collect(), next_position)
}
