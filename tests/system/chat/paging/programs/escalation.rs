//! Two Alertmanagers page the person on call and then their fallback, while servers fail.

use chatty_core::chat::features::account::notifications::{
    NotificationPreferences, SetNotificationPreferences,
};
use chatty_tests::{LONG, TestUser};
use serde_json::{Value, json};

use super::alertmanager::Alertmanager;
use super::alerts::{firing, resolved};
use super::ntfy::Ntfy;
use super::{Team, connect_as_bob, ranked_servers};

/// A team whose phones are subscribed. Only Bob's gets the text of alerts.
struct Shift {
    alertmanagers: [Alertmanager; 2],
    ntfy: Ntfy,
    team: Team,
}

/// Gives Bob quiet hours all day.
#[tokio::main(flavor = "current_thread")]
async fn set_quiet_hours(team: &Team) {
    let (chat, _events) = connect_as_bob(team).await;
    let mut preferences = NotificationPreferences::default();
    preferences.quiet_hours = Some((1, 0));
    chat.request_feature(SetNotificationPreferences::new(preferences)).await.unwrap();
}

impl Shift {
    /// `None` where ntfy is missing.
    fn start() -> Option<Self> {
        if !Ntfy::is_available() {
            return None;
        }
        let team = Team::new(3);
        let ntfy = Ntfy::start(&team.cluster);

        // Bob is told what is missing: first the operator's setting, and then a token.
        let topic = ntfy.topic_url(&team.bob);
        assert!(team.bob.refused(&["paging", "ntfy", &topic]).contains("push.extra_hosts"));
        ntfy.allow_at(&team.cluster.server("s1"));
        team.cluster.wait_converged();
        team.bob.ok(&["paging", "ntfy", &topic]);
        team.cluster.wait_converged();
        assert!(team.bob.refused(&["paging", "test"]).contains("access token"));

        ntfy.subscribe(&team.bob, &["--with-text"]);
        ntfy.subscribe(&team.cid, &[]);
        set_quiet_hours(&team);

        let alertmanagers = [0, 1].map(|nth| Alertmanager::start(&team.cluster, nth, &team.urls));
        team.cluster.wait_converged();
        Some(Self { alertmanagers, ntfy, team })
    }

    /// Sends alerts to both Alertmanagers, as Prometheus does.
    fn report(&self, alerts: &[Value]) {
        for alertmanager in &self.alertmanagers {
            alertmanager.receive(alerts);
        }
    }

    fn acknowledge_and_resolve(&self, user: &TestUser, name: &str) {
        let mid = self.team.messages()[0]["mid"].as_str().unwrap().to_owned();
        user.ok(&["react", "alerts", &mid, "✅"]);
        self.team.wait_for_states(&["acknowledged"]);

        self.report(&[resolved(name)]);
        self.team.wait_for_states(&["resolved"]);
    }
}

#[test]
fn alert_pages_through_ntfy_during_quiet_hours_while_servers_are_killed() {
    let Some(shift) = Shift::start() else { return };
    let Team { cluster, ann, bob, cid, .. } = &shift.team;
    let ntfy = &shift.ntfy;
    let ranked = ranked_servers(&shift.team);
    cid.ok(&["paging", "test"]);
    assert_eq!(ntfy.texts(cid), ["This is a test page."]);

    cluster.ok(&["kill", &ranked[0]]);
    shift.report(&[firing("DiskFull")]);
    let page = ntfy.wait_for_page(bob, 1, LONG);
    assert_eq!([&page["priority"], &page["message"]], [&json!(5), &json!("Firing: DiskFull")]);
    cluster.start_all();
    cluster.wait_converged();

    // With nobody left on call, it escalates at once.
    cluster.ok(&["kill", &ranked[1]]);
    bob.ok(&["leave", "alerts"]);
    let page = ntfy.wait_for_page(cid, 2, LONG);
    assert!(
        !page.to_string().contains("DiskFull")
            && page["click"].as_str().unwrap().contains("/#message/"),
        "{page}"
    );
    assert_eq!(ann.ok(&["paging", "status"])[0]["members"][0]["reach"], "not_in_room");
    cluster.start_all();
    cluster.wait_converged();

    cluster.ok(&["kill", &ranked[2]]);
    shift.acknowledge_and_resolve(cid, "DiskFull");
    assert_eq!(ntfy.pages(bob).len(), 1);
}

mod long {
    use std::time::{Duration, Instant};

    use nix::sys::signal::Signal;

    use super::*;

    /// Also a benchmark: it prints how long the first page takes while its server dies.
    #[test]
    #[ignore = "long"]
    fn alert_escalates_after_five_minutes_while_servers_are_killed_in_turn() {
        let Some(shift) = Shift::start() else { return };
        let Team { cluster, bob, cid, .. } = &shift.team;
        let ntfy = &shift.ntfy;
        let ranked = ranked_servers(&shift.team);

        let fired = Instant::now();
        shift.report(&[firing("DiskFull")]);
        // It stays linked for a while, like a machine that has lost its power.
        cluster.signal(&ranked[0], Signal::SIGSTOP);
        ntfy.wait_for_page(bob, 1, LONG);
        eprintln!("paged after {:.1?} while the first server was frozen", fired.elapsed());

        for server in &ranked {
            cluster.ok(&["kill", server]);
            cluster.start_all();
            cluster.wait_converged();
        }
        cluster.ok(&["kill", &ranked[0]]);
        ntfy.wait_for_page(cid, 1, Duration::from_secs(360));
        eprintln!("escalated after {:.1?}", fired.elapsed());

        ntfy.wait_for_page(bob, 2, LONG);
        shift.acknowledge_and_resolve(cid, "DiskFull");
        assert_eq!([ntfy.pages(bob).len(), ntfy.pages(cid).len()], [2, 1]);
    }
}
