//! Accounts of a single sign-on provider.

use super::devices::{approved, revocation};
use super::*;
use crate::chat::features::Open;
use crate::chat::features::account::api_tokens::{CreateApiToken, CreatedApiToken};
use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::provider::*;
use crate::chat::features::admin::census::{CensusPage, GetCensus};
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::profiles::UpdateProfile;
use crate::chat::features::user_ref::UserRef;
use crate::chat::import::rooms::ImportedUser;
use crate::chat::state::profiles::ProfileField;
use crate::kit::with;
use crate::node::setting_table::{SSO_ADMIN_GROUP, SSO_ISSUER, Setting};
use crate::replica::Replica;
use crate::types::id::AccountId;
use crate::types::time::Now;
use crate::wire::session::Mode;

pub(crate) const ISSUER: &str = "https://id.example.org";
const WEEK: Duration = Duration::from_hours(7 * 24);

pub(crate) fn identity(name: &str) -> ProviderIdentity {
    ProviderIdentity { user_name: name.into(), ..ProviderIdentity::new(ISSUER, name) }
}

pub(super) fn with_provider() -> (Cluster, User) {
    let (mut cluster, owner) = Cluster::new();
    cluster.configure(SSO_ISSUER, Some(ISSUER));
    (cluster, owner)
}

impl Cluster {
    pub(super) fn on_server<T>(&mut self, n: usize, act: impl FnOnce(&mut Replica, Now) -> T) -> T {
        let now = self.servers.now_of(n);
        let result = act(self.servers.replicas[n].as_mut().unwrap(), now);
        self.pass(300);
        result
    }

    pub(crate) fn configure(&mut self, setting: Setting, value: Option<&str>) {
        self.on_server(0, |it, now| it.store_setting(now, setting, value)).unwrap();
    }

    fn probe(&mut self, n: usize, is_reachable: bool) {
        self.on_server(n, |it, now| it.provider_checked(now, is_reachable));
    }

    fn proof(&mut self, who: &ProviderIdentity) -> Secret {
        self.on_server(0, |it, now| it.provider_proof(now, who))
    }

    pub(crate) fn choose(
        &mut self,
        n: usize,
        who: &ProviderIdentity,
        choice: AccountChoice,
    ) -> Result<User, String> {
        let request = ProviderLogin::new(self.proof(who), "browser".into(), choice);
        self.enter(n, &request)
    }

    pub(super) fn sign_on(&mut self, n: usize, name: &str) -> Result<User, String> {
        self.choose(n, &identity(name), AccountChoice::Create)
    }

    fn linking(&mut self, name: &str, code: &str) -> LoginWithCode {
        let change = LoginChange::LinkProvider { proof: self.proof(&identity(name)) };
        LoginWithCode::new(login(name), Secret::new(code), Some(change))
    }
}

#[test]
fn account_follows_the_subject_and_gets_its_profile() {
    let (mut cluster, _) = with_provider();
    cluster.configure(SSO_ADMIN_GROUP, Some("ops"));
    let mut who = ProviderIdentity { is_admin: true, ..identity("olga") };
    refused(cluster.choose(0, &who, AccountChoice::Existing), "no account here yet");
    let user = cluster.choose(1, &who, AccountChoice::Create).unwrap();
    assert!(cluster.converged().is_provider_admin(user.account));
    who.user_name = "renamed".into();
    who.is_admin = false;
    for (name, shown) in [("Olga A", "Olga A"), ("Olga B", "Olga B"), ("Olga C", "Oli")] {
        if shown != name {
            cluster.succeeds(&user, &with!(UpdateProfile::default(), name = Some(shown.into())));
        }
        who.full_name = name.into();
        assert_eq!(cluster.choose(2, &who, AccountChoice::Existing).unwrap().account, user.account);
        let state = cluster.converged();
        assert_eq!(state.profile_field(user.account, ProfileField::Name), shown);
        assert_eq!(state.nick(user.account).unwrap(), "olga2");
        assert!(!state.is_provider_admin(user.account));
    }
    assert!(cluster.submit(&user, &registration("olga2")).contains("uses single sign-on"));
    cluster.submit(&user, &DeleteAccount::new(user.account, false));
    cluster.converged();
    assert!(!cluster.is_stored("Olga C"));
}

#[test]
fn proof_ends_with_time_issuer_and_revocation() {
    let (mut cluster, _) = with_provider();
    let foreign = ProviderIdentity::new("https://other.example.org", "ann");
    refused(cluster.choose(0, &foreign, AccountChoice::Create), "no longer valid");
    let [first, late] = ["ann", "bob"].map(|name| {
        ProviderLogin::new(cluster.proof(&identity(name)), "browser".into(), AccountChoice::Create)
    });
    let browser = cluster.enter(0, &first).unwrap();
    let tablet = approved(&mut cluster, &browser, 1);
    cluster.succeeds(&tablet, &revocation(&browser));
    refused(cluster.enter(1, &first), "no longer valid");
    cluster.skip(Duration::from_mins(10));
    refused(cluster.enter(1, &late), "no longer valid");
    assert_eq!(cluster.converged().accounts(), 2);
}

