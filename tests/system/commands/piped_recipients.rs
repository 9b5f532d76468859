//! Piped input reaches its intended room or user, and nobody else.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ExitStatus, Stdio};

use chatty_tests::{LONG, TestCluster, TestUser, eventually};

/// A session that reads from a pipe, with its output redirected to files.
struct Piped {
    child: Child,
    lines: Option<ChildStdin>,
    out: PathBuf,
    errors: PathBuf,
}

impl Piped {
    fn start(cluster: &TestCluster, user: &TestUser) -> Self {
        let file = |kind: &str| cluster.folder().join(format!("{}.{kind}", user.nick()));
        let out = file("out");
        let errors = file("errors");
        let create = |path: &PathBuf| std::fs::File::create(path).expect("the folder is ours");
        let mut child = user
            .command(&[])
            .stdin(Stdio::piped())
            .stdout(create(&out))
            .stderr(create(&errors))
            .spawn()
            .expect("chatty runs");
        let lines = child.stdin.take();
        Self { child, lines, out, errors }
    }

    #[track_caller]
    fn types(&mut self, lines: &str) {
        let pipe = self.lines.as_mut().expect("the input is open");
        writeln!(pipe, "{lines}").expect("the session reads");
    }

    #[track_caller]
    fn shows(&self, wanted: &str) {
        eventually(&format!("{wanted:?} is shown"), LONG, || {
            let shown = std::fs::read_to_string(&self.out).expect("the folder is ours");
            shown.contains(wanted).then_some(()).ok_or(shown)
        });
    }

    /// Closes the input and returns the exit status and standard error.
    #[track_caller]
    fn ends(mut self) -> (ExitStatus, String) {
        self.lines = None;
        let status = eventually("the session ends", LONG, || {
            self.child.try_wait().expect("our child").ok_or_else(String::new)
        });
        (status, std::fs::read_to_string(&self.errors).expect("the folder is ours"))
    }
}

impl Drop for Piped {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn piped_lines_are_not_sent_after_kick() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.ok(&["join", "work"]);
    let mut bob = Piped::start(&cluster, &cluster.user("bob"));
    bob.types("/join lobby\n/join work\nat work");
    ann.wait_for_history("work", &["at work"]);

    ann.ok(&["kick", "work", "bob"]);
    bob.shows("kicked you out of work");
    bob.types("still at work?");
    let (status, errors) = bob.ends();
    assert_eq!(status.code(), Some(1), "{errors}");
    assert!(errors.contains("1 line was not said: you are not in work"), "{errors}");
    assert_eq!(ann.history("work"), ["at work"]);
    assert_eq!(ann.history("lobby"), [] as [&str; 0]);
}

#[test]
fn line_after_failed_join_is_not_sent_to_previous_room() {
    let cluster = TestCluster::up(1);
    for join in ["/join @bob", "/join", "/dm nobody"] {
        let mut ann = Piped::start(&cluster, &cluster.user("ann"));
        ann.types(&format!("/join lobby\n{join}\nnot for the lobby"));
        let (status, errors) = ann.ends();
        assert_eq!(status.code(), Some(1), "{join}: {errors}");
        assert_eq!(cluster.user("ann").history("lobby"), [] as [&str; 0], "{join}");
    }
}

#[test]
fn conversation_follows_user_when_nick_is_taken_over() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    let cyn = cluster.user("cyn");
    bob.ok(&["join", "lobby"]);
    cyn.ok(&["join", "lobby"]);
    let mut ann = Piped::start(&cluster, &cluster.user("ann"));
    // Lines are handled in order, so bob has been resolved once the member list appears.
    ann.types("/dm bob\n/who lobby");
    ann.shows("cyn");

    bob.ok(&["nick", "rob"]);
    cyn.ok(&["nick", "bob"]);
    ann.types("for you alone");
    let (status, errors) = ann.ends();
    assert!(status.success(), "{errors}");
    assert_eq!(cluster.user("rob").history("@ann"), ["for you alone"]);
    assert_eq!(cyn.history("@ann"), [] as [&str; 0]);
}

#[test]
fn user_without_rooms_is_resolved_by_name_and_is_only_recipient() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let zoe = cluster.user("zoe");
    zoe.ok(&["rooms"]); // creates an account that is in no room
    let mut session = Piped::start(&cluster, &ann);
    session.types("/join lobby\n/dm zoe\nfor zoe alone");
    let (status, errors) = session.ends();
    assert!(status.success(), "{errors}");
    assert_eq!(zoe.history("@ann"), ["for zoe alone"]);

    let mut session = Piped::start(&cluster, &ann);
    session.types("/join lobby\n/dm yves\nfor yves alone");
    let (status, errors) = session.ends();
    assert_eq!(status.code(), Some(1), "{errors}");
    assert_eq!(ann.history("lobby"), [] as [&str; 0]);
}

#[test]
fn lines_without_room_exit_with_error() {
    let cluster = TestCluster::up(1);
    let mut ann = Piped::start(&cluster, &cluster.user("ann"));
    ann.types("is anybody there?");
    let (status, errors) = ann.ends();
    assert_eq!(status.code(), Some(1), "{errors}");
    assert!(errors.contains("/join ROOM"), "{errors}");

    let mut ann = Piped::start(&cluster, &cluster.user("ann"));
    ann.types("/join #lobby\nhello");
    let (status, errors) = ann.ends();
    assert!(status.success(), "{errors}");
    assert_eq!(cluster.user("ann").history("lobby"), ["hello"]);
}
