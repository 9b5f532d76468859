//! Help: for the commands available in the active conversation, for one heading, or for one
//! command.

use chatty_protocol::event::Rank;
use chatty_protocol::types::strings::invisible::is_invisible;
use chatty_protocol::types::translatable::Text;

use crate::commands::grammar::{
    ALSO, COMMANDS, Command, MESSAGES, OPS, OWNER, commands, rows_of, unknown_command,
};
use crate::tr;
use crate::translation::translate;

/// The headings that have a help page of their own, and what is under them.
const SPECIALIST_GROUPS: [(&str, &str); 4] = [
    (MESSAGES, "upload, edit, reply and search"),
    (OPS, "commands for room moderators"),
    (OWNER, "invitations and owner commands"),
    (ALSO, "irssi, WeeChat, Slack commands"),
];
/// The command that is left out of the help while no room is active.
const ROOM_ONLY: &str = "/topic";

/// The minimum width of the column of headings.
const HEADING_WIDTH_MIN: usize = 7;

/// A row of the help: what to type, and what it does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HelpRow {
    /// The heading if this is the first row under it, and otherwise empty.
    pub heading: &'static str,
    /// One command, or several related ones.
    pub typed: String,
    /// What they do.
    pub does: &'static str,
}

/// The commands available with this rank. `None` means that no room is active.
pub fn for_rank(rank: Option<Rank>) -> Vec<HelpRow> {
    let offered: Vec<&str> = commands(rank.unwrap_or(Rank::Member)).collect();
    let fits = |command: &&Command| {
        let word = command.usage.split([' ', ',']).next().unwrap_or_default();
        let is_offered = offered.contains(&word) || word.starts_with("//");
        let is_only_on_own_page = [MESSAGES, OWNER, ALSO].contains(&command.group);
        is_offered && !is_only_on_own_page && (rank.is_some() || word != ROOM_ONLY)
    };

    let mut rows = to_rows(COMMANDS.iter().filter(fits));

    // Point to the pages whose commands are not listed.
    for (group, does) in SPECIALIST_GROUPS {
        if rows.iter().all(|row| row.heading != group) {
            let typed = format!("/help {}", group.to_lowercase());
            rows.push(HelpRow { heading: "", typed, does });
        }
    }
    rows
}

/// The commands under a heading that only some users need.
pub fn specialist_group(heading: &str) -> Option<Vec<HelpRow>> {
    let is_requested = |(group, _): &&(&str, &str)| group.to_lowercase() == heading.to_lowercase();
    SPECIALIST_GROUPS.iter().find(is_requested).map(|(group, _)| under(group))
}

/// All commands under a heading, ignoring case.
fn under(heading: &str) -> Vec<HelpRow> {
    let heading = heading.to_lowercase();
    to_rows(COMMANDS.iter().filter(|command| command.group.to_lowercase() == heading))
}

/// Help on one command, or on all under a heading.
pub(crate) fn about(subject: &str) -> String {
    let typed = subject.trim_matches(is_invisible).trim_start_matches('/');
    let rows = rows_of(typed);
    if rows.is_empty() {
        let rows = under(typed);
        return if rows.is_empty() { unknown_command(typed) } else { text(&rows) };
    }
    rows.into_iter().map(explained).collect::<Vec<_>>().join("\n")
}

/// A command's usage, description, example and aliases, on a line each.
fn explained(row: &Command) -> String {
    let example = tr!("view-command-example", "Example: {example}", example = row.example);
    let help =
        format!("{}\n{}\n{example}", row.usage, translate(&description(row.usage, row.what)));
    if row.also.is_empty() {
        return help;
    }

    let aliases =
        row.also.iter().map(|(word, _)| format!("/{word}")).collect::<Vec<_>>().join(", ");
    format!("{help}\n{}", tr!("view-command-aliases", "Aliases: {aliases}", aliases))
}

/// The translatable text that says what a command does. Its message ID is made of the literal words
/// of the first form in `usage`: `/appoint NICK as inviter` gives `view-help-appoint-as-inviter`.
fn description(usage: &str, english: &str) -> Text {
    let first = usage.trim_start_matches('/').split(',').next().unwrap_or_default();
    let words: Vec<&str> = first
        .split(' ')
        .filter(|word| word.chars().all(|c| c.is_ascii_lowercase() || c == '-'))
        .collect();
    let id = format!("view-help-{}", words.join("-"));
    Text::new(&id, english, &[])
}