#[test]
fn link_needs_both_factors_and_ends_the_password_until_a_reset() {
    let (mut cluster, owner) = with_provider();
    let ann = cluster.with_factor("ann");
    let by_token = AccountChoice::LinkGuest { token: ann.token.clone() };
    refused(cluster.choose(0, &identity("ann"), by_token), "password to link it");
    let without_code = cluster.linking("ann", "");
    refused(cluster.enter(0, &without_code), "needs a code");
    let link = cluster.linking("ann", &SETUP.recovery_codes()[0]);
    (0..2).for_each(|n| drop(cluster.enter(n, &link).unwrap()));
    let linked = cluster.sign_on(2, "ann").unwrap();
    assert!(linked.account == ann.account && cluster.was_disconnected(&ann));
    refused(cluster.enter(1, &login("ann")), "uses single sign-on");
    assert!(cluster.submit(&owner, &MakeResetLink { account: ann.account }).contains("unlink"));

    assert!(cluster.submit(&linked, &UnlinkProvider::new(ann.account)).starts_with("Forbidden"));
    cluster.succeeds(&owner, &UnlinkProvider::new(ann.account));
    assert!(cluster.was_disconnected(&linked));
    refused(cluster.enter(1, &login("ann")), "replaced this password");
    refused(cluster.choose(0, &identity("ann"), AccountChoice::Existing), "no account here yet");
    let reset = cluster.reset_of(&owner, &ann);
    cluster.enter(1, &reset).unwrap();
    cluster.enter(2, &login("ann")).unwrap();
}

#[test]
fn guests_link_beats_an_account_derived_on_the_other_side() {
    let (mut cluster, _) = with_provider();
    let guest = cluster.guest(0, "annie");
    cluster.isolate_third();
    assert_ne!(cluster.sign_on(2, "ann").unwrap().account, guest.account);
    let choice = AccountChoice::LinkGuest { token: guest.token.clone() };
    let linked = cluster.choose(0, &identity("ann"), choice.clone()).unwrap();
    cluster.heal();
    assert_eq!(cluster.sign_on(2, "ann").unwrap().account, guest.account);
    refused(cluster.choose(1, &identity("bob"), choice), "password to link it");
    let choice = AccountChoice::LinkGuest { token: linked.token };
    refused(cluster.choose(1, &identity("bob"), choice), "linked to someone else");
}

#[test]
fn refusal_pauses_both_accounts_that_a_user_got_during_a_partition() {
    let (mut cluster, _) = with_provider();
    let guest = cluster.guest(0, "annie");
    cluster.isolate_third();
    let derived = cluster.sign_on(2, "ann").unwrap();
    let choice = AccountChoice::LinkGuest { token: guest.token };
    let linked = cluster.choose(0, &identity("ann"), choice).unwrap();
    cluster.heal();

    cluster.on_server(1, |replica, now| replica.provider_denied(now, &identity("ann")));
    assert!(cluster.was_disconnected(&linked) && cluster.was_disconnected(&derived));
}

#[test]
fn bans_and_suspensions_follow_the_subject() {
    let (mut cluster, owner) = with_provider();
    let join = |request, _| Open { request, room: "tea".into(), last: 0, mode: Mode::Join }.into();
    let ann = cluster.sign_on(0, "ann").unwrap();
    [&owner, &ann].into_iter().for_each(|user| drop(cluster.request(user, join)));
    let room = cluster.converged().find("tea").unwrap();
    let sentence = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    cluster.succeeds(&owner, &Ban { room, whom: UserRef::Account(ann.account), sentence });
    cluster.succeeds(&owner, &DeleteAccount::new(ann.account, false));
    let again = cluster.sign_on(1, "ann").unwrap();
    assert_ne!(again.account, ann.account);
    assert!(cluster.request(&again, join).contains("spam"));

    let suspend = |account, term| Suspend { account, term, reason: String::new() };
    cluster.succeeds(&owner, &suspend(again.account, Term::ForGood));
    cluster.succeeds(&owner, &DeleteAccount::new(again.account, false));
    refused(cluster.sign_on(2, "ann"), "suspended");
    let log = cluster.audit_log(&owner);
    assert_eq!(log.iter().filter(|entry| entry.contains(" suspended ")).count(), 1, "{log:?}");
    let third = cluster.converged().account("ann").unwrap();
    cluster.succeeds(&owner, &suspend(third, Term::Over));
    cluster.sign_on(2, "ann").unwrap();
}

