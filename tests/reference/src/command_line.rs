//! Tables of a program's commands and options, from their help texts.

use clap::{Arg, Command};

use crate::Table;

/// A row for each of these commands, their arguments and their subcommands. Global options are left out.
///
/// The program's `Command` must have been built.
pub fn commands<'a>(commands: impl IntoIterator<Item = &'a Command>) -> Table<'static> {
    let mut table = Table::new(&["Command", "Argument", "Description"]);
    commands.into_iter().for_each(|command| add(&mut table, "", command));
    table
}

/// A row for each option of the program itself.
pub fn options(program: &Command) -> Table<'static> {
    let mut table = Table::new(&["Option", "Description"]);
    for option in arguments(program) {
        table.row(&[&format!("`{}`", usage(option)), &description(option)]);
    }
    table
}

fn add(table: &mut Table<'_>, parents: &str, command: &Command) {
    if command.is_hide_set() || command.get_name() == "help" {
        return;
    }
    let name = format!("{parents}{}", command.get_name());
    let positionals = command.get_positionals().map(|argument| format!(" {}", usage(argument)));
    let about = command.get_long_about().or(command.get_about());
    table.row(&[
        &format!("`{name}{}`", positionals.into_iter().collect::<String>()),
        "",
        &sentences(about),
    ]);
    for argument in arguments(command).filter(|argument| !argument.is_global_set()) {
        table.row(&["", &format!("`{}`", usage(argument)), &description(argument)]);
    }
    command.get_subcommands().for_each(|child| add(table, &format!("{name} "), child));
}

fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    let is_built_in = |argument: &Arg| matches!(argument.get_long(), Some("help" | "version"));
    command.get_arguments().filter(move |it| !it.is_hide_set() && !is_built_in(it))
}

fn usage(argument: &Arg) -> String {
    let short = argument.get_short().map(|short| format!("-{short}, ")).unwrap_or_default();
    let separator = if argument.is_last_set() { "-- " } else { "" };
    format!("{short}{separator}{argument}").replace(['<', '>'], "")
}

fn description(argument: &Arg) -> String {
    let mut text = sentences(argument.get_long_help().or(argument.get_help()));
    if argument.is_required_set() && !argument.is_positional() {
        text += " Required.";
    }
    if argument.get_action().takes_values() {
        for value in argument.get_possible_values().iter().filter(|value| !value.is_hide_set()) {
            let help = value.get_help().map(|help| format!(": {}", sentences(Some(help))));
            text += &format!("<br>`{}`{}", value.get_name(), help.unwrap_or_default());
        }
        for default in argument.get_default_values() {
            text += &format!("<br>Default: `{}`", default.display());
        }
    }
    if let Some(variable) = argument.get_env() {
        text += &format!("<br>Environment variable: `{}`", variable.display());
    }
    text
}

/// Restores the full stop that clap removes.
fn sentences(help: Option<&clap::builder::StyledStr>) -> String {
    help.map(|help| format!("{}.", help.to_string().trim_end_matches('.'))).unwrap_or_default()
}
