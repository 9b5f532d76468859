//! Reads a Slack app manifest for `app create` and `app change`.
//!
//! A manifest is the JSON or YAML file in which Slack describes an app. chatty takes three things
//! from it: the slash commands, the shortcuts (menu entries that call the app), and whether the app
//! has an App Home (a page of its own). Features that chatty lacks are not errors. They are
//! collected as descriptions, which the caller shows to the user.
//!
//! Indexing a [`Yaml`] value with a missing key does not panic. It gives a "bad value", which can
//! be indexed further, so a path such as `features["app_home"]["home_tab_enabled"]` needs no
//! checks.

mod budget;

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use chatty_client::{AppSurfaces, Shortcut};
use chatty_protocol::features::app_views::SHORTCUTS_MAX;
use chatty_protocol::features::apps::COMMAND_BYTES_MAX;
use chatty_protocol::types::strings::encoding::decode_text;
use yaml_rust2::Yaml;

/// The largest manifest file. Real ones have a few kilobytes.
const FILE_BYTES_MAX: usize = 1 << 20;
/// The Slack events that chatty can send to an app.
const SUPPORTED_EVENTS: [&str; 15] = [
    "app_home_opened",
    "app_mention",
    "channel_created",
    "channel_rename",
    "im_created",
    "member_joined_channel",
    "member_left_channel",
    "message.channels",
    "message.groups",
    "message.im",
    "message.mpim",
    "reaction_added",
    "reaction_removed",
    "team_join",
    "user_change",
];
/// The parts of a manifest that chatty doesn't support: the path of keys to each, and how to
/// describe it to the user.
const UNSUPPORTED_FEATURES: [(&[&str], &str); 8] = [
    (
        &["features", "assistant_view"],
        "the assistant's side panel; its direct messages and mentions work",
    ),
    (&["features", "unfurl_domains"], "link previews by the app"),
    (&["features", "workflow_steps"], "workflow steps"),
    (&["functions"], "functions and workflows"),
    (&["oauth_config", "scopes", "user"], "user tokens"),
    (&["oauth_config", "redirect_urls"], "OAuth"),
    (&["settings", "event_subscriptions", "user_events"], "events of users"),
    (
        &["settings", "interactivity", "message_menu_options_url"],
        "menus whose options the app supplies",
    ),
];

/// What chatty takes from a manifest.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Manifest {
    /// The slash commands, without their slashes.
    pub(super) commands: Vec<String>,
    /// The shortcuts, and whether the app has an App Home.
    pub(super) surfaces: AppSurfaces,
    /// A description of each thing that the manifest asks for and won't get.
    pub(super) unsupported: Vec<String>,
}

/// Reads and parses a manifest file. The error is a message for the user.
pub(super) fn read(path: &Path) -> Result<Manifest, String> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| error.to_string())?;
    if bytes.len() > FILE_BYTES_MAX {
        let mebibytes = FILE_BYTES_MAX >> 20;
        return Err(format!("it is larger than {mebibytes} MiB; check that it is the manifest"));
    }

    let text = decode_text(bytes)?;
    parse(&text)
}

/// The items of a list. A missing value, or one of another type, has none.
fn items(list: &Yaml) -> &[Yaml] {
    list.as_vec().map_or(&[], Vec::as_slice)
}

fn parse(text: &str) -> Result<Manifest, String> {
    let documents = budget::load(text).map_err(|error| error.to_string())?;

    // A YAML file can hold several documents. A "hash" is a mapping.
    let manifest = documents
        .first()
        .filter(|document| document["display_information"].is_hash())
        .ok_or("this is not a Slack app's manifest, which has `display_information`")?;

    let features = &manifest["features"];
    let mut unsupported = Vec::new();
    let commands = parse_commands(features, &mut unsupported)?;
    let shortcuts = parse_shortcuts(features, &mut unsupported)?;
    add_unsupported_features(manifest, &mut unsupported);

    let has_home = features["app_home"]["home_tab_enabled"].as_bool() == Some(true);
    Ok(Manifest { commands, surfaces: AppSurfaces::new(has_home, shortcuts), unsupported })
}

/// Returns the slash commands with valid names, and adds the others to `unsupported`.
fn parse_commands(features: &Yaml, unsupported: &mut Vec<String>) -> Result<Vec<String>, String> {
    let mut commands = Vec::new();
    for command in items(&features["slash_commands"]) {
        let name = command["command"].as_str().ok_or("a slash command lacks its `command`")?;
        let name = name.trim_start_matches('/');
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
        let has_valid_length = (1..=COMMAND_BYTES_MAX).contains(&name.len());

        if !has_valid_length {
            unsupported.push(format!(
                "the command /{name}, because a command has 1 to {COMMAND_BYTES_MAX} characters"
            ));
        } else if name.bytes().all(is_allowed) {
            commands.push(name.to_owned());
        } else {
            unsupported.push(format!(
                "the command /{name}, because a command has only a to z, digits, - and _"
            ));
        }
    }
    Ok(commands)
}

