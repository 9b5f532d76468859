//! Deleting accounts in a cluster of three servers.

use crate::chat::features::account::delete::{DELETED, DELETED_WITH_MESSAGES, DeleteAccount};
use crate::chat::features::account::devices::RevokeDevice;
use crate::chat::features::account::login::Login;
use crate::chat::features::account::password::ChangePassword;
use crate::chat::features::account::register::RegisterAccount;
use crate::chat::features::account::reset::{MakeResetLink, ResetLink, ResetPassword};
use crate::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::invite::{InvitationIs, Invite, UseInvitation};
use crate::chat::features::moderation::quiet::SetReadOnly;
use crate::chat::features::moderation::transfer::TransferRoom;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Close, Nick, Open, Role, Who};
use crate::chat::tests::cluster::{Cluster, User, updates_of};
use crate::chat::tests::transcript::show;
use crate::chat::tests::world::{WALL_MS, guest};
use crate::io::{PasswordDone, PasswordWork};
use crate::kit;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::wire::session::{Attach, CloseMode, Item, Mode, Request, Target};

const PASSWORDS: [&str; 3] = ["first password", "second password", "third password"];

fn tea() -> RoomId {
    RoomId::public("tea")
}

fn transfer_to(user: &User) -> Appoint {
    Appoint { room: RoomId::cluster(), account: user.account, rank: Rank::Founder }
}

fn refused(reason: &str) -> String {
    format!("BadToken: {reason}")
}

impl Cluster {
    fn registered(&mut self, server: usize, nick: &str) -> User {
        let user = self.guest(server, nick);
        let name = nick.into();
        let password = Secret::new(PASSWORDS[0]);
        self.succeeds(&user, &RegisterAccount { name, password, device: "first-device".into() });
        let token = self.received.iter().rev().find_map(|item| match &**item {
            Item::Token(token) => Some(token.token.clone()),
            _ => None,
        });
        User { token: token.unwrap(), ..user }
    }

    fn reattach(&mut self, server: usize, user: &User) -> String {
        let session = self.connect(server);
        let attach = Attach { token: user.token.clone(), nick: None, ..guest("") };
        self.request(&session, |_, _| Request::Attach(attach.clone()))
    }

    /// Returns the refusal, or nothing if the login succeeds.
    fn log_in(&mut self, server: usize, name: &str, password: &str, device: &str) -> String {
        let session = self.connect(server);
        let name = name.into();
        let password = Secret::new(password);
        let device = device.into();
        self.submit(&session, &Login { name, password, device })
    }

    fn change_password(&mut self, user: &User, nth: usize) {
        let [old, new] = [nth - 1, nth].map(|nth| Secret::new(PASSWORDS[nth]));
        self.succeeds(user, &ChangePassword { old, new });
    }

    fn join(&mut self, user: &User) {
        let open =
            |request, _| Open { request, room: "tea".into(), last: 0, mode: Mode::Join }.into();
        assert!(self.request(user, open).starts_with("open tea"));
    }

    fn promote(&mut self, by: &User, nick: &str) {
        let role = |request, _| {
            Role { request, room: "tea".into(), nick: nick.into(), rank: Rank::Op }.into()
        };
        assert_eq!(self.request(by, role), "done");
    }

    #[track_caller]
    fn delete_own(&mut self, user: &User, messages: bool) {
        let reason = if messages { DELETED_WITH_MESSAGES } else { DELETED };
        assert_eq!(self.submit(user, &DeleteAccount::new(user.account, messages)), refused(reason));
    }
}

fn hash(password: &str) -> String {
    match kit::password(&PasswordWork::Hash(Secret::new(password))) {
        PasswordDone::Hashed(hash) => hash,
        other => panic!("{other:?}"),
    }
}

#[test]
fn tokens_and_password_fail_everywhere_and_the_name_is_free() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.registered(1, "ann");
    [&olga, &ann].into_iter().for_each(|user| cluster.join(user));
    let room = Target::Room("tea".into());
    cluster.send(&ann, &room, "stays");
    cluster.send(&olga, &Target::Nick("ann".into()), "private");
    assert_eq!(cluster.reattach(2, &ann), "welcome ann");
    assert_eq!(cluster.log_in(2, "ann", PASSWORDS[0], "phone"), "");

    cluster.delete_own(&ann, false);
    for server in 0..3 {
        assert_eq!(cluster.reattach(server, &ann), refused(DELETED));
        let login = cluster.log_in(server, "ann", PASSWORDS[0], "phone");
        assert_eq!(login, "Forbidden: wrong name or password");
    }
    let who = cluster.request(&olga, |request, _| Who { request, room: "tea".into() }.into());
    assert_eq!(who, "in tea: olga founder at s1");
    let direct = cluster.send(&olga, &Target::Account(ann.account), "anyone there?");
    assert_eq!(direct, "Unknown: that account was deleted");

    let namesake = cluster.registered(2, "ann");
    assert_eq!(cluster.history(&namesake, &Target::Nick("olga".into())), "page ");
    assert_eq!(cluster.history(&olga, &room), "page ann: stays");
    let state = cluster.converged();
    let former = Target::Nick(state.display_name(ann.account));
    assert_eq!(cluster.history(&olga, &former), "page olga to ann: private");
    assert_eq!((state.account("ann"), state.accounts()), (Some(namesake.account), 2));
}

