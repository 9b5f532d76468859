//! Attachments on one server: limits, tickets and captions. The simulator covers several servers.

use std::sync::Arc;

use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::devices::RevokeDevice;
use crate::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use crate::chat::features::account::tests::accounts::{
    PASSWORD, attach_logged_in, devices, log_in, register,
};
use crate::chat::features::admin::cluster_settings::SetClusterSetting;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::admin::tests::owner::{DAY_MS, owned, submit};
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::timeline::annotations::{DeleteMessage, EditMessage};
use crate::chat::features::timeline::file_list::{FILES_PER_PAGE, FileList, ListFiles};
use crate::chat::features::timeline::files::{CheckUpload, FileTickets, GetFileTickets, SendFile};
use crate::chat::features::timeline::read_messages::SELECTED_MAX;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Close, Feature, FeatureUpdate as _, History, Keep, Kick};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::kit::{self, later, with};
use crate::store::files::{FileLookup, look_up};
use crate::types::event::{Identity, Retention, TEXT_BYTES_MAX};
use crate::types::file::{Attachment, FileState, PieceHashes};
use crate::types::file_ticket::FileTicket;
use crate::types::id::{AccountId, Mid, RoomId, SessionId};
use crate::wire::session::{CloseMode, Item, Level, Line, Mode, Send, Target};
use crate::wire::transfer::RefusalCode;

type User = (SessionId, AccountId);

const FORBIDDEN: Result<(), RefusalCode> = Err(RefusalCode::Forbidden);

fn file(size: u64) -> Attachment {
    Attachment::new("deck.jpg", size, b"", &PieceHashes::of(b""))
}

fn tea() -> RoomId {
    RoomId::public("tea")
}

/// Ann owns the cluster and founded the room `tea`, which bob has joined.
struct Setup {
    world: World,
    ann: User,
    bob: User,
}

impl Setup {
    fn new() -> Self {
        let (mut world, ann, bob) = owned();
        [ann, bob]
            .into_iter()
            .for_each(|(session, _)| drop(world.open(session, "tea", Mode::Join)));
        Self { world, ann, bob }
    }

    fn limits(&mut self) -> &mut Limits {
        &mut Arc::make_mut(&mut self.world.replica.node.config).limits
    }

    #[track_caller]
    fn succeeds(&mut self, by: User, request: &impl Feature) {
        assert_eq!(submit(&mut self.world, by.0, request), "done");
    }

    /// Sends a file's message with this ID. An error is the reason for its refusal.
    fn send_as(
        &mut self,
        by: User,
        to: Target,
        id: u64,
        text: String,
        file: Attachment,
    ) -> Result<Identity, String> {
        let request = self.world.request();
        let mid = Mid::at(WALL_MS, id.into());
        let send = Send { request, to, mid, text, level: Level::Stored };
        self.world.submit(by.0, SendFile::request(send, None, file));
        match &**self.world.take(by.0).iter().find(|item| item.request() == request).unwrap() {
            Item::Sent(sent) => Ok(Identity { room: sent.room, account: by.1, mid }),
            Item::Refused(refused) => Err(refused.reason.clone()),
            other => panic!("{other:?}"),
        }
    }

    fn send(&mut self, by: User, size: u64) -> Result<Identity, String> {
        let id = self.world.request().0;
        let file = file(size);
        self.send_as(by, room("tea"), id, file.text_with("at dawn"), file)
    }

    fn ticket(&mut self, session: SessionId, message: Identity) -> Option<FileTicket> {
        let request = self.world.request();
        let get = GetFileTickets::new(message.room, vec![message.into()]);
        self.world.submit(session, numbered_request(request.0, &get));
        let tickets = self.world.take(session).iter().find_map(|item| match &**item {
            Item::Fact(update) => FileTickets::read(update),
            _ => None,
        })?;
        FileTicket::open(&tickets.files[0].ticket, &self.world.replica.node.config.token_key)
    }

    fn transfer(&self, ticket: &FileTicket) -> Result<(), RefusalCode> {
        let Ok(FileLookup::Live(entry, _)) =
            look_up(self.world.disk.as_ref().unwrap(), &ticket.message)
        else {
            panic!("the message is gone")
        };
        let allowed = self.world.replica.authorize_transfer(self.world.now, ticket, Some(&entry));
        allowed.map_err(|refusal| refusal.code)
    }

