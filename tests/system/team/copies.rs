//! An export followed by an import, and a backup.

use std::collections::BTreeMap;
use std::fs;

use chatty_tests::{Terminal, TestCluster, TestUser, roster, system};
use serde_json::Value;

use super::programs::history;
use super::{Findings, logged_in, normalize};
use crate::chat::email::operate;

/// Exports a chat. Returns the warnings, and the records with the IDs replaced by what they stand for.
fn export(cluster: &TestCluster) -> (String, Vec<String>) {
    let folder = cluster.folder().join("export");
    let output =
        cluster.server("s1").command(&["export", folder.to_str().unwrap()]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = fs::read_to_string(folder.join("export.jsonl")).unwrap();
    let mut records: Vec<_> =
        text.lines().skip(1).map(|line| serde_json::from_str::<Value>(line).unwrap()).collect();
    // A webhook's name loses its mark, because the import has the key `bot`.
    let label = |record: &Value| {
        format!("{} {}", record["name"], record["time"])
            .replace("~hook", "")
            .replace(['"', '~', '-'], "")
    };
    let labels: BTreeMap<_, _> = records
        .iter()
        .map(|record| (record["id"].as_str().unwrap().to_owned(), label(record)))
        .collect();
    for record in &mut records {
        record.as_object_mut().unwrap().retain(|key, _| key != "left_out" && key != "name");
        // The import adds missing thumbnails, and can't follow a forward whose original was deleted.
        if let Some(Value::Object(file)) = record.get_mut("file") {
            file.remove("thumbnail");
        }
        if record["text"].as_str().is_some_and(|text| text.starts_with("of a deleted message")) {
            record["content"]["room"].take();
        }
        replace_ids(record, &labels);
    }
    let mut lines: Vec<_> = records.iter().map(|record| normalize(&record.to_string())).collect();
    lines.sort();
    (String::from_utf8(output.stderr).unwrap(), lines)
}

fn replace_ids(value: &mut Value, labels: &BTreeMap<String, String>) {
    match value {
        Value::String(text) => {
            // A link ends with the ID of its message.
            let id = text
                .rsplit_once("#message/")
                .and_then(|(_, link)| link.split_once('/'))
                .map_or(text.as_str(), |(_, id)| id);
            if let Some(label) = labels.get(id) {
                *text = text.replace(id, label);
            }
        }
        Value::Array(items) => {
            items.iter_mut().for_each(|item| replace_ids(item, labels));
            if items.iter().all(Value::is_string) {
                items.sort_by_key(Value::to_string);
            }
        }
        Value::Object(keys) => keys.values_mut().for_each(|item| replace_ids(item, labels)),
        _ => {}
    }
}

pub fn check_export(findings: &Findings, old: &TestCluster) {
    let (warnings, before) = export(old);
    let new = TestCluster::up(1);
    let folder = old.folder().join("export");
    let report = system::output(&mut new.server("s1").command(&[
        "import",
        "chatty",
        folder.to_str().unwrap(),
    ]))
    .unwrap();
    for loss in
        ["buttons", "alerts", "who can post", "user groups", "scheduled messages", "administrators"]
    {
        findings.require(
            warnings.contains(loss) && report.contains(loss),
            format!("the loss of {loss} is not named"),
        );
    }
    let (_, after) = export(&new);
    findings
        .require(before.len() == after.len(), "the import has another number of records".into());
    for (side, one, other) in [("export", &before, &after), ("import", &after, &before)] {
        for line in one {
            findings.require(other.contains(line), format!("only in the {side}: {line}"));
        }
    }

    let owner = new.owner("olga");
    findings.require(
        report.contains("\"Anyone can join\" is off"),
        "the import doesn't say what external members need".into(),
    );
    operate(&new, &["config", "set", "guests", "no"]).unwrap();
    let is_closed = owner
        .ok(&["history", "kinds"])
        .iter()
        .any(|message| message["poll"]["closed"] == true && message["poll"]["voters"] == 3);
    findings.require(is_closed, "the closed poll is lost".into());
    let invitation = owner.ok(&["identity", "invite", "xan"]).remove(0);
    let xan = new.user("xan");
    xan.ok(&["accept", invitation["terminal_link"].as_str().unwrap(), "--yes"]);
    findings.require(
        xan.ok(&["rooms"]).len() == 1,
        "the external member sees other rooms after the import".into(),
    );

    let invitation = owner.ok(&["identity", "invite", "bob"]).remove(0);
    let bob = new.user("bob");
    bob.ok(&["accept", invitation["terminal_link"].as_str().unwrap(), "--yes"]);
    let plain = Terminal::run(&bob.command(&["--plain"]));
    plain.resize(300, 300);
    plain.wait_for_text("You are bob");
    plain.send("/join kinds");
    plain.wait_for_text("Coffee, 1 vote: bob");
    plain.send("/vote 1");
    findings.wait("a vote replaces the imported one", || {
        plain.screen().contains("Tea, 1 vote: bob. 2. Coffee, 0 votes")
    });

    let invitation = owner.ok(&["identity", "invite", "clara"]).remove(0);
    let clara = new.user("clara");
    clara.ok(&["accept", invitation["terminal_link"].as_str().unwrap(), "--yes"]);
    let liked = || {
        let mut messages = clara.ok(&["history", "kinds"]).into_iter();
        messages.rfind(|message| message["reactions"][0]["emoji"] == "👍").unwrap()
    };
    let before = liked();
    clara.ok(&["react", "kinds", before["mid"].as_str().unwrap(), "👍"]);
    let after = liked();
    findings.require(
        after["reactions"][0]["count"] == 1,
        format!("a reaction counts besides the imported one: {after}"),
    );
}

/// A client's export marks suspended users and external members, or says that it can't.
pub fn check_client_exports(cluster: &TestCluster) {
    let export = |user: &TestUser, name: &str| {
        let folder = cluster.folder().join(format!("export-{name}"));
        user.ok(&["export", folder.to_str().unwrap()]);
        fs::read_to_string(folder.join("export.jsonl")).unwrap()
    };
    let by_owner = export(&cluster.user("ann"), "ann");
    for (name, key) in [("sue", "deactivated"), ("xan", "external"), ("ivo", "external")] {
        let mut records = by_owner.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        assert!(
            records.any(|record| record["name"] == name && record[key] == true),
            "{name} is not {key}"
        );
    }
    let by_external = export(&logged_in(cluster, "xan"), "xan");
    assert!(
        by_external.contains("A direct message") && by_external.contains("who is suspended"),
        "{by_external}"
    );
}

pub fn check_backup(old: &TestCluster, bob: &TestUser) {
    let backup = old.folder().join("backup").display().to_string();
    old.run_server_command_on("s1", "backup", &["--out", &backup]).unwrap();
    let new = TestCluster::down(1);
    let server = new.server("s1");
    let address = new.address("s1");
    system::succeed(&mut server.command(&[
        "recover",
        "--new-keys",
        "--from",
        &backup,
        "--address",
        &address,
    ]))
    .unwrap();
    roster::write_client_file(&new.dir(), &[server], &[address]).unwrap();
    assert_eq!(history(&logged_in(&new, "bob")), history(bob));
}
