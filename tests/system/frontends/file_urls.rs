//! Uploads and downloads over HTTP, on real servers.

mod chromium;
mod reports;
pub mod support;

use std::fs;
use std::os::unix::fs::FileExt as _;

use chatty_core::types::file::PIECE_BYTES;
use chatty_core::types::strings::hex;
use chatty_tests::{TestCluster, files_below};
use nix::sys::signal::Signal;
use serde_json::json;

use support::{File, Http, User, assert_sandboxed, content};

const ROOM: &str = "photos";
const JPEG: &[u8] = b"\xff\xd8\xff\xe0 a thumbnail";

/// A file of three pieces and a thumbnail.
fn report() -> File {
    File::new("report.bin", content(2 * PIECE_BYTES + 100)).with_thumbnail(JPEG)
}

#[test]
fn ranges_and_validators_select_the_right_bytes() {
    let cluster = TestCluster::up(1);
    let ann = User::in_room(&cluster, "ann", ROOM);
    let http = Http::to(&cluster, "s1");
    let file = report();
    let (_, path) = ann.upload(ROOM, &file);
    let size = file.bytes.len();
    let tag = format!("\"{}\"", hex::encode(&file.attachment.hash));

    let whole = http.get(&path, &[]);
    let head = http.request(&format!("HEAD {path}"), &[], b"");
    assert!(whole.body == file.bytes && head.body.is_empty());
    let length = size.to_string();
    for response in [whole, head] {
        let names = ["content-length", "etag", "accept-ranges", "cache-control"];
        let expected = [&length, &tag, "bytes", "private, no-cache"].map(Some);
        assert_eq!((response.status, names.map(|name| response.header(name))), (200, expected));
        assert_sandboxed(&response);
    }

    let piece = PIECE_BYTES;
    for (range, first, last) in [
        ("0-0".to_owned(), 0, 0),
        (format!("{}-{piece}", piece - 1), piece - 1, piece),
        (format!("{piece}-{}", 2 * piece - 1), piece, 2 * piece - 1),
        (format!("{}-", piece + 7), piece + 7, size - 1),
        (format!("5-{}", 2 * size), 5, size - 1),
        ("-101".to_owned(), size - 101, size - 1),
    ] {
        let response =
            http.get(&path, &[&format!("Range: bytes={range}"), &format!("If-Range: {tag}")]);
        let described = format!("bytes {first}-{last}/{size}");
        assert_eq!((response.status, response.header("content-range")), (206, Some(&*described)));
        assert!(response.body == file.bytes[first..=last], "{range}");
    }
    let beyond = http.get(&path, &[&format!("Range: bytes={size}-")]);
    let described = format!("bytes */{size}");
    assert_eq!((beyond.status, beyond.header("content-range")), (416, Some(&*described)));
    let other_file = http.get(&path, &["Range: bytes=5-", "If-Range: \"other\""]);
    assert_eq!((other_file.status, other_file.body.len()), (200, size));
    let cached = http.get(&path, &[&format!("If-None-Match: {tag}")]);
    assert_eq!((cached.status, cached.body.len()), (304, 0));

    let thumbnail = http.get(&format!("{path}/thumbnail"), &[&format!("If-None-Match: {tag}")]);
    assert_eq!((thumbnail.header("content-type"), &*thumbnail.body), (Some("image/jpeg"), JPEG));
    let (_, path) = ann.upload(ROOM, &File::new("empty", []));
    let empty = http.get(&path, &[]);
    assert_eq!((empty.status, empty.header("content-length")), (200, Some("0")));
}

#[test]
fn upload_and_download_continue_on_another_server() {
    let cluster = TestCluster::up(3);
    let ann = User::in_room(&cluster, "ann", ROOM);
    let file = report();
    let [s1, s2, s3] = ["s1", "s2", "s3"].map(|server| Http::to(&cluster, server));
    let path = ann.path_of(ann.announce(ROOM, &file));
    let status = s1.wait_for_status(&path, |_| true);
    assert_eq!(status["missing"], json!(["hashes", "thumbnail", "0", "1", "2"]));
    for part in ["hashes", "thumbnail", "0"] {
        assert_eq!(s1.put(&path, part, &file.part(part)).status, 204);
    }
    s2.wait_for_status(&path, |status| status["missing"] == json!(["1", "2"]));
    let begun = s1.get(&path, &["Range: bytes=0-999"]);
    cluster.signal("s1", Signal::SIGKILL);

    s2.finish_upload(&path, &file);
    let status = s3.wait_for_status(&path, |status| status["state"] == "replicated");
    assert_eq!(status, json!({"missing": [], "state": "replicated", "replicas": 2}));
    let same_file = format!("If-Range: {}", begun.header("etag").unwrap());
    let rest = s3.get(&path, &["Range: bytes=1000-", &same_file]);
    assert!([begun.body, rest.body].concat() == file.bytes);
}

