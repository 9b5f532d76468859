//! The commands in the documentation work, and its links resolve.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use chatty_tests::{CodeBlock, Ports, code_blocks, files_below, programs, repository};

fn read(file: &str) -> String {
    fs::read_to_string(repository().join(file)).unwrap_or_else(|why| panic!("{file}: {why}"))
}

/// A directory that looks like a fresh clone after a build.
struct Clone(PathBuf);

impl Clone {
    fn new(name: &str) -> Self {
        let folder = std::env::temp_dir().join(format!("chatty-{name}-{}", std::process::id()));
        fs::create_dir_all(&folder).expect("a folder");
        for entry in fs::read_dir(repository()).expect("the repository").flatten() {
            let name = entry.file_name();
            if !matches!(name.to_str(), Some("target" | ".chatty" | ".git")) {
                symlink(entry.path(), folder.join(name)).expect("a new folder");
            }
        }
        Self(folder)
    }

    /// Runs shell commands in the clone. Uses a separate network namespace if the kernel allows it,
    /// to avoid port conflicts.
    fn types(&self, lines: &str) -> Output {
        let alone = ["unshare", "--user", "--map-root-user", "--net"];
        let lo_up = ["ip", "link", "set", "lo", "up"];
        let can = Command::new(alone[0]).args(&alone[1..]).args(lo_up).output();
        let mut shell = Vec::new();
        let mut text = String::from("set -euo pipefail\n");
        if can.is_ok_and(|can| can.status.success()) {
            shell.extend(alone);
            text.push_str(&lo_up.join(" "));
            text.push('\n');
        }
        shell.extend(["bash", "-c"]);
        text.push_str(lines);
        let target = programs().parent().expect("target/release");
        Command::new(shell[0])
            .args(&shell[1..])
            .arg(text)
            .current_dir(&self.0)
            .env("CARGO_TARGET_DIR", target)
            .env("XDG_STATE_HOME", self.0.join("state"))
            .env_remove("CHATTY_CLUSTER")
            .stdin(Stdio::null())
            .output()
            .expect("a shell runs")
    }
}

impl Drop for Clone {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[test]
fn readme_commands_run_in_order() {
    let blocks = code_blocks(&read("README.md"));
    // The multi-user commands are covered by `readme_walkthrough.rs`.
    let blocks = blocks.iter().filter(|block| block.info != "sh evening");
    let (test, typed): (Vec<&CodeBlock>, Vec<&CodeBlock>) =
        blocks.partition(|block| block.info == "sh test");
    // This is the command that runs this test.
    assert_eq!(
        test.iter().map(|block| block.code.as_str()).collect::<Vec<_>>(),
        ["scripts/test\n"]
    );
    assert!(typed.iter().all(|block| block.info == "sh"), "only shell: {typed:?}");
    assert!(typed.len() >= 3, "{typed:?}");

    let mut lines: String = typed.iter().map(|block| block.code.as_str()).collect();
    let down = "scripts/cluster down\n";
    lines.insert_str(0, "trap 'scripts/cluster down' EXIT\n");
    lines.push_str(down);
    let done = Clone::new("readme").types(&lines);

    let out = String::from_utf8_lossy(&done.stdout);
    let errors = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{out}{errors}");
    assert!(out.contains("\"text\":\"hello from a script\""), "the history shows it: {out}");
}

#[test]
fn scripts_print_help_without_building() {
    let clone = Clone::new("help");
    // Make any call to cargo fail.
    symlink("/bin/false", clone.0.join("cargo")).expect("a new folder");
    let path = format!("{}:{}", clone.0.display(), std::env::var("PATH").expect("a path"));
    let files = fs::read_dir(clone.0.join("scripts")).expect("scripts").flatten();
    let mode = |file: &fs::DirEntry| file.metadata().expect("a file").permissions().mode();
    for script in files.filter(|file| file.path().is_file() && mode(file) & 0o111 != 0) {
        let usage = format!("usage: scripts/{}", script.file_name().display());
        for help in ["--help", "-h"] {
            let mut command = Command::new(script.path());
            command.arg(help).env("PATH", &path).env_remove("CARGO_TARGET_DIR");
            let done = command.stdin(Stdio::null()).output().expect("the script runs");
            let said = String::from_utf8_lossy(&done.stdout);
            assert!(done.status.success() && done.stderr.is_empty(), "{usage}: {done:?}");
            assert!(said.lines().take(6).any(|line| line.starts_with(&usage)), "{usage}: {said}");
        }
    }
}

#[test]
fn help_comes_from_binary_once_built() {
    let done = Clone::new("options").types("scripts/chat send --help");
    let said = String::from_utf8_lossy(&done.stdout);
    assert!(said.contains("Usage: chatty send"), "{done:?}");
}

#[test]
fn ci_matches_readme() {
    assert!(read(".ci/run").lines().any(|line| line == "exec scripts/test"));
}

/// The README, the contributor guide and every page below `docs`.
fn markdown_pages() -> Vec<PathBuf> {
    let mut pages = files_below(&repository().join("docs"));
    pages.retain(|file| file.extension().is_some_and(|extension| extension == "md"));
    pages.extend(["README.md", "CONTRIBUTING.md"].map(|name| repository().join(name)));
    pages
}

/// The anchor that GitHub generates for a Markdown line, if it is a heading.
fn anchor(line: &str) -> Option<String> {
    let title = line.strip_prefix('#')?.trim_start_matches('#').strip_prefix(' ')?;
    let title = title.to_lowercase().replace(' ', "-");
    Some(title.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect())
}

#[test]
fn documentation_links_resolve() {
    for page in markdown_pages() {
        let text = fs::read_to_string(&page).expect("a page");
        let folder = page.parent().expect("a folder");
        let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            let (file, section) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { folder.join(file) };
            assert!(target.exists(), "{}: {link} leads nowhere", page.display());
            if !section.is_empty() {
                let target = fs::read_to_string(target).expect("a page");
                let is_found = target.lines().filter_map(anchor).any(|anchor| anchor == section);
                assert!(is_found, "{}: no heading matches {link}", page.display());
            }
        }
    }
}

