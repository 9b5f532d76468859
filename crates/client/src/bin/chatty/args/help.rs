//! The layout of `chatty --help`, which lists the commands in groups.
//!
//! Clap has no headings for subcommands, so [`template`] writes the list of commands itself, as
//! part of a help template. A new command must be added to [`GROUPS`], or a test fails.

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

/// A bare clap command that has all of chatty's subcommands. `Args::command` can't be used instead,
/// because it calls [`template`], which would recurse.
fn bare_program() -> clap::Command {
    Command::augment_subcommands(clap::Command::new("chatty"))
}

/// Builds the help template for the top-level command. The list of commands is literal text, and
/// clap fills in the placeholders, such as `{usage}` and `{options}`.
pub fn template() -> String {
    let program = bare_program();
    let styles = program.get_styles();
    // Formatting a style with `{style}` switches it on, and `{style:#}` switches it off.
    let header = styles.get_header();
    let literal = styles.get_literal();

    let name_lengths = program.get_subcommands().map(|command| command.get_name().len());
    let name_width = name_lengths.max().unwrap_or_default();

    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        text += &format!("\n{header}{heading}:{header:#}\n");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let name = command.get_name();
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            text += &format!("  {literal}{name:name_width$}{literal:#}  {about}\n");
        }
    }

    // The doubled braces leave `{options}` in the template, for clap.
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
        let program = bare_program();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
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
        // `assert_current` compares a generated section of the reference with the given text.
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
