//! Webhooks: who manages them, what they can do, and when they stop.

use chatty_protocol::features::account::settings::Switch;

use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::push::SubscribePush;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::admin::tests::owner::{once, owned, submit};
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::moderation::quiet::SetReadOnly;
use crate::chat::features::room::naming::{DeleteRoom, MakeRoom, RenameRoom};
use crate::chat::features::room::policy::{Door, SetRoom, Writers};
use crate::chat::features::room::webhooks::{
    CreateWebhook, CreatedWebhook, ListWebhooks, PostUrgentWebhook, PostWebhook, RetryIds,
    RevokeWebhook, WEBHOOKS_PER_ROOM_MAX, WebhookInfo, WebhookList,
};
use crate::chat::features::timeline::annotations::DeleteMessage;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Feature, FeatureUpdate, History, Kick, Role};
use crate::chat::sessions::delivery::tests::follow::with_disk_of;
use crate::chat::sessions::messages::webhook::WEBHOOK_BURST;
use crate::chat::sessions::request::rate_limit::URGENT_BURST;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::register::{Register, RegisterKey};
use crate::types::attention::RoomMention;
use crate::types::event::{Identity, Rank};
use crate::types::id::{AccountId, Mid, RequestId, RoomId, ServerName, SessionId};
use crate::types::push::{Authority, PushSettings, Subscription};
use crate::types::secret::Secret;
use crate::types::time::Key;
use crate::wire::session::{Item, Mode, Request, check_nick};

const POSTED: &str = "replicated on 1";
const PAUSED: &str = "Forbidden: this webhook is paused, because its creator was removed from the \
                      room, made read-only or suspended, or is an external member";

fn ops() -> RoomId {
    RoomId::public("ops")
}

pub(crate) fn set_origins(world: &mut World, origins: &[Option<&str>]) {
    let server = |(n, origin): (usize, &Option<&str>)| {
        (ServerName::new(format!("s{}", n + 1)).unwrap(), origin.map(str::to_owned))
    };
    world.input(Input::WebAddresses(origins.iter().enumerate().map(server).collect()));
}

pub(crate) fn update_of<T: FeatureUpdate>(
    world: &mut World,
    id: SessionId,
    mid: u64,
    request: &impl Feature,
) -> T {
    world.submit(id, numbered_request(mid, request));
    let items = world.take(id);
    let read = |item: &Item| if let Item::Fact(update) = item { T::read(update) } else { None };
    items.iter().find_map(|item| read(item)).unwrap_or_else(|| panic!("{items:?}"))
}

fn create(world: &mut World, id: SessionId, name: &str) -> CreatedWebhook {
    let mid = world.request().0;
    update_of(world, id, mid, &CreateWebhook::new(ops(), name.into()))
}

pub(crate) fn secret(created: &CreatedWebhook) -> Secret {
    Secret::new(created.urls[0].reveal().rsplit_once('/').unwrap().1)
}

fn post(world: &mut World, secret: &Secret, text: &str, retry: Option<RetryIds>) -> String {
    let sender = world.session();
    once(world, sender, 0, &PostWebhook::new(secret.clone(), text.into(), retry))
}

/// ann owns the cluster and founded `ops`. bob moderates it, and created the webhook `alerts`.
struct Setup {
    world: World,
    ann: SessionId,
    bob: SessionId,
    ann_account: AccountId,
    bob_account: AccountId,
    id: String,
    secret: Secret,
}

impl Setup {
    fn new() -> Self {
        let (mut world, (ann, ann_account), (bob, bob_account)) = owned();
        set_origins(&mut world, &[Some("https://chat.example")]);
        [ann, bob].into_iter().for_each(|id| drop(world.open(id, "ops", Mode::Join)));
        set_bobs_rank(&mut world, ann, Rank::Op);
        let created = create(&mut world, bob, "alerts");
        world.take(ann);
        let secret = secret(&created);
        let id = created.info.id;
        Self { world, ann, bob, ann_account, bob_account, id, secret }
    }

    #[track_caller]
    fn succeeds(&mut self, id: SessionId, request: &impl Feature) {
        assert_eq!(submit(&mut self.world, id, request), "done");
    }

    fn post(&mut self, text: &str) -> String {
        post(&mut self.world, &self.secret, text, None)
    }

    /// Posts, and returns the message that ann receives with the users that it mentions.
    fn post_and_receive(&mut self, retry: Option<RetryIds>) -> (Identity, Vec<AccountId>) {
        self.world.take(self.ann);
        assert_eq!(post(&mut self.world, &self.secret, "@ann @eve look", retry), POSTED);
        let items = self.world.take(self.ann);
        let Item::Event(shown) = &*items[0] else { panic!("{items:?}") };
        let event = &shown.line.event;
        (
            Identity { room: event.room, account: event.actor, mid: event.mid },
            event.trailing_fields().mentions,
        )
    }

