//! Sending, viewing and downloading files in the web app.

use std::fs::{self, File};
use std::path::Path;

use chatty_core::types::file::PIECE_BYTES;
use chatty_tests::{Faults, random_file, same_bytes};

use super::*;

/// The test file has this many pieces, and its upload is interrupted after half of them.
const PIECES: u64 = 8;
/// The place in the test photo's metadata.
const LOCATION: &[u8] = b"54.3233N 10.1228E";

/// Holds back the second half of the pieces until `release()`, and lists the URLs of all that are sent.
const HOLD_SECOND_HALF: &str = "(() => {
    const released = new Promise((done) => (globalThis.release = done));
    const { open, send } = XMLHttpRequest.prototype;
    globalThis.sent = [];
    XMLHttpRequest.prototype.open = function (method, url) {
        this.url = url;
        open.call(this, method, url);
    };
    XMLHttpRequest.prototype.send = async function (body) {
        const piece = Number(this.url.split('/').at(-1));
        if (piece >= HALF) await released;
        if (piece >= 0) sent.push(this.url);
        send.call(this, body);
    };
})()";

/// Sends a file, and waits until every server has its first half.
#[track_caller]
fn upload_half(cluster: &TestCluster, page: &Page<'_>, file: &Path) {
    page.evaluate(&HOLD_SECOND_HALF.replace("HALF", &(PIECES / 2).to_string()));
    page.click("Attach or format");
    page.choose_file("Attach a file", file);
    page.click_selector(".send-files [type=submit]");
    for server in cluster.names() {
        let missing = format!(
            "sent[0] && fetch('{}/files/' + sent[0].split('/').at(-2) + '/status')
                .then((response) => response.json()).then(({{ missing }}) => missing?.length)",
            cluster.web_address(&server)
        );
        eventually(&format!("{server} has half of the file"), LONG, || {
            let missing = page.evaluate(&missing);
            if missing == PIECES / 2 { Ok(()) } else { Err(format!("it lacks {missing}")) }
        });
    }
}

/// Waits for the room's message with this index, and returns its ID.
#[track_caller]
fn mid_of(user: &TestUser, index: usize) -> String {
    eventually("the message has arrived", LONG, || {
        let messages = user.ok(&["history", ROOM]);
        let mid = messages.get(index).and_then(|message| message["mid"].as_str());
        mid.map(str::to_owned).ok_or_else(|| format!("{messages:?}"))
    })
}

/// A JPEG of 1200 by 800 pixels with a location. Its EXIF orientation turns it to 800 by 1200.
#[track_caller]
fn sideways_photo(page: &Page<'_>) -> Vec<u8> {
    let plain: Vec<u8> = serde_json::from_value(page.evaluate(
        "(() => {
            const canvas = Object.assign(document.createElement('canvas'), { width: 1200, height: 800 });
            return [...atob(canvas.toDataURL('image/jpeg').split(',')[1])].map((it) => it.charCodeAt());
        })()",
    ))
    .expect("bytes");
    let orientation = b"Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
    let length = u8::try_from(2 + orientation.len() + LOCATION.len()).expect("a short segment");
    [&plain[..2], &[0xff, 0xe1, 0, length], orientation, LOCATION, &plain[2..]].concat()
}

