//! Listing and revoking invitations, links that stay ended, link previews, and the chat's name.

use chatty_protocol::features::admin::chat_name::ChatInfoFields;

use super::invitations::invite;
use super::newcomers::attach_where_guests_are_refused;
use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::admin::chat_name::{ChatInfo, GetChatInfo, SetChatName};
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::admin::tests::owner::{DAY_MS, once, owned, pass, submit};
use crate::chat::features::invite::{
    CreatedInvitation, InvitationInfo, InvitationIs, InvitationList, Invite, LinkPreview,
    ListInvitations, RevokeInvitations, UseInvitation,
};
use crate::chat::features::moderation::admit::AdmitUser;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::moderation::transfer::TransferRoom;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::timeline::conversations::FollowAccount;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Close, Feature, FeatureUpdate, Kick, Role};
use crate::chat::sessions::delivery::tests::follow::with_disk_of;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::kit::{Disk, with};
use crate::store::LoadedState;
use crate::types::event::Rank;
use crate::types::id::{AccountId, LinkId, RoomId, ServerName, SessionId};
use crate::types::secret::Secret;
use crate::types::secret_link::{LinkPurpose, link};
use crate::wire::frame::Frame;
use crate::wire::session::{CloseMode, Item, Mode, Request};

const REVOKED: &str = "Forbidden: this invitation was revoked; ask for a new one";

fn tea() -> RoomId {
    RoomId::public("tea")
}

/// ann owns the cluster. cid founded the room `tea`, and bob moderates it. bob can also invite people to the chat.
struct Setup {
    world: World,
    ann: SessionId,
    bob: SessionId,
    cid: SessionId,
    ann_account: AccountId,
    bob_account: AccountId,
}

impl Setup {
    fn new() -> Self {
        let (mut world, (ann, ann_account), (bob, bob_account)) = owned();
        let cid = world.guest("cid").0;
        [cid, bob].into_iter().for_each(|id| drop(world.open(id, "tea", Mode::Join)));
        let mut setup = Self { world, ann, bob, cid, ann_account, bob_account };
        setup.set_room_role(Rank::Op);
        setup.set_chat_role(Rank::Op);
        setup
    }

    #[track_caller]
    fn succeeds(&mut self, id: SessionId, request: &impl Feature) {
        assert_eq!(submit(&mut self.world, id, request), "done");
    }

    #[track_caller]
    fn sends(&mut self, id: SessionId, request: impl Into<Request>) {
        self.world.submit(id, request.into());
        assert_eq!(refused(&self.world.take(id)), []);
    }

    fn set_room_role(&mut self, rank: Rank) {
        let request = self.world.request();
        self.sends(self.cid, Role { request, room: "tea".into(), nick: "bob".into(), rank });
    }

    fn set_chat_role(&mut self, rank: Rank) {
        let appoint = Appoint { room: RoomId::cluster(), account: self.bob_account, rank };
        self.succeeds(self.ann, &appoint);
    }

    fn suspend(&mut self, term: Term) {
        let suspend = Suspend { account: self.bob_account, term, reason: String::new() };
        self.succeeds(self.ann, &suspend);
    }

    fn set_visibility(&mut self, join_policy: Door) {
        let set = SetRoom { room: tea(), door: Some(join_policy), listing: None, writers: None };
        self.succeeds(self.cid, &set);
    }

    fn kick_bob(&mut self) {
        let request = self.world.request();
        let room = "tea".into();
        let nick = "bob".into();
        self.sends(self.cid, Kick { request, room, nick, reason: String::new() });
    }

    fn ban_bob(&mut self, action: BanAction) {
        let ban = Ban { room: tea(), whom: UserRef::Account(self.bob_account), sentence: action };
        self.succeeds(self.cid, &ban);
    }

    fn leave(&mut self, id: SessionId) {
        let request = self.world.request();
        self.sends(id, Close { request, room: "tea".into(), mode: CloseMode::Leave });
    }

    fn join(&mut self, id: SessionId) {
        assert_eq!(refused(&self.world.open(id, "tea", Mode::Join)), []);
    }

