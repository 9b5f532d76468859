//! Who is alerted and who gets a push, and the reminders of urgent messages. The simulator's scripts cover several
//! servers.

use std::time::Duration;

use crate::chat::features::Mark;
use crate::chat::features::account::notifications::{
    Alert, DAY_MINUTES, NotificationPreferences, TimeZone,
};
use crate::chat::features::account::push::{SetNotifyAll, SubscribePush};
use crate::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::timeline::activity::WatchActivity;
use crate::chat::features::timeline::annotations::{DeleteMessage, EditMessage};
use crate::chat::features::timeline::flags::{FlagChange, MarkPosition, SetFlags};
use crate::chat::features::user_ref::UserRef;
use crate::chat::notifications::push::FIRST_DELAY;
use crate::chat::notifications::push::reminders::{INTERVAL_MS, LAST_ROUND, LATE_MAX_MS};
use crate::chat::sessions::messages::tests::attention::{
    Team, User, acknowledge, in_thread, join, plain, tea, urgent,
};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::kit;
use crate::kit::with;
use crate::types::attention::Attention;
use crate::types::event::{Body, Event, Identity, Msg, TrailingFields};
use crate::types::id::{EventId, LinkId, Log, Mid, Origin};
use crate::types::message::MessageDetails;
use crate::types::push::{Authority, PushOutcome, PushSettings, Subscription};

const NOTHING: [&str; 0] = [];

fn enable_push(world: &mut World) {
    let hosts = vec![Authority::parse("push.example").unwrap()];
    world.replica.enable_push(PushSettings::new(Vec::new(), hosts));
}

fn subscribe(team: &mut Team, user: User) {
    let subscription = Subscription::new("https://push.example/1".into(), vec![4; 65], vec![0; 16]);
    team.succeeds(user, &SubscribePush::new(subscription));
}

/// Bob watches their Activity and has subscribed.
fn watching(servers: u8) -> Team {
    let mut world = with_disk(Limits::default(), servers.into());
    (2..=servers).for_each(|n| world.link(n));
    enable_push(&mut world);
    let mut team = Team::of(world);
    let bob = team.bob;
    subscribe(&mut team, bob);
    team.succeeds(bob, &WatchActivity::default());
    team
}

/// Bob's alerts since the last call, and the pushes of the next seconds.
fn notified(team: &mut Team) -> Vec<String> {
    team.world.pass_ms(FIRST_DELAY.as_millis() as u64 + 100);
    let describe = |it: Alert| format!("alert {} {}", it.line.event.text().unwrap(), it.round);
    let mut all: Vec<_> = team.updates(team.bob).into_iter().map(describe).collect();
    while let Some(push) = team.world.replica.poll_push() {
        let round = push.urgent_round.map(|round| format!(" {round}")).unwrap_or_default();
        all.push(format!("push {}{round}", push.text));
        team.world.replica.on_push_sent(team.world.now, push.id, PushOutcome::Accepted);
    }
    all
}

fn post(team: &mut Team, text: &str) -> Vec<String> {
    team.send(team.ann, &plain(text));
    notified(team)
}

/// Waits for the next round.
fn reminded(team: &mut Team) -> Vec<String> {
    team.world.pass_ms(INTERVAL_MS);
    notified(team)
}

fn set(team: &mut Team, what: Setting, to: Switch) {
    team.succeeds(team.bob, &ChangeSetting { what, to });
}

fn mark_read(team: &mut Team, message: Identity) {
    let request = team.world.request();
    let shown = vec![(tea(), team.stored(message).key())];
    team.world.submit(team.bob.session, Mark { request, shown }.into());
}