/// Returns as many shortcuts as an app can have, and adds the others to `unsupported`.
fn parse_shortcuts(
    features: &Yaml,
    unsupported: &mut Vec<String>,
) -> Result<Vec<Shortcut>, String> {
    let mut shortcuts = Vec::new();
    for shortcut in items(&features["shortcuts"]) {
        let name = shortcut_field(shortcut, "name")?;
        let callback_id = shortcut_field(shortcut, "callback_id")?;
        let is_for_message = shortcut_field(shortcut, "type")? == "message";
        if shortcuts.len() < SHORTCUTS_MAX {
            shortcuts.push(Shortcut::new(name, callback_id, is_for_message));
        } else {
            unsupported
                .push(format!("the shortcut {name}, because an app can have {SHORTCUTS_MAX}"));
        }
    }
    Ok(shortcuts)
}

/// The value of a string field that every shortcut must have.
fn shortcut_field(shortcut: &Yaml, key: &str) -> Result<String, String> {
    let value = shortcut[key].as_str().map(str::to_owned);
    value.ok_or_else(|| format!("a shortcut lacks its `{key}`"))
}

/// Adds the features and events that the manifest uses and chatty lacks to `unsupported`.
fn add_unsupported_features(manifest: &Yaml, unsupported: &mut Vec<String>) {
    for (path, description) in UNSUPPORTED_FEATURES {
        let mut value = manifest;
        for key in path {
            value = &value[*key];
        }

        // A feature is absent if its key is missing, or its value is null or an empty list.
        let is_absent =
            value.is_badvalue() || value.is_null() || value.as_vec().is_some_and(Vec::is_empty);
        if !is_absent {
            unsupported.push(description.to_owned());
        }
    }

    let settings = &manifest["settings"];
    let events = items(&settings["event_subscriptions"]["bot_events"]);
    for event in events.iter().filter_map(Yaml::as_str) {
        if !SUPPORTED_EVENTS.contains(&event) {
            unsupported.push(format!("the event {event}"));
        }
    }

    // chatty sends events only over a WebSocket, which Slack calls Socket Mode.
    if settings["socket_mode_enabled"].as_bool() != Some(true) {
        unsupported
            .push("events without Socket Mode; give --url for commands, clicks and forms".into());
    }
}

#[cfg(test)]
mod budget_tests;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_and_yaml_give_the_same_and_name_what_is_missing() {
        let yaml = "display_information: {name: a}\r\nfeatures:\r\n  app_home: {home_tab_enabled: true}\r\n  slash_commands:\r\n    - command: /go\r\n  \
                    shortcuts:\r\n    - {name: File, callback_id: f, type: message}\r\nsettings:\r\n  socket_mode_enabled: true\r\n  \
                    event_subscriptions: {bot_events: [team_join, pin_added]}";
        let json = r#"{"display_information":{},"features":{"app_home":{"home_tab_enabled":true},"slash_commands":[{"command":"\/go"}],
	"shortcuts":[{"name":"File","callback_id":"f","type":"message"}]},"settings":{"socket_mode_enabled":true,
	"event_subscriptions":{"bot_events":["pin_added"]}}}"#;
        let surfaces = AppSurfaces::new(true, vec![Shortcut::new("File".into(), "f".into(), true)]);
        let expected = Ok(Manifest {
            commands: vec!["go".into()],
            surfaces,
            unsupported: vec!["the event pin_added".into()],
        });
        assert_eq!([&parse(yaml), &parse(json)], [&expected; 2]);
        for not_a_manifest in ["", "{", "- a", r#"{"name":"package"}"#] {
            assert!(parse(not_a_manifest).is_err(), "{not_a_manifest}");
        }
    }

    #[test]
    fn empty_or_long_command_is_left_out_for_its_length() {
        for name in [String::new(), "x".repeat(COMMAND_BYTES_MAX + 1)] {
            let features = format!("{{slash_commands: [{{command: /{name}}}]}}");
            let text = format!("display_information: {{name: a}}\nfeatures: {features}");
            let manifest = parse(&text).unwrap();
            assert!(manifest.commands.is_empty());
            assert!(manifest.unsupported[0].contains("characters"), "{:?}", manifest.unsupported);
        }
    }
}