    fn list(&mut self, id: SessionId) -> Vec<InvitationInfo> {
        let pieces: Vec<InvitationList> = updates_of(&mut self.world, id, &ListInvitations {});
        assert!(pieces[0].is_first);
        pieces.into_iter().flat_map(|piece| piece.invitations).collect()
    }

    fn described(&mut self, id: SessionId) -> Vec<String> {
        self.list(id).iter().map(ToString::to_string).collect()
    }

    fn preview(&self, secret: &Secret) -> LinkPreview {
        self.world.replica.preview_link(self.world.now, secret)
    }

    /// Whether a new user gets in by the link.
    fn admits(&mut self, secret: &Secret) -> bool {
        let user = self.world.guest("eve").0;
        let answer = submit(&mut self.world, user, &UseInvitation { secret: secret.clone() });
        answer == "done" || answer.starts_with("open ")
    }
}

fn received<T: FeatureUpdate>(world: &mut World, id: SessionId) -> Vec<T> {
    let read = |item: &Item| if let Item::Fact(update) = item { T::read(update) } else { None };
    world.take(id).iter().filter_map(|item| read(item)).collect()
}

fn updates_of<T: FeatureUpdate>(
    world: &mut World,
    id: SessionId,
    request: &impl Feature,
) -> Vec<T> {
    let number = world.request().0;
    world.submit(id, numbered_request(number, request));
    received(world, id)
}

#[test]
fn users_list_their_own_invitations_and_those_to_their_rooms_and_the_owner_lists_all() {
    let mut setup = Setup::new();
    let Setup { ann, bob, cid, .. } = setup;
    let dan = setup.world.guest("dan").0;
    setup.set_visibility(Door::Invited);
    invite(&mut setup.world, ann, None, 1);
    let of_bob = invite(&mut setup.world, bob, Some(tea()), 2);
    invite(&mut setup.world, cid, Some(tea()), 3);
    assert!(setup.admits(&of_bob));
    let to_tea = ["by cid to tea, 0 of 3 used, needs an account", "by bob to tea, 1 of 2 used"];
    assert_eq!([setup.described(bob), setup.described(cid)], [to_tea; 2]);
    assert_eq!(setup.list(dan), []);
    let all = [
        "by cid to a private room, 0 of 3 used, needs an account",
        "by bob to a private room, 1 of 2 used",
        "by ann, 0 of 1 used",
    ];
    assert_eq!(setup.described(ann), all);

    assert!(setup.admits(&of_bob));
    assert_eq!(setup.list(cid).len(), 1, "one is used up");
    setup.world.now.wall_ms += DAY_MS;
    assert_eq!(setup.list(ann), [], "the others have expired");
}

#[test]
fn a_revoked_invitation_admits_nobody_and_stays_revoked_after_a_restart() {
    let mut setup = Setup::new();
    let Setup { ann, bob, .. } = setup;
    let [other, by_link, by_id] = [(); 3].map(|()| invite(&mut setup.world, bob, Some(tea()), 5));
    let id = setup.list(bob)[0].id;
    setup.succeeds(bob, &RevokeInvitations::Id(id));
    setup.succeeds(bob, &RevokeInvitations::Id(id));
    setup.succeeds(bob, &RevokeInvitations::Link(by_link.clone()));
    assert_eq!(setup.list(bob).len(), 1);
    assert_eq!(submit(&mut setup.world, ann, &UseInvitation { secret: by_id.clone() }), REVOKED);
    let mut restarted = with_disk_of(1, &setup.world);
    let answers = [by_id, by_link, other]
        .map(|link| attach_where_guests_are_refused(&mut restarted, "eve", Some(&link)));
    assert_eq!(answers, [REVOKED, REVOKED, "welcome eve"]);
}

