//! Commands about users, rooms and the account.

use chatty_core::chat::features::account::devices::{Device, DeviceList, RevokeDevice, Whose};
use chatty_core::chat::features::account::password::ChangePassword;
use chatty_core::chat::features::account::register::RegisterAccount;
use chatty_core::chat::features::account::reset::MakeResetLink;
use chatty_core::chat::features::account::settings::Settings;
use chatty_core::chat::features::admin::appoint::Appoint;
use chatty_core::chat::features::admin::census::{Kind as Account, Resident, Seen as Met};
use chatty_core::chat::features::admin::free_name::FreeName;
use chatty_core::chat::features::admin::suspend::{Suspend, Term};
use chatty_core::chat::features::invite::Invite;
use chatty_core::chat::features::moderation::admit::AdmitUser;
use chatty_core::chat::features::timeline::pins::{Pin, Place as Stands};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::id::DeviceId;

use super::*;
use crate::model::{AccountAction, RequestStatus};

mod confirm;
mod delete_account;

impl TestFrontEnd {
    /// Submits a command, and confirms it.
    fn confirms(&mut self, text: &str) {
        self.act(Action::SetDraft(text.into()));
        self.act(Action::SubmitConfirmed);
    }
}

fn begun() -> TestFrontEnd {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face
}

/// The text of the last entry.
fn answer(face: &TestFrontEnd) -> String {
    face.lines().pop().unwrap().0
}

#[test]
fn password_change_is_stepwise_and_never_shown() {
    let mut face = begun();
    face.types("/password");
    for typed in ["old horse", "short", "new horse", "new horse"] {
        assert_eq!(face.view.draft(), "/password ");
        assert_eq!(face.asked::<ChangePassword>(), []);
        face.types(&format!("/password {typed}"));
    }
    let (old, new) = (Secret::new("old horse"), Secret::new("new horse"));
    assert_eq!(face.asked::<ChangePassword>(), [ChangePassword { old, new }]);
    assert_eq!(answer(&face), "Password changed. Your other devices must log in again.");
    assert!(face.lines().iter().all(|(text, _)| !text.contains("horse")));
    assert_eq!((face.view.draft(), face.said.len()), ("", 0));
}

#[test]
fn mistyped_or_abandoned_password_change_does_nothing() {
    let mut face = begun();
    for typed in ["old horse", "new horse", "new hrose", "old horse"] {
        face.types(&format!("/password {typed}"));
    }
    face.types("/back");
    face.types("/password new horse");
    assert_eq!(face.asked::<ChangePassword>(), []);
    assert_eq!(answer(&face), "Enter a new password.");
}

#[test]
fn registering_counts_as_token_renewal() {
    let mut face = begun();
    let mut renewals = |typed| {
        face.types(typed);
        face.view.renewals()
    };
    let typed = ["/away", "/register ann correct horse", "/back"];
    assert_eq!(typed.map(&mut renewals), [0, 1, 1]);
}

#[test]
fn device_is_revoked_by_partial_name() {
    let mut face = begun();
    let device = |id: u128, name: &str, whose| Device {
        id: DeviceId::new(id),
        name: name.into(),
        since_ms: MS - 200_000_000,
        whose,
    };
    let devices = vec![device(1, "Desk", Whose::This), device(2, "old Laptop", Whose::Other)];
    face.item(Item::Fact(DeviceList { devices }.to_fact()));
    let list = "You are logged in on:\n  Desk, this device\n  old Laptop, for 2 days\nUse /logout DEVICE to log one out.";
    for typed in ["/devices", "/logout", "/logout d", "/logout phone"] {
        face.types(typed);
        assert_eq!(answer(&face), list, "{typed}");
    }
    face.types("/logout laptop");
    assert_eq!(face.asked::<RevokeDevice>(), [RevokeDevice { device: DeviceId::new(2) }]);
    assert_eq!(answer(&face), "Logged out old Laptop.");
}