#[test]
fn source_paths_in_the_documents_exist() {
    let mut checked = 0;
    for page in markdown_pages() {
        let text = fs::read_to_string(&page).expect("a page");
        for path in text.split('`').filter(|code| code.starts_with("crates/")) {
            assert!(repository().join(path).exists(), "{}: {path} is missing", page.display());
            checked += 1;
        }
    }
    assert!(checked > 50, "only {checked} paths were found");
}

#[test]
fn tests_never_share_ports() {
    let (one, two) = (Ports::take(), Ports::take());
    assert_ne!(one.base(), two.base());
}

/// Returns whether `source` defines a test with this name.
fn has_test(source: &str, name: &str) -> bool {
    source.match_indices(&format!("fn {name}(")).any(|(at, _)| {
        let line = source[..at].rfind('\n').unwrap_or(0);
        let above = source[..line].lines().rev();
        let attributes = above.take_while(|line| line.trim().starts_with("#["));
        { attributes }.any(|line| line.contains("test"))
    })
}

/// Every word in the document that looks like a test name must name an existing test that runs on
/// every commit.
#[test]
fn guarantees_cite_existing_short_tests() {
    let page = read("docs/guarantees.md");
    let is_name = |text: &&str| {
        text.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_')
    };
    let named: Vec<&str> = page.split('`').skip(1).step_by(2).filter(is_name).collect();
    assert!(named.len() >= 15, "{named:?}");
    let sources: Vec<String> = ["crates", "tests", "simulations"]
        .iter()
        .flat_map(|folder| files_below(&repository().join(folder)))
        .filter(|file| file.extension().is_some_and(|extension| extension == "rs"))
        .map(|file| fs::read_to_string(file).expect("it is there"))
        // The `long` module is last in the file.
        .map(|source| source.split("\nmod long {").next().unwrap_or_default().to_owned())
        .collect();
    for name in named {
        assert!(sources.iter().any(|source| has_test(source, name)), "there is no test {name}");
    }
}

#[test]
fn protocol_tables_list_every_kind() {
    use chatty_core::event::Body;
    use chatty_core::session::{Item, Request};
    use chatty_core::wire::Wire;
    use chatty_core::wire::frame::Frame;

    let doc = read("docs/protocol.md");
    let rows = |title: &str| -> Vec<(u16, String)> {
        let section = doc.split("\n## ").find(|part| part.starts_with(title));
        let section = section.unwrap_or_else(|| panic!("docs/protocol.md has no {title:?}"));
        section
            .lines()
            .filter_map(|line| {
                let mut cells = line.split('|').map(str::trim).skip(1);
                let number = cells.next()?.parse().ok()?;
                Some((number, cells.next()?.trim_matches('`').to_string()))
            })
            .collect()
    };
    let kinds = |kinds: &[(u8, &str)]| -> Vec<(u16, String)> {
        kinds.iter().map(|(number, name)| (u16::from(*number), name.to_string())).collect()
    };
    assert_eq!(rows("Frames between servers"), kinds(Frame::KINDS));
    assert_eq!(rows("Requests of a client"), kinds(Request::KINDS));
    assert_eq!(rows("Items to a client"), kinds(Item::KINDS));
    let events: Vec<_> = Body::KINDS.iter().map(|(n, name)| (*n, name.to_string())).collect();
    assert_eq!(rows("Events"), events);
}

/// Client authors start from these bytes. With an older minor version, their client would receive
/// less information.
#[test]
fn protocol_example_matches_current_client() {
    use chatty_core::session::{Attach, CLIENT_MINOR, Direct, Request};
    use chatty_core::vector::Vector;
    use chatty_core::wire::Wire as _;

    let attach = Request::Attach(Attach {
        minor: CLIENT_MINOR,
        token: Vec::new(),
        nick: Some("ann".into()),
        cursor: Vector::new(),
        rooms: Vec::new(),
        direct: Direct::Take,
    });
    let mut frame = vec![attach.kind()];
    attach.encode_body(&mut frame);
    let length = u32::try_from(frame.len()).expect("a short frame").to_be_bytes();
    let bytes: String = length.iter().chain(&frame).map(|byte| format!("{byte:02x}")).collect();
    let page = read("docs/protocol.md");
    let is_shown = page.split('`').any(|code| code.replace(' ', "") == bytes);
    assert!(is_shown, "docs/protocol.md is to show {bytes}");
}