    /// Bob's working ticket for a new file of ann's.
    fn bobs_ticket(&mut self) -> FileTicket {
        let message = self.send(self.ann, 5).unwrap();
        let ticket = self.ticket(self.bob.0, message).unwrap();
        assert_eq!(self.transfer(&ticket), Ok(()));
        ticket
    }

    fn make_private(&mut self) {
        let set = SetRoom { room: tea(), door: Some(Door::Invited), listing: None, writers: None };
        self.succeeds(self.ann, &set);
    }

    fn newest(&mut self) -> Line {
        let request = self.world.request();
        self.world.submit(
            self.ann.0,
            History { request, of: room("tea"), before: None, limit: 1 }.into(),
        );
        let page = self.world.take(self.ann.0).into_iter().find_map(|item| match &*item {
            Item::Page(page) => page.lines.last().cloned(),
            _ => None,
        });
        page.unwrap()
    }
}

#[test]
fn each_limit_refuses_early_and_when_sending_and_says_what_to_do() {
    type Restrict = fn(&mut Setup);
    let cases: [(Restrict, &str); 4] = [
        (|it| it.limits().file_bytes = 2000, "the limit is 2 kB; "),
        (|it| it.limits().account_file_bytes = 3000, "your account has 2 kB of 3 kB left; delete"),
        (|it| it.limits().cluster_file_bytes = 4000, "the cluster has 2 kB of 4 kB left; "),
        (|it| it.world.replica.set_file_space(2000), "this server's disk is nearly full; "),
    ];
    for (restrict, expected) in cases {
        let mut setup = Setup::new();
        [setup.ann, setup.bob].into_iter().for_each(|by| _ = setup.send(by, 1000).unwrap());
        restrict(&mut setup);
        let reason = setup.send(setup.bob, 2001).unwrap_err();
        assert!(reason.starts_with(&format!("the file is 2 kB, but {expected}")), "{reason}");
        let early = submit(&mut setup.world, setup.bob.0, &CheckUpload::new(2001));
        assert!(early.ends_with(&reason), "{early}");
        setup.succeeds(setup.bob, &CheckUpload::new(2000));
        setup.send(setup.bob, 2000).unwrap();
    }
}

#[test]
fn zero_limit_refuses_even_an_empty_file() {
    let mut setup = Setup::new();
    setup.limits().file_bytes = 0;
    assert!(setup.send(setup.bob, 0).unwrap_err().contains("turned off attachments"));
}

#[test]
fn usage_counts_a_resent_file_once_survives_a_restart_and_ends_with_deletion() {
    let mut setup = Setup::new();
    setup.limits().account_file_bytes = 1000;
    let [message, again] = [(); 2].map(|()| {
        setup.send_as(setup.bob, room("tea"), 999, file(1000).text_with(""), file(1000)).unwrap()
    });
    assert_eq!(message, again);
    let disk = setup.world.disk.as_ref().unwrap();
    let restarted = World::new(kit::config(1, 1), &disk.load(), 1);
    assert_eq!(restarted.replica.files().used_bytes(Some(setup.bob.1)), 1000);
    assert!(setup.send(setup.bob, 1).is_err());
    setup.succeeds(setup.ann, &DeleteMessage::new(message));
    assert_eq!(setup.world.replica.take_removed_files(), [message]);
    setup.send(setup.bob, 1000).unwrap();
}

#[test]
fn false_label_and_unsafe_name_are_refused() {
    let mut setup = Setup::new();
    let hostile = with!(file(1), name = "../x".into());
    for (text, file, expected) in [
        (file(2).text_with(""), file(1), "the text must start with the file's label"),
        (hostile.text_with(""), hostile, "the file's name contains a path"),
    ] {
        let reason = setup.send_as(setup.bob, room("tea"), 999, text, file).unwrap_err();
        assert!(reason.starts_with(expected), "{reason}");
    }
}

#[test]
fn kick_and_ban_end_a_ticket_in_public_and_private_rooms() {
    for (is_private, is_ban) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut setup = Setup::new();
        if is_private {
            setup.make_private();
        }
        let ticket = setup.bobs_ticket();
        if is_ban {
            let action = BanAction::Banned { for_ms: 0, reason: String::new() };
            setup.succeeds(
                setup.ann,
                &Ban { room: tea(), whom: UserRef::Account(setup.bob.1), sentence: action },
            );
        } else {
            let request = setup.world.request();
            let room = "tea".into();
            let nick = "bob".into();
            setup
                .world
                .submit(setup.ann.0, Kick { request, room, nick, reason: String::new() }.into());
        }
        assert_eq!(setup.transfer(&ticket), FORBIDDEN);
        assert_eq!(setup.ticket(setup.bob.0, ticket.message), None);
    }
}

