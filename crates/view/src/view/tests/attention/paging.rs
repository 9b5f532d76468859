//! Pages, the warnings about paging, and storms of alerts.

use chatty_protocol::client::{ClientEvent, Failure};
use chatty_protocol::features::Feature;
use chatty_protocol::features::admin::owner::ClaimOwnership;
use chatty_protocol::features::room::paging::PostAlerts;
use chatty_protocol::id::{ClusterId, Mid, RequestId, RoomId};
use chatty_protocol::session::Code;
use chatty_protocol::token::TokenKey;
use chatty_protocol::types::alert::Report;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::secret_link::OwnerPass;

use super::*;
use crate::model::{
    AccountAction, AlertCard, AlertState, Fallback, PagingAction, Request, UserGroupAction,
};
use crate::requests::RequestPurpose;

/// Ann owns the chat, and has created a webhook in `deck` that pages Bob. Ann is the fallback.
struct OnCall {
    team: Team,
    secret: Secret,
    /// When all alerts of the test began.
    started_ms: u64,
}

impl OnCall {
    fn new() -> Self {
        let mut team = Team::new();
        let started_ms = team.servers.now.wall_ms;
        for server in 0..3 {
            let address = |n| (kit::nth_name(n), Some("https://chat.example".to_owned()));
            team.servers.input(server, io::Input::WebAddresses((1..=3).map(address).collect()));
        }

        let pass = OwnerPass { made_ms: started_ms, number: 5 };
        let secret = pass.seal(&TokenKey::new([1; 32]), ClusterId::new(1));
        request(&mut team, ANN, &ClaimOwnership { secret });
        set_group(&mut team, "crew", "bob");
        set_group(&mut team, "leads", "ann");
        set_fallback(&mut team, "leads", 10);

        let room = RoomId::public("deck");
        let create = AccountAction::CreatePagingWebhook(room, "monitor".into(), "crew".into());
        team.act(ANN, Action::Account(create));
        let created = team.users[ANN].view.account().new_credential.clone().unwrap();
        let secret = Secret::new(created.secrets[0].reveal().rsplit_once('/').unwrap().1);

        team.pass(5000);
        Self { team, secret, started_ms }
    }

    fn fire(&mut self, numbers: &[u64]) {
        self.report(numbers, None);
    }

    fn resolve(&mut self, numbers: &[u64]) {
        self.report(numbers, Some(self.team.servers.now.wall_ms));
    }

    /// Reports the alerts `disk 1`, `disk 2` and so on.
    fn report(&mut self, numbers: &[u64], resolved_ms: Option<u64>) {
        let report = |number: &u64| Report {
            fingerprint: *number,
            started_ms: Some(self.started_ms),
            resolved_ms,
            title: format!("disk {number}"),
            ..Report::default()
        };
        let post = PostAlerts::new(self.secret.clone(), numbers.iter().map(report).collect());

        self.team.sessions += 1;
        let session = SessionId(self.team.sessions);
        let request = kit::feature_request(RequestId(1), Mid::default(), &post);
        self.team.servers.input(0, io::Input::SessionUp(session));
        self.team.servers.input(0, io::Input::Request(session, request));
        self.team.pass(3000);
    }

    /// For each of a user's urgent notifications: whether its message still waits, and how many
    /// other alerts it stands for.
    fn notified(&self, user: usize) -> Vec<(bool, u32)> {
        let notified = self.team.snapshot(user).paging.notified;
        notified.iter().map(|message| (message.is_waiting, message.other_alerts)).collect()
    }

    /// The loaded alerts in Ann's timeline.
    fn alerts(&self) -> Vec<TimelineEntry> {
        let mut entries = self.team.active(ANN).entries;
        entries.retain(|entry| entry.alert.is_some());
        entries
    }

    /// The first alert, after Ann has looked at it for a while.
    fn watched_card(&mut self) -> AlertCard {
        let shown = ids(&self.alerts());
        self.team.attend(ANN, Shown(shown));
        self.team.pass(16_000);
        *self.alerts().remove(0).alert.unwrap()
    }
}

fn request(team: &mut Team, user: usize, feature: &impl Feature) {
    let view = &mut team.users[user].view;
    view.session.request_feature(deck(), RequestPurpose::Quiet, feature);
    view.handle_timeout(team.servers.now.time);
    team.pass(1500);
}

fn set_group(team: &mut Team, name: &str, member: &str) {
    let set = UserGroupAction::Set(name.into(), vec![member.into()], None);
    team.act(ANN, Action::UserGroups(set));
}