#[test]
fn room_mentions_notify_members_unless_muted_and_here_is_never_pushed() {
    let mut team = watching(1);
    assert_eq!(post(&mut team, "tea"), NOTHING);
    assert_eq!(post(&mut team, "@here"), ["alert @here 0"]);
    team.send(team.ann, &plain("@all"));
    let late = join(&mut team.world, "dan");
    subscribe(&mut team, late);
    assert_eq!(notified(&mut team), ["alert @all 0", "push @all"]);
    assert_eq!(team.updates::<Alert>(team.cat), [], "this session does not watch");

    team.send(team.bob, &plain("@here"));
    assert_eq!(notified(&mut team), NOTHING);
    set(&mut team, Setting::Muted(tea()), Switch::On);
    assert_eq!(post(&mut team, "@here"), NOTHING);
    assert_eq!(post(&mut team, "@bob"), ["alert @bob 0", "push @bob"]);
}

#[test]
fn thread_replies_notify_followers_until_they_see_them() {
    let mut team = watching(1);
    let Team { ann, bob, .. } = team;
    let other = team.send(ann, &plain("tea?"));
    let own = team.send(bob, &plain("cake?"));
    assert_eq!(notified(&mut team), NOTHING);
    team.succeeds(bob, &SetNotifyAll::new(tea(), Switch::On));
    mark_read(&mut team, own);
    team.send(ann, &in_thread(other, "elsewhere"));
    let reply = team.send(ann, &in_thread(own, "yes"));
    let shown = vec![(tea(), team.stored(reply).key())];
    let marks = MarkPosition::new(shown);
    team.world.submit(bob.session, numbered_request(900, &marks));
    assert_eq!(notified(&mut team), ["alert yes 0", "push yes"]);

    let key = team.try_send(ann, &in_thread(own, "seen")).unwrap().key();
    team.succeeds(bob, &SetFlags::new(tea(), vec![FlagChange::ThreadRead(own.into(), key)]));
    assert_eq!(notified(&mut team), NOTHING);
}

#[test]
fn only_urgent_messages_pass_quiet_hours_unless_silenced_and_none_passes_a_block() {
    let mut team = watching(1);
    let Team { ann, bob, .. } = team;
    let time_zone = TimeZone::new("Asia/Kolkata".into(), vec![(0, 330)]);
    let minute = time_zone.minute_of_day(team.world.now.wall_ms);
    let quiet_hours = Some((minute, (minute + 3) % DAY_MINUTES));
    let quiet = with!(NotificationPreferences::default(), quiet_hours, time_zone);
    team.prefer(bob, quiet.clone());
    assert_eq!(post(&mut team, "@bob"), NOTHING);
    let message = team.send(ann, &urgent("@bob"));
    assert_eq!(notified(&mut team), ["alert @bob 0", "push @bob 0"]);
    team.succeeds(bob, &acknowledge(message));

    team.prefer(bob, with!(quiet, silences_urgent = true));
    team.send(ann, &urgent("@bob"));
    assert_eq!(notified(&mut team), NOTHING);
    assert_eq!(reminded(&mut team), ["alert @bob 1", "push @bob 1"], "quiet hours are over");
    set(&mut team, Setting::Muted(tea()), Switch::On);
    assert_eq!(reminded(&mut team), NOTHING);
    team.prefer(bob, NotificationPreferences::default());
    assert_eq!(reminded(&mut team), ["alert @bob 3", "push @bob 3"]);
    set(&mut team, Setting::Ignored(ann.account), Switch::On);
    team.send(ann, &urgent("@bob again"));
    assert_eq!(reminded(&mut team), NOTHING);
}

#[test]
fn urgent_message_repeats_for_half_an_hour_although_it_was_read() {
    let mut team = watching(1);
    let message = team.send(team.ann, &urgent("@bob @cat"));
    mark_read(&mut team, message);
    assert_eq!(notified(&mut team), ["alert @bob @cat 0"]);
    team.succeeds(team.cat, &acknowledge(message));
    team.succeeds(team.ann, &EditMessage::new(message, "help".into()));
    for round in 1..=LAST_ROUND {
        let expected = [format!("alert help {round}"), format!("push help {round}")];
        assert_eq!(reminded(&mut team), expected);
    }
    assert_eq!(reminded(&mut team), NOTHING);
    assert_eq!(team.world.replica.chat.pushes.next_deadline(), None);
}

