//! Searches the directory, which is the servers' list of all users.
//!
//! The front end says which queries are on screen, and each of those is an *open* search. The
//! server answers a search one page at a time. Only one request is pending at once, so a query that
//! is typed and replaced meanwhile is never sent.
//!
//! Until a search has results, it shows the matching users that this session already knows: from
//! other searches, from the loaded profiles, and from its [`acquaintances`].

use std::time::Duration;

use chatty_protocol::features::profiles::{
    DirectoryPosition, PeoplePage, SearchPeople, UserProfile,
};
use chatty_protocol::time::Time;

use super::profiles::Profiles;
use super::{render_profile, send};
use crate::conversations::{Conversations, PAGE};
use crate::model::{ConversationId, PeopleSearch, RequestStatus, author_tag};
use crate::requests::PeopleRequest;
use crate::session::Session;
use crate::tr;

/// The most searches that are open at once.
const SEARCHES_MAX: usize = 4;
/// The most results of one search.
const RESULTS_MAX: usize = 1000;
/// How many characters of a query are sent. The rest is ignored.
const QUERY_CHARS_MAX: usize = 64;
/// The least time between two requests.
const REQUEST_INTERVAL: Duration = Duration::from_millis(200);

/// The state of a search's latest page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum PageState {
    /// The page has yet to be requested.
    #[default]
    Wanted,
    Requested,
    Loaded,
    Failed,
}

/// One open search.
#[derive(Clone, Debug, Default)]
struct Search {
    query: String,
    /// The users of all pages that have arrived.
    results: Vec<UserProfile>,
    /// Where the next page starts, if the server has more.
    next: Option<DirectoryPosition>,
    state: PageState,
}

/// All open searches, and the pacing of their requests.
#[derive(Clone, Debug, Default)]
pub(super) struct Searches {
    open: Vec<Search>,
    /// The results of closed searches, newest first, up to [`RESULTS_MAX`]. They are kept because
    /// the user may have chosen one of those people, whose profile is then still needed.
    closed_results: Vec<UserProfile>,
    /// No request is sent before this time.
    next_request_at: Time,
    /// Whether a request is pending. Its search may have been closed since.
    is_requesting: bool,
}

impl Searches {
    /// Forgets everything but the queries.
    pub(super) fn reset(&mut self) {
        let previous = std::mem::take(self);
        let queries = previous.open.into_iter().map(|search| search.query).collect();
        self.set_queries(queries);
    }

    /// Opens a search for each new query, and closes the searches whose query is gone.
    pub(super) fn set_queries(&mut self, mut queries: Vec<String>) {
        queries.truncate(SEARCHES_MAX);
        for mut closed in self.open.extract_if(.., |search| !queries.contains(&search.query)) {
            // Put its results in front of the older ones, and list each user only once.
            self.closed_results.retain(|profile| !has_same_account(&closed.results, profile));
            closed.results.append(&mut self.closed_results);
            self.closed_results = closed.results;
        }
        self.closed_results.truncate(RESULTS_MAX);

        for query in queries {
            if self.open.iter().all(|search| search.query != query) {
                self.open.push(Search { query, ..Search::default() });
            }
        }
    }

    fn searches_in(&mut self, state: PageState) -> impl Iterator<Item = &mut Search> {
        self.open.iter_mut().filter(move |search| search.state == state)
    }

    /// Makes the next page of a search due, or a page that has failed.
    pub(super) fn load_more(&mut self, query: &str) {
        let search = self.open.iter_mut().find(|search| search.query == query);
        if let Some(search) = search
            && search.has_more()
            && search.state != PageState::Requested
        {
            search.state = PageState::Wanted;
        }
    }

    pub(super) fn retry_failed(&mut self) {
        for search in self.searches_in(PageState::Failed) {
            search.state = PageState::Wanted;
        }
    }

    /// Everyone whom recent searches have found.
    pub(super) fn found(&self) -> impl Iterator<Item = &UserProfile> {
        self.open.iter().flat_map(|search| &search.results).chain(&self.closed_results)
    }

    /// When the next request can be sent, if a search wants a page.
    pub(super) fn deadline(&self) -> Option<Time> {
        let is_wanted = self.open.iter().any(|search| search.state == PageState::Wanted);
        (is_wanted && !self.is_requesting).then_some(self.next_request_at)
    }

    /// Requests a page for the first search that wants one, if a request is due.
    pub(super) fn advance(&mut self, session: &mut Session) {
        if self.deadline().is_none_or(|at| session.now() < at) {
            return;
        }
        let Some(search) = self.searches_in(PageState::Wanted).next() else { return };
        search.state = PageState::Requested;
        send(PeopleRequest::Search, &search.request(), session);
        self.is_requesting = true;
        self.next_request_at = session.now() + REQUEST_INTERVAL;
    }

    /// Adds a page to the search that has requested it, unless that search has been closed.
    pub(super) fn on_page(&mut self, mut page: PeoplePage) {
        // A page repeats the request that it answers.
        let mut requested = self.searches_in(PageState::Requested);
        let Some(search) = requested.find(|search| search.request() == page.search) else { return };

        // Someone who was renamed meanwhile can be on two pages.
        search.results.retain(|profile| !has_same_account(&page.profiles, profile));
        search.results.append(&mut page.profiles);
        search.next = page.next;
        search.state = PageState::Loaded;
    }