    fn list(&mut self) -> Vec<WebhookInfo> {
        let mid = self.world.request().0;
        update_of::<WebhookList>(&mut self.world, self.ann, mid, &ListWebhooks::new(ops())).webhooks
    }

    fn ban_bob(&mut self, for_ms: u64) {
        let action = BanAction::Banned { for_ms, reason: String::new() };
        let whom = UserRef::Account(self.bob_account);
        self.succeeds(self.ann, &Ban { room: ops(), whom, sentence: action });
    }
}

fn set_bobs_rank(world: &mut World, ann: SessionId, rank: Rank) {
    let room = "ops".into();
    let nick = "bob".into();
    world.exchange(ann, |n| Role { request: RequestId(n), room, nick, rank }.into());
}

fn period_ids(period: u64) -> Option<RetryIds> {
    let id = |period: u64| Mid::at(WALL_MS - 10_000 + period, 7);
    Some(RetryIds::new([period - 1, period, period + 1].map(id)))
}

#[test]
fn a_webhook_posts_in_a_private_announcement_room_under_a_name_that_no_user_can_have() {
    let mut setup = Setup::new();
    let join_policy = Some(Door::Invited);
    let writers = Some(Writers::Ops);
    setup.succeeds(setup.ann, &SetRoom { room: ops(), door: join_policy, listing: None, writers });
    setup.succeeds(setup.ann, &RenameRoom { room: ops(), name: "oncall".into() });
    let secret = secret(&create(&mut setup.world, setup.bob, "ann"));
    assert_eq!(post(&mut setup.world, &secret, "down", None), POSTED);
    assert_eq!(setup.world.transcript(setup.ann), ["ann~hook: down"]);
    assert!(check_nick("ann~hook").is_err());
    assert_eq!(setup.world.replica.chat.state.members(ops()).count(), 2);
}

#[test]
fn its_urgent_messages_become_ordinary_ones_beyond_the_limit() {
    let Setup { mut world, secret, ann_account, .. } = Setup::new();
    let mut post = |text: &str| {
        let sender = world.session();
        let post = PostWebhook::new(secret.clone(), text.into(), None);
        let answer = once(&mut world, sender, 0, &PostUrgentWebhook::new(post));
        (answer, world.written.last().unwrap().details().attention)
    };
    assert_eq!(post("down").0, POSTED, "an alert without a recipient is posted");
    for n in 1..=URGENT_BURST {
        let (answer, attention) = post("@ann @here down");
        assert_eq!((answer.as_str(), attention.room_mention), (POSTED, Some(RoomMention::Here)));
        assert_eq!(attention.is_urgent_for(ann_account), n < URGENT_BURST);
    }
}

#[test]
fn its_messages_mention_members_and_moderators_can_delete_them() {
    let mut setup = Setup::new();
    setup.world.guest("eve");
    let (message, mentions) = setup.post_and_receive(period_ids(1));
    assert!(message.account.is_webhook());
    assert_eq!(mentions, [setup.ann_account]);
    setup.succeeds(setup.ann, &DeleteMessage::new(message));
    assert_eq!(post(&mut setup.world, &setup.secret, "again", period_ids(1)), "done");
    assert_eq!(setup.world.replica.chat.state.sum(ops()).messages, 0);
}

#[test]
fn a_push_has_the_webhooks_name() {
    let mut setup = Setup::new();
    let hosts: Vec<_> = Authority::parse("push.example").into_iter().collect();
    setup.world.replica.enable_push(PushSettings::new(vec![4, 2], hosts));
    let subscription = Subscription::new("https://push.example/1".into(), vec![4; 65], vec![0; 16]);
    setup.succeeds(setup.ann, &SubscribePush::new(subscription));
    setup.world.pass_ms(10);
    setup.post("@ann the site is down");
    setup.world.pass_ms(10_000);
    let push = setup.world.replica.poll_push().unwrap();
    assert_eq!((&*push.author, &*push.text), ("alerts (bot)", "@ann the site is down"));
}

#[test]
fn only_moderators_manage_webhooks_and_only_in_their_room() {
    let mut setup = Setup::new();
    let eve = setup.world.guest("eve").0;
    ["ops", "own"].into_iter().for_each(|room| drop(setup.world.open(eve, room, Mode::Join)));
    let revoke = |room| RevokeWebhook::new(room, setup.id.clone());
    let answers = [
        submit(&mut setup.world, eve, &CreateWebhook::new(ops(), String::new())),
        submit(&mut setup.world, eve, &ListWebhooks::new(ops())),
        submit(&mut setup.world, eve, &revoke(ops())),
    ];
    assert!(answers.iter().all(|answer| answer.starts_with("Forbidden")), "{answers:?}");
    let answer = submit(&mut setup.world, eve, &revoke(RoomId::public("own")));
    assert!(answer.starts_with("Unknown: this room has no webhook"), "{answer}");
    let own = ListWebhooks::new(RoomId::public("own"));
    assert_eq!(update_of::<WebhookList>(&mut setup.world, eve, 999, &own).webhooks, []);
    assert_eq!(setup.post("still up"), POSTED);
    let answer = submit(&mut setup.world, setup.ann, &CreateWebhook::new(ops(), "a b".into()));
    assert!(answer.starts_with("Invalid: a webhook's name"), "{answer}");
}

