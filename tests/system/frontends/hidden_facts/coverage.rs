//! Compares the requests of the check with the tables from which the server dispatches.

use std::collections::BTreeSet;
use std::fs;

use chatty_tests::{TestCluster, http_request, repository};

use super::{HTTP, IRC, SLACK};

/// The names in a source file's table, each of whose rows is `"NAME" … => …`.
fn names_in_table(path: &str, is_name: fn(&str) -> bool) -> BTreeSet<String> {
    let source = fs::read_to_string(repository().join(path)).unwrap();
    let mut names = BTreeSet::new();
    for row in source.lines().filter(|line| line.trim_start().starts_with('"')) {
        let Some((pattern, _handler)) = row.split_once("=>") else { continue };
        let quoted = pattern.split('"').skip(1).step_by(2);
        names.extend(quoted.filter(|name| is_name(name)).map(str::to_owned));
    }
    names
}

fn first_words(requests: &str) -> BTreeSet<String> {
    requests.lines().map(|line| line.split(' ').next().unwrap().to_owned()).collect()
}

#[track_caller]
fn assert_covered(file: &str, served: &BTreeSet<String>, checked: &BTreeSet<String>) {
    let missing: Vec<_> = served.difference(checked).collect();
    assert!(missing.is_empty(), "add requests for {missing:?} to hidden_facts/{file}");

    // This also notices if the table has moved, and so seems to be empty.
    let unknown: Vec<_> = checked.difference(served).collect();
    assert!(unknown.is_empty(), "hidden_facts/{file} has {unknown:?}, but the server doesn't");
}

#[test]
fn every_route_is_checked() {
    let cluster = TestCluster::up(1);
    let url = format!("{}/api/v1/openapi.json", cluster.web_address("s1"));
    let description = http_request("GET", &url, &[], b"").ok();

    let mut served = BTreeSet::new();
    for (path, operations) in description["paths"].as_object().unwrap() {
        for method in operations.as_object().unwrap().keys() {
            served.insert(format!("{} {path}", method.to_uppercase()));
        }
    }

    let routes = HTTP.lines().map(|line| line.split([' ', '?']).take(2).collect::<Vec<_>>());
    assert_covered("http.txt", &served, &routes.map(|route| route.join(" ")).collect());
}

#[test]
fn every_slack_method_is_checked() {
    let path = "crates/services/src/gateway/web/api/slack.rs";
    let served = names_in_table(path, |name| name.contains('.'));
    assert_covered("slack.txt", &served, &first_words(SLACK));
}

#[test]
fn every_irc_command_is_checked() {
    let mut served = names_in_table("crates/irc/src/commands.rs", |name| !name.is_empty());
    // This would end the reader's connection.
    assert!(served.remove("QUIT"));
    assert_covered("irc.txt", &served, &first_words(IRC));
}
