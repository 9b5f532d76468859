//! What administrators can and can't do.

use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::reset::MakeResetLink;
use crate::chat::features::admin::account_list::{
    ACCOUNTS_PER_PAGE, AccountFilter, AccountPage, ChatRole, ListAccounts,
};
use crate::chat::features::admin::administrators::{AdministratorStatus, SetAdministrator};
use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::admin::audit::ReadAuditLog;
use crate::chat::features::admin::census::{CensusPage, GetCensus};
use crate::chat::features::admin::chat_name::SetChatName;
use crate::chat::features::admin::cluster_settings::SetClusterSetting;
use crate::chat::features::admin::identities::AssignIdentity;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::invite::{InvitationIs, Invite, RevokeInvitations, UseInvitation};
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::room::naming::DeleteRoom;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::timeline::annotations::DeleteMessage;
use crate::chat::features::timeline::conversations::FollowAccount;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Keep, Kick, Open, Role};
use crate::chat::tests::cluster::{Cluster, User, updates_of};
use crate::types::event::{Identity, Rank, Retention};
use crate::types::id::RoomId;
use crate::wire::session::{Mode, Target};

const OWNER_ONLY: &str = "Forbidden: only the owner of this cluster can do that";
const ADMINISTRATORS_ONLY: &str = "Forbidden: only the owner and administrators can do that";
const PROTECTED: &str =
    "Forbidden: administrators can't do that to the owner or to an administrator";

/// The owner olga, the administrator ada on the third server, and bob, who founded the public room `lobby` and the private `den`.
pub(crate) fn team() -> (Cluster, [User; 3]) {
    let (mut cluster, olga) = Cluster::new();
    let ada = cluster.guest(2, "ada");
    let bob = cluster.guest(1, "bob");
    cluster.succeeds(&olga, &SetAdministrator::new(ada.account, true));
    ["lobby", "den"].into_iter().for_each(|room| cluster.join_room(&bob, room));
    cluster.succeeds(
        &bob,
        &SetRoom {
            room: RoomId::public("den"),
            door: Some(Door::Invited),
            listing: None,
            writers: None,
        },
    );
    (cluster, [olga, ada, bob])
}

pub(crate) fn ban(room: &str, nick: &str) -> Ban {
    let sentence = BanAction::Banned { for_ms: 60_000, reason: "spam".into() };
    Ban { room: RoomId::public(room), whom: UserRef::Nick(nick.into()), sentence }
}

pub(crate) fn suspend(user: &User, term: Term) -> Suspend {
    Suspend { account: user.account, term, reason: String::new() }
}

pub(crate) fn set(key: &str, value: &str) -> SetClusterSetting {
    SetClusterSetting::new(key.into(), Some(value.into()), true)
}

impl Cluster {
    pub(crate) fn join_room(&mut self, user: &User, room: &str) {
        self.request(user, |request, _| {
            Open { request, room: room.into(), last: 0, mode: Mode::Join }.into()
        });
    }

    pub(crate) fn post_in_lobby(&mut self, user: &User) -> Identity {
        self.send(user, &Target::Room("lobby".into()), "rude words");
        let messages = self.servers.disks[0].keys.keys();
        *messages.into_iter().rfind(|it| it.account == user.account && !it.is_of_change()).unwrap()
    }

    pub(crate) fn invitation_by(&mut self, user: &User, room: Option<&str>) -> UseInvitation {
        let until_ms = self.servers.now.wall_ms + 3_600_000;
        self.succeeds(user, &Invite { room: room.map(RoomId::public), until_ms, people: 9 });
        UseInvitation { secret: self.update::<InvitationIs>().secret }
    }
}