    /// Handles the end of a request. A page arrives before that, so a search that is still waiting
    /// has failed.
    pub(super) fn on_response(&mut self) {
        self.is_requesting = false;
        for search in self.searches_in(PageState::Requested) {
            search.state = PageState::Failed;
        }
    }

    /// Updates the results with changed profiles, and drops deleted users.
    pub(super) fn on_profiles(&mut self, changed: &[UserProfile]) {
        for search in &mut self.open {
            update_results(&mut search.results, changed);
        }
        update_results(&mut self.closed_results, changed);
    }

    /// The open searches for the front end. `can_fetch` says whether a server can be asked now.
    pub(super) fn render(
        &self,
        can_fetch: bool,
        profiles: &Profiles,
        conversations: &Conversations,
        session: &Session,
    ) -> Vec<PeopleSearch> {
        let render = |search: &Search| {
            let local_matches;
            let results = if search.results.is_empty() && search.state != PageState::Loaded {
                // Earlier results come first, so that rows keep their order while the user types.
                let known = self.found().chain(profiles.iter()).cloned();
                local_matches =
                    match_locally(&search.query, known.chain(acquaintances(conversations)));
                &local_matches
            } else {
                &search.results
            };

            PeopleSearch {
                query: search.query.clone(),
                people: results.iter().map(|profile| render_profile(profile, session)).collect(),
                has_more: can_fetch && search.has_more(),
                status: search.status(can_fetch),
            }
        };
        self.open.iter().map(render).collect()
    }
}

impl Search {
    /// The request for the next page, which has up to [`PAGE`] users.
    fn request(&self) -> SearchPeople {
        let query = self.query.chars().take(QUERY_CHARS_MAX).collect();
        SearchPeople::new(query, self.next.clone(), PAGE)
    }

    /// Whether the user can ask for another page, or retry one that has failed.
    fn has_more(&self) -> bool {
        self.state == PageState::Failed || (self.next.is_some() && self.results.len() < RESULTS_MAX)
    }

    fn status(&self, can_fetch: bool) -> RequestStatus {
        match self.state {
            // The server has more, but the search has reached `RESULTS_MAX`.
            PageState::Loaded if self.next.is_some() && !self.has_more() => {
                RequestStatus::Failed(tr!(
                    "people-search-too-many",
                    "There are more people. Search by name to find them."
                ))
            }
            PageState::Loaded => RequestStatus::Done,
            PageState::Wanted | PageState::Requested if can_fetch => RequestStatus::Pending,
            // The request has failed, or there is no server to ask.
            _ => RequestStatus::Failed(tr!(
                "people-search-incomplete",
                "The directory isn't available right now, so some people may be missing."
            )),
        }
    }
}

/// Replaces the results that have a `changed` profile, and drops deleted users.
fn update_results(results: &mut Vec<UserProfile>, changed: &[UserProfile]) {
    results.retain_mut(|result| {
        if let Some(profile) = changed.iter().find(|profile| profile.account == result.account) {
            result.clone_from(profile);
        }
        !result.is_deleted
    });
}

/// Whether any of `profiles` belongs to the same account as `profile`.
fn has_same_account(profiles: &[UserProfile], profile: &UserProfile) -> bool {
    profiles.iter().any(|other| other.account == profile.account)
}

/// The people in the user's direct conversations and loaded member lists. Their profiles have only
/// an account and a nickname, and someone may appear more than once.
pub(super) fn acquaintances(conversations: &Conversations) -> impl Iterator<Item = UserProfile> {
    let named_accounts = conversations.iter().flat_map(|(conv, conversation)| {
        let peer = match conv {
            ConversationId::Person(account) => Some((*account, &conversation.name)),
            ConversationId::Room(_) => None,
        };
        conversation.members.people.iter().map(|member| (member.account, &member.nick)).chain(peer)
    });

    // Only webhooks, apps and imported identities have a tag.
    let users = named_accounts.filter(|(account, _)| author_tag(*account).is_none());
    users.map(|(account, nick)| UserProfile::new(account, nick.clone()))
}

/// Returns up to a page of the `profiles` that match `query`. Each word of the query must start a
/// word of the name, nickname or title, so `an sm` matches Ann Smith. As on a server, an exact
/// nickname is first.
fn match_locally(query: &str, profiles: impl Iterator<Item = UserProfile>) -> Vec<UserProfile> {
    let query = query.to_lowercase();
    // The leading space makes each word match only at the start of a word.
    let words: Vec<_> = query.split_whitespace().map(|word| format!(" {word}")).collect();
    let mut found = Vec::new();
    for profile in profiles {
        let text = format!(" {} {} {}", profile.name, profile.nick, profile.title).to_lowercase();
        if words.iter().all(|word| text.contains(word)) && !has_same_account(&found, &profile) {
            let is_exact = profile.nick.to_lowercase() == query;
            let position = if is_exact { 0 } else { found.len() };
            found.insert(position, profile);
        }

        if found.len() == PAGE as usize {
            break;
        }
    }
    found
}