fn set_fallback(team: &mut Team, group: &str, after_minutes: u8) {
    let fallback = Fallback::new(group.into(), after_minutes);
    team.act(ANN, Action::Paging(PagingAction::SetFallback("crew".into(), Some(fallback))));
}

/// How many entries of a user's active conversation contain this text.
fn count_in_timeline(team: &Team, user: usize, text: &str) -> usize {
    texts(&team.active(user).entries).iter().filter(|entry| entry.contains(text)).count()
}

#[test]
fn front_end_without_activity_is_paged_at_each_round_until_it_acknowledges() {
    let mut on_call = OnCall::new();
    let cid = on_call.team.add("cid", Vec::new(), false);
    on_call.team.types(cid, "/join galley");
    set_group(&mut on_call.team, "crew", "cid");
    on_call.fire(&[1]);
    assert_eq!(on_call.watched_card().paged[0].nick, "cid", "the session counts as reachable");

    let team = &mut on_call.team;
    team.pass(300_000);
    let pages: Vec<_> =
        team.users[cid].notifications.drain(..).map(|page| (page.is_urgent, page.round)).collect();
    assert_eq!(pages, [(true, 0), (true, 1)]);

    team.types(cid, "/join deck");
    team.types(cid, "/ack");
    assert_eq!(on_call.watched_card().state, AlertState::Acknowledged);
}

#[test]
fn reminder_for_an_older_alert_notifies_although_the_newest_is_still_in_its_first_round() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    on_call.team.pass(120_000);
    on_call.fire(&[2]);
    on_call.team.pass(250_000);
    assert_eq!(on_call.team.notified(BOB), ["Firing: disk 1", "Firing: disk 2", "Firing: disk 2"]);
}

#[test]
fn page_from_another_room_ends_with_its_alert_also_after_a_failover() {
    for ending in ["resolve", "acknowledge", "delete"] {
        let mut on_call = OnCall::new();
        on_call.fire(&[1]);
        assert_eq!(on_call.notified(BOB), [(true, 0)], "{ending}");

        let next_server = (on_call.team.users[BOB].connections[0].1 + 1) % 3;
        on_call.team.set_offline(BOB, true);
        let alert = on_call.alerts()[0].id;
        match ending {
            "resolve" => on_call.resolve(&[1]),
            "acknowledge" => on_call.team.attend(ANN, Acknowledge(alert)),
            _ => on_call.team.act(ANN, Action::DeleteMessage(alert)),
        }
        on_call.team.move_to(BOB, next_server);
        on_call.team.pass(6000);

        assert_eq!(on_call.notified(BOB), [(false, 0)], "{ending}");
        assert_eq!(count_in_timeline(&on_call.team, BOB, "in deck is no longer open"), 1);
    }
}

#[test]
fn page_outlasts_its_alert_while_others_are_open() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1, 2, 3]);
    assert_eq!(on_call.team.notified(BOB), ["Firing: disk 3"]);

    on_call.resolve(&[3]);
    on_call.team.pass(6000);
    assert_eq!(on_call.notified(BOB), [(false, 2)]);

    on_call.resolve(&[1, 2]);
    on_call.team.pass(6000);
    assert_eq!(on_call.notified(BOB), [(false, 0)]);
}

#[test]
fn urgent_notification_ends_when_another_device_acknowledges() {
    let mut team = Team::new();
    let phone = team.add_device(BOB);
    team.types(ANN, "/urgent @bob fire");
    assert!(team.snapshot(BOB).paging.notified[0].is_waiting);

    team.types(phone, "/ack");
    team.pass(6000);
    assert!(!team.snapshot(BOB).paging.notified[0].is_waiting);
}

#[test]
fn urgent_notification_follows_an_edit_and_ends_with_a_block() {
    let mut team = Team::new();
    team.types(ANN, "/urgent @bob fire");
    assert_eq!(team.snapshot(BOB).paging.notified[0].edited_text, None);

    team.act(ANN, Action::Edit(team.entry(ANN, "@bob fire").id, "@bob smoke".into()));
    team.pass(6000);
    let notified = team.snapshot(BOB).paging.notified.remove(0);
    assert_eq!((notified.is_waiting, notified.edited_text), (true, Some("@bob smoke".into())));

    team.types(BOB, "/block ann");
    assert!(!team.snapshot(BOB).paging.notified[0].is_waiting);
}