#[test]
fn only_the_owner_deletes_others_and_can_delete_their_messages_later() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    let bob = cluster.guest(2, "bob");
    cluster.send(&ann, &Target::Room("tea".into()), "hunter2");
    let [without, with] = [false, true].map(|messages| DeleteAccount::new(ann.account, messages));
    assert_eq!(
        cluster.submit(&bob, &without),
        "Forbidden: only the owner of this cluster can do that"
    );
    let nobody = DeleteAccount::new(AccountId::new(7), true);
    assert_eq!(cluster.submit(&olga, &nobody), "Unknown: there is no such account");

    cluster.succeeds(&olga, &without);
    assert_eq!(cluster.take(&ann).last().map(show), Some(refused(DELETED)));
    cluster.succeeds(&olga, &without);
    cluster.converged();
    assert!(cluster.is_stored("hunter2"));
    cluster.succeeds(&olga, &with);
    cluster.converged();
    assert!(!cluster.is_stored("hunter2"));
}

#[test]
fn owner_transfers_ownership_to_all_servers_first() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    let own = DeleteAccount::new(olga.account, false);
    assert!(cluster.submit(&olga, &own).ends_with("transfer ownership first"));
    cluster.isolate_third();
    cluster.succeeds(&olga, &transfer_to(&ann));
    assert!(cluster.submit(&olga, &own).ends_with("when all servers are connected"));
    cluster.heal();
    cluster.delete_own(&olga, false);
    assert_eq!(cluster.converged().owner, Some(ann.account));
}

#[test]
fn transfer_to_a_concurrently_deleted_account_leaves_the_owner_in_place() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(2, "ann");
    let bob = cluster.guest(1, "bob");
    cluster.isolate_third();
    cluster.succeeds(&olga, &transfer_to(&ann));
    cluster.delete_own(&ann, false);
    cluster.heal();
    assert_eq!(cluster.converged().owner, Some(olga.account));
    cluster.succeeds(&olga, &Invite { room: None, until_ms: WALL_MS + 3_600_000, people: 1 });
    let secret = cluster.update::<InvitationIs>().secret;
    cluster.succeeds(&bob, &UseInvitation { secret });
    cluster.succeeds(&olga, &transfer_to(&bob));
    assert_eq!(cluster.converged().owner, Some(bob.account));
}

#[test]
fn personal_data_is_erased_even_if_it_is_written_across_a_partition() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.registered(2, "ann");
    cluster.join(&olga);
    assert_eq!(cluster.log_in(0, "ann", PASSWORDS[0], "revoked-device"), "");
    let device = cluster.converged().device_named(ann.account, "revoked-device").unwrap();
    cluster.succeeds(&ann, &RevokeDevice { device });
    cluster
        .succeeds(&ann, &ChangeSetting { what: Setting::Word("highlight".into()), to: Switch::On });
    cluster.change_password(&ann, 1);

    cluster.isolate_third();
    cluster.succeeds(&olga, &DeleteAccount::new(ann.account, true));
    cluster.change_password(&ann, 2);
    assert_eq!(cluster.log_in(2, "ann", PASSWORDS[2], "late-device"), "");
    cluster.join(&ann);
    cluster.send(&ann, &Target::Room("tea".into()), "late-message");
    assert_eq!(
        cluster.request(&ann, |request, _| Nick { request, nick: "zoe".into() }.into()),
        "named zoe"
    );
    let texts = ["first-device", "revoked-device", "late-device", "highlight", "late-message"];
    let texts: Vec<String> =
        texts.map(String::from).into_iter().chain(PASSWORDS.map(hash)).collect();
    texts.iter().for_each(|text| assert!(cluster.is_stored(text), "{text}"));

    cluster.heal();
    let state = cluster.converged();
    assert_eq!(cluster.take(&ann).last().map(show), Some(refused(DELETED_WITH_MESSAGES)));
    assert_eq!((state.account("ann"), state.account("zoe")), (None, None));
    assert_eq!(state.members(tea()).collect::<Vec<_>>(), [olga.account]);
    texts.iter().for_each(|text| assert!(!cluster.is_stored(text), "{text}"));
    assert!(cluster.servers.disks.iter().all(|disk| disk.lost.is_empty()));
}

