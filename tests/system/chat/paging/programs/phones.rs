//! Every server knows when ntfy doesn't take someone's pages.

use chatty_tests::{LONG, eventually, http_request};

use super::{Night, Team, wait_for_status};

const TEST_PAGE: &str = "This is a test page.";

/// Waits until `paging status` says this of Bob on every server.
#[track_caller]
fn wait_for_bobs_reach(team: &Team, reach: &str) {
    for server in team.cluster.names() {
        wait_for_status(team, &server, "/members/0/reach", reach);
    }
}

/// Waits until every server answers `/health` with this status, and with this in its report.
#[track_caller]
fn wait_for_health(team: &Team, status: u16, text: &str) {
    for server in team.cluster.names() {
        let url = format!("{}/health", team.cluster.web_address(&server));
        // On a busy machine a server can be reported as slow, which lasts for a minute.
        eventually(&format!("{server} answers {status} with {text}"), 2 * LONG, || {
            let response = http_request("GET", &url, &[], b"");
            let is_expected = response.status == status && response.text().contains(text);
            if is_expected { Ok(()) } else { Err(response.summary()) }
        });
    }
}

#[test]
fn health_fails_from_two_failed_tests_until_one_gets_through() {
    let Some(mut night) = Night::start() else { return };
    let Night { ntfy, team } = &mut night;
    ntfy.subscribe(&team.bob, &[]);
    wait_for_bobs_reach(team, "ntfy");

    // Each test counts as one failure, although all servers try it.
    ntfy.stop();
    for _ in 0..2 {
        team.bob.on("s1").refused(&["paging", "test"]);
    }
    wait_for_bobs_reach(team, "failing");
    wait_for_health(team, 503, "nobody_on_call");
    let health = team.ann.run(&["health"]);
    assert!(!health.status.success(), "{health:?}");

    // Only s2 sees the success.
    ntfy.run();
    team.bob.on("s2").ok(&["paging", "test"]);
    assert_eq!(ntfy.texts(&team.bob), [TEST_PAGE]);
    wait_for_bobs_reach(team, "ntfy");
    wait_for_health(team, 200, r#""healthy":true"#);
}

mod long {
    use super::super::alertmanager::Alertmanager;
    use super::super::alerts::firing;
    use super::*;

    /// How often three servers may use a revoked token in the two minutes of the test. Retries
    /// every 30 seconds would do so 14 times.
    const REFUSALS_MAX: u64 = 10;

    #[test]
    #[ignore = "long"]
    fn revoked_token_stops_only_its_own_pages_until_it_is_replaced() {
        let Some(night) = Night::start() else { return };
        let Night { ntfy, team } = &night;
        let Team { cluster, bob, cid, .. } = team;
        let alertmanager = Alertmanager::start(cluster, 0, &team.urls);
        let bobs_token = ntfy.subscribe(bob, &["--with-text"]);
        ntfy.subscribe(cid, &["--with-text"]);
        cluster.wait_converged();

        ntfy.revoke(&bobs_token);
        ntfy.leave_refusals(REFUSALS_MAX, &bobs_token);

        // Cid is the fallback, and is paged for each new alert a minute after the last one.
        for (name, server) in [("DiskFull", "s1"), ("HostDown", "s2"), ("SiteSlow", "s3")] {
            let received = ntfy.pages(cid).len();
            alertmanager.receive(&[firing(name)]);
            let page = ntfy.wait_for_page(cid, received + 1, 2 * LONG);
            assert!(page["message"].as_str().unwrap().contains(name), "{page}");

            cid.on(server).ok(&["paging", "test"]);
            assert_eq!(ntfy.texts(cid).last().unwrap(), TEST_PAGE);
            wait_for_bobs_reach(team, "failing");
        }

        let refusals = ntfy.publications_with(401);
        assert!((1..=REFUSALS_MAX).contains(&refusals), "{refusals} refusals");
        assert_eq!(ntfy.publications_with(429), 0, "ntfy has locked the servers out");

        ntfy.subscribe(bob, &["--with-text"]);
        let page = ntfy.wait_for_page(bob, 1, LONG);
        assert!(page["message"].as_str().unwrap().starts_with("3 alerts"), "{page}");
        wait_for_bobs_reach(team, "ntfy");
    }
}
