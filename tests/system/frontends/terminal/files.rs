//! `/upload`, `/save` and `/cancel`.

use std::fs;

use chatty_tests::{Terminal, TestCluster, random_file};
use nix::sys::signal::Signal;

use super::{leave, opened};

#[test]
fn upload_outlives_its_server_and_is_saved_without_overwriting() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.user("ann").on("s1"));
    let bob = opened(&cluster.user("bob").on("s2"));
    let file = random_file(cluster.folder(), "sea chart.bin", 3_000_000);
    let folder = cluster.folder().display();
    cluster.wait_converged();
    // Without a majority the upload can't finish, so it is still running when its server dies.
    cluster.ok(&["kill", "s3"]);
    cluster.signal("s2", Signal::SIGSTOP);
    ann.type_text(&format!("/upload {folder}/sea"));
    ann.press("Tab");
    ann.send("for tonight");
    ann.wait_for_text("Uploading sea chart.bin 100%");
    ann.send("/quit");
    ann.wait_for_text("A transfer is not finished");
    cluster.signal("s1", Signal::SIGKILL);
    cluster.signal("s2", Signal::SIGCONT);
    cluster.ok(&["start", "s3"]);
    ann.wait_for_absence("(/cancel)");
    leave(ann);

    let other = random_file(cluster.folder(), "later.bin", 10);
    cluster.user("cid").on("s2").upload("lobby", &other);
    bob.wait_for_text("[file: later.bin, 10 B]");
    bob.wait_for_text("[file: sea chart.bin, 3 MB] for tonight");
    // Until s2 misses s1, it takes the copy there for available.
    bob.wait_for_text("◉ ○ ●");
    bob.wait_until("the file is available", |screen| {
        !screen.contains("  upload") && !screen.contains("not available")
    });
    bob.send(&format!("/save {}", other.display()));
    bob.wait_for_text("exists");
    bob.press("C-c");
    // The selection starts at the last message.
    bob.press("Tab");
    bob.wait_for_text("s save");
    bob.press("Up");
    bob.send(&format!("/save {folder}"));
    bob.wait_for_text("Saved");
    assert!(
        fs::read(cluster.folder().join("sea chart (2).bin")).unwrap() == fs::read(file).unwrap()
    );
    leave(bob);
}

#[test]
fn plain_mode_refuses_cancels_uploads_and_saves() {
    let cluster = TestCluster::up(3);
    let user = cluster.user("ann").on("s1");
    let ann = Terminal::run(&user.command(&["--plain"]));
    ann.wait_for_text("Now in #lobby.");
    let folder = cluster.folder().display();
    let huge = fs::File::create(cluster.folder().join("huge.bin")).unwrap();
    huge.set_len(200_000_000).unwrap();
    ann.send(&format!("/upload {folder}/huge.bin"));
    ann.wait_for_text("but the limit is 100 MB");
    ann.send(&format!("/upload {folder}/missing.bin"));
    ann.wait_for_text("! can't read");

    let file = random_file(cluster.folder(), "a.bin", 1000);
    cluster.wait_converged();
    cluster.ok(&["kill", "s2", "s3"]);
    ann.send(&format!("/upload {folder}/a.bin by mistake"));
    ann.wait_for_text("[file: a.bin, 1 kB] by mistake");
    ann.send("/cancel");
    ann.wait_for_text("Cancelled the upload of a.bin.");
    cluster.ok(&["start", "s2"]);
    ann.send(&format!("/upload {folder}/a.bin"));
    ann.wait_for_text("Uploaded a.bin.");
    user.wait_for_history("lobby", &["[file: a.bin, 1 kB]"]);
    ann.send(&format!("/save {folder}/copy.bin"));
    ann.wait_for_text("Saved");
    assert!(fs::read(cluster.folder().join("copy.bin")).unwrap() == fs::read(file).unwrap());
    leave(ann);
}
