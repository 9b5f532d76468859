//! Every `text!` and `tr!` has an English message in the web app, which uses only the arguments that it is given.

#[path = "support/sources.rs"]
mod sources;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use chatty_core::node::setting_table::{ALL, Setting};
use chatty_core::session::ErrorReason;
use chatty_core::types::audit::AuditAction;
use sources::sources;

/// The files that contain only texts from Rust.
const RUST_FILES: [&str; 3] = ["server.ftl", "summary.ftl", "view.ftl"];
/// The IDs that are computed from tables, or sent as JSON.
const COMPUTED: [&str; 6] =
    ["push-reminder", "push-not-sent", "why-", "chat-setting-", "health-", "view-help-"];

/// A use of one of the macros.
struct Call {
    id: String,
    /// The template without whitespace, or the name of a constant.
    english: String,
    args: BTreeSet<String>,
}

/// An English Fluent message.
struct Message {
    file: String,
    args: BTreeSet<String>,
}

fn first_word(text: &str) -> String {
    text.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect()
}

/// Splits the code after an opening parenthesis at its commas, and removes whitespace and backslashes.
fn split_arguments(code: &str) -> Vec<String> {
    let mut all = Vec::new();
    let mut current = String::new();
    let mut depth = 0;
    let mut is_quoted = false;
    let mut is_escaped = false;
    for c in code.chars() {
        match c {
            '"' if !is_escaped => is_quoted = !is_quoted,
            '(' | '[' | '{' if !is_quoted => depth += 1,
            ')' if !is_quoted && depth == 0 => break,
            ')' | ']' | '}' if !is_quoted => depth -= 1,
            ',' if !is_quoted && depth == 0 => all.push(std::mem::take(&mut current)),
            _ if c.is_whitespace() || c == '\\' => {}
            _ => current.push(c),
        }
        is_escaped = c == '\\' && !is_escaped;
    }
    all.push(current);
    all
}

fn calls() -> io::Result<Vec<Call>> {
    let mut calls = Vec::new();
    for folder in [
        "protocol/src",
        "replication/src",
        "core/src",
        "runtime/src",
        "services/src",
        "server/src",
        "view/src",
        "web-app/src",
    ] {
        for (_, source) in sources(folder)? {
            let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            for (at, name) in code.match_indices("text!(").chain(code.match_indices("tr!(")) {
                if !code[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_')
                    && let [id, english, args @ ..] = &split_arguments(&code[at + name.len()..])[..]
                {
                    let args = args.iter().map(|arg| first_word(arg)).collect();
                    calls.push(Call { id: id.clone(), english: english.clone(), args });
                }
            }
        }
    }
    Ok(calls)
}

fn messages() -> io::Result<BTreeMap<String, Message>> {
    let mut messages = BTreeMap::new();
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../web/locales/en"))? {
        let entry = entry?;
        let joined = fs::read_to_string(entry.path())?.replace("\n ", " ");
        let lines = joined.lines().filter(|line| !line.starts_with('#'));
        for (id, pattern) in lines.filter_map(|line| line.split_once(" =")) {
            let args = pattern.split('$').skip(1).map(first_word).collect();
            let file = entry.file_name().to_string_lossy().into_owned();
            messages.insert(id.to_owned(), Message { file, args });
        }
    }
    Ok(messages)
}

#[test]
fn macros_and_messages_agree() {
    let calls = calls().unwrap();
    let messages = messages().unwrap();
    let mut problems: Vec<String> = Vec::new();
    let mut templates: BTreeMap<&str, &str> = BTreeMap::new();
    for Call { id, english, args } in &calls {
        match messages.get(id) {
            Some(message) => problems.extend(
                message.args.difference(args).map(|arg| format!("{id} is not given ${arg}")),
            ),
            None => problems.push(format!("{id} has no message")),
        }
        if templates.insert(id, english).is_some_and(|other| other != english) {
            problems.push(format!("{id} has two different texts"));
        }
    }
    for (id, Message { file, .. }) in &messages {
        let is_used =
            templates.contains_key(&**id) || COMPUTED.iter().any(|start| id.starts_with(start));
        if !is_used && RUST_FILES.contains(&&**file) {
            problems.push(format!("{id} in {file} is not used"));
        }
    }
    assert!(problems.is_empty(), "see web/locales/en:\n{}", problems.join("\n"));
}

#[test]
fn reasons_settings_and_audit_actions_have_messages() {
    let messages = messages().unwrap();
    let reasons = ErrorReason::ALL
        .iter()
        .chain([&ErrorReason::Other])
        .map(|reason| format!("why-{}", reason.word()));
    let settings = (ALL.iter().filter(|setting| setting.label.is_some()))
        .flat_map(|it| [Setting::label_text(it.key, ""), Setting::description_text(it.key, "")])
        .map(|text| text.code().unwrap().to_owned());
    let actions = AuditAction::ALL.iter().map(|action| format!("audit-{}", action.code()));
    for id in reasons.chain(settings).chain(actions) {
        assert!(messages.contains_key(&id), "{id} has no message");
    }
}
