//! Storms of alerts. A *loss alert* is the one in which chatty says that a storm exceeds a limit.

use chatty_tests::{LONG, TestCluster, eventually};
use serde_json::{Value, json};

use super::alertmanager::Alertmanager;
use super::alerts::{deliver, firing, firing_on, posted_alerts};
use super::{Night, Team, add_paged_room, wait_for_status};

/// The name of a storm's alerts.
const STORM: &str = "HostDown";

/// Counts the storm's alerts in the team's room, and returns the titles of all other alerts there.
fn count_and_losses(team: &Team) -> (usize, Vec<String>) {
    let titles = posted_alerts(&team.ann.on("s1")).into_iter().map(|(title, _state)| title);
    let (storm, losses): (Vec<_>, Vec<_>) = titles.partition(|title| title == STORM);
    (storm.len(), losses)
}

#[test]
fn another_teams_alert_pages_while_more_alerts_are_open_than_a_server_holds() {
    let Some(night) = Night::start() else { return };
    let Night { ntfy, team } = &night;
    let dee = team.cluster.user("dee");
    let urls = add_paged_room(team, "payments", &dee);
    let alertmanager = Alertmanager::start(&team.cluster, 0, &urls);
    ntfy.subscribe(&team.bob, &[]);
    ntfy.subscribe(&dee, &["--with-text"]);
    team.cluster.wait_converged();

    // A server holds 4,096 open alerts. Each gets a third of these, which is within its rate limit.
    let storm = firing_on(STORM, 0..4200);
    for (group, url) in storm.chunks(350).zip(team.urls.iter().cycle()) {
        deliver(url, group);
    }
    team.cluster.wait_converged();

    alertmanager.receive(&[firing("CardsDeclined")]);
    assert_eq!(ntfy.wait_for_page(&dee, 1, LONG)["message"], "Firing: CardsDeclined");
    ntfy.wait_for_page(&team.bob, 1, LONG);

    eventually("a loss alert is posted", LONG, || {
        let (count, losses) = count_and_losses(team);
        if losses.is_empty() { Err(format!("only {count} of the storm")) } else { Ok(()) }
    });

    // All three servers have noticed the overflow.
    team.cluster.wait_converged();
    let (count, losses) = count_and_losses(team);
    assert_eq!((count, losses.len()), (storm.len(), 1), "{losses:?}");
}

/// 3,000 alerts of 1.5 KB. They have no start, so Alertmanager waits and sends them all together.
fn oversized_group() -> Vec<Value> {
    let description = "x".repeat(1500);
    let alerts = (0..3000).map(|host| {
        json!({
            "labels": { "alertname": STORM, "host": format!("{host}") },
            "annotations": { "description": description },
        })
    });
    alerts.collect()
}

fn a_request_that_is_too_large_pages_with_one_alert(night: &Night) {
    let Night { ntfy, team } = night;
    let alertmanager = Alertmanager::start(&team.cluster, 0, &team.urls);
    alertmanager.receive(&oversized_group());

    // Alertmanager doesn't retry, but sends the group to each server again at its next interval.
    eventually("each server has refused the group twice", LONG, || {
        let log = alertmanager.log();
        let refusals = log.matches("status code 413").count();
        if refusals >= 2 * team.urls.len() { Ok(()) } else { Err(log) }
    });
    drop(alertmanager);

    let page = ntfy.wait_for_page(&team.bob, 1, LONG);
    team.cluster.wait_converged();
    let (count, losses) = count_and_losses(team);
    assert_eq!((count, losses.len()), (0, 1), "{losses:?}");
    assert!(page["message"].as_str().unwrap().starts_with("Firing: "), "{page}");
}

/// Kills `s3`, and waits until the other servers have noticed.
fn kill_third_server(cluster: &TestCluster) {
    cluster.ok(&["kill", "s3"]);
    for server in ["s1", "s2"] {
        eventually(&format!("{server} has only one link"), LONG, || {
            let status = cluster.status_of(server);
            let links = status["links"].as_array().into_iter().flatten();
            let linked = links.filter(|link| link["state"] == "up").count();
            if linked == 1 { Ok(()) } else { Err(status.to_string()) }
        });
    }
}

fn repeats_never_block_a_new_alert_while_a_server_is_down(team: &Team) {
    kill_third_server(&team.cluster);
    // Without the dead server's URL, any failed request is a refusal.
    let alertmanager = Alertmanager::start(&team.cluster, 1, &team.urls[..2]);
    alertmanager.receive(&firing_on(STORM, 0..700));
    wait_for_status(team, "s1", "/open_alerts", 700);

    // Each new alert comes after the whole group, whose repeats soon exceed the burst of 2,000.
    for host in 700..705 {
        alertmanager.receive(&firing_on(STORM, [host]));
        wait_for_status(team, "s1", "/open_alerts", host + 1);
    }
    assert_eq!(alertmanager.failed_requests(), 0, "{}", alertmanager.log());
}

#[test]
fn alertmanagers_largest_and_most_repeated_groups_are_not_lost() {
    let Some(night) = Night::start() else { return };
    let Night { ntfy, team } = &night;
    ntfy.subscribe(&team.bob, &["--with-text"]);
    team.cluster.wait_converged();

    a_request_that_is_too_large_pages_with_one_alert(&night);
    team.bob.ok(&["paging", "acknowledge", "alerts"]);
    team.cluster.wait_converged();

    repeats_never_block_a_new_alert_while_a_server_is_down(team);
    let (count, losses) = count_and_losses(team);
    assert_eq!((count, losses.len()), (705, 1), "a skipped repeat is no loss: {losses:?}");
}

mod long {
    use std::time::{Duration, Instant};

    use chatty_tests::http_request;

    use super::super::alerts::group_body;
    use super::*;

    /// Also a benchmark: it prints how long the first page and the storm take.
    #[test]
    #[ignore = "long"]
    fn storm_of_500_alerts_loses_none_and_rings_once_a_minute() {
        let Some(night) = Night::start() else { return };
        let Night { ntfy, team } = &night;
        ntfy.subscribe(&team.bob, &["--with-text"]);
        team.cluster.wait_converged();

        let began = Instant::now();
        assert_eq!(team.post(0, &group_body(&firing_on(STORM, [0]))).status, 200);
        let first = ntfy.wait_for_page(&team.bob, 1, LONG);
        eprintln!("paged after {:.1?}", began.elapsed());

        let body = group_body(&firing_on(STORM, 0..500));
        let storm = Instant::now();
        std::thread::scope(|scope| {
            for url in &team.urls {
                let body = body.as_bytes();
                scope.spawn(move || assert_eq!(http_request("POST", url, &[], body).status, 200));
            }
        });
        eprintln!("three servers stored 500 alerts after {:.1?}", storm.elapsed());

        let second = ntfy.wait_for_page(&team.bob, 2, Duration::from_secs(120));
        assert!(second["message"].as_str().unwrap().starts_with("500 alerts"), "{second}");
        assert!(second["time"].as_u64().unwrap() >= first["time"].as_u64().unwrap() + 60);

        team.wait_for_states(&["firing"; 500]);
        team.bob.ok(&["paging", "acknowledge", "alerts"]);
        team.wait_for_states(&["acknowledged"; 500]);
        assert_eq!(ntfy.pages(&team.bob).len(), 2);
    }
}