#[test]
fn a_user_cannot_revoke_an_invitation_that_is_not_in_their_list() {
    let mut setup = Setup::new();
    let Setup { ann, cid, .. } = setup;
    let secret = invite(&mut setup.world, ann, None, 5);
    let id = setup.list(ann)[0].id;
    let by_id = submit(&mut setup.world, cid, &RevokeInvitations::Id(id));
    assert!(by_id.starts_with(&format!("Unknown: There is no invitation {id} that")), "{by_id}");
    let by_link = submit(&mut setup.world, cid, &RevokeInvitations::Link(secret.clone()));
    assert!(by_link.starts_with("Forbidden: Only the invitation's creator"), "{by_link}");
    setup.succeeds(cid, &RevokeInvitations::All);
    assert!(setup.admits(&secret));
}

#[test]
fn revoking_all_empties_the_list_and_spares_later_invitations() {
    let mut setup = Setup::new();
    let Setup { ann, bob, cid, .. } = setup;
    let links = [(ann, None), (bob, None), (cid, Some(tea()))]
        .map(|(creator, room)| invite(&mut setup.world, creator, room, 5));
    assert_eq!(once(&mut setup.world, bob, 999, &RevokeInvitations::All), "done");
    assert_eq!(links.each_ref().map(|link| setup.admits(link)), [true, false, false]);

    let later = invite(&mut setup.world, bob, None, 5);
    assert_eq!(once(&mut setup.world, bob, 999, &RevokeInvitations::All), "done");
    assert!(setup.admits(&later), "a request that is repeated after a failover revokes no more");
    setup.succeeds(ann, &RevokeInvitations::All);
    assert_eq!([setup.admits(&links[0]), setup.admits(&later)], [false, false]);
}

#[test]
fn a_link_stays_ended_when_its_creator_regains_the_permission() {
    type Interruption = fn(&mut Setup);
    let to_chat: [(&str, Interruption); 4] = [
        ("demoted and promoted", |setup| {
            setup.set_chat_role(Rank::Member);
            setup.set_chat_role(Rank::Op);
        }),
        ("demoted and made owner", |setup| {
            setup.set_chat_role(Rank::Member);
            setup.set_chat_role(Rank::Founder);
        }),
        ("suspended and restored", |setup| {
            setup.suspend(Term::ForGood);
            setup.suspend(Term::Over);
        }),
        ("suspended for a time", |setup| {
            setup.suspend(Term::Until(setup.world.now.wall_ms + 500));
            setup.world.pass_ms(600);
        }),
    ];
    let to_room: [(&str, Interruption); 6] = [
        ("demoted and promoted in the room", |setup| {
            setup.set_room_role(Rank::Member);
            setup.set_room_role(Rank::Op);
        }),
        ("demoted and made founder", |setup| {
            setup.set_room_role(Rank::Member);
            let to = UserRef::Account(setup.bob_account);
            setup.succeeds(setup.cid, &TransferRoom { room: tea(), to });
        }),
        ("kicked and back", |setup| {
            setup.kick_bob();
            setup.join(setup.bob);
        }),
        ("kicked from a private room and added again", |setup| {
            setup.set_visibility(Door::Invited);
            setup.kick_bob();
            let whom = UserRef::Account(setup.bob_account);
            setup.succeeds(setup.cid, &AdmitUser { room: tea(), whom });
            setup.join(setup.bob);
        }),
        ("banned and unbanned", |setup| {
            setup.ban_bob(BanAction::Banned { for_ms: 0, reason: String::new() });
            setup.ban_bob(BanAction::Lifted);
            setup.join(setup.bob);
        }),
        ("left a private room and back", |setup| {
            setup.set_visibility(Door::Invited);
            setup.leave(setup.bob);
            let whom = UserRef::Account(setup.bob_account);
            setup.succeeds(setup.cid, &AdmitUser { room: tea(), whom });
            setup.set_room_role(Rank::Op);
            setup.join(setup.bob);
        }),
    ];
    let cases = to_chat.map(|case| (None, case)).into_iter();
    for (room, (name, interrupt)) in cases.chain(to_room.map(|case| (Some(tea()), case))) {
        let mut setup = Setup::new();
        let secret = invite(&mut setup.world, setup.bob, room, 5);
        assert!(setup.admits(&secret), "{name}");
        interrupt(&mut setup);
        assert!(!setup.admits(&secret), "{name}");
        assert_eq!(setup.list(setup.cid), [], "{name}");
        assert_eq!(setup.preview(&secret), LinkPreview::Revoked, "{name}");
    }
}