fn to_rows(commands: impl Iterator<Item = &'static Command>) -> Vec<HelpRow> {
    let mut group = "";
    let rows = commands.map(|command| {
        let heading = if command.group == group { "" } else { command.group };
        group = command.group;
        HelpRow { heading, typed: command.usage.to_owned(), does: command.what }
    });
    rows.collect()
}

/// Formats rows in columns, for a front end without its own help screen. It must be shown as
/// [`crate::Span::Block`].
pub(crate) fn text(rows: &[HelpRow]) -> String {
    let width = rows.iter().map(|row| row.heading.len() + 1).fold(HEADING_WIDTH_MIN, usize::max);
    let row = |HelpRow { heading, typed, does }: &HelpRow| {
        let does = translate(&description(typed, does));
        format!("{heading:<width$}{typed:<38}{does}").trim_end().to_owned()
    };
    rows.iter().map(row).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(rows: Vec<HelpRow>) -> Vec<String> {
        let word = |rows: HelpRow| rows.typed.split([' ', ',']).next().unwrap().to_owned();
        rows.into_iter().map(word).collect()
    }

    /// The commands that are listed only for the higher rank.
    fn more(rank: Option<Rank>, less: Option<Rank>) -> Vec<String> {
        let less = words(for_rank(less));
        words(for_rank(rank)).into_iter().filter(|word| !less.contains(word)).collect()
    }

    #[test]
    fn help_matches_rank_in_active_conversation() {
        assert_eq!(more(Some(Rank::Member), None), ["/topic"]);
        assert_eq!(more(Some(Rank::Founder), Some(Rank::Op)), ["/transfer", "/delete"]);
        let for_ops = more(Some(Rank::Op), Some(Rank::Member));
        assert!(for_ops.contains(&"/kick".to_owned()) && !for_ops.contains(&"/own".to_owned()));
    }

    #[test]
    fn specialist_commands_are_listed_by_heading() {
        assert!(words(specialist_group("ops").unwrap()).contains(&"/ban".to_owned()));
        assert!(words(specialist_group("OWNER").unwrap()).contains(&"/suspend".to_owned()));
        assert_eq!(specialist_group("join"), None);
        assert!(about("talk").starts_with("Talk   /me TEXT"));
    }

    #[test]
    fn every_row_has_its_own_message() {
        let messages = include_str!("../../../../web/locales/en/view.ftl");
        let groups = SPECIALIST_GROUPS.map(|(group, _)| format!("/help {}", group.to_lowercase()));
        let mut ids = std::collections::BTreeSet::new();
        for usage in COMMANDS.iter().map(|row| row.usage).chain(groups.iter().map(String::as_str)) {
            let id = description(usage, "").code().unwrap().to_owned();
            assert!(messages.contains(&format!("\n{id} =")) && ids.insert(id.clone()), "{id}");
        }
    }

    #[test]
    fn the_help_fits_a_small_terminal() {
        let help = text(&for_rank(Some(Rank::Member)));
        assert!(help.lines().count() <= 22, "two rows are the prompt's:\n{help}");
        let all =
            SPECIALIST_GROUPS.map(|(heading, _)| text(&under(heading))).join("\n") + "\n" + &help;
        assert!(all.lines().all(|line| line.chars().count() <= 80), "{all}");
        // Each usage is followed by a space.
        let is_reported = |row: &Command| all.contains(&format!("{} ", row.usage));
        assert!(COMMANDS.iter().all(is_reported), "{all}");
    }

    #[test]
    fn the_help_on_one_command_has_an_example() {
        let join =
            "/join ROOM [KEY]\njoin or create a room\nExample: /join tea\nAliases: /j, /open";
        for subject in ["join", "/JOIN", "j"] {
            assert_eq!(about(subject), join);
        }
        assert_eq!(about("joni"), "Unknown command /joni. Did you mean /join?");
        let ways = ["/appoint NICK [ROOM]\n", "\n/appoint NICK as inviter\n"];
        assert!(ways.iter().all(|way| about("appoint").contains(way)), "{}", about("appoint"));
    }
}