#[test]
fn administrator_has_only_the_listed_powers() {
    let (mut cluster, [_, ada, bob]) = team();
    let account = bob.account;
    for (user, expected) in [(&bob, ADMINISTRATORS_ONLY), (&ada, "done")] {
        let responses = [
            cluster.submit(user, &set("limits.rooms", "50")),
            cluster.submit(user, &SetChatName { name: "Team".into() }),
            cluster.submit(user, &ReadAuditLog::default()),
            cluster.submit(user, &ListAccounts::default()),
            cluster.submit(user, &suspend(&bob, Term::ForGood)),
        ];
        assert_eq!(responses, [expected; 5]);
    }
    let responses = [
        cluster.submit(&ada, &set("retention.days", "1")),
        cluster.submit(&ada, &set("retention.messages", "1")),
        cluster.submit(&ada, &set("audit.days", "1")),
        cluster.submit(&ada, &set("require_second_factor", "no")),
        cluster.submit(&ada, &SetAdministrator::new(account, true)),
        cluster.submit(
            &ada,
            &Appoint { room: RoomId::cluster(), account: ada.account, rank: Rank::Founder },
        ),
        cluster.submit(&ada, &MakeResetLink { account }),
        cluster.submit(&ada, &DeleteAccount::new(account, false)),
        cluster.submit(&ada, &AssignIdentity::new(account, Some(ada.account))),
    ];
    assert_eq!(responses, [OWNER_ONLY; 9]);
}

#[test]
fn administrator_moderates_only_public_rooms() {
    let (mut cluster, [_, ada, bob]) = team();
    cluster.guest(0, "eve");
    cluster.succeeds(&bob, &ban("lobby", "ada"));
    cluster.succeeds(&ada, &Ban { sentence: BanAction::Lifted, ..ban("lobby", "ada") });
    cluster.succeeds(&ada, &ban("lobby", "eve"));
    assert_eq!(
        cluster.submit(&ada, &ban("den", "eve")),
        cluster.submit(&ada, &ban("nowhere", "eve"))
    );
    cluster.succeeds(&ada, &GetCensus::Rooms(RoomId::new(0)));
    assert_eq!(
        cluster.update::<CensusPage>().rooms.into_iter().map(|it| it.name).collect::<Vec<_>>(),
        ["lobby"]
    );
    let invitation = cluster.invitation_by(&bob, Some("den"));
    cluster.submit(&ada, &invitation);
    let room = || "lobby".to_owned();
    let keep = Retention { age_ms: 1, messages: 0 };
    let responses = [
        cluster.submit(&ada, &ban("den", "eve")),
        cluster.submit(&ada, &DeleteRoom { room: RoomId::public("lobby") }),
        cluster.request(&ada, |request, _| Keep { request, room: room(), keep }.into()),
        cluster.request(&ada, |request, _| {
            Role { request, room: room(), nick: "ada".into(), rank: Rank::Op }.into()
        }),
    ];
    assert!(responses.iter().all(|it| it.starts_with("Forbidden: only")), "{responses:?}");
}

#[test]
fn administrator_has_no_power_over_the_owner_or_another_administrator() {
    let (mut cluster, [olga, ada, bob]) = team();
    let max = cluster.guest(0, "max");
    let eve = cluster.guest(0, "eve");
    cluster.succeeds(&olga, &SetAdministrator::new(max.account, true));
    for user in [&olga, &max] {
        assert_eq!(cluster.submit(&ada, &suspend(user, Term::ForGood)), PROTECTED);
        let message = cluster.post_in_lobby(user);
        assert_eq!(cluster.submit(&ada, &DeleteMessage::new(message)), PROTECTED);
    }
    assert_eq!(cluster.submit(&ada, &ban("lobby", "max")), PROTECTED);
    let invitations =
        [&olga, &max, &ada, &bob].map(|user| cluster.invitation_by(user, Some("lobby")));
    cluster.succeeds(&ada, &RevokeInvitations::All);
    assert_eq!(
        invitations.map(|it| cluster.submit(&eve, &it).contains("revoked")),
        [false, false, true, true]
    );
    cluster.succeeds(&olga, &suspend(&max, Term::ForGood));
}