#[test]
fn a_link_stays_ended_when_the_cluster_comes_back_to_its_creator() {
    let mut setup = Setup::new();
    let Setup { ann, bob, ann_account: account, .. } = setup;
    let [of_ann, of_bob] = [ann, bob].map(|id| invite(&mut setup.world, id, None, 5));
    setup.set_chat_role(Rank::Founder);
    setup.succeeds(bob, &Appoint { room: RoomId::cluster(), account, rank: Rank::Founder });
    let new = invite(&mut setup.world, ann, None, 5);
    assert_eq!([of_ann, of_bob, new].map(|link| setup.admits(&link)), [false, true, true]);
}

#[test]
fn a_link_stays_ended_when_its_room_is_public_again() {
    let mut setup = Setup::new();
    let secret = invite(&mut setup.world, setup.ann, Some(tea()), 5);
    setup.set_visibility(Door::Invited);
    setup.set_visibility(Door::Open);
    assert!(!setup.admits(&secret), "the owner was outside the private room");
}

#[test]
fn a_link_survives_changes_that_leave_its_creator_authorized() {
    let mut setup = Setup::new();
    let Setup { ann, bob, cid, .. } = setup;
    let links = [ann, bob, cid].map(|id| invite(&mut setup.world, id, Some(tea()), 5));
    setup.join(ann);
    setup.leave(cid);
    setup.join(cid);
    setup.set_room_role(Rank::Op);
    setup.set_chat_role(Rank::Op);
    setup.suspend(Term::Over);
    assert_eq!(links.each_ref().map(|link| setup.admits(link)), [true; 3]);
    setup.set_visibility(Door::Invited);
    assert_eq!([setup.admits(&links[1]), setup.admits(&links[2])], [true; 2]);
}

#[test]
fn a_preview_shows_the_chat_and_the_creator_but_no_private_room() {
    let mut setup = Setup::new();
    setup.succeeds(setup.ann, &SetChatName { name: "The Ship".into() });
    let secret = invite(&mut setup.world, setup.cid, Some(tea()), 1);
    let valid = |room: Option<&str>| LinkPreview::Valid {
        chat: Some("The Ship".into()),
        creator: Some("cid".into()),
        room: room.map(Into::into),
        admits_newcomers: false,
    };
    assert_eq!(setup.preview(&secret), valid(Some("tea")));
    setup.set_visibility(Door::Invited);
    assert_eq!(setup.preview(&secret), valid(None));
    assert!(setup.admits(&secret), "a preview is not a use");
    assert_eq!(setup.preview(&secret), LinkPreview::UsedUp);
    assert_eq!(setup.preview(&Secret::of(&[7; 16])), LinkPreview::Unknown);

    assert_eq!(setup.preview(&pass(0)), LinkPreview::UsedUp);
    assert!(matches!(setup.preview(&pass(1)), LinkPreview::Valid { creator: None, .. }));
    setup.world.now.wall_ms += 2 * DAY_MS;
    let expired = [&secret, &pass(1)].map(|link| setup.preview(link));
    assert_eq!(expired, [LinkPreview::Expired, LinkPreview::Expired]);
}