#[test]
fn leaving_ends_a_ticket_only_once_the_room_is_private() {
    let mut setup = Setup::new();
    let ticket = setup.bobs_ticket();
    let request = setup.world.request();
    setup
        .world
        .submit(setup.bob.0, Close { request, room: "tea".into(), mode: CloseMode::Leave }.into());
    assert_eq!(setup.transfer(&ticket), Ok(()));
    setup.make_private();
    assert_eq!(setup.transfer(&ticket), FORBIDDEN);
}

#[test]
fn suspension_and_account_deletion_end_a_ticket() {
    let mut setup = Setup::new();
    let ticket = setup.bobs_ticket();
    let suspend = Suspend { account: setup.bob.1, term: Term::ForGood, reason: String::new() };
    setup.succeeds(setup.ann, &suspend);
    assert_eq!(setup.transfer(&ticket), FORBIDDEN);

    let mut setup = Setup::new();
    let ticket = setup.bobs_ticket();
    setup.succeeds(setup.ann, &DeleteAccount::new(setup.bob.1, false));
    assert_eq!(setup.transfer(&ticket), FORBIDDEN);
}

#[test]
fn ticket_ends_with_the_login_that_asked_for_it() {
    let mut setup = Setup::new();
    let as_guest = setup.bobs_ticket();
    setup.world.exchange(setup.bob.0, register("bob"));
    assert_eq!(setup.transfer(&as_guest), FORBIDDEN);
    let phone = log_in(&mut setup.world, 2, "bob", PASSWORD).unwrap();
    attach_logged_in(&mut setup.world, &phone);
    let tickets = [setup.bob.0, phone.0].map(|it| setup.ticket(it, as_guest.message).unwrap());
    assert_eq!(tickets.map(|it| setup.transfer(&it)), [Ok(()); 2]);
    let devices = devices(&mut setup.world, setup.bob.0);
    let device = devices.iter().find(|device| device.name == "phone").unwrap().id;
    setup.succeeds(setup.bob, &RevokeDevice { device });
    assert_eq!(tickets.map(|it| setup.transfer(&it)), [Ok(()), FORBIDDEN]);
}

#[test]
fn ticket_lasts_between_half_a_day_and_a_day() {
    let mut setup = Setup::new();
    let ticket = setup.bobs_ticket();
    for expected in [Ok(()), Err(RefusalCode::Expired)] {
        setup.world.now = later(setup.world.now, std::time::Duration::from_millis(DAY_MS / 2));
        assert_eq!(setup.transfer(&ticket), expected);
    }
}

#[test]
fn only_its_two_users_get_tickets_for_a_direct_message() {
    let mut setup = Setup::new();
    let (session, welcome) = setup.world.guest("cid");
    let to = account(welcome.account);
    let message = setup.send_as(setup.bob, to, 999, file(1).text_with(""), file(1)).unwrap();
    for user in [setup.bob.0, session] {
        let ticket = setup.ticket(user, message).unwrap();
        assert_eq!(setup.transfer(&ticket), Ok(()));
    }
    assert_eq!(setup.ticket(setup.ann.0, message), None, "not even the owner");
}

#[test]
fn too_many_tickets_at_once_are_refused() {
    let mut setup = Setup::new();
    let message = setup.send(setup.ann, 1).unwrap();
    let get = |count| GetFileTickets::new(tea(), vec![message.into(); count]);
    setup.succeeds(setup.bob, &get(SELECTED_MAX));
    assert!(submit(&mut setup.world, setup.bob.0, &get(SELECTED_MAX + 1)).contains("at most"));
}

#[test]
fn sole_server_calls_a_whole_file_replicated() {
    let mut setup = Setup::new();
    let message = setup.send(setup.ann, 1).unwrap();
    for (is_whole, expected) in
        [(true, (FileState::Replicated, 1)), (false, (FileState::Incomplete, 0))]
    {
        setup.world.replica.set_file_whole(&message, is_whole);
        assert_eq!(setup.world.replica.file_state(setup.world.now, &message), Some(expected));
    }
}

