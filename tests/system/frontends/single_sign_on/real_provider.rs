//! Chromium with npm's `oidc-provider`, and with LemonLDAP::NG.

use chatty_tests::{Browser, FakeClock, LONG, Page, Server, TestCluster, eventually, repository};
use serde_json::json;

use super::{Provider, is_reachable, operate, wait_until_reachable_is};

const BUTTON: &str = "Log in with Acme";
const COMPOSER: &str = ".composer textarea";
const EXPIRED: &str = "Your login has expired";
const DAY: i64 = 86_400;

fn start_provider(cluster: &TestCluster) -> Provider {
    // It gets one of the cluster's spare ports, which stays free while it is down.
    let mut arguments = vec![(cluster.base_port() + 5).to_string()];
    arguments.extend(cluster.names().iter().map(|it| cluster.web_address(it) + "/sso/callback"));
    let provider = Provider::start(cluster, "oidc-provider.js", &arguments);
    operate(cluster, &provider.setup_command("--group staff --admin-group ops --name Acme"))
        .unwrap();
    operate(cluster, "config set guests no").unwrap();
    wait_until_reachable_is(cluster, true);
    provider
}

/// Logs in for the first time. `meanwhile` runs while the user is at the provider.
fn sign_up<'a>(
    browser: &'a Browser,
    address: &str,
    user: &str,
    meanwhile: impl FnOnce(),
) -> Page<'a> {
    let page = browser.open(user, address);
    page.evaluate("navigator.serviceWorker.ready.then(() => null)");
    page.click(BUTTON);
    page.fill("Provider user", user);
    meanwhile();
    page.click("Sign in");
    page.click("Create a new account");
    page.wait_for_selector(COMPOSER);
    page
}

fn assert_delivered(from: &Page<'_>, to: &Page<'_>, text: &str) {
    from.click_selector(COMPOSER);
    from.send(text);
    to.wait_for_text(text);
}