#[test]
fn owner_unsuspends_and_releases_name() {
    let mut face = begun();
    face.types("/unsuspend cook");
    let suspend = Suspend { account: COOK, term: Term::Over, reason: String::new() };
    assert_eq!(face.asked::<Suspend>(), [suspend]);
    assert_eq!(answer(&face), "cook is no longer suspended.");
    face.confirms("/free cook");
    assert_eq!(face.asked::<FreeName>(), [FreeName { account: COOK }]);
    assert_eq!(answer(&face), "The name cook is available again.");
}

#[test]
fn owner_appoints_moderator_in_active_or_unjoined_room() {
    let mut face = begun();
    face.places = vec![place(6, "old", 0, 0)];
    face.types("/appoint cook");
    face.types("/appoint cook hold");
    assert_eq!(answer(&face), "there is no room hold");
    face.places.push(place(7, "Hold", 1, 0));
    face.types("/appoint cook hold");
    let op = |room| Appoint { room, account: COOK, rank: Rank::Op };
    assert_eq!(face.asked::<Appoint>(), [op(RoomId::public("deck")), op(RoomId::new(7))]);
}

fn place(room: u128, name: &str, members: u32, ops: u32) -> Place {
    Place { room: RoomId::new(room), name: name.into(), members, ops }
}

#[test]
fn owner_room_list_starts_with_unmoderated_rooms() {
    let mut face = begun();
    face.places = vec![place(1, "tea", 3, 1), place(2, "old", 0, 0), place(3, "Hold", 1, 0)];
    face.types("/people rooms");
    let told = "All rooms in the cluster:\n  Hold, 1 member, no moderator\n  old, no members\n  tea, 3 members\n/appoint NICK ROOM makes a member a moderator. /delete ROOM deletes a room.";
    assert_eq!(answer(&face), told);
}

#[test]
fn only_owner_deletes_unlisted_room() {
    let mut face = begun();
    face.confirms("/delete old");
    assert_eq!(answer(&face), "That conversation is not in your list. Open it first.");
    face.places = vec![place(2, "Old", 0, 0)];
    face.confirms("/delete old");
    assert_eq!(answer(&face), "no", "the request goes to the server, which refuses it");
}

#[test]
fn owner_appoints_inviter_and_transfers_cluster() {
    let mut face = begun();
    for (typed, rank, told) in [
        ("inviter", Rank::Op, "cook can now invite people with /link cluster."),
        ("member", Rank::Member, "cook can no longer invite people to the cluster."),
        ("owner", Rank::Founder, "cook now owns the cluster."),
    ] {
        face.confirms(&format!("/appoint cook as {typed}"));
        assert_eq!(answer(&face), told);
        let office = Appoint { room: RoomId::cluster(), account: COOK, rank };
        assert_eq!(face.asked::<Appoint>().pop(), Some(office));
    }
}

#[test]
fn link_invites_to_active_room_or_cluster_only() {
    let mut face = begun();
    face.types("/link 2");
    face.types("/link cluster 3");
    let links = face.asked::<Invite>().into_iter().map(|link| (link.room, link.people));
    let deck = RoomId::public("deck");
    assert_eq!(links.collect::<Vec<_>>(), [(Some(deck), 2), (None, 3)]);
}

#[test]
fn whois_shows_user() {
    let mut face = begun();
    face.types("/whois cook");
    assert_eq!(answer(&face), format!("cook, away\naccount {COOK}"));
}

#[test]
fn response_about_other_room_appears_where_typed() {
    let mut face = begun();
    face.types("/mute galley");
    let muted = "Muted galley on all your devices. Only mentions of your name notify you.";
    assert_eq!(answer(&face), muted);
    face.confirms("/delete galley");
    assert_eq!(answer(&face), "no");
}

#[test]
fn mute_lists_other_muted_rooms() {
    let mut face = begun();
    let settings = vec![Setting::Muted(RoomId::public("galley"))];
    face.item(Item::Fact(Settings { settings }.to_fact()));
    face.types("/mute");
    let muted = "Muted deck on all your devices. Only mentions of your name notify you.\nalso muted: galley";
    assert_eq!(answer(&face), muted);
    face.types("/unmute");
    assert_eq!(answer(&face), "Unmuted deck.\nstill muted: galley");
}