#[test]
fn user_on_call_is_warned_when_they_leave() {
    let mut team = OnCall::new().team;
    team.types(BOB, "/join hold");
    team.types(BOB, "/leave");
    assert_eq!(count_in_timeline(&team, BOB, "on call"), 0);

    team.act(BOB, Action::Leave(deck()));
    assert_eq!(count_in_timeline(&team, BOB, "You are on call in deck."), 1);
}

#[test]
fn removing_a_user_on_call_warns_once() {
    for command in ["/kick bob", "/ban BOB", "/suspend bob", "/delete-account bob"] {
        let mut team = OnCall::new().team;
        team.types(ANN, command);
        assert_eq!(count_in_timeline(&team, ANN, "is on call in deck."), 1, "{command}");

        // This confirms the deletion.
        team.act(ANN, Action::Submit);
        assert_eq!(count_in_timeline(&team, ANN, "is on call in deck."), 1, "{command}");
    }
}

#[test]
fn making_a_user_read_only_warns_only_of_their_webhooks() {
    let mut team = OnCall::new().team;
    team.types(ANN, "/quiet bob");
    assert_eq!(count_in_timeline(&team, ANN, "on call"), 0);

    // The warning doesn't depend on whether the server accepts the change.
    team.act(ANN, Action::Request(Request::SetReadOnly("ann".into(), true)));
    assert_eq!(count_in_timeline(&team, ANN, "ann created the webhook"), 1);
}

#[test]
fn countdown_follows_the_current_fallback_and_ends_when_the_group_is_unreachable() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    let (group, first_ms) = on_call.watched_card().escalation.unwrap();
    assert_eq!(group, "leads");

    set_group(&mut on_call.team, "officers", "ann");
    set_fallback(&mut on_call.team, "officers", 20);
    assert_eq!(on_call.watched_card().escalation, Some(("officers".into(), first_ms + 600_000)));

    on_call.team.types(BOB, "/leave deck");
    let card = on_call.watched_card();
    assert!(card.is_group_unreachable);
    assert_eq!(card.escalation, Some(("officers".into(), first_ms - 600_000)));
}

#[test]
fn storm_notifies_once_in_a_room_that_always_notifies() {
    let mut on_call = OnCall::new();
    let users = [("cid", true), ("dee", false)].map(|(nick, has_activity)| {
        let user = on_call.team.add(nick, Vec::new(), has_activity);
        on_call.team.types(user, "/notify all deck");
        on_call.team.types(user, "/join galley");
        user
    });

    for first in [0, 20, 40] {
        on_call.fire(&Vec::from_iter(first..first + 20));
    }
    for user in users {
        let notifications = &on_call.team.users[user].notifications;
        let urgencies: Vec<_> = notifications.iter().map(|alert| alert.is_urgent).collect();
        assert_eq!(urgencies, [false]);
    }
}

#[test]
fn acknowledging_all_continues_after_a_timeout_and_waits_for_the_server() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1, 2]);

    // The first request never reaches the server.
    let view = &mut on_call.team.users[ANN].view;
    let ticket = view.session.next_ticket();
    let acknowledge = Action::Paging(PagingAction::AcknowledgeAll);
    view.handle(on_call.team.servers.now.time, Input::Action(acknowledge));
    view.outputs.clear();
    view.on_event(ClientEvent::Failed { ticket, failure: Failure::TimedOut });
    view.handle_timeout(on_call.team.servers.now.time);
    assert_eq!(count_in_timeline(&on_call.team, ANN, "The alerts are acknowledged."), 0);

    on_call.team.pass(3000);
    let states: Vec<_> =
        on_call.alerts().into_iter().map(|entry| entry.alert.unwrap().state).collect();
    assert_eq!(states, [AlertState::Acknowledged; 2]);
    assert_eq!(count_in_timeline(&on_call.team, ANN, "The alerts are acknowledged."), 1);
    assert_eq!(count_in_timeline(&on_call.team, ANN, "in time"), 0);
}