#[test]
fn reminders_need_no_push_and_end_with_an_acknowledgement_a_deletion_or_a_ban() {
    let endings: [fn(&mut Team, Identity); 3] = [
        |team, message| team.succeeds(team.bob, &acknowledge(message)),
        |team, message| team.succeeds(team.ann, &DeleteMessage::new(message)),
        |team, _| {
            let sentence = BanAction::Banned { for_ms: 0, reason: String::new() };
            let whom = UserRef::Account(team.bob.account);
            team.succeeds(team.ann, &Ban { room: tea(), whom, sentence });
        },
    ];
    for end in endings {
        let mut team = watching(1);
        team.world.replica.disable_push();
        let message = team.send(team.ann, &urgent("@bob"));
        assert_eq!(reminded(&mut team), ["alert @bob 0", "alert @bob 1"]);
        end(&mut team, message);
        assert_eq!(reminded(&mut team), NOTHING);
    }
}

#[test]
fn restarted_server_resumes_the_reminders_that_are_not_acknowledged() {
    let mut team = watching(1);
    let [acknowledged, _] = ["@bob a", "@bob b"].map(|text| team.send(team.ann, &urgent(text)));
    team.succeeds(team.bob, &acknowledge(acknowledged));
    team.world.now = kit::later(team.world.now, Duration::from_millis(2 * INTERVAL_MS));
    let mut config = kit::config(1, 1);
    config.me.origin = Origin::at(team.world.now.wall_ms, 9);
    team.world.restart(config);
    enable_push(&mut team.world);
    assert_eq!(notified(&mut team), ["push @bob b 2"]);
    assert_eq!(reminded(&mut team), ["push @bob b 3"]);
}

/// Another server's first event: Ann mentions Bob this long ago.
fn receive_mention(team: &mut Team, age_ms: u64, is_urgent: bool, access: Vec<EventId>) {
    let body = Body::Msg(Msg { nick: "ann".into(), text: "@bob".into() });
    let trailing_fields =
        TrailingFields { mentions: vec![team.bob.account], access, ..TrailingFields::default() };
    let urgent_for: Vec<_> =
        is_urgent.then(|| (team.bob.account, "bob".into())).into_iter().collect();
    let attention = with!(Attention::default(), urgent_for);
    let bytes = with!(MessageDetails::default(), attention).encode_after(&body, &trailing_fields);
    let ms = team.world.now.wall_ms - age_ms;
    let event = first_event(ms, team.ann.account, body);
    team.world.receive_events([Event { room: tea(), mid: Mid::at(ms, 1), body: bytes, ..event }]);
}

#[test]
fn late_message_alerts_only_if_it_is_urgent_and_under_a_day_old() {
    let cases: [(u64, bool, &[&str]); 4] = [
        (1000, false, &["alert @bob 0", "push @bob"]),
        (2 * INTERVAL_MS, false, &["push @bob"]),
        (LATE_MAX_MS - 2 * INTERVAL_MS, true, &["alert @bob 0", "push @bob 6"]),
        (LATE_MAX_MS + 1, true, &[]),
    ];
    for (age_ms, is_urgent, expected) in cases {
        let mut team = watching(2);
        team.world.input(Input::LinkDown(LinkId(2)));
        team.world.now = kit::later(team.world.now, Duration::from_millis(age_ms + 9));
        team.world.link(2);
        receive_mention(&mut team, age_ms, is_urgent, Vec::new());
        team.world.input(Input::LinkDown(LinkId(2)));
        // It may have left the first turn to the other server.
        let all = [notified(&mut team), reminded(&mut team)].concat();
        assert_eq!(all, expected, "{age_ms}");
    }
}

#[test]
fn alert_waits_while_its_message_is_withheld() {
    let mut team = watching(2);
    let log = Log::of(team.world.replica.node.config.me.origin);
    let next = EventId { log, seq: team.world.replica.node.broadcast.next_seq() };
    team.world.replica.disable_push();
    team.world.pass_ms(10);
    receive_mention(&mut team, 0, false, vec![next]);
    assert_eq!(notified(&mut team), NOTHING);
    assert_eq!(post(&mut team, "tea"), ["alert @bob 0"]);
}
