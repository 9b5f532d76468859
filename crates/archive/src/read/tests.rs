use std::fs;
use std::io::Write as _;

use chatty_protocol::event::TEXT_BYTES_MAX;
use serde_json::json;
use tempfile::TempDir;
use zip::write::SimpleFileOptions;

use super::*;
use crate::Tally;
use crate::record::{Reaction, RoomKind, Timestamp};

type Files = Vec<(String, Vec<u8>)>;

fn fixture() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fixtures/slack-export")
}

fn fixture_files() -> Files {
    files_of(&fixture())
}

pub(crate) fn files_of(folder: &Path) -> Files {
    let source = Source::open(folder, Limits::default()).unwrap();
    source.names().map(|name| (name.to_owned(), fs::read(folder.join(name)).unwrap())).collect()
}

pub(crate) fn zipped(files: &Files) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(io::Cursor::new(Vec::new()));
    for (name, bytes) in files {
        zip.start_file(name.as_str(), SimpleFileOptions::default()).unwrap();
        zip.write_all(bytes).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn read_with(
    bytes: &[u8],
    format: Format,
    limits: Limits,
) -> Result<(Catalog, Vec<Message>), Error> {
    read_with_options(bytes, format, &Options { limits, ..Options::default() })
}

pub(crate) fn read_with_options(
    bytes: &[u8],
    format: Format,
    options: &Options,
) -> Result<(Catalog, Vec<Message>), Error> {
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("export");
    fs::write(&path, bytes).unwrap();
    contents(&Archive::open_with(&path, format, options)?)
}

pub(crate) fn read(bytes: &[u8], format: Format) -> (Catalog, Vec<Message>) {
    read_with(bytes, format, Limits::default()).unwrap()
}

pub(crate) fn contents(archive: &Archive) -> Result<(Catalog, Vec<Message>), Error> {
    Ok((archive.catalog().clone(), archive.messages().collect::<Result<_, _>>()?))
}

pub(crate) fn counts(tally: &Tally) -> Vec<(&str, u64)> {
    tally.iter().map(|(reason, count, _)| (reason, count)).collect()
}

fn lines(records: impl IntoIterator<Item = serde_json::Value>) -> String {
    let head = [
        json!({"type": "export", "version": 1, "source": "test"}),
        json!({"type": "room", "id": "r", "kind": "public", "name": "#main deck"}),
    ];
    head.into_iter().chain(records).map(|record| format!("{record}\n")).collect()
}

fn message(id: u64, ms: u64, text: &str) -> serde_json::Value {
    json!({"type": "message", "room": "r", "id": id.to_string(), "author": "a", "time": Timestamp(ms), "text": text})
}

#[test]
fn slack_fixture_is_accounted_for() {
    let archive = Archive::open(&fixture(), Format::Slack, Limits::default()).unwrap();
    let (catalog, messages) = contents(&archive).unwrap();
    assert_eq!((catalog.entries, catalog.messages, messages.len()), (12, 11, 11));
    assert_eq!(counts(&catalog.skipped), [("notice that someone joined or left", 1)]);
    assert_eq!(catalog.notes.total(), 2);
    assert_eq!(catalog.source, "slack:T0SHIP");
    let kinds = ["C0PLANS", "G0PLANS", "D0ANNBOB", "G0TRIO"].map(|id| catalog.rooms[id].kind);
    assert_eq!(kinds, [RoomKind::Public, RoomKind::Private, RoomKind::Direct, RoomKind::Direct]);
    assert!(messages.is_sorted_by_key(|message| message.time));
    let [question, answer, bot, public, private, .., file] = &messages[..] else { panic!() };
    assert_eq!(question.text, "Who has the **tide tables**? @bob");
    assert_eq!((question.time, &question.reply_to), (Timestamp(1_700_000_060_000), &None));
    assert_eq!(question.mentions, ["U0BOB"]);
    let users = vec!["U0BOB".into(), "U0CLEO".into()];
    let custom = Reaction { emoji: ":shipit-squirrel:".into(), users: vec!["U0DAN".into()] };
    assert_eq!(question.reactions, [Reaction { emoji: "👍".into(), users }, custom]);
    assert_eq!(answer.reply_to.as_ref(), Some(&question.id));
    assert_eq!((&*answer.name, answer.edited), ("bob", Some(Timestamp(1_700_000_180_000))));
    assert!(archive.is_replied_to("C0GENERAL", &question.id));
    assert!(!archive.is_replied_to("C0GENERAL", &answer.id));
    assert_eq!((&*bot.name, catalog.users[&bot.author].bot), ("Weather-Bot", true));
    assert_eq!([&public.room, &private.room], ["C0PLANS", "G0PLANS"]);
    assert_eq!(file.text, "The chart\n📎 [chart.png](https://example.org/files/chart.png)");
}

#[test]
fn repacked_exports_read_the_same() {
    let files = fixture_files();
    let expected =
        contents(&Archive::open(&fixture(), Format::Slack, Limits::default()).unwrap()).unwrap();
    let by_macos = files.iter().flat_map(|(name, bytes)| {
        [
            (format!("My export/{name}"), bytes.clone()),
            (format!("__MACOSX/My export/{name}"), vec![0]),
        ]
    });
    let by_windows = files.iter().map(|(name, bytes)| {
        let text = format!("\u{feff}{}", String::from_utf8_lossy(bytes).replace('\n', "\r\n"));
        (format!("export/{name}").replace('/', "\\"), text.into_bytes())
    });
    for files in [files.clone(), by_macos.collect(), by_windows.collect()] {
        assert_eq!(read(&zipped(&files), Format::Slack), expected);
    }
}

#[test]
fn folder_that_may_be_private_is_never_imported_as_public() {
    let mut files = fixture_files();
    files.retain(|(name, _)| !name.starts_with("G0PLANS/"));
    let (catalog, messages) = read(&zipped(&files), Format::Slack);
    assert!(counts(&catalog.skipped).contains(&("several channels have its folder's name", 1)));
    assert!(messages.iter().all(|message| !message.room.ends_with("PLANS")));
}

#[test]
fn bad_slack_entries_cost_only_themselves() {
    let mut files = fixture_files();
    let day = r#"[{"user": "U0ANN", "ts": "1800000000.5", "text": "half \ud83d, [whole] \ud83d\ude00 \\ud83d"},
        {"user": "U0ANN", "ts": 17}, {"ts": "1.0", "text": "x"}, {"user": nobody}, 5,
        {"user": "U9", "user_profile": {"name": "Zoë Lee"}, "ts": "1800000001.000001", "text": "last"}, {"user": "#;
    files.push(("general/2027-01-15.json".into(), day.into()));
    let (catalog, messages) = read(&zipped(&files), Format::Slack);
    assert_eq!((catalog.entries, catalog.messages, catalog.skipped.total()), (19, 13, 6));
    let [.., half, last] = &messages[..] else { panic!() };
    assert_eq!(
        (&*half.text, half.time.0),
        ("half \u{fffd}, [whole] 😀 \\ud83d", 1_800_000_000_500)
    );
    assert_eq!((&*last.name, &*last.text), ("Zoë-Lee", "last"));
}

#[test]
fn archive_that_expands_beyond_the_limit_is_refused() {
    let mut files = fixture_files();
    files.push(("general/2020-01-01.json".into(), vec![b' '; 1_000_000]));
    let mut bytes = zipped(&files);
    let limits = Limits { expanded_bytes: 100_000 };
    let error = read_with(&bytes, Format::Slack, limits).unwrap_err().to_string();
    assert!(error.contains("expands to 1") && error.contains("the limit is 100"), "{error}");
    // Its headers understate the size.
    while let Some(at) = bytes.windows(4).position(|size| size == 1_000_000_u32.to_le_bytes()) {
        bytes[at..at + 4].copy_from_slice(&1000_u32.to_le_bytes());
    }
    let error = read_with(&bytes, Format::Slack, limits).unwrap_err();
    assert!(
        matches!(&error, Error::Io { path, .. } if path.ends_with("2020-01-01.json")),
        "{error}"
    );
}

#[test]
fn wrong_input_gets_advice() {
    let slack = zipped(&fixture_files());
    for (bytes, format, advice) in [
        (&slack[..], Format::Chatty, "use `import slack`"),
        (&slack[..slack.len() / 2], Format::Slack, "download it again"),
        (lines([]).as_bytes(), Format::Slack, "use `import chatty`"),
        (b"", Format::Chatty, "its first line must"),
        (b"name,text\n", Format::Chatty, "its first line must"),
        (br#"{"type":"export","version":2,"source":"x"}"#, Format::Chatty, "upgrade chatty"),
    ] {
        let error = read_with(bytes, format, Limits::default()).unwrap_err().to_string();
        assert!(error.contains(advice), "{error}");
    }
}

#[test]
fn lines_are_sorted_across_windows_without_repeats() {
    let shuffled = (0..120).map(|n| n * 37 % 100).map(|id| message(id, id / 2, "é😀"));
    let text = lines(shuffled);
    let (catalog, messages) = read(text.as_bytes(), Format::Chatty);
    assert_eq!(counts(&catalog.skipped), [("repeats an earlier ID", 20)]);
    assert_eq!(
        messages.iter().map(|it| it.time.0).collect::<Vec<_>>(),
        (0..100).map(|id| id / 2).collect::<Vec<_>>()
    );
    assert_eq!(catalog.rooms["r"].name, "main-deck");
    let utf16 = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let utf16: Vec<u8> = utf16.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(read(&utf16, Format::Chatty), (catalog, messages));
}

#[test]
fn null_counts_as_a_missing_key() {
    let mut record = message(1, 5, "ahoy");
    for key in ["name", "reactions", "file"] {
        record[key] = json!(null);
    }
    assert_eq!(read(lines([record]).as_bytes(), Format::Chatty).1[0].text, "ahoy");
}

#[test]
fn long_text_is_split_without_loss() {
    let text = "東京 ".repeat(6000);
    let huge = message(2, 5, &"x".repeat(json::RECORD_BYTES_MAX));
    let (catalog, parts) = read(lines([huge, message(1, 5, &text)]).as_bytes(), Format::Chatty);
    assert_eq!((catalog.entries, catalog.messages), (2, 3));
    assert_eq!(
        catalog.skipped.iter().collect::<Vec<_>>(),
        [("larger than 8 MiB", 1, "export.jsonl, line 3")]
    );
    assert!(parts.iter().all(|part| part.text.len() <= TEXT_BYTES_MAX));
    assert_eq!(parts.iter().map(|part| &*part.text).collect::<String>(), text);
}

#[test]
fn file_keeps_its_id_whichever_others_are_missing() {
    let parts = |present: &[&str]| {
        let mut record = message(1, 5, "");
        record["files"] =
            ["a", "b"].map(|name| json!({"name": name, "size": 1, "path": name})).into();
        let mut files = vec![(RECORDS_FILE.to_owned(), lines([record]).into_bytes())];
        files.extend(present.iter().map(|name| ((*name).to_owned(), vec![0])));
        let describe = |it: Message| [it.id, it.text, it.file.unwrap_or_default().name];
        read(&zipped(&files), Format::Chatty).1.into_iter().map(describe).collect::<Vec<_>>()
    };
    assert_eq!(parts(&["a", "b"]), [["1", "", "a"], ["1#file2", "", "b"]]);
    assert_eq!(parts(&["b"]), [["1", "📎 a", ""], ["1#file2", "", "b"]]);
    assert_eq!(parts(&[]), [["1", "📎 a\n📎 b", ""]]);
}

#[test]
fn only_files_inside_the_export_can_be_read() {
    let top = TempDir::new().unwrap();
    let export = top.path().join("export");
    fs::create_dir_all(export.join("files")).unwrap();
    fs::write(top.path().join("outside"), "private").unwrap();
    fs::write(export.join("files/inside"), "shared").unwrap();
    fs::write(export.join(RECORDS_FILE), lines([])).unwrap();
    std::os::unix::fs::symlink(top.path().join("outside"), export.join("files/link")).unwrap();
    for path in [export.clone(), export.join(RECORDS_FILE)] {
        let archive = Archive::open(&path, Format::Chatty, Limits::default()).unwrap();
        let read = |name: &str| archive.read_file(name, |file| io::read_to_string(file)).ok();
        assert_eq!(read("files/inside").as_deref(), Some("shared"));
        for name in ["../outside", "files/link", top.path().join("outside").to_str().unwrap()] {
            assert_eq!(read(name), None);
        }
    }
}