#[test]
fn the_secret_is_not_stored_and_opens_nothing_else() {
    let mut setup = Setup::new();
    let forms = [setup.secret.bytes().unwrap()[..16].to_vec(), setup.secret.reveal().into()];
    for entry in setup.world.disk.as_ref().unwrap().logs.values().flatten() {
        let body = &entry.event.body;
        assert!(!forms.iter().any(|form| body.windows(form.len()).any(|part| part == form)));
    }
    let sender = setup.world.session();
    let request = PostWebhook::new(setup.secret.clone(), "up".into(), None);
    assert_eq!(once(&mut setup.world, sender, 0, &request), POSTED);
    let history = |n| {
        Request::from(History { request: RequestId(n), of: room("ops"), before: None, limit: 5 })
    };
    let answer = setup.world.exchange(sender, history).concat();
    assert!(answer.contains("the first request must be an attach"), "{answer}");

    let mut mistyped = setup.secret.bytes().unwrap();
    mistyped[0] ^= 1;
    for wrong in [Secret::of(&mistyped), Secret::of(&[0; 20]), Secret::new("?"), Secret::new("")] {
        let answer = post(&mut setup.world, &wrong, "up", None);
        assert_eq!(answer, "Unknown: there is no such webhook; check the URL");
    }
}

#[test]
fn a_retried_creation_returns_the_same_url_and_does_not_undo_a_revocation() {
    let mut setup = Setup::new();
    let request = CreateWebhook::new(ops(), String::new());
    let created: CreatedWebhook = update_of(&mut setup.world, setup.bob, 500, &request);
    let names: Vec<String> = setup.list().into_iter().map(|info| info.name).collect();
    assert!(names.len() == 2 && names.contains(&"webhook".into()), "{names:?}");
    for _ in 0..2 {
        setup.succeeds(setup.ann, &RevokeWebhook::new(ops(), created.info.id.clone()));
        assert_eq!(
            update_of::<CreatedWebhook>(&mut setup.world, setup.bob, 500, &request),
            created
        );
    }
    let answer = post(&mut setup.world, &secret(&created), "up", None);
    assert_eq!(answer, "Forbidden: this webhook was revoked");
    assert_eq!(setup.list().len(), 1);
}

#[test]
fn it_ends_with_its_room_although_the_name_is_used_again() {
    let mut setup = Setup::new();
    setup.succeeds(setup.ann, &DeleteRoom { room: ops() });
    setup.world.pass_ms(60_000);
    submit(&mut setup.world, setup.ann, &MakeRoom { name: "ops".into() });
    assert!(setup.world.replica.chat.state.rooms().any(|(_, name)| name == "ops"));
    assert_eq!(setup.post("up"), "Unknown: this webhook's room was deleted");
}

#[test]
fn it_outlives_its_creators_role_and_account() {
    let mut setup = Setup::new();
    set_bobs_rank(&mut setup.world, setup.ann, Rank::Member);
    assert_eq!(setup.post("one"), POSTED);
    setup.succeeds(setup.ann, &DeleteAccount::new(setup.bob_account, true));
    assert_eq!(setup.post("two"), POSTED);
    assert!(setup.list()[0].creator.starts_with("deleted"));
}

#[test]
fn it_is_paused_while_its_creator_is_removed_even_if_they_delete_their_account() {
    let removals: [fn(&mut Setup); 4] = [
        |setup| setup.ban_bob(0),
        |setup| {
            let whom = UserRef::Account(setup.bob_account);
            setup.succeeds(setup.ann, &SetReadOnly { room: ops(), whom, to: Switch::On });
        },
        |setup| {
            let room = "ops".into();
            let nick = "bob".into();
            let reason = String::new();
            setup
                .world
                .exchange(setup.ann, |n| Kick { request: RequestId(n), room, nick, reason }.into());
        },
        |setup| {
            let account = setup.bob_account;
            let term = Term::ForGood;
            setup.succeeds(setup.ann, &Suspend { account, term, reason: String::new() });
        },
    ];
    for remove in removals {
        let mut setup = Setup::new();
        remove(&mut setup);
        assert_eq!((setup.post("spam").as_str(), setup.list()[0].is_paused), (PAUSED, true));
        setup.succeeds(setup.ann, &DeleteAccount::new(setup.bob_account, false));
        assert_eq!(setup.post("spam"), PAUSED);
    }
    let mut setup = Setup::new();
    setup.ban_bob(1000);
    setup.world.pass_ms(2000);
    setup.world.open(setup.bob, "ops", Mode::Join);
    assert_eq!((setup.post("back").as_str(), setup.list()[0].is_paused), (POSTED, false));
}

