//! Reads the manifest that an app has for Slack.

use std::path::Path;

use chatty_client::{AppSurfaces, Shortcut};
use chatty_protocol::features::app_views::SHORTCUTS_MAX;
use chatty_protocol::features::apps::COMMAND_BYTES_MAX;
use chatty_protocol::types::strings::encoding::decode_text;
use yaml_rust2::{Yaml, YamlLoader};

/// The events that an app can get.
const EVENTS: [&str; 10] = [
    "app_home_opened",
    "app_mention",
    "member_joined_channel",
    "member_left_channel",
    "message.channels",
    "message.groups",
    "message.im",
    "message.mpim",
    "reaction_added",
    "reaction_removed",
];
/// The other things that a manifest can ask for, and that chatty lacks.
const MISSING: [(&[&str], &str); 8] = [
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

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Manifest {
    pub(super) commands: Vec<String>,
    pub(super) surfaces: AppSurfaces,
    pub(super) unsupported: Vec<String>,
}

pub(super) fn read(path: &Path) -> Result<Manifest, String> {
    parse(&decode_text(std::fs::read(path).map_err(|error| error.to_string())?)?)
}

fn items(list: &Yaml) -> &[Yaml] {
    list.as_vec().map_or(&[], Vec::as_slice)
}

fn parse(text: &str) -> Result<Manifest, String> {
    // JSON is YAML, except that it may be indented with tabs.
    let json = serde_json::from_str::<serde_json::Value>(text).map(|json| format!("{json:#}"));
    let documents = YamlLoader::load_from_str(json.as_deref().unwrap_or(text))
        .map_err(|error| format!("this is neither JSON nor YAML: {error}"))?;
    let manifest = documents.first().filter(|manifest| manifest["display_information"].is_hash());
    let manifest =
        manifest.ok_or("this is not a Slack app's manifest, which has `display_information`")?;
    let features = &manifest["features"];
    let settings = &manifest["settings"];
    let mut unsupported = Vec::new();

    let mut commands = Vec::new();
    for command in items(&features["slash_commands"]) {
        let name = command["command"]
            .as_str()
            .ok_or("a slash command lacks its `command`")?
            .trim_start_matches('/');
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
        if name.len() <= COMMAND_BYTES_MAX && name.bytes().all(is_allowed) {
            commands.push(name.to_owned());
        } else {
            unsupported.push(format!(
                "the command /{name}, because a command has only a to z, digits, - and _"
            ));
        }
    }
    let mut shortcuts = Vec::new();
    for shortcut in items(&features["shortcuts"]) {
        let field = |key: &str| {
            shortcut[key]
                .as_str()
                .map(str::to_owned)
                .ok_or_else(|| format!("a shortcut lacks its `{key}`"))
        };
        shortcuts.push(Shortcut::new(
            field("name")?,
            field("callback_id")?,
            field("type")? == "message",
        ));
    }
    let extra = shortcuts.drain(SHORTCUTS_MAX.min(shortcuts.len())..);
    unsupported.extend(extra.map(|shortcut| {
        format!("the shortcut {}, because an app can have {SHORTCUTS_MAX}", shortcut.name)
    }));

    for (path, what) in MISSING {
        let value = path.iter().fold(manifest, |value, key| &value[*key]);
        let is_empty =
            value.is_badvalue() || value.is_null() || value.as_vec().is_some_and(Vec::is_empty);
        unsupported.extend((!is_empty).then(|| what.to_owned()));
    }
    let events =
        items(&settings["event_subscriptions"]["bot_events"]).iter().filter_map(Yaml::as_str);
    unsupported.extend(
        events.filter(|event| !EVENTS.contains(event)).map(|event| format!("the event {event}")),
    );
    if settings["socket_mode_enabled"].as_bool() != Some(true) {
        unsupported
            .push("events without Socket Mode; give --url for commands, clicks and forms".into());
    }
    let has_home = features["app_home"]["home_tab_enabled"].as_bool() == Some(true);
    Ok(Manifest { commands, surfaces: AppSurfaces::new(has_home, shortcuts), unsupported })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_and_yaml_give_the_same_and_name_what_is_missing() {
        let yaml = "display_information: {name: a}\r\nfeatures:\r\n  app_home: {home_tab_enabled: true}\r\n  slash_commands:\r\n    - command: /go\r\n  \
                    shortcuts:\r\n    - {name: File, callback_id: f, type: message}\r\nsettings:\r\n  socket_mode_enabled: true\r\n  \
                    event_subscriptions: {bot_events: [app_mention, team_join]}";
        let json = r#"{"display_information":{},"features":{"app_home":{"home_tab_enabled":true},"slash_commands":[{"command":"\/go"}],
	"shortcuts":[{"name":"File","callback_id":"f","type":"message"}]},"settings":{"socket_mode_enabled":true,
	"event_subscriptions":{"bot_events":["team_join"]}}}"#;
        let surfaces = AppSurfaces::new(true, vec![Shortcut::new("File".into(), "f".into(), true)]);
        let expected = Ok(Manifest {
            commands: vec!["go".into()],
            surfaces,
            unsupported: vec!["the event team_join".into()],
        });
        assert_eq!([&parse(yaml), &parse(json)], [&expected; 2]);
        for other in ["", "{", "- a", r#"{"name":"package"}"#] {
            assert!(parse(other).is_err(), "{other}");
        }
    }
}
