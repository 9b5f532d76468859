//! Calls in real browsers, in a network namespace. The steps are in `tests/browser/calls`.

use std::process::Command;

use chatty_tests::{Browser, programs, repository};

fn run(arguments: &[&str]) {
    let can_isolate = Command::new(repository().join("tests/machines.sh"))
        .arg("probe")
        .status()
        .unwrap()
        .success();
    if !can_isolate || !Browser::is_available() {
        return eprintln!("skipped: this needs root and a browser");
    }
    let status = Command::new("unshare")
        .args(["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "node"])
        .arg(repository().join("tests/browser/calls/main.js"))
        .arg("--programs")
        .arg(programs())
        .args(arguments)
        .status()
        .unwrap();
    assert!(status.success(), "the output names the step that failed");
}

#[test]
fn chromium_calls_in_a_local_cluster() {
    run(&["--browser", "chromium", "--part", "local"]);
}

mod long {
    use chatty_tests::Release;

    use super::{Browser, run};
    use crate::https;

    /// Each machine has its own name on a loopback line, as Debian writes it.
    const DEBIAN_HOSTS: &str = r#"
printf '10.0.0.%s s%s.chat.lan\n' 1 1 2 2 3 3 >hosts
mount --bind hosts /etc/hosts
for i in 1 2 3; do sed "s/^10.0.0.$i /127.0.1.1 /" hosts | on $i 'cat >/etc/hosts'; done
on 1 chatty-server new s1.chat.lan --guests yes >links
on 2 chatty-server join --address s2.chat.lan <links
curl -sf --noproxy '*' http://10.0.0.1:443/chatty.crt | openssl x509 -inform der -out root.pem
trust_root
for i in 1 2; do eventually serial $i s$i.chat.lan; done
node "${driver%/*}/calls/deployed.js" grown https://s1.chat.lan/ https://s2.chat.lan/ >call
echo '=== result'
cat call
on 1 chatty-server check 2>&1 | grep -o 'to a loopback address'
"#;

    #[test]
    #[ignore = "long"]
    fn call_works_with_debians_hosts_file_and_after_a_server_was_added() {
        if Browser::is_available() {
            let out = https::run(&[DEBIAN_HOSTS]);
            assert_eq!(https::result(&out), ["the call has gone on", "to a loopback address"]);
        }
    }

    #[test]
    #[ignore = "long"]
    fn direct_call_releases_the_microphone_only_when_it_ends() {
        for browser in ["chromium", "firefox"] {
            run(&["--browser", browser, "--part", "direct"]);
        }
    }

    #[test]
    #[ignore = "long"]
    fn tab_and_server_of_the_previous_release_take_part() {
        assert_release_takes_part(Release::LAST);
    }

    #[test]
    #[ignore = "long"]
    fn tab_and_server_of_fifth_release_take_part() {
        assert_release_takes_part(Release::Fifth);
    }

    fn assert_release_takes_part(release: Release) {
        let earlier = release.programs();
        run(&[
            "--browser",
            "chromium",
            "--part",
            "failures",
            "--earlier",
            earlier.to_str().unwrap(),
        ]);
    }

    /// A benchmark: audio and a shared screen over a link that loses packets or is slow.
    #[test]
    #[ignore = "long"]
    fn weak_link_gets_less() {
        run(&["--browser", "chromium", "--part", "weak"]);
    }

    #[test]
    #[ignore = "long"]
    fn chromium_and_firefox_talk_while_servers_fail() {
        run(&["--browser", "firefox", "--part", "failures"]);
    }

    /// A benchmark: the silence at each failure, without the load of video.
    #[test]
    #[ignore = "long"]
    fn voices_return_after_each_failure() {
        run(&["--browser", "firefox", "--part", "voices"]);
    }

    #[test]
    #[ignore = "long"]
    fn call_goes_on_when_a_caller_leaves_a_cut_off_server() {
        run(&["--browser", "chromium", "--part", "move"]);
    }

    #[test]
    #[ignore = "long"]
    fn common_complaints_do_not_apply() {
        run(&["--browser", "chromium", "--part", "complaints"]);
    }
}