#[test]
fn edit_changes_or_removes_only_the_caption() {
    let mut setup = Setup::new();
    let message = setup.send(setup.bob, 5).unwrap();
    for caption in ["at dusk", "", &file(5).text_with("twice")] {
        setup.succeeds(setup.bob, &EditMessage::new(message, caption.into()));
        let event = setup.newest().event;
        assert_eq!(event.text(), Some(file(5).text_with(caption).as_str()));
        assert_eq!(event.details().file.as_deref(), Some(&file(5)));
        assert_eq!(event.details().annotations.unwrap().edit.unwrap().text, caption);
    }
    let too_long = EditMessage::new(message, "x".repeat(TEXT_BYTES_MAX));
    assert!(submit(&mut setup.world, setup.bob.0, &too_long).contains("the limit is"));

    setup.world.send_message(setup.bob.0, room("tea"), 999, "no file");
    let plain = setup.newest().identity().unwrap();
    let empty = submit(&mut setup.world, setup.bob.0, &EditMessage::new(plain, String::new()));
    assert!(empty.ends_with("the text is empty"), "{empty}");
}

#[test]
fn files_in_a_private_room_that_the_user_left_have_a_quota_of_their_own() {
    let mut setup = Setup::new();
    setup.limits().account_file_bytes = 1000;
    setup.succeeds(
        setup.ann,
        &SetRoom { room: tea(), door: Some(Door::Invited), listing: None, writers: None },
    );
    setup.send(setup.bob, 1000).unwrap();
    assert!(submit(&mut setup.world, setup.bob.0, &CheckUpload::new(1)).contains("delete some"));
    let request = setup.world.request();
    setup
        .world
        .submit(setup.bob.0, Close { request, room: "tea".into(), mode: CloseMode::Leave }.into());
    setup.succeeds(setup.bob, &CheckUpload::new(1000));
    setup.limits().account_file_bytes = 500;
    assert!(
        submit(&mut setup.world, setup.bob.0, &CheckUpload::new(1))
            .contains("ask their moderators")
    );
}

#[test]
fn one_account_gets_a_fifth_of_the_number_of_files() {
    let mut setup = Setup::new();
    let limit =
        |files: &str| SetClusterSetting::new("limits.files".into(), Some(files.into()), false);
    setup.succeeds(setup.ann, &limit("10"));
    (0..2).for_each(|_| _ = setup.send(setup.bob, 1).unwrap());
    assert!(
        setup.send(setup.bob, 1).unwrap_err().contains("your account has reached the limit of 2")
    );
    setup.send(setup.ann, 1).unwrap();
    setup.succeeds(setup.ann, &limit("3"));
    assert!(setup.send(setup.ann, 1).unwrap_err().contains("reached the limit of"));
    setup.succeeds(setup.ann, &limit("15"));
    setup.send(setup.bob, 1).unwrap();
}

#[test]
fn files_are_listed_newest_first_without_deleted_blocked_or_expired_ones() {
    let mut it = Setup::new();
    let list = |it: &mut Setup, before| {
        let request = it.world.request();
        it.world.submit(it.bob.0, numbered_request(request.0, &ListFiles::new(tea(), before)));
        let read =
            |item: &Item| if let Item::Fact(update) = item { FileList::read(update) } else { None };
        it.world.take(it.bob.0).iter().find_map(|item| read(item)).unwrap()
    };
    let own = it.send(it.bob, 1).unwrap().into();
    let mut others: Vec<_> = (0..=FILES_PER_PAGE).map(|_| it.send(it.ann, 1).unwrap()).collect();
    it.send_as(it.ann, room("other"), 900, file(1).text_with(""), file(1)).unwrap();
    it.succeeds(it.ann, &DeleteMessage::new(others.remove(3)));
    let first = list(&mut it, None);
    assert_eq!(first.messages, others.into_iter().rev().map(Into::into).collect::<Vec<_>>());
    let second = list(&mut it, first.next);
    assert_eq!((second.messages, second.next), (vec![own], None));
    it.succeeds(it.bob, &ChangeSetting { what: Setting::Ignored(it.ann.1), to: Switch::On });
    assert_eq!(list(&mut it, None).messages, [own]);
    let request = it.world.request();
    let keep = Retention { age_ms: 3_600_000, messages: 0 };
    it.world.submit(it.ann.0, Keep { request, room: "tea".into(), keep }.into());
    it.world.pass_ms(2 * keep.age_ms);
    assert_eq!(list(&mut it, None).messages, []);
}