#[test]
fn acknowledgement_is_unsent_until_a_server_has_it() {
    for (is_web, is_alert) in [(true, true), (true, false), (false, true), (false, false)] {
        let mut on_call = OnCall::new();
        on_call.team.web_queue = is_web.then(Vec::new);
        let cid = on_call.team.add("cid", Vec::new(), true);
        on_call.team.pass(3000);
        if is_alert {
            on_call.fire(&[1]);
        } else {
            on_call.team.types(ANN, "/urgent @cid fire");
        }

        let team = &mut on_call.team;
        let urgent = |team: &Team| {
            let mut entries = team.active(cid).entries.into_iter();
            entries.find_map(|entry| Some((entry.id, entry.urgency?))).unwrap()
        };
        let (id, _) = urgent(team);
        team.set_offline(cid, true);
        team.attend(cid, Acknowledge(id));
        let (_, unsent) = urgent(team);
        assert!(unsent.is_acknowledgement_unsent, "web: {is_web}, alert: {is_alert}");
        assert!(unsent.needs_my_acknowledgement && unsent.acknowledged.is_empty(), "{unsent:?}");

        team.set_offline(cid, false);
        let (_, sent) = urgent(team);
        assert!(!sent.is_acknowledgement_unsent && sent.acknowledged[0].is_me, "{sent:?}");
    }
}

#[test]
fn failed_acknowledgement_is_not_called_a_reaction() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    let alert = on_call.alerts()[0].id;

    let view = &mut on_call.team.users[ANN].view;
    let ticket = view.session.next_ticket();
    let acknowledge = Action::ToggleReaction(alert, "✅".into());
    view.handle(on_call.team.servers.now.time, Input::Action(acknowledge));
    view.outputs.clear();
    let failure = Failure::Refused(Code::Forbidden, "the disk is full".into());
    view.on_event(ClientEvent::Failed { ticket, failure });

    assert_eq!(count_in_timeline(&on_call.team, ANN, "Your acknowledgement was not saved"), 1);
}

#[test]
fn acknowledging_by_command_says_that_there_is_no_server() {
    let mut on_call = OnCall::new();
    let cid = on_call.team.add("cid", Vec::new(), false);
    on_call.fire(&[1, 2]);

    let team = &mut on_call.team;
    team.set_offline(cid, true);
    team.types(cid, "/ack all");
    assert_eq!(count_in_timeline(team, cid, "Try again when you are connected."), 1);
    team.types(cid, "/ack");
    assert_eq!(count_in_timeline(team, cid, "is not sent yet"), 1);

    team.set_offline(cid, false);
    let states: Vec<_> =
        on_call.alerts().into_iter().map(|entry| entry.alert.unwrap().state).collect();
    assert_eq!(states, [AlertState::Firing, AlertState::Acknowledged]);
}

#[test]
fn alert_that_is_not_loaded_is_acknowledged() {
    let cases = [("/ack", "Acknowledged: disk 1"), ("/ack all", "The alerts are acknowledged.")];
    for (command, confirmation) in cases {
        let mut on_call = OnCall::new();
        on_call.fire(&[1]);
        on_call.team.sends(ANN, 1..=300);

        let team = &mut on_call.team;
        let cid = team.add("cid", Vec::new(), false);
        set_group(team, "crew", "cid");
        // Only `/ack` needs a page, which comes with the next round.
        if command == "/ack" {
            team.pass(300_000);
        }
        assert!(team.active(cid).entries.iter().all(|entry| entry.alert.is_none()), "{command}");

        team.types(cid, command);
        assert_eq!(count_in_timeline(team, cid, confirmation), 1, "{command}");
        team.pass(6000);
        assert_eq!(on_call.notified(BOB), [(false, 0)], "{command}");
    }
}

#[test]
fn user_who_is_not_on_call_acknowledges_alerts_that_are_not_loaded() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    on_call.team.sends(ANN, 1..=300);

    let team = &mut on_call.team;
    let cid = team.add("cid", Vec::new(), false);
    assert!(team.active(cid).entries.iter().all(|entry| entry.alert.is_none()));

    team.types(cid, "/ack all");
    assert_eq!(count_in_timeline(team, cid, "The alerts are acknowledged."), 1);
    team.pass(6000);
    assert_eq!(on_call.notified(BOB), [(false, 0)]);
}

#[test]
fn acknowledging_all_in_another_room_names_the_rooms_with_open_alerts() {
    let mut on_call = OnCall::new();
    on_call.team.types(BOB, "/ack all");
    assert_eq!(count_in_timeline(&on_call.team, BOB, "No loaded message waits"), 1);

    on_call.fire(&[1]);
    on_call.team.types(BOB, "/ack all");
    assert_eq!(count_in_timeline(&on_call.team, BOB, "The open alerts are in deck."), 1);
    assert_eq!(on_call.notified(BOB), [(true, 0)]);
}