#[test]
fn only_the_owner_names_the_chat_and_connected_users_are_notified() {
    let mut setup = Setup::new();
    let Setup { ann, bob, .. } = setup;
    let named = |name: &str| SetChatName { name: name.into() };
    let unnamed = ChatInfoFields { name: None, is_owner: false, can_invite: true }.build();
    assert_eq!(
        updates_of::<ChatInfo>(&mut setup.world, bob, &FollowAccount {}),
        std::slice::from_ref(&unnamed)
    );
    let refusal = submit(&mut setup.world, bob, &named("Mine"));
    assert_eq!(refusal, "Forbidden: only the owner and administrators can do that");
    for invalid in ["a".repeat(65).as_str(), "a\u{1b}[2J", "a\u{202e}b", "\u{2800}"] {
        let refusal = submit(&mut setup.world, ann, &named(invalid));
        assert!(refusal.starts_with("Invalid: The chat's name can"), "{refusal}");
    }

    setup.succeeds(ann, &named("  The \n Ship "));
    setup.world.pass_ms(1000);
    let ship = with!(unnamed, name = Some("The Ship".into()));
    assert_eq!(received(&mut setup.world, bob).pop(), Some(ship.clone()));
    setup.set_chat_role(Rank::Member);
    setup.world.pass_ms(1000);
    assert_eq!(received(&mut setup.world, bob).pop(), Some(with!(ship, can_invite = false)));

    setup.succeeds(ann, &named(""));
    let of_owner = ChatInfoFields { name: None, is_owner: true, can_invite: true }.build();
    assert_eq!(updates_of::<ChatInfo>(&mut setup.world, ann, &GetChatInfo {}), [of_owner]);
}

#[test]
fn links_use_the_first_https_address_even_if_only_its_own_server_is_configured_with_it() {
    let server_name = |n: u8| ServerName::new(format!("s{n}")).unwrap();
    let public = "https://chat.example.org";
    let local = "http://127.0.0.1:7400";
    let [mut first, mut second] = [(1, 2, local), (2, 1, public)].map(|(me, other, address)| {
        let mut world = world_as(me, Limits::default(), 2, &LoadedState::default());
        world.disk = Some(Disk::default());
        let known = |n| (server_name(n), (n == me).then(|| address.to_owned()));
        world.input(Input::WebAddresses(vec![known(1), known(2)]));
        world.link(other);
        world
    });
    assert_eq!(first.replica.web_address(), Some(local));
    for (_, frame) in std::mem::take(&mut second.sent) {
        if matches!(*frame, Frame::Words(_)) {
            first.input(Input::Frame(LinkId(2), Frame::clone(&frame)));
        }
    }
    let ann = first.guest("ann").0;
    first.open(ann, "tea", Mode::Join);
    let request = Invite { room: Some(tea()), until_ms: WALL_MS + DAY_MS, people: 1 };
    let created: CreatedInvitation = updates_of(&mut first, ann, &request).remove(0);
    let at = |address| link(address, LinkPurpose::Join, &created.secret);
    assert_eq!((&created.links, &created.local_link), (&vec![at(public)], &Some(at(local))));
}

#[test]
fn clients_and_servers_of_the_last_release_understand_a_created_invitation() {
    let old = InvitationIs { secret: Secret::of(b"tea"), links: vec![Secret::new("link")] };
    let read = CreatedInvitation::read(&old.to_raw()).unwrap();
    assert_eq!((&read.secret, &read.links, &read.info), (&old.secret, &old.links, &None));
    let new = with!(read, info = Some(InvitationInfo::default()));
    assert_eq!(InvitationIs::read(&new.to_raw()), Some(old));
}

#[test]
fn an_id_or_a_link_is_read_from_what_a_user_pastes() {
    let secret = Secret::of(&[7; 16]);
    let web = link("https://chat.example.org", LinkPurpose::Join, &secret);
    for pasted in [web.reveal(), secret.reveal()] {
        assert_eq!(pasted.parse(), Ok(RevokeInvitations::Link(secret.clone())));
    }
    let Ok(RevokeInvitations::Id(id)) = " 00C0FFEE0042 ".parse() else { panic!("not an ID") };
    assert_eq!(id.to_string(), "00c0ffee0042");
    let cut = &web.reveal()[..web.reveal().len() - 2];
    let owners = link("https://chat.example.org", LinkPurpose::Own, &pass(0));
    for invalid in ["", "00c0ffee004", "+0c0ffee0042", cut, owners.reveal()] {
        assert!(invalid.parse::<RevokeInvitations>().is_err(), "{invalid}");
    }
}