#[test]
fn login_survives_the_server_that_began_it() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    let owner = cluster.owner("ann.lee").on("s2");
    let mut provider = start_provider(&cluster);
    provider
        .command(&json!({"users": {"ann lee": {"name": "Ann Lee", "groups": ["staff", "ops"]}}}));
    let ann = sign_up(&browser, &cluster.web_address("s1"), "ann lee", || {
        drop(cluster.ok(&["kill", "s1"]))
    });
    let profile = json!(owner.ok(&["profile", "ann.lee2"])).to_string();
    assert!(profile.contains("Ann Lee") && profile.contains("Europe/Berlin"), "{profile}");
    ann.wait_for_selector("role=button[name=/Administration/]");

    // A login without the group pauses the account on all devices.
    provider.command(&json!({"users": {"ann lee": {"groups": ["alumni"]}}}));
    let elsewhere = browser.open("ann lee", &cluster.web_address("s2"));
    elsewhere.click(BUTTON);
    elsewhere.wait_for_selector("details:has-text('alumni')");
    ann.wait_for_text(EXPIRED);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn lemonldap_logs_in_with_a_name_and_groups() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(2);
        let owner = cluster.owner("olga");
        let folder = cluster.folder().join("lemonldap").display().to_string();
        let mut arguments = vec![(cluster.base_port() + 5).to_string(), folder];
        arguments
            .extend(cluster.names().iter().map(|it| cluster.web_address(it) + "/sso/callback"));
        let provider = Provider::start(&cluster, "lemonldap.js", &arguments);
        operate(
            &cluster,
            &provider.setup_command("--everyone --admin-group timelords --name Acme"),
        )
        .unwrap();
        wait_until_reachable_is(&cluster, true);

        let page = browser.open("dwho", &cluster.web_address("s2"));
        page.click(BUTTON);
        for field in ["user", "password"] {
            page.click_selector(&format!("input[name={field}]"));
            page.type_text("dwho");
        }
        page.press("Enter");
        page.click("Create a new account");
        page.wait_for_selector("role=button[name=/Administration/]");
        let profile = json!(owner.ok(&["profile", "dwho"])).to_string();
        assert!(profile.contains("Doctor Who"), "{profile}");
    }

    #[test]
    #[ignore = "long"]
    fn account_moves_to_a_new_issuer() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(1);
        let _old = start_provider(&cluster);
        let address = cluster.web_address("s1");
        let ann = sign_up(&browser, &address, "ann", || {});
        let new = Provider::start(
            &cluster,
            "oidc-provider.js",
            &["0".into(), format!("{address}/sso/callback")],
        );
        operate(&cluster, &new.setup_command("--force")).unwrap();
        ann.evaluate("location.hash = '#/?dialog=account'");
        ann.click("Link to Acme");
        ann.fill("Provider user", "lee");
        ann.click("Sign in");
        ann.click("Link this browser's account");
        ann.wait_for_selector(".sidebar .me");

        let phone = browser.open("phone", &address);
        phone.click(BUTTON);
        phone.fill("Provider user", "lee");
        phone.click("Sign in");
        phone.wait_for_selector(COMPOSER);
        assert_eq!(phone.evaluate("localStorage['chatty.name']"), "ann");
    }

    #[test]
    #[ignore = "long"]
    fn chat_outlasts_an_outage_and_a_disabled_user_then_loses_access() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::stopped(2);
        let clock = FakeClock::new(cluster.folder().join("clock"), 0).unwrap();
        let mut servers: Vec<Server> = Vec::new();
        let mut restart_on_day = |day: i64| {
            servers.drain(..).for_each(|mut it| it.stop().unwrap());
            clock.set_offset(day * DAY).unwrap();
            servers.extend(
                cluster.names().iter().map(|it| cluster.server(it).started(&clock.environment())),
            );
            cluster.wait_linked();
        };
        restart_on_day(0);
        let mut provider = start_provider(&cluster);
        let ann = sign_up(&browser, &cluster.web_address("s1"), "ann", || {});
        let bob = sign_up(&browser, &cluster.web_address("s2"), "bob", || {});

        provider.command(&json!({"is_down": true, "users": {"bob": {"disabled": true}}}));
        restart_on_day(8);
        wait_until_reachable_is(&cluster, false);
        assert_delivered(&bob, &ann, "day eight");
        let phone = browser.open("ann's phone", &cluster.web_address("s2"));
        phone.click("Log in with another device");
        phone.wait_for_selector(".approval-code:has-text('-')");
        let code = phone.evaluate("document.querySelector('.approval-code').textContent");
        ann.evaluate("location.hash = '#/?dialog=approve'");
        ann.fill("Code", code.as_str().unwrap());
        ann.click("Continue");
        ann.click("Approve");
        assert_delivered(&phone, &bob, "from the new phone");

        // On day ten, the extra day for users who were active in the outage is over too.
        provider.command(&json!({"is_down": false}));
        restart_on_day(10);
        eventually("a probe pauses bob", LONG, || {
            let screen = bob.screen();
            (is_reachable(&cluster, "s1") && screen.contains(EXPIRED)).then_some(()).ok_or(screen)
        });
        bob.click(BUTTON);
        bob.wait_for_selector("details:has-text('this user is disabled')");
        ann.wait_for_text(EXPIRED);
        ann.click(BUTTON);
        ann.wait_for_text("from the new phone");
        phone.reload();
        assert_delivered(&phone, &ann, "back again");
        bob.reload();
        bob.wait_for_text(EXPIRED);
    }

    #[test]
    #[ignore = "long"]
    fn personal_invitation_survives_the_trip_to_the_provider() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(1);
        let owner = cluster.owner("olga");
        let _provider = start_provider(&cluster);
        let [config, export] =
            [cluster.server("s1").config(), repository().join("tests/fixtures/slack-export")]
                .map(|path| path.display().to_string());
        assert!(
            cluster
                .run_server_command(&["import", "slack", &export, "--config", &config])
                .status
                .success()
        );
        let invitation = owner.ok(&["identity", "invite", "ann"]).remove(0);
        let page = sign_up(&browser, invitation["link"].as_str().unwrap(), "lee", || {});
        page.wait_for_text("The account @lee will take their place");
        page.click("Use this account");
        page.wait_for_selector(".sidebar li button:has-text('plans-')");
    }
}
