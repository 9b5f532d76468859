//! The modules of the protocol, the replication and the core use only those above them in `lib.rs`, and so do the view's
//! foundations. The server's modules have no dependency cycles, and the documentation lists all folders correctly.

#[path = "support/sources.rs"]
mod sources;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use sources::sources;

/// A file's code in a released program, without comments and tests.
fn code(text: &str) -> String {
    let mut parts = text.split("#[cfg(test)]\nmod tests {");
    let mut code = parts.next().unwrap_or_default().to_string();
    // The tests end at the first brace that starts a line. Code may follow them.
    parts.filter_map(|part| part.split_once("\n}")).for_each(|(_, rest)| code += rest);
    let is_code = |line: &&str| !line.trim_start().starts_with("//");
    code.lines().filter(is_code).collect::<Vec<_>>().join("\n")
}

/// Every path and identifier in some code, with `/` for `::` and braced imports expanded.
fn paths(code: &str) -> Vec<String> {
    let code = code.replace("::", "/");
    let is_end = |c: char| !(c.is_alphanumeric() || c == '_' || c == '/');
    let mut paths = Vec::new();
    let mut above = Vec::<String>::new();
    let mut before = "";
    for piece in code.split_inclusive(is_end) {
        let word = piece.trim_end_matches(is_end);
        let path = format!("{}{word}", above.last().map_or("", String::as_str));
        if piece.ends_with("/{") {
            above.push(path);
            continue;
        }
        let is_new_name = word == "as" || (before == "as" && !word.contains('/'));
        // A lone star imports everything below the braces' path.
        if piece == "*" || !(word.is_empty() || is_new_name) {
            paths.push(path);
        }
        if piece.ends_with('{') {
            above.push(String::new());
        } else if piece.ends_with('}') {
            above.pop();
        }
        before = word;
    }
    paths
}

/// What a file imports from the crate root, through `crate` or enough `super`s. An empty name means
/// everything.
fn root_imports(file: &str, text: &str) -> Vec<String> {
    let depth = file.trim_end_matches(".rs").split('/').count();
    let taken = |path: String| {
        let words: Vec<&str> = path.split('/').collect();
        let ups = words.iter().filter(|word| **word == "super").count();
        let root = if ups < depth { "crate" } else { "super" };
        let at = words.iter().rposition(|word| *word == root)?;
        Some(words.get(at + 1).copied().unwrap_or_default().to_string())
    };
    // A visibility restriction is not an import.
    let code = code(text).replace("(crate)", "").replace("(super)", "");
    paths(&code).into_iter().filter_map(taken).collect()
}

/// The position of each folder in `lib.rs`. Re-exports from a folder have its position.
fn layer_order(lib: &str) -> BTreeMap<String, usize> {
    let folders = lib.lines().filter_map(|line| line.strip_prefix("pub mod ")?.strip_suffix(';'));
    let mut positions: BTreeMap<String, usize> = folders.map(str::to_string).zip(0..).collect();
    for path in paths(&code(lib)) {
        if let (Some((folder, _)), Some((_, name))) = (path.split_once('/'), path.rsplit_once('/'))
            && let Some(position) = positions.get(folder).copied()
        {
            positions.insert(name.to_string(), position);
        }
    }
    positions
}

/// The dependencies between modules, with the files that cause them. A module is a file or a folder
/// of `src`.
type Uses = BTreeMap<String, BTreeMap<String, BTreeSet<String>>>;

fn uses(sources: &[(String, String)]) -> Uses {
    let mut uses = Uses::new();
    for (file, text) in sources {
        let module = file.split(['/', '.']).next().unwrap_or_default();
        for used in root_imports(file, text).into_iter().filter(|used| used != module) {
            let files = uses.entry(module.to_string()).or_default().entry(used).or_default();
            files.insert(file.clone());
        }
    }
    uses
}