#[test]
fn kicked_users_url_stops_working_on_every_server() {
    let cluster = TestCluster::up(3);
    let [ann, bob] = ["ann", "bob"].map(|nick| User::new(&cluster, nick, "desk"));
    let file = File::new("a.txt", "minutes").with_thumbnail(JPEG);
    let cached = format!("If-None-Match: \"{}\"", hex::encode(&file.attachment.hash));
    for room in ["public", "private"] {
        ann.ok(&["join", room]);
        bob.ok(&["join", room]);
        ann.ok(&["room", room, &format!("--{room}")]);
        let (message, anns) = ann.upload(room, &file);
        cluster.wait_converged();
        let bobs = bob.path_of(message);
        for http in Http::to_all(&cluster) {
            assert_eq!(http.get(&bobs, &[]).body, file.bytes, "{room}");
        }
        ann.ok(&["kick", room, "bob"]);
        cluster.wait_converged();
        for http in Http::to_all(&cluster) {
            for route in ["", "/thumbnail", "/status"] {
                let response = http.get(&format!("{bobs}{route}"), &[&cached]);
                assert_eq!(response.refusal(), "403 forbidden", "{room}");
            }
            assert_eq!(http.get(&anns, &[]).body, file.bytes, "{room}");
        }
    }
}

#[test]
fn kick_ends_a_download_in_progress() {
    let cluster = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|nick| User::in_room(&cluster, nick, ROOM));
    let file = File::new("film", content(8 * PIECE_BYTES));
    let path = bob.path_of(ann.upload(ROOM, &file).0);
    let mut download = Http::to(&cluster, "s1").start(&format!("GET {path}"), &[], b"");
    let head = download.read_head().unwrap();
    assert_eq!(head.status, 200);
    ann.ok(&["kick", ROOM, "bob"]);
    let received = download.read_body(head).unwrap().body;
    assert!(received.len() < file.bytes.len() && file.bytes.starts_with(&received));
}

#[test]
fn revoking_a_device_or_deleting_the_message_ends_its_urls() {
    let cluster = TestCluster::up(1);
    let desk = User::in_room(&cluster, "ann", ROOM);
    let laptop = User::new(&cluster, "ann", "laptop");
    let password = cluster.folder().join("password");
    fs::write(&password, "correct horse").unwrap();
    desk.ok(&["register", "--password-file", password.to_str().unwrap()]);
    laptop.ok(&["login", "ann", "--password-file", password.to_str().unwrap()]);
    let http = Http::to(&cluster, "s1");
    let file = File::new("a.txt", "minutes");
    let (message, desks) = desk.upload(ROOM, &file);
    let laptops = laptop.path_of(message);
    assert_eq!(http.get(&laptops, &[]).body, file.bytes);

    let devices = laptop.ok(&["devices"]);
    let device = devices.iter().find(|device| device["this"] == true).unwrap();
    desk.ok(&["devices", "--revoke", device["id"].as_str().unwrap()]);
    assert_eq!(http.get(&laptops, &[]).refusal(), "403 forbidden");
    assert_eq!(http.get(&desks, &[]).body, file.bytes);

    desk.ok(&["delete-message", ROOM, &message.mid.to_string()]);
    assert_eq!(http.get(&desks, &["If-None-Match: *"]).refusal(), "410 deleted");
    assert_eq!(http.put(&desks, "0", &file.bytes).refusal(), "410 deleted");
}

#[test]
fn hostile_names_are_harmless_in_headers_and_absent_from_the_disk() {
    let cluster = TestCluster::up(1);
    let ann = User::in_room(&cluster, "ann", ROOM);
    let http = Http::to(&cluster, "s1");
    let names = [
        ("../../x", "x", "x"),
        ("a\"; filename=\"b.html", "a__ filename__b.html", "a_%3B%20filename%3D_b.html"),
        ("a\r\nSet-Cookie: b", "a  Set-Cookie_ b", "a%20%20Set-Cookie_%20b"),
        ("photo\u{202e}gpj.exe", "photogpj.exe", "photogpj.exe"),
        ("%2e%2e%2f東.txt", "_2e_2e_2f_.txt", "%252e%252e%252f%E6%9D%B1.txt"),
    ];
    for (name, fallback, encoded) in names {
        let response = http.get(&ann.upload(ROOM, &File::new(name, "text")).1, &[]);
        let expected = format!("attachment; filename=\"{fallback}\"; filename*=UTF-8''{encoded}");
        assert_eq!(response.header("content-disposition"), Some(&*expected));
    }
    let folder = cluster.server("s1").data().join("files");
    let stored = files_below(&folder);
    assert_eq!(stored.len(), names.len());
    for path in stored {
        let name = path.strip_prefix(&folder).unwrap().to_str().unwrap();
        assert!(name.bytes().all(|byte| byte.is_ascii_hexdigit()), "{name}");
    }
}

