//! Blocks and forms in the web app. The steps are in `tests/browser/forms.js`.

use std::io::{BufRead as _, BufReader, Write as _};

use chatty_tests::Browser;

use super::*;

fn use_forms(width: &str, timings: &str) {
    if !Browser::is_available() {
        return;
    }
    let team = Team::new();
    let manifest = repository().join("tests/apps/manifest.yaml");
    team.ann.ok(&["app", "change", "deploy", "--manifest", manifest.to_str().unwrap()]);
    let password = team.cluster.folder().join("password");
    std::fs::write(&password, "correct horse").unwrap();
    team.ann.ok(&["register", "--password-file", password.to_str().unwrap()]);
    // It notices its server's death after four pings.
    let _bot = Bot(team.command("python3", "bot.py").env("PING_SECONDS", "2").spawn().unwrap());
    team.wait_connected();
    let mut browser = Bot(Command::new("node")
        .arg(repository().join("tests/browser/forms.js"))
        .args([
            "--address",
            &team.cluster.web_address("s3"),
            "--width",
            width,
            "--timings",
            timings,
        ])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap());
    for command in BufReader::new(browser.0.stdout.take().unwrap()).lines() {
        team.cluster.ok(&Vec::from_iter(command.unwrap().split(' ')));
        writeln!(browser.0.stdin.as_ref().unwrap()).unwrap();
    }
    assert!(browser.0.wait().unwrap().success());
    team.echo("last");
    assert_eq!([team.count("declared"), team.count("chose")], [1, 1]);
}

#[test]
fn form_keeps_its_input_while_servers_die_and_is_submitted_once() {
    use_forms("1366", "0");
}

mod long {
    use super::*;

    /// Also a benchmark: it prints the time from a command to its modal.
    #[test]
    #[ignore = "long"]
    fn forms_on_a_phone() {
        use_forms("320", "21");
    }
}