#[test]
fn acknowledging_all_says_that_the_server_is_silent() {
    for is_silent in [false, true] {
        let mut on_call = OnCall::new();
        on_call.fire(&[1, 2]);

        let team = &mut on_call.team;
        let view = &mut team.users[ANN].view;
        let acknowledge = Action::Paging(PagingAction::AcknowledgeAll);
        view.handle(team.servers.now.time, Input::Action(acknowledge));
        if is_silent {
            view.outputs.clear();
        }

        team.pass(1500);
        assert_eq!(count_in_timeline(team, ANN, "No server has confirmed"), usize::from(is_silent));
    }
}

#[test]
fn user_on_call_is_warned_when_they_block_the_webhook() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    let webhook = on_call.alerts().remove(0).author.unwrap().account;

    let team = &mut on_call.team;
    team.types(BOB, "/block ann");
    assert_eq!(count_in_timeline(team, BOB, "on call"), 0);
    team.types(BOB, &format!("/block {webhook}"));
    assert_eq!(count_in_timeline(team, BOB, "To undo this change, type /unignore"), 1);
}

#[test]
fn warning_after_muting_names_a_block_that_silences_the_pages() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    let webhook = on_call.alerts().remove(0).author.unwrap().account;

    let team = &mut on_call.team;
    team.types(BOB, &format!("/block {webhook}"));
    team.types(BOB, "/mute deck");
    assert_eq!(count_in_timeline(team, BOB, "To unblock it, type /unignore monitor~hook"), 1);
    assert_eq!(count_in_timeline(team, BOB, "type /unmute deck"), 0);

    team.types(BOB, "/unignore monitor~hook");
    team.types(BOB, "/unmute deck");
    team.types(BOB, "/mute deck");
    assert_eq!(count_in_timeline(team, BOB, "Muting it doesn't silence its pages."), 1);
}

#[test]
fn user_on_call_is_told_whether_muting_silences_their_pages() {
    let mut team = OnCall::new().team;
    team.types(BOB, "/mute galley");
    team.types(BOB, "/dnd on");
    team.types(BOB, "/dnd off");
    assert_eq!(count_in_timeline(&team, BOB, "on call"), 0);

    team.types(BOB, "/mute deck");
    assert_eq!(count_in_timeline(&team, BOB, "Muting it doesn't silence its pages."), 1);
    team.types(BOB, "/unmute deck");

    team.types(BOB, "/alerts urgent off");
    assert_eq!(count_in_timeline(&team, BOB, "Its pages don't reach you while"), 1);
    team.types(BOB, "/mute deck");
    assert_eq!(count_in_timeline(&team, BOB, "To undo this change, type /unmute deck"), 1);
}

#[test]
fn page_says_how_many_alerts_are_open() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1, 2, 3]);
    assert_eq!(on_call.notified(BOB), [(true, 2)]);

    on_call.fire(&[4, 5]);
    on_call.team.pass(30_000);
    assert_eq!(on_call.notified(BOB), [(true, 4)]);
    assert_eq!(count_in_timeline(&on_call.team, BOB, "Open alerts in deck: 3"), 1);
    assert_eq!(count_in_timeline(&on_call.team, BOB, "Open alerts in deck: 5"), 1);
}

#[test]
fn deleting_the_messages_of_a_user_warns_that_alerts_reopen() {
    for (command, expected) in [("/delete-account bob", 0), ("/delete-account bob --messages", 1)] {
        let mut team = OnCall::new().team;
        team.types(ANN, command);
        assert_eq!(count_in_timeline(&team, ANN, "will reopen"), expected, "{command}");
    }
}

#[test]
fn card_of_a_new_alert_soon_shows_that_the_group_is_unreachable() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    assert!(!on_call.watched_card().is_group_unreachable);

    on_call.team.types(BOB, "/leave deck");
    on_call.team.pass(3000);
    assert!(on_call.alerts().remove(0).alert.unwrap().is_group_unreachable);
}

#[test]
fn card_of_an_older_alert_follows_a_change_of_groups_at_once() {
    let mut on_call = OnCall::new();
    on_call.fire(&[1]);
    on_call.team.pass(60_000);
    assert!(!on_call.watched_card().is_group_unreachable);

    let empty = UserGroupAction::Set("crew".into(), Vec::new(), None);
    on_call.team.act(ANN, Action::UserGroups(empty));
    assert!(on_call.alerts().remove(0).alert.unwrap().is_group_unreachable);
}