#[test]
fn ignored_users_are_listed_by_current_name() {
    let mut face = begun();
    face.types("/ignore");
    assert_eq!(answer(&face), "You haven't blocked anyone. Use /ignore NICK to block someone.");
    let settings = vec![Setting::Ignored(COOK), Setting::Ignored(MATE)];
    face.item(Item::Fact(Settings { settings }.to_fact()));
    face.names = vec![("chef", COOK)];
    face.types("/ignore");
    let list = format!("Blocked users: {MATE}, chef. Use /unignore NICK to unblock someone.");
    assert_eq!(answer(&face), list);
}

#[test]
fn ignored_users_message_is_not_pinned_but_can_be_unpinned() {
    let mut face = begun();
    let settings = vec![Setting::Ignored(COOK)];
    face.item(Item::Fact(Settings { settings }.to_fact()));
    let [seen, unseen] = [1, 2].map(|nth| Mid::at(MS, nth));
    face.hears(room("deck"), MATE, "soup", seen);
    face.hears(room("deck"), COOK, "spam", unseen);
    ["/pin", "/unpin spam"].into_iter().for_each(|line| face.types(line));
    let pin = |author, line, place| Pin { room: RoomId::public("deck"), author, line, place };
    let asked = [pin(MATE, seen, Stands::Up), pin(COOK, unseen, Stands::Down)];
    assert_eq!(face.asked::<Pin>(), asked);
}

#[test]
fn win_switches_by_number_and_name() {
    let mut face = begun();
    let mut front = |typed: &str| {
        face.types(typed);
        face.screen().active.unwrap().name
    };
    let typed = ["/win 2", "/win 1", "/buffer +1", "/buffer -1", "/win galley", "/win 3", "/win 0"];
    let names = ["galley", "deck", "galley", "deck", "galley", "galley", "galley"];
    assert_eq!(typed.map(&mut front), names);
    assert_eq!(answer(&face), "0 is not in your conversation list.");
}

#[test]
fn clear_keeps_messages() {
    let mut face = begun();
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.types("/joni");
    face.types("/help");
    face.types("/clear");
    assert_eq!(face.lines(), [("soup".into(), DeliveryState::Replicated)]);
}

#[test]
fn invite_admits_to_named_room() {
    let mut face = begun();
    face.types("/invite cook #galley");
    face.types("/invite cook #hold");
    let (room, whom) = (RoomId::public("galley"), UserRef::Nick("cook".into()));
    assert_eq!(face.asked::<AdmitUser>(), [AdmitUser { room, whom }]);
    assert_eq!(answer(&face), "hold is not in your conversation list.");
}

#[test]
fn making_room_public_warns_about_history() {
    let mut face = begun();
    face.confirms("/room open");
    assert!(
        answer(&face)
            .starts_with("Everyone can now read this room, including its earlier messages")
    );
    let lines = face.lines().len();
    face.types("/room hidden");
    assert_eq!(face.lines().len(), lines);
}

#[test]
fn login_to_other_account_clears_previous_state() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.mine = ConversationsUpdate {
        conversations: vec![told("galley", 0, 0)],
        ..ConversationsUpdate::default()
    };
    face.me = COOK;
    face.types("/login cook correct horse");
    assert_eq!(face.list(), [("galley".to_owned(), 0, 0)]);
}

#[test]
fn input_during_login_is_not_sent_by_other_account() {
    let unsaid = "What you typed while logging in was not sent: hello";
    for (me, said, line) in
        [(ME, 1, ("hello", DeliveryState::Sending)), (COOK, 0, (unsaid, DeliveryState::Replicated))]
    {
        let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
        face.me = me;
        for typed in ["/login cook correct horse", "hello"] {
            // No response is processed in between.
            face.view.handle(face.now(), Input::Action(Action::SetDraft(typed.into())));
            face.view.handle(face.now(), Input::Action(Action::Submit));
        }
        face.work();
        assert_eq!((face.said.len(), face.lines()), (said, vec![(line.0.into(), line.1)]));
    }
}

