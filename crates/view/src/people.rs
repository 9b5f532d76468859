//! Users' profiles, the directory of users, and custom emoji. Nothing is fetched unless the front
//! end shows profiles.
//!
//! [`People`] routes actions and updates to its parts: `profiles` loads the profiles on screen,
//! `directory` searches for users, `images` fetches the emoji, and `changes` sends the user's
//! changes. A *status* is the emoji and text that a user has set, and a *pause* is a period in
//! which they have paused their notifications.

mod changes;
mod directory;
mod images;
pub(crate) mod profiles;

use std::time::Duration;

use chatty_protocol::client::{Answer, ClientEvent, Failure, Ticket};
use chatty_protocol::features::account::settings::Settings;
use chatty_protocol::features::admin::chat_name::ChatInfo;
use chatty_protocol::features::profiles::{PeoplePage, ProfileList, UserProfile};
use chatty_protocol::features::{Feature, FeatureUpdate};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::{ACTIVITY_SINCE, RawUpdate};
use chatty_protocol::time::Time;

use self::changes::LatestChange;
use self::directory::{Searches, acquaintances};
use self::images::Images;
use self::profiles::Profiles;
use crate::conversations::Conversations;
use crate::model::{
    ConversationId, EntryKind, MemberList, PeopleAction, PeopleState, Profile, ProfileStatus,
};
use crate::preferences::Preferences;
use crate::requests::{PeopleRequest, RequestPurpose, is_temporary};
use crate::session::Session;

/// The delay before a read that timed out is sent again.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// The longest delay of a timer. A status may end arbitrarily far in the future.
const TIMER_MAX: Duration = Duration::from_secs(6 * 3600);

#[derive(Clone, Debug, Default)]
pub(crate) struct People {
    pub(crate) profiles: Profiles,
    searches: Searches,
    pub(crate) images: Images,
    change: LatestChange,
    /// Whether the front end shows profiles.
    is_enabled: bool,
    /// Whether the current or last server has no profiles.
    is_server_too_old: bool,
    /// When the next status ends, or the next pause starts or ends.
    expiry: Option<Time>,
    /// Grows whenever the rendered state may have changed.
    version: u64,
}

fn send(purpose: PeopleRequest, request: &impl Feature, session: &mut Session) {
    session.request_feature(ConversationId::default(), RequestPurpose::People(purpose), request);
}

impl People {
    pub(crate) const fn enable(&mut self) {
        self.is_enabled = true;
    }

    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// Forgets what the previous account could see.
    pub(crate) fn reset(&mut self) {
        self.profiles.reset();
        self.searches.reset();
        self.images.reset();
        self.change = LatestChange::default();
    }

    /// Forgets everyone, and fetches those who are shown again.
    pub(crate) fn reload(&mut self, session: &Session) {
        self.profiles.reset();
        self.searches.reset();
        self.profiles.fetch_again(session.now());
        self.on_changed(session);
    }

    pub(crate) fn can_fetch(&self, session: &Session) -> bool {
        self.is_enabled && !self.is_server_too_old && session.client().server().is_some()
    }

    pub(crate) fn act(&mut self, action: PeopleAction, session: &mut Session) {
        self.enable();
        self.version += 1;
        match action {
            PeopleAction::Show { accounts, nicks } => {
                let accounts = accounts.iter().filter_map(|account| account.parse().ok());
                self.profiles.show(accounts, &nicks);
                self.images.want();
            }
            PeopleAction::Search(queries) => self.searches.set_queries(queries),
            PeopleAction::SearchMore(query) => self.searches.load_more(&query),
            PeopleAction::Change(change) => self.change.start(change, session),
        }
    }

    /// Adds a user's profile to the result of `/whois`.
    pub(crate) fn whois(
        &mut self,
        conv: ConversationId,
        account: AccountId,
        session: &mut Session,
    ) {
        if self.can_fetch(session) {
            let request = self.profiles.request(vec![account], Vec::new());
            let purpose = RequestPurpose::People(PeopleRequest::Whois(account));
            session.request_feature(conv, purpose, &request);
        }
    }