/// Waits until an image has loaded, and returns its width and height.
#[track_caller]
fn image_size(page: &Page<'_>, selector: &str) -> [u64; 2] {
    let script = format!(
        "(({{ naturalWidth = 0, naturalHeight = 0 }}) => [naturalWidth, naturalHeight])
            (document.querySelector('{selector}') ?? {{}})"
    );
    eventually(&format!("{selector} has loaded"), LONG, || {
        let size: [u64; 2] = serde_json::from_value(page.evaluate(&script)).expect("two numbers");
        if size[0] > 0 { Ok(size) } else { Err(page.screen()) }
    })
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn photo_arrives_upright_without_its_location_and_is_shown_from_another_server() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(3);
        let ann = browser.open("ann", &cluster.web_address("s1"));
        ann.join_as_guest("ann");
        let bob = browser.open("bob", &cluster.web_address("s2"));
        bob.join_as_guest("bob");
        let photo = cluster.folder().join("deck.jpg");
        fs::write(&photo, sideways_photo(&ann)).expect("a file");
        ann.click("Attach or format");
        ann.choose_file("Attach a file", &photo);
        ann.click_selector(".send-files [type=submit]");
        assert_eq!(image_size(&bob, ".preview img"), [426, 640]);

        cluster.signal("s2", Signal::SIGKILL);
        bob.click("View deck.jpg");
        assert_eq!(image_size(&bob, ".viewer img"), [800, 1200]);
        let cid = cluster.user("cid").on("s3");
        let stored = cid.download(ROOM, &mid_of(&cid, 0));
        for mark in [LOCATION, b"Exif"] {
            assert!(!stored.windows(mark.len()).any(|bytes| bytes == mark));
        }

        ann.fill("Message to lobby", "/upload Unchanged");
        ann.choose_file("Send", &photo);
        ann.click_selector("text=Send the original");
        ann.click_selector(".send-files [type=submit]");
        bob.press("Escape");
        bob.wait_for_selector(".message:has-text('Unchanged') .preview img");
        cid.assert_downloads(ROOM, &mid_of(&cid, 1), &photo);
    }

    #[test]
    #[ignore = "long"]
    fn upload_continues_after_a_reload_and_cancelling_deletes_its_message() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(1);
        let [retained, cancelled] = ["kept.bin", "cancelled.bin"]
            .map(|name| random_file(cluster.folder(), name, PIECES * PIECE_BYTES as u64));
        let ann = browser.open("ann", &cluster.web_address("s1"));
        ann.join_as_guest("ann");
        upload_half(&cluster, &ann, &retained);
        ann.reload();
        ann.wait_for_selector("[aria-label='Download kept.bin']");
        let bob = cluster.user("bob");
        bob.assert_downloads(ROOM, &mid_of(&bob, 0), &retained);

        upload_half(&cluster, &ann, &cancelled);
        ann.click("Cancel upload");
        bob.wait_for_history(ROOM, &["[file: kept.bin, 4.2 MB]"]);
        cluster.wait_for_files("s1", 1);
    }

    #[test]
    #[ignore = "long"]
    fn upload_continues_without_starting_over_when_its_server_is_killed() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(3);
        let file = random_file(cluster.folder(), "log.pdf", PIECES * PIECE_BYTES as u64);
        let ann = browser.open("ann", &cluster.web_address("s1"));
        ann.join_as_guest("ann");
        ann.type_text("The anchor log");
        upload_half(&cluster, &ann, &file);
        let bob = browser.open("bob", &cluster.web_address("s2"));
        bob.join_as_guest("bob");
        bob.wait_for_selector(
            ".message:has-text('The anchor log') .file-card:has-text('Uploading')",
        );

        cluster.signal("s1", Signal::SIGKILL);
        ann.evaluate("void (sent.length = 0, release())");
        for page in [&ann, &bob] {
            let saved = File::open(page.download("Download log.pdf")).expect("it was saved");
            assert!(same_bytes(saved, File::open(&file).expect("the original")));
        }
        assert_eq!(
            ann.evaluate("Math.min(...sent.map((url) => url.split('/').at(-1)))"),
            PIECES / 2
        );
        let cid = cluster.user("cid").on("s3");
        assert_eq!(cid.history(ROOM), ["[file: log.pdf, 4.2 MB] The anchor log"]);
        cid.assert_downloads(ROOM, &mid_of(&cid, 0), &file);
    }

    #[test]
    #[ignore = "long"]
    fn upload_continues_without_starting_over_when_its_server_is_cut_off() {
        assert_upload_survives(|faults| faults.cut_off("s1"));
    }

    #[test]
    #[ignore = "long"]
    fn upload_continues_without_starting_over_when_its_servers_disk_hangs() {
        assert_upload_survives(|faults| faults.hang_disk("s1"));
    }

    /// The fault is never healed, so the upload can only end at another server.
    fn assert_upload_survives(inject: impl Fn(&Faults)) {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(3);
        let faults = Faults::prepare(&cluster);
        let file = random_file(cluster.folder(), "log.pdf", PIECES * PIECE_BYTES as u64);
        let ann = browser.open("ann", &cluster.web_address("s1"));
        ann.join_as_guest("ann");
        upload_half(&cluster, &ann, &file);

        // The rest is released at once, so that it meets the fault before the client has moved.
        inject(&faults);
        ann.evaluate("void (sent.length = 0, release())");
        let bob = browser.open("bob", &cluster.web_address("s2"));
        bob.join_as_guest("bob");

        for page in [&bob, &ann] {
            let saved = File::open(page.download("Download log.pdf")).expect("it was saved");
            assert!(same_bytes(saved, File::open(&file).expect("the original")));
        }
        let first_piece = ann.evaluate("Math.min(...sent.map((url) => url.split('/').at(-1)))");
        assert_eq!(first_piece, PIECES / 2);

        let cid = cluster.user("cid").on("s3");
        assert_eq!(cid.history(ROOM), ["[file: log.pdf, 4.2 MB]"]);
        cid.assert_downloads(ROOM, &mid_of(&cid, 0), &file);
    }
}