#[test]
fn lapse_needs_the_provider_and_pauses_everything_but_the_owner() {
    let (mut cluster, owner) = with_provider();
    cluster.succeeds(&owner, &registration("olga"));
    let link = cluster.linking("olga", "");
    let owner = cluster.enter(0, &link).unwrap();
    let ann = cluster.sign_on(1, "ann").unwrap();
    cluster.succeeds(&ann, &CreateApiToken::new("bot".into()));
    let bot =
        User { token: cluster.update::<CreatedApiToken>().secret.reveal().into(), ..ann.clone() };
    cluster.probe(0, true);
    cluster.skip(WEEK);
    cluster.probe(0, false);
    let tablet = approved(&mut cluster, &ann, 1);
    cluster.probe(0, true);
    assert!(cluster.was_disconnected(&ann) && !cluster.was_disconnected(&owner));
    [&ann, &tablet, &bot].into_iter().for_each(|it| refused(cluster.resume(2, it), "has expired"));
    cluster.enter(2, &login("olga")).unwrap();
    cluster.sign_on(0, "ann").unwrap();
    [&ann, &tablet, &bot].into_iter().for_each(|it| drop(cluster.resume(2, it).unwrap()));
    cluster.on_server(0, |it, now| it.provider_denied(now, &identity("ann")));
    refused(cluster.resume(2, &ann), "has expired");
    cluster.succeeds(&owner, &GetCensus::People(AccountId::new(0)));
    let page = format!("{:?}", cluster.update::<CensusPage>());
    assert!(page.contains("refused by the sign-on provider"), "{page}");
}

#[test]
fn user_at_a_site_without_the_provider_gets_time_to_log_in() {
    let (mut cluster, _) = with_provider();
    let aboard = cluster.sign_on(2, "ann").unwrap();
    let ashore = cluster.sign_on(0, "bob").unwrap();
    cluster.isolate_third();
    for _ in 0..2 {
        cluster.skip(WEEK);
        cluster.probe(2, false);
        cluster.probe(0, true);
    }
    cluster.heal();
    (0..3).for_each(|n| cluster.probe(n, true));
    assert!(cluster.was_disconnected(&ashore) && !cluster.was_disconnected(&aboard));
    // A single error gives no more time.
    cluster.skip(Duration::from_hours(23));
    cluster.probe(2, false);
    cluster.skip(Duration::from_hours(1));
    cluster.probe(2, true);
    assert!(cluster.was_disconnected(&aboard));
}

#[test]
fn lapse_does_not_end_a_login_on_the_other_side() {
    let (mut cluster, _) = with_provider();
    cluster.sign_on(0, "ann").unwrap();
    cluster.isolate_third();
    cluster.skip(WEEK);
    let ann = cluster.sign_on(2, "ann").unwrap();
    cluster.probe(0, true);
    cluster.heal();
    cluster.resume(0, &ann).unwrap();
}

#[test]
fn users_can_set_passwords_once_the_provider_is_removed() {
    let (mut cluster, _) = with_provider();
    let ann = cluster.sign_on(0, "ann").unwrap();
    cluster.configure(SSO_ISSUER, None);
    cluster.succeeds(&ann, &registration("ann"));
    assert_eq!(cluster.enter(1, &login("ann")).unwrap().account, ann.account);
}

#[test]
fn link_ends_the_derived_account_and_a_later_owners_password() {
    let (mut cluster, _) = with_provider();
    cluster.with_password("ann");
    let derived = cluster.sign_on(1, "ann").unwrap();
    let link = cluster.linking("ann", "");
    let browser = cluster.enter(0, &link).unwrap();
    assert!(cluster.was_disconnected(&derived));
    let tablet = approved(&mut cluster, &browser, 1);
    cluster.succeeds(&tablet, &revocation(&browser));
    refused(cluster.enter(0, &link), "no longer valid");
    let mut state = cluster.converged();
    state.owner = Some(tablet.account);
    assert_eq!(state.password(tablet.account), None);
}

#[test]
fn rejected_client_is_an_outage_on_all_servers_until_a_login_succeeds() {
    let (mut cluster, _) = with_provider();
    let ann = cluster.sign_on(1, "ann").unwrap();
    cluster.probe(0, true);
    cluster.on_server(2, |it, now| it.provider_login_tried(now, true));
    cluster.skip(WEEK);
    (0..3).for_each(|server| cluster.probe(server, true));
    assert!(cluster.on_server(0, |it, _| it.is_provider_client_rejected()));
    cluster.resume(0, &ann).unwrap();
    cluster.on_server(1, |it, now| it.provider_login_tried(now, false));
    assert!(!cluster.on_server(0, |it, _| it.is_provider_client_rejected()));
    cluster.probe(0, true);
    cluster.skip(WEEK);
    cluster.probe(0, true);
    refused(cluster.resume(0, &ann), "has expired");
}

#[test]
fn imported_guest_who_signs_on_is_an_external_member() {
    let (mut cluster, owner) = with_provider();
    let guest = ImportedUser::new("1".into(), "gil".into(), false);
    cluster.import_person(&ImportedUser {
        email: "gil@example.org".into(),
        is_external: true,
        ..guest
    });
    let link = cluster.personal_links(&owner).remove(0);

    let same_address = with!(identity("gil"), email = "Gil@example.org".into());
    let user = cluster.choose(0, &same_address, AccountChoice::Create).unwrap();
    assert!(cluster.converged().is_external(user.account));

    let user = cluster.sign_on(0, "gilbert").unwrap();
    assert!(!cluster.converged().is_external(user.account));
    cluster.claim(&user, &link);
    assert!(cluster.converged().is_external(user.account));
}