#[test]
fn invitations_and_reset_links_stop_working() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    let bob = cluster.guest(2, "bob");
    cluster.join(&ann);
    cluster.succeeds(&olga, &Appoint { rank: Rank::Op, ..transfer_to(&ann) });
    let invitations = [None, Some(tea())].map(|room| {
        cluster.succeeds(&ann, &Invite { room, until_ms: WALL_MS + 3_600_000, people: 5 });
        cluster.update::<InvitationIs>().secret
    });
    cluster.succeeds(&olga, &MakeResetLink { account: ann.account });
    let secret = cluster.update::<ResetLink>().secret;
    cluster.delete_own(&ann, false);
    for secret in invitations {
        assert!(cluster.submit(&bob, &UseInvitation { secret }).contains("no longer valid"));
    }
    let reset = ResetPassword { secret, password: Secret::new(PASSWORDS[0]), device: "x".into() };
    let session = cluster.connect(2);
    assert!(cluster.submit(&session, &reset).ends_with("an account that was deleted."));
}

#[test]
fn private_room_passes_to_its_first_moderator_then_to_its_first_member() {
    let (mut cluster, olga) = Cluster::new();
    let [ann, muted, bob, cid, dan] = ["ann", "muted", "bob", "cid", "dan"].map(|nick| {
        let user = cluster.guest(1, nick);
        cluster.join(&user);
        user
    });
    let private = SetRoom { room: tea(), door: Some(Door::Invited), listing: None, writers: None };
    cluster.succeeds(&ann, &private);
    let whom = UserRef::Account(muted.account);
    cluster.succeeds(&ann, &SetReadOnly { room: tea(), whom, to: Switch::On });
    cluster.promote(&ann, "cid");
    cluster.send(&bob, &Target::Room("tea".into()), "secret");

    cluster.succeeds(&olga, &DeleteAccount::new(ann.account, false));
    assert_eq!(cluster.converged().founder(tea()), Some(cid.account));
    cluster.delete_own(&cid, false);
    cluster.promote(&bob, "dan");
    let state = cluster.converged();
    let ranks = [&ann, &bob, &cid, &dan].map(|user| state.rank(tea(), user.account));
    assert_eq!(ranks, [Rank::Member, Rank::Founder, Rank::Member, Rank::Op]);
    assert_eq!(cluster.history(&olga, &Target::Room("tea".into())), "page ");
    cluster.request(&bob, |request, _| {
        Close { request, room: "tea".into(), mode: CloseMode::Leave }.into()
    });
    assert_eq!(cluster.converged().founder(tea()), Some(dan.account));
}

#[test]
fn room_given_to_a_concurrently_deleted_account_returns_to_its_founder() {
    let (mut cluster, _) = Cluster::new();
    let ann = cluster.guest(0, "ann");
    let bob = cluster.guest(2, "bob");
    [&ann, &bob].into_iter().for_each(|user| cluster.join(user));
    cluster.isolate_third();
    cluster.delete_own(&bob, false);
    cluster.succeeds(&ann, &TransferRoom { room: tea(), to: UserRef::Account(bob.account) });
    cluster.heal();
    assert_eq!(cluster.converged().founder(tea()), Some(ann.account));
}

#[test]
fn namesake_does_not_inherit_an_empty_room() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    cluster.join(&ann);
    cluster.delete_own(&ann, false);
    let namesake = cluster.guest(1, "ann");
    cluster.join(&namesake);
    assert_eq!(cluster.converged().rank(tea(), namesake.account), Rank::Member);
    cluster.succeeds(&olga, &Appoint { room: tea(), account: namesake.account, rank: Rank::Op });
}

#[test]
fn second_heir_has_held_the_room_only_since_the_first_was_deleted() {
    let (mut cluster, _) = Cluster::new();
    let [ann, bob, cid] = ["ann", "bob", "cid"].map(|nick| cluster.guest(1, nick));
    for user in [&ann, &bob, &cid] {
        cluster.join(user);
    }
    cluster.promote(&ann, "cid");
    cluster.delete_own(&ann, false);
    cluster.delete_own(&cid, false);

    let state = cluster.converged();
    assert_eq!(state.founder(tea()), Some(bob.account));
    assert_eq!(state.inherited_at(tea()), state.account_deletion(cid.account));
}

#[test]
fn direct_conversation_ends_with_its_last_message() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    let bob = cluster.guest(2, "bob");
    for user in [&olga, &bob] {
        cluster.send(&ann, &Target::Account(user.account), "hello");
        cluster.succeeds(user, &FollowAccount {});
    }
    cluster.send(&olga, &Target::Account(ann.account), "hi");
    cluster.delete_own(&ann, true);
    let state = cluster.converged();
    let [with_olga, with_bob] = [&olga, &bob].map(|user| RoomId::direct(ann.account, user.account));
    assert_eq!([with_olga, with_bob].map(|room| state.has_direct(room)), [true, false]);
    let gone = [&olga, &bob].map(|user| {
        let updates = updates_of::<ConversationsUpdate>(&cluster.take(user));
        updates.into_iter().flat_map(|update| update.gone).collect::<Vec<_>>()
    });
    assert_eq!(gone, [vec![], vec![with_bob]]);
}