#[test]
fn flipped_bit_is_never_served() {
    let cluster = TestCluster::up(3);
    let ann = User::in_room(&cluster, "ann", ROOM);
    let file = report();
    let (_, path) = ann.upload(ROOM, &file);
    let http = Http::to(&cluster, "s1");
    http.wait_for_status(&path, |status| status["replicas"] == 3);
    let flip = |server: &str, at: usize| {
        let stored = files_below(&cluster.server(server).data().join("files")).remove(0);
        let stored = fs::File::options().read(true).write(true).open(stored).unwrap();
        let mut byte = [0];
        stored.read_exact_at(&mut byte, at as u64).unwrap();
        stored.write_all_at(&[byte[0] ^ 1], at as u64).unwrap();
    };

    // The thumbnail is stored after the content.
    [PIECE_BYTES + 5, file.bytes.len() + 5].into_iter().for_each(|at| flip("s1", at));
    assert!(http.get(&path, &[]).body == file.bytes);
    assert_eq!(http.get(&format!("{path}/thumbnail"), &[]).body, JPEG);
    http.wait_for_status(&path, |status| status["replicas"] == 3 && status["missing"] == json!([]));

    // Without an intact copy, the response ends before the damaged piece.
    ["s2", "s3"].into_iter().for_each(|server| cluster.signal(server, Signal::SIGKILL));
    flip("s1", PIECE_BYTES + 5);
    assert!(http.get(&path, &[]).body == file.bytes[..PIECE_BYTES]);
    assert_eq!(http.get(&path, &[]).refusal(), "404 incomplete");
}

#[test]
fn bad_requests_are_refused_with_a_reason_and_store_nothing() {
    let cluster = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|nick| User::in_room(&cluster, nick, ROOM));
    let http = Http::to(&cluster, "s1");
    let file = File::new("a", content(PIECE_BYTES + 4));
    let message = ann.announce(ROOM, &file);
    let path = ann.path_of(message);
    let piece = file.part("0");
    assert_eq!(http.put(&path, "0", &piece).refusal(), "503 unavailable", "the hashes come first");
    assert_eq!(http.put(&path, "hashes", &[0; 64]).refusal(), "400 invalid");
    assert_eq!(http.put(&path, "hashes", &file.part("hashes")).status, 204);

    let put = format!("PUT {path}/1");
    let truncated = &path[..path.len() - 2];
    let invalid = [
        http.put(&path, "0", &vec![0; PIECE_BYTES]),
        http.put(&path, "0", &piece[1..]),
        http.put(&path, "1", &piece),
        http.put(&path, "2", b""),
        http.put(&path, "thumbnail", JPEG),
        http.put(&path, "../0", &piece),
        http.request(&put, &["Content-Length: 99999999999"], b""),
        http.request(&put, &["Transfer-Encoding: chunked"], b"5\r\n12345\r\n0\r\n\r\n"),
        http.get(&format!("{path}/thumbnail"), &[]),
        http.get(&format!("{path}/index.html"), &[]),
    ];
    let forbidden = [
        http.put(&bob.path_of(message), "0", &piece),
        http.put(truncated, "0", &piece),
        http.get(truncated, &[]),
        http.get("/files/", &[]),
        http.get(&path, &["Host: other.example"]),
        http.get(&path, &["Origin: https://other.example"]),
        http.request(&format!("OPTIONS {path}/0"), &["Origin: null"], b""),
    ];
    for (responses, refusal) in [(&invalid[..], "400 invalid"), (&forbidden, "403 forbidden")] {
        for (nth, response) in responses.iter().enumerate() {
            assert_eq!(response.refusal(), refusal, "request {nth}");
            assert_eq!(response.header("access-control-allow-origin"), None);
            assert_sandboxed(response);
        }
    }
    assert_eq!(http.request(&format!("DELETE {path}"), &[], b"").status, 405);
    assert_eq!(http.request("PUT /cluster.json", &[], b"").status, 405);
    assert_eq!(http.wait_for_status(&path, |_| true)["missing"], json!(["0", "1"]));
    http.finish_upload(&path, &file);
}