/// The edges of a dependency cycle, if there is one.
fn find_cycle(mut uses: Uses) -> Vec<String> {
    // Remove modules without remaining dependencies. The rest are in a cycle or depend on one.
    loop {
        let left: BTreeSet<String> = uses.keys().cloned().collect();
        uses.retain(|_, used| {
            used.retain(|module, _| left.contains(module));
            !used.is_empty()
        });
        if uses.len() == left.len() {
            break;
        }
    }
    let mut path = Vec::new();
    let mut next = uses.keys().next();
    while let Some(module) = next
        && !path.contains(&module)
    {
        path.push(module);
        next = uses[module].keys().next();
    }
    let ring = path.into_iter().skip_while(|module| Some(*module) != next);
    ring.filter_map(|module| {
        let (used, files) = uses[module].first_key_value()?;
        let files: Vec<&str> = files.iter().map(String::as_str).collect();
        Some(format!("{module} uses {used}: {}", files.join(", ")))
    })
    .collect()
}

#[test]
fn every_folder_uses_only_those_above_it() {
    let mut wrong = Vec::new();
    let mut arrows = 0;
    for folder in ["protocol/src", "replication/src", "core/src"] {
        let sources = sources(folder).unwrap();
        let (_, lib) = sources.iter().find(|(file, _)| file == "lib.rs").unwrap();
        let positions = layer_order(lib);
        for (file, text) in sources.iter().filter(|(file, _)| file != "lib.rs") {
            let module = file.split(['/', '.']).next().unwrap();
            assert!(positions.contains_key(module), "`lib.rs` has no `pub mod {module};`");
            for name in root_imports(file, text) {
                arrows += 1;
                match positions.get(&name) {
                    Some(to) if *to <= positions[module] => {}
                    Some(_) => {
                        wrong.push(format!("{file} uses {name}, which stands below {module}"))
                    }
                    // Macros, and what the core re-exports from the crates below it.
                    None if paths(&code(lib))
                        .iter()
                        .any(|path| path.ends_with(&format!("/{name}"))) => {}
                    None if ["text", "call_with_text"].contains(&name.as_str()) => {}
                    None => {
                        wrong.push(format!("{file} takes `{name}` from the root: name a folder"))
                    }
                }
            }
        }
    }
    assert!(arrows > 1000, "only {arrows} uses were found");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn foundations_of_the_view_use_only_those_above_them() {
    let sources = sources("view/src").unwrap();
    let (_, lib) = sources.iter().find(|(file, _)| file == "lib.rs").unwrap();
    let declared = lib
        .lines()
        .filter_map(|line| line.trim_start_matches("pub ").strip_prefix("mod ")?.strip_suffix(';'));
    let foundations: Vec<&str> = declared.take_while(|module| *module != "view").collect();
    for module in ["model", "session", "conversations", "messages"] {
        assert!(foundations.contains(&module), "{module} must stand above `view` in lib.rs");
    }

    let uses = uses(&sources);
    assert!(uses["messages"].contains_key("conversations"), "the view is not read as it should be");
    for (position, module) in foundations.iter().enumerate() {
        for (used, files) in uses.get(*module).into_iter().flatten() {
            // A macro of `translation`, and a re-export from the protocol.
            let is_from_below = ["tr", "text"].contains(&used.as_str());
            assert!(
                is_from_below || foundations[..position].contains(&used.as_str()),
                "{module} uses {used}, which is not above it: {files:?}"
            );
        }
    }
}

/// Modules in a cycle can only be read, changed and tested together.
#[test]
fn server_modules_have_no_cycles() {
    // These folders only group modules, each of which counts on its own.
    let groups = ["commands", "identity", "runtime", "system", "transport"];
    for (folder, module, used) in [
        ("runtime/src", "driver", "inbox"),
        ("services/src", "run", "signals"),
        ("server/src", "cli", "up"),
    ] {
        let mut sources = sources(folder).unwrap();
        for (file, text) in &mut sources {
            // Without its folder, this module would be taken for the top-level `files`.
            *file = file.replace("system/files", "system/file_system");
            *text = text.replace("system::files", "system::file_system");
            for group in groups {
                *file = file.trim_start_matches(&format!("{group}/")).to_string();
                *text = text.replace(&format!("{group}::"), "");
            }
        }
        let uses = uses(&sources);
        assert!(uses[module].contains_key(used), "{folder} is not read as it should be");
        let ring = find_cycle(uses);
        assert!(
            ring.is_empty(),
            "put what these pass to each other into a module below them all, as `inbox` is:\n{}",
            ring.join("\n")
        );
    }
}

#[test]
fn replicated_state_and_access_control_do_not_import_the_layers_above_them() {
    let layer_of = |folder: &str| match folder {
        "author" | "lists" | "message_lookup" | "registers" | "accounts" | "state" => 0,
        "access" => 1,
        _ => 2,
    };
    let mut checked = 0;
    for (file, text) in sources("core/src/chat").unwrap() {
        let layer = layer_of(file.split(['/', '.']).next().unwrap());
        if layer == 2 {
            continue;
        }
        // Enough `super`s lead to `chat`.
        let ups = "super/".repeat(file.split('/').count());
        for path in paths(&code(&text)) {
            let within = path.strip_prefix("crate/chat/").or_else(|| path.strip_prefix(&ups));
            let used = within.and_then(|path| path.split('/').next());
            assert!(used.is_none_or(|used| layer_of(used) <= layer), "chat/{file} imports {path}");
        }
        checked += 1;
    }
    assert!(checked > 8, "only {checked} files were found");
}

/// The replica's own lookups check no access. A gateway that has a user asks through `ReaderView`.
#[test]
fn gateways_ask_the_replica_about_rooms_and_users_only_for_a_reader() {
    // Each of these describes no room or user, or first checks a secret or a certificate.
    let allowed = [
        ("irc/host.rs", "certificate_login"),
        ("web/api/lookup.rs", "seen_by"),
        ("web/api/slack/links.rs", "open_app_url"),
        ("web/api/slack/links.rs", "seal_app_url"),
        ("web/api/slack/webhook_ids.rs", "names_for_webhook"),
        ("web/hooks.rs", "on_alert_refused"),
        ("web/hooks.rs", "on_resolution_refused"),
        ("web/hooks.rs", "reports_refused_alerts"),
        ("web/invitation.rs", "inviter_name"),
        ("web/invitation.rs", "preview_link"),
        ("web/routes.rs", "chat_name"),
        ("web/routes.rs", "is_cut_off"),
        ("web/routes.rs", "is_withdrawn"),
        ("web/routes.rs", "settings"),
        ("web/routes.rs", "should_divert_writes"),
        ("web/routes.rs", "state"),
    ];

    let mut found = BTreeSet::new();
    for (file, text) in sources("services/src/gateway").unwrap() {
        let code: String = code(&text).split_whitespace().collect();

        // A server that can't write refuses sessions, but must still learn that it has lost an alert.
        let may_submit = file == "web/hooks.rs";
        let submits = code.contains("inbox.submit(");
        assert!(may_submit || !submits, "{file} changes the replica without a session");

        let code = code.replace("inbox.submit(", "inbox.request(");
        let mut calls = code.split("inbox.request(").skip(1).peekable();
        if calls.peek().is_none() {
            continue;
        }

        // The search below relies on this name.
        for call in calls {
            let closure = call.trim_start_matches("move");
            assert!(closure.starts_with("|replica,"), "{file} must call its argument `replica`");
        }
        for call in code.split("replica.").skip(1) {
            let method = call.split('(').next().unwrap();
            found.insert((file.clone(), method.to_owned()));
        }
    }

    let allowed = allowed.map(|(file, method)| (file.to_owned(), method.to_owned()));
    assert_eq!(found, BTreeSet::from(allowed));
}

#[test]
fn cycle_is_reported_with_its_files() {
    let mut sources = [
        ("door.rs", ""),
        ("roof.rs", "use crate::{door, wall::Window};"),
        ("wall.rs", "use crate::door::{Frame, Handle};"),
    ]
    .map(|(file, text)| (file.to_string(), text.to_string()));
    assert!(find_cycle(uses(&sources)).is_empty());
    sources[0].1 = "use crate::{\n    floor::{Board, Nail},\n    wall::Window,\n};".to_string();
    assert_eq!(find_cycle(uses(&sources)), ["door uses wall: door.rs", "wall uses door: wall.rs"]);
}

#[test]
fn replication_does_not_depend_on_client_protocol() {
    let mut sources = sources("replication/src").unwrap();
    sources.retain(|(file, _)| file.starts_with("node") || file.starts_with("broadcast"));
    for (file, text) in sources {
        let is_of_clients = |path: &String| path.split('/').any(|word| word == "session");
        assert!(!paths(&code(&text)).iter().any(is_of_clients), "{file} uses `wire/session`");
    }
}

#[test]
fn imports_are_resolved_in_every_form() {
    let cases: &[(&str, &str, &[&str])] = &[
        ("chat/state.rs", "use crate::client::Config;", &["client"]),
        (
            "chat/state.rs",
            "use crate::{client::Config, node::{Node, clock}};",
            &["client", "node", "node"],
        ),
        ("chat/state.rs", "use super::super::client::Config;", &["client"]),
        ("chat/state.rs", "use super::{names as called, super::client as c};", &["client"]),
        ("chat/state.rs", "use super::names::{self, client};", &[]),
        ("chat/state/naming.rs", "use super::super::client;", &[]),
        ("chat.rs", "pub(super) use super::client::Config;", &["client"]),
        ("chat.rs", "fn f() { g(super::client::ask::<crate::id::Mid>) }", &["client", "id"]),
        ("chat.rs", "fn f() -> u8 { 1 as crate::client::Byte }", &["client"]),
        ("chat.rs", "macro_rules! m { () => { $crate::client::ask() } }", &["client"]),
        // A glob import of the root may hide anything.
        ("chat.rs", "use super::*;", &[""]),
        ("chat.rs", "use crate::{*};", &[""]),
        ("chat.rs", "use crate as all;", &[""]),
        ("chat.rs", "use super::{self as all};", &["self"]),
        // Tests may use everything, and do not hide the code after them.
        ("chat.rs", "#[cfg(test)]\nmod tests;\n\nuse crate::client;", &["client"]),
        (
            "chat.rs",
            "#[cfg(test)]\nmod tests {\n    use crate::kit;\n}\n\nuse crate::client;",
            &["client"],
        ),
        ("chat.rs", "// As in crate::client.\npub(crate) struct Chat;", &[]),
    ];
    for (file, text, expected) in cases {
        assert_eq!(root_imports(file, text), *expected, "{file}: {text}");
    }
}

#[test]
fn reexports_have_their_folders_layer() {
    let lib =
        "pub mod types;\npub mod wire;\n\npub use types::{event, id};\npub use wire::session;\n";
    let positions = layer_order(lib);
    let positions: Vec<(&str, usize)> =
        positions.iter().map(|(name, at)| (name.as_str(), *at)).collect();
    assert_eq!(positions, [("event", 0), ("id", 0), ("session", 1), ("types", 0), ("wire", 1)]);
}

#[test]
fn architecture_page_lists_exactly_the_existing_folders() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let page = fs::read_to_string(root.join("docs/internals/architecture.md")).unwrap();
    let is_path = |word: &&str| word.contains('/') && !word.starts_with('/') && !word.contains(' ');
    for path in page.split('`').skip(1).step_by(2).filter(is_path) {
        // In the section on a message's path, paths are relative to `crates`.
        let is_there = root.join(path).exists() || root.join("crates").join(path).exists();
        assert!(is_there, "docs/internals/architecture.md names {path}, which is not there");
    }
    for above in ["crates", "crates/protocol/src", "crates/replication/src", "crates/core/src"] {
        for entry in fs::read_dir(root.join(above)).unwrap() {
            let entry = entry.unwrap();
            let folder = format!("{above}/{}", entry.file_name().to_str().unwrap());
            let is_named = !entry.path().is_dir() || page.contains(&folder);
            assert!(
                is_named || folder.ends_with("/kit"),
                "docs/internals/architecture.md lacks {folder}"
            );
        }
    }
}