#[test]
fn a_retry_is_recognized_in_the_next_period_and_after_a_restart() {
    let Setup { mut world, ann, secret, .. } = Setup::new();
    for (period, text) in [(1, "first"), (1, "changed"), (2, "later"), (3, "too late")] {
        assert_eq!(post(&mut world, &secret, text, period_ids(period)), POSTED);
    }
    assert_eq!(world.transcript(ann), ["alerts~hook: first", "alerts~hook: too late"]);

    let mut restarted = with_disk_of(2, &world);
    for period in [3, 4] {
        assert_eq!(post(&mut restarted, &secret, "again", period_ids(period)), "done");
    }
    post(&mut restarted, &secret, "new", period_ids(5));
    assert_eq!(restarted.replica.chat.state.sum(ops()).messages, 3);
}

#[test]
fn a_derived_id_that_retention_has_passed_does_not_lose_the_message() {
    let mut setup = Setup::new();
    let cutoff = Register::Floor { ms: WALL_MS - 1, key: Key::MIN };
    setup.world.replica.chat.state.write_for_tests(RegisterKey::Floor(ops()), cutoff);
    assert!(setup.post_and_receive(period_ids(1)).0.mid.unix_ms() >= WALL_MS);
    let future = Mid::at(WALL_MS + 3_600_000, 1);
    let answer = post(&mut setup.world, &setup.secret, "up", Some(RetryIds::new([future; 3])));
    assert!(answer.starts_with("BadMid"), "{answer}");
}

#[test]
fn each_webhook_has_its_own_rate_limit() {
    let mut setup = Setup::new();
    let accepted = (0..2 * WEBHOOK_BURST).filter(|_| setup.post("flood") == POSTED).count();
    assert_eq!(accepted, WEBHOOK_BURST as usize + 1);
    assert!(setup.post("flood").starts_with("Busy for 1000 ms: this webhook is posting too many"));
    let other = secret(&create(&mut setup.world, setup.ann, "other"));
    assert_eq!(post(&mut setup.world, &other, "calm", None), POSTED);
    setup.world.pass_ms(1000);
    assert_eq!(setup.post("calm"), POSTED);
}

#[test]
fn a_full_room_takes_another_webhook_after_a_revocation() {
    let mut setup = Setup::new();
    let request = CreateWebhook::new(ops(), String::new());
    (1..WEBHOOKS_PER_ROOM_MAX).for_each(|_| setup.succeeds(setup.bob, &request));
    let answer = submit(&mut setup.world, setup.ann, &request);
    assert_eq!(answer, "Forbidden: this room has reached the limit of 50 webhooks; revoke one");
    setup.succeeds(setup.ann, &RevokeWebhook::new(ops(), setup.id.clone()));
    setup.succeeds(setup.ann, &request);
}

#[test]
fn the_url_has_the_public_name_or_else_each_servers_own() {
    let mut world = with_disk(Limits::default(), 1);
    let ann = world.guest("ann").0;
    world.open(ann, "ops", Mode::Join);
    let answer = submit(&mut world, ann, &CreateWebhook::new(ops(), String::new()));
    assert!(answer.starts_with("Forbidden: webhooks need a web address"), "{answer}");
    let mut urls = |origins: &[Option<&str>]| {
        set_origins(&mut world, origins);
        let created = create(&mut world, ann, "");
        let urls = created.urls.iter().map(|url| url.reveal().split_once("/hooks/").unwrap().0);
        (urls.collect::<Vec<_>>().join(" "), created.warning.is_some())
    };
    let [public, a, b, local] =
        ["https://chat", "https://a", "https://b", "http://[::1]"].map(Some);
    assert_eq!(urls(&[a, public, public]), ("https://chat".into(), false));
    assert_eq!(urls(&[local, a, b]), ("https://a https://b".into(), true));
    assert_eq!(urls(&[None, a]), ("https://a".into(), true));
    assert_eq!(urls(&[local]), ("http://[::1]".into(), false));
}

#[test]
fn sender_whose_message_waits_for_a_hung_disk_learns_that_it_may_be_posted() {
    let Setup { mut world, secret, .. } = Setup::new();
    let sender = world.session();
    world.fsync = Fsync::Manual;
    once(&mut world, sender, 0, &PostWebhook::new(secret, "disk full".into(), None));

    world.pass_ms(10_000);
    let received = world.transcript(sender);
    assert!(received.iter().any(|line| line.contains("may still take effect")), "{received:?}");
}