#[test]
fn input_during_login_is_not_sent_elsewhere_after_leaving() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    let typed = ["/login cook correct horse", "hello"];
    let acts = typed.into_iter().flat_map(|typed| [Action::SetDraft(typed.into()), Action::Submit]);
    for act in acts.chain([Action::Leave(room("deck"))]) {
        face.view.handle(face.now(), Input::Action(act));
    }
    face.work();
    let unsaid = "What you typed while logging in was not sent: hello";
    assert_eq!(
        (face.said.len(), face.lines()),
        (0, vec![(unsaid.into(), DeliveryState::Replicated)])
    );
}

#[test]
fn account_action_result_appears_in_no_conversation() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    face.act(Action::SetDraft("half a sentence".into()));
    let before = face.lines();
    face.act(Action::Account(AccountAction::Register("ann".into(), Secret::new("correct horse"))));
    assert_eq!(face.view.account().status, RequestStatus::Done);
    assert_eq!((face.lines(), face.view.draft()), (before, "half a sentence"));
}

#[test]
fn account_failure_is_cleared_by_next_action() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    face.types("soup?");
    face.act(Action::Account(AccountAction::LogIn("ann".into(), Secret::new("correct horse"))));
    assert!(matches!(face.view.account().status, RequestStatus::Failed(_)), "a line is on its way");
    face.act(Action::Account(AccountAction::LoadUsers));
    assert_eq!(face.view.account().status, RequestStatus::Idle);
}

#[test]
fn user_list_arrives_in_chunks_and_replaces_previous() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    let resident = |account: &AccountId| Resident {
        account: *account,
        nick: "x".into(),
        kind: Account::Guest,
        seen: Met::Now,
        rooms: 1,
        rank: Rank::Member,
        suspended: None,
    };
    for piece in [&[ME, COOK][..], &[MATE], &[ME], &[MATE]] {
        let (people, rooms) = (piece.iter().map(resident).collect(), vec![]);
        face.item(Item::Fact(CensusPage { people, rooms }.to_fact()));
    }
    let known: Vec<_> = face.view.account().users.iter().map(|one| one.account).collect();
    assert_eq!(known, [ME, MATE]);
}

#[test]
fn early_note_is_shown_once_a_conversation_opens() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    face.view.active = None;
    face.view.show_in_active(EntryKind::Info, "You are now known as ann~1.".into());
    face.act(Action::Open(room("lobby")));
    assert_eq!(face.lines(), [("You are now known as ann~1.".into(), DeliveryState::Replicated)]);
}

#[test]
fn nick_command_reports_resulting_name() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/nick ann");
    face.types("/nick cook");
    let told =
        ["You are now known as ann.", "The name cook is taken. You are now known as cook~2."];
    assert_eq!(face.lines(), told.map(|text| (text.into(), DeliveryState::Replicated)));
}

#[test]
fn kicking_unknown_user_shows_error() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/kick cid");
    assert_eq!(face.lines().pop().map(|(text, _)| text), Some("no".to_owned()));
}

#[test]
fn the_owner_asks_for_a_reset_link_by_name() {
    let mut face = begun();
    face.types("/reset-password cook");
    assert_eq!(face.asked::<MakeResetLink>(), [MakeResetLink { account: COOK }]);
    assert!(answer(&face).starts_with("Send one of these links to cook privately."));
}

#[test]
fn trailing_spaces_are_part_of_a_typed_password_and_a_line_break_is_not() {
    let mut face = begun();
    face.types("/register ann correct horse \n");
    assert_eq!(face.asked::<RegisterAccount>()[0].password, Secret::new("correct horse "));
    for typed in ["old horse ", "new horse  ", "new horse  "] {
        face.types(&format!("/password {typed}"));
    }
    let (old, new) = (Secret::new("old horse "), Secret::new("new horse  "));
    assert_eq!(face.asked::<ChangePassword>(), [ChangePassword { old, new }]);
    let login = crate::commands::grammar::ParsedInput::Login(
        "ann".into(),
        Some(Secret::new("new horse  ")),
    );
    assert_eq!(crate::commands::grammar::parse("/login ann new horse  "), login);
}