    pub(crate) fn on_event(&mut self, event: &ClientEvent, session: &Session) {
        match event {
            ClientEvent::Attached(_) => {
                self.is_server_too_old = session.server_minor() < Some(ACTIVITY_SINCE);
                self.profiles.fetch_again(session.now());
                self.searches.retry_failed();
                self.images.fetch_again(session.now());
            }
            ClientEvent::Lost { .. } | ClientEvent::Ended(_) => {}
            _ => return,
        }
        self.version += 1;
    }

    pub(crate) fn on_update(&mut self, update: &RawUpdate, session: &Session) {
        if let Some(list) = ProfileList::read(update) {
            self.searches.on_profiles(&list.profiles);
            self.profiles.on_profiles(list.profiles);
        } else if let Some(page) = PeoplePage::read(update) {
            self.searches.on_page(page);
        } else {
            let is_about_images = self.images.on_update(update, session);
            // These say who is blocked, and who can remove any emoji.
            let affects_rendering = [Settings::NUMBER, ChatInfo::NUMBER].contains(&update.number);
            if !is_about_images && !affects_rendering {
                return;
            }
        }
        self.on_changed(session);
    }

    pub(crate) fn on_response(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        purpose: PeopleRequest,
        response: Result<&Answer, &Failure>,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let retry_at = response.is_err_and(is_temporary).then(|| session.now() + RETRY_DELAY);
        match purpose {
            PeopleRequest::Profiles => self.profiles.on_response(retry_at),
            PeopleRequest::Images => {
                if let Some(at) = retry_at {
                    self.images.fetch_again(at);
                }
            }
            PeopleRequest::Search => self.searches.on_response(),
            PeopleRequest::Change => {
                self.change.on_response(ticket, response, session);
                // Servers announce the change only a second later.
                self.profiles.invalidate(session.me());
            }
            PeopleRequest::Whois(account) => {
                let text = self.profile(account, session).map(|profile| profile.summary());
                if let Some(text) = text.filter(|text| !text.is_empty()) {
                    conversations.show_note(conv, EntryKind::Info, text, session);
                }
            }
        }
        self.version += 1;
    }

    /// Sends the requests that are due. Returns whether the timer for statuses and pauses has
    /// fired.
    pub(crate) fn advance(&mut self, conversations: &Conversations, session: &mut Session) -> bool {
        let has_expired = self.expiry.is_some_and(|at| at <= session.now());
        if has_expired {
            self.refetch_ended_pauses(session);
            self.on_changed(session);
        }

        if self.can_fetch(session) {
            self.profiles.advance(pinned(conversations, session), session);
            self.searches.advance(session);
            self.images.advance(session);
        }
        has_expired
    }

    /// Fetches the profiles whose pause has ended again, because a profile holds only its user's
    /// next pause.
    fn refetch_ended_pauses(&mut self, session: &Session) {
        let mut ended = Vec::new();
        for profile in self.profiles.iter() {
            if profile.pause_ms.is_some_and(|(_, end_ms)| end_ms <= session.clock_ms()) {
                ended.push(profile.account);
            }
        }

        for account in ended {
            self.profiles.invalidate(account);
        }
    }

    pub(crate) fn deadline(&self, session: &Session) -> Option<Time> {
        let reads = [self.profiles.deadline(), self.searches.deadline(), self.images.deadline()];
        let next_read = reads.into_iter().flatten().min().filter(|_| self.can_fetch(session));
        next_read.into_iter().chain(self.expiry).min()
    }

    /// Notes that the rendered state may have changed, and sets the timer for statuses and pauses.
    fn on_changed(&mut self, session: &Session) {
        self.version += 1;
        let now_ms = session.clock_ms();

        let status_ends = self.known().filter_map(|profile| profile.status.as_ref()?.expires_ms);
        let pause_bounds = self
            .known()
            .filter_map(|profile| profile.pause_ms)
            .flat_map(<[u64; 2]>::from)
            .filter(|ms| *ms < u64::MAX);
        let next_ms = status_ends.chain(pause_bounds).filter(|ms| *ms > now_ms).min();

        self.expiry = next_ms.map(|next_ms| {
            let wait = Duration::from_millis(next_ms - now_ms);
            session.now() + wait.min(TIMER_MAX)
        });
    }

