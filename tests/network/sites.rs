//! Sites behind NAT, and slow links. The steps are in `sites/`.

use super::https::{MACHINES, result};
use super::*;

/// Runs a file of steps on this many machines, and then the further steps.
#[track_caller]
fn run(count: usize, name: &str, further: &[&str]) -> String {
    let mut machines = Machines::with(count);
    machines.types(&format!("repository='{}'", repository().display()));
    machines.types("driver=$repository/tests/browser/driver.js");
    machines.types(MACHINES);
    for file in ["lib", name] {
        machines.types(&format!("source \"$repository/tests/network/sites/{file}.sh\""));
    }
    further.iter().for_each(|steps| machines.types(steps));
    let out = machines.run();
    println!("{out}");
    out
}

#[test]
fn ship_behind_nat_works_alone_and_finds_the_main_site_at_a_new_address() {
    let expected = [
        "joined without the file: 1",
        "s1 ready null true",
        "s2 ready ship true",
        "stored",
        "stored",
        "replicated",
    ];
    assert_eq!(result(&run(3, "ship", &[])), expected);
}

#[test]
fn client_returns_to_its_own_site() {
    assert_eq!(result(&run(3, "nearest", &[])), ["s2", "s1", "s2"]);
}

#[test]
fn proxy_outside_the_trusted_network_is_named_instead_of_redirected() {
    assert_eq!(result(&run(3, "proxy", &[])), ["proxy at 10.0.0.9 403", "1", "healthy"]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn ship_and_main_site_are_each_restored_and_become_one_cluster_again() {
        let at_sea = "192.168.2.2:7400 ship";
        let expected = [
            "s1 has restarted. It is safe to go on.",
            "s2 has restarted. It is safe to go on.",
            "stored",
            at_sea,
            "add --site",
            at_sea,
            "s2 at the site ship",
            "stored",
            at_sea,
            "ashore first resumed split stranded",
        ];
        assert_eq!(result(&run(3, "restore", &[])), expected);
    }

    #[test]
    #[ignore = "long"]
    fn topic_from_a_ships_wrong_clock_can_be_changed_and_health_names_the_ship() {
        assert_eq!(
            result(&run(3, "clock", &[])),
            ["from the shore", "the shore's clock stayed: 1"]
        );
    }

    #[test]
    #[ignore = "long"]
    fn site_returns_over_a_satellite_with_a_backlog_bans_and_a_wrong_clock() {
        let expected =
            ["refused: 0", "disconnected: 0", "leaked: 0", "question reply", "0 0 0 -10 0"];
        assert_eq!(result(&run(5, "absence", &[])), expected);
    }

    #[test]
    #[ignore = "long"]
    fn call_crosses_the_link_once_and_its_video_yields() {
        if chatty_tests::Browser::is_available() {
            assert_eq!(result(&run(3, "calls", &[])), ["ready"]);
        }
    }

    #[test]
    #[ignore = "long"]
    fn browser_script_and_server_work_across_the_narrow_link() {
        if !chatty_tests::Browser::is_available() {
            return;
        }
        let out = run(4, "narrow", &[page::BROWSER, "after_browser_starts"]);
        assert_eq!(result(&out), ["From the browser.", "From a script.", "From the far server."]);
    }
}