#[test]
fn demotion_across_a_partition_ends_powers_and_invitations() {
    let (mut cluster, [olga, ada, bob]) = team();
    cluster.submit(&ada, &FollowAccount {});
    assert!(cluster.update::<AdministratorStatus>().is_administrator);
    let earlier = cluster.invitation_by(&ada, None);
    cluster.succeeds(&olga, &earlier);
    cluster.isolate_third();
    cluster.succeeds(&olga, &SetAdministrator::new(ada.account, false));
    let meanwhile = cluster.invitation_by(&ada, None);
    cluster.heal();
    assert_eq!(updates_of(&cluster.take(&ada)).pop(), Some(AdministratorStatus::new(false)));
    assert_eq!(cluster.submit(&ada, &ReadAuditLog::default()), ADMINISTRATORS_ONLY);
    assert_eq!(cluster.submit(&ada, &suspend(&bob, Term::ForGood)), ADMINISTRATORS_ONLY);
    assert_eq!(
        cluster.audit_log(&olga)[..2],
        ["ada created an invitation", "olga removed ada as an administrator"]
    );
    assert!(!cluster.converged().is_administrator(ada.account));
    for is_reappointed in [false, true] {
        cluster.succeeds(&olga, &SetAdministrator::new(ada.account, is_reappointed));
        for invitation in [&earlier, &meanwhile] {
            assert!(cluster.submit(&bob, invitation).contains("no longer valid"));
        }
    }
}

#[test]
fn accounts_are_searched_filtered_and_paged() {
    let (mut cluster, [_, ada, bob]) = team();
    cluster.succeeds(&ada, &suspend(&bob, Term::ForGood));
    (0..ACCOUNTS_PER_PAGE).for_each(|n| drop(cluster.guest(0, &format!("user{n:02}"))));
    let mut list = |query: &str, filter, after| {
        cluster.succeeds(&ada, &ListAccounts::new(query.into(), filter, after));
        cluster.update::<AccountPage>()
    };
    let names = |page: AccountPage| page.accounts.into_iter().map(|it| it.nick).collect::<Vec<_>>();
    let roles =
        list("", AccountFilter::Administrators, None).accounts.into_iter().map(|it| it.role);
    assert_eq!(roles.collect::<Vec<_>>(), [ChatRole::Administrator, ChatRole::Owner]);
    assert_eq!(names(list("", AccountFilter::Suspended, None)), ["bob"]);
    assert_eq!(names(list("@OL", AccountFilter::All, None)), ["olga"]);
    let next = list("", AccountFilter::All, None).next;
    assert_eq!(names(list("", AccountFilter::All, next)), ["user47", "user48", "user49"]);
}

/// Removes cid from the lobby, makes them its moderator, and removes them in the same way again.
fn check_repeated_removal(remove: fn(&mut Cluster, &User), entry: &str) {
    let (mut cluster, [olga, _, bob]) = team();
    let cid = cluster.guest(0, "cid");
    let appoint = |request, _| {
        Role { request, room: "lobby".into(), nick: "cid".into(), rank: Rank::Op }.into()
    };
    cluster.join_room(&cid, "lobby");

    // Only a server that has not heard of a ban lets the user become a moderator.
    let other_device = cluster.second_device(2, &bob);
    cluster.isolate_third();
    remove(&mut cluster, &bob);
    assert_eq!(cluster.request(&other_device, appoint), "done");
    cluster.heal();

    remove(&mut cluster, &bob);
    let log = cluster.audit_log(&olga);
    assert!(log[0].starts_with(entry), "{log:?}");

    remove(&mut cluster, &bob);
    assert_eq!(cluster.audit_log(&olga), log, "a third removal changes nothing");

    cluster.submit(&bob, &Ban { sentence: BanAction::Lifted, ..ban("lobby", "cid") });
    cluster.join_room(&cid, "lobby");
    assert!(cluster.request(&cid, appoint).starts_with("Forbidden: only moderators"));
}

#[test]
fn repeated_kick_ends_a_new_role_with_an_audit_entry() {
    let kick = |cluster: &mut Cluster, bob: &User| {
        cluster.request(bob, |request, _| {
            Kick { request, room: "lobby".into(), nick: "cid".into(), reason: String::new() }.into()
        });
    };
    check_repeated_removal(kick, "bob removed cid from");
}

#[test]
fn repeated_ban_ends_a_new_role_with_an_audit_entry() {
    let ban_permanently = |cluster: &mut Cluster, bob: &User| {
        let sentence = BanAction::Banned { for_ms: 0, reason: String::new() };
        cluster.succeeds(bob, &Ban { sentence, ..ban("lobby", "cid") });
    };
    check_repeated_removal(ban_permanently, "bob banned cid from");
}