    /// Whether a user's profile is loaded, and is that of an external member.
    pub(crate) fn is_external(&self, account: AccountId) -> bool {
        self.profiles.get(account).is_some_and(|profile| profile.is_external)
    }

    /// Marks the external members in a list.
    pub(crate) fn labelled(&self, mut list: MemberList) -> MemberList {
        for member in &mut list.people {
            member.is_external = self.is_external(member.account);
        }
        list
    }

    /// Every profile in memory. The current ones come first, and some may be repeated.
    pub(crate) fn known(&self) -> impl Iterator<Item = &UserProfile> {
        self.profiles.iter().chain(self.searches.found())
    }

    pub(crate) fn full_name(&self, account: AccountId) -> Option<&str> {
        self.profiles
            .get(account)
            .map(|profile| profile.name.as_str())
            .filter(|name| !name.is_empty())
    }

    /// A user's profile, if it is loaded or a search has found it.
    pub(crate) fn profile(&self, account: AccountId, session: &Session) -> Option<Profile> {
        let profile = match self.profiles.get(account) {
            Some(profile) => profile,
            None => self.searches.found().find(|profile| profile.account == account)?,
        };
        Some(render_profile(profile, session))
    }

    /// The nickname of anyone whom a search can have listed.
    pub(crate) fn nick_of(
        &self,
        account: AccountId,
        conversations: &Conversations,
    ) -> Option<String> {
        let mut all = self.known().cloned().chain(acquaintances(conversations));
        all.find(|user| user.account == account).map(|user| user.nick)
    }

    pub(crate) fn render(
        &self,
        can_administer: bool,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) -> PeopleState {
        PeopleState {
            is_supported: !self.is_server_too_old,
            me: self.profile(session.me(), session),
            profiles: self
                .profiles
                .shown()
                .filter_map(|account| self.profile(account, session))
                .collect(),
            searches: self.searches.render(
                self.can_fetch(session),
                &self.profiles,
                conversations,
                session,
            ),
            blocked: preferences.ignored().collect(),
            emoji: self.images.render_emoji(can_administer, session),
            image_ticket: self.images.ticket(),
            change: self.change.status(),
        }
    }
}

/// The users whose profiles are loaded even if they are not on screen, so that their names can be
/// typed: the user, those in the active conversation, then those in direct conversations.
fn pinned(conversations: &Conversations, session: &Session) -> Vec<AccountId> {
    let members = conversations
        .active()
        .into_iter()
        .flat_map(|conversation| &conversation.members.people)
        .map(|member| member.account);
    let active_peer = conversations.active_id().and_then(direct_peer);
    let peers = conversations.iter().filter_map(|(conv, _)| direct_peer(*conv));

    let all = [session.me()].into_iter().chain(members).chain(active_peer).chain(peers);
    all.take(profiles::PINNED_MAX).collect()
}

/// The other user of a direct conversation.
const fn direct_peer(conv: ConversationId) -> Option<AccountId> {
    match conv {
        ConversationId::Person(account) => Some(account),
        ConversationId::Room(_) => None,
    }
}

fn render_profile(profile: &UserProfile, session: &Session) -> Profile {
    let UserProfile { account, nick, name, title, time_zone, status, photo, .. } = profile.clone();
    let status = status.filter(|status| status.is_shown(session.clock_ms()));
    Profile {
        account,
        nick,
        name,
        title,
        time_zone,
        status: status.map(|status| ProfileStatus {
            emoji: status.emoji,
            text: status.text,
            expires_ms: status.expires_ms,
        }),
        photo: photo.map(|image| image.to_string()),
        is_name_ambiguous: profile.is_name_ambiguous,
        is_imported: account.is_imported(),
        is_deleted: profile.is_deleted,
        is_external: profile.is_external,
        has_paused_notifications: profile
            .pause_ms
            .is_some_and(|(from, until)| (from..until).contains(&session.clock_ms())),
        is_online: profile.is_online && session.client().server().is_some(),
    }
}
