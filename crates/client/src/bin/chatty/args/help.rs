//! The layout of `chatty --help`, which lists the commands in groups. Clap has no headings for subcommands.

use clap::Subcommand as _;

use super::Command;

/// Each heading with its commands, in display order.
const GROUPS: &[(&str, &[&str])] = &[
    (
        "Messages",
        &[
            "send",
            "dm",
            "scheduled",
            "edit",
            "delete-message",
            "react",
            "tail",
            "history",
            "search",
            "activity",
            "pins",
        ],
    ),
    ("Files", &["upload", "download", "export"]),
    ("Rooms", &["rooms", "join", "leave", "new", "group", "who", "topic"]),
    (
        "Your account",
        &[
            "nick",
            "profile",
            "register",
            "login",
            "approve",
            "password",
            "second-factor",
            "app-password",
            "devices",
            "token",
            "delete-account",
        ],
    ),
    ("Being on call", &["paging"]),
    ("Invitations", &["invite", "invitations", "accept"]),
    (
        "Managing members (for moderators)",
        &["add", "kick", "ban", "unban", "quiet", "unquiet", "op", "deop"],
    ),
    (
        "Managing a room (for moderators)",
        &["room", "rename", "pin", "unpin", "retention", "webhook", "transfer", "delete"],
    ),
    (
        "Managing the cluster (for its owner and administrators)",
        &[
            "own",
            "chat-name",
            "people",
            "user-group",
            "app",
            "identity",
            "appoint",
            "admin",
            "audit",
            "suspend",
            "reset-password",
            "unlink",
            "free",
        ],
    ),
    ("Servers", &["status", "health", "verify", "bench"]),
];

/// A clap command that has all the subcommands. `Args::command` can't be used, because it calls [`template`].
fn commands() -> clap::Command {
    Command::augment_subcommands(clap::Command::new("chatty"))
}

/// Clap's help template for the top-level command.
pub fn template() -> String {
    let commands = commands();
    let styles = commands.get_styles();
    // Formatting a style with `{style}` switches it on, and `{style:#}` switches it off.
    let header = styles.get_header();
    let literal = styles.get_literal();
    let name_lengths = commands.get_subcommands().map(|command| command.get_name().len());
    let width = name_lengths.max().unwrap_or_default();

    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        text += &format!("\n{header}{heading}:{header:#}\n");
        for command in names.iter().filter_map(|name| commands.find_subcommand(name)) {
            let name = command.get_name();
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            text += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
        }
    }

    text += &format!("\n{header}Options:{header:#}\n{{options}}\n\n");
    text + "Run `chatty help COMMAND` for details on a command."
}

#[cfg(test)]
mod tests {
    use chatty_reference::{assert_current, command_line};
    use clap::CommandFactory as _;

    use super::*;
    use crate::args::Args;

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        let commands = commands();
        let visible = commands.get_subcommands().filter(|command| !command.is_hide_set());
        let mut visible: Vec<_> = visible.map(clap::Command::get_name).collect();
        let mut grouped: Vec<_> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        visible.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, visible);
    }

    #[test]
    fn reference_lists_every_command() {
        let mut program = Args::command();
        program.build();
        for (heading, names) in GROUPS {
            let commands = names.iter().map(|name| program.find_subcommand(name).unwrap());
            assert_current("commands.md", heading, command_line::commands(commands));
        }
        assert_current("commands.md", "options", command_line::options(&program));
    }

    #[test]
    fn help_lists_commands_under_headings_and_then_the_options() {
        let help = Args::command().render_help().to_string();
        assert!(
            help.contains("\nMessages:\n  send            Send a message to a room\n"),
            "{help}"
        );
        let (_, options) = help.split_once("\nOptions:\n").unwrap();
        assert!(options.contains("--cluster"), "{help}");
    }
}
