//! Builds the help on slash commands from the table of commands, which groups them under headings.
//!
//! There are three kinds of help:
//!
//! - `/help` gives an overview that fits a small terminal. It lists the everyday commands that the
//!   user's rank allows, and refers to the pages for the other headings.
//! - `/help ops` gives a page with all commands under one heading.
//! - `/help join` explains one command, with an example.
//!
//! A front end with a help screen of its own draws [`HelpRow`]s. The others get text.

use chatty_protocol::event::Rank;
use chatty_protocol::types::strings::invisible::is_invisible;
use chatty_protocol::types::translatable::Text;

use crate::commands::grammar::{
    ALSO, COMMANDS, Command, MESSAGES, OPS, OWNER, commands, rows_of, unknown_command,
};
use crate::tr;
use crate::translation::translate;

/// A heading whose commands only some users need, so that the overview may only refer to its page.
struct SpecialistGroup {
    heading: &'static str,
    /// What the overview says is on the page.
    summary: &'static str,
}

impl SpecialistGroup {
    /// The command that shows the page, such as `/help ops`.
    fn help_command(&self) -> String {
        format!("/help {}", self.heading.to_lowercase())
    }
}

const SPECIALIST_GROUPS: [SpecialistGroup; 4] = [
    SpecialistGroup { heading: MESSAGES, summary: "upload, edit, reply and search" },
    SpecialistGroup { heading: OPS, summary: "commands for room moderators" },
    SpecialistGroup { heading: OWNER, summary: "invitations and owner commands" },
    SpecialistGroup { heading: ALSO, summary: "irssi, WeeChat, Slack commands" },
];

/// The command that is left out of the overview while no room is active.
const ROOM_ONLY: &str = "/topic";

/// The minimum width of the column of headings.
const HEADING_WIDTH_MIN: usize = 7;
/// The width of the column of commands with their arguments.
const USAGE_WIDTH: usize = 38;

/// A row of the help: what to type, and what it does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HelpRow {
    /// The heading if this is the first row under it, and otherwise empty.
    pub heading: &'static str,
    /// What to type: one command with its arguments, or several related ones.
    pub typed: String,
    /// What the commands do, in English.
    pub does: &'static str,
}

/// The overview for a user with this rank in the active room. `None` means that no room is active.
pub fn for_rank(rank: Option<Rank>) -> Vec<HelpRow> {
    let offered: Vec<&str> = commands(rank.unwrap_or(Rank::Member)).collect();
    let is_in_overview = |command: &&Command| {
        // A row with several commands is judged by its first, such as `/op`.
        let name = command.usage.split([' ', ',']).next().unwrap_or_default();
        // `//text` is no command, but everyone can use it.
        let is_offered = offered.contains(&name) || name.starts_with("//");
        let lacks_room = rank.is_none() && name == ROOM_ONLY;
        // `OPS` is not among these, because moderators see their commands in the overview.
        let is_only_on_own_page = [MESSAGES, OWNER, ALSO].contains(&command.group);
        is_offered && !lacks_room && !is_only_on_own_page
    };

    let mut rows = to_rows(COMMANDS.iter().filter(is_in_overview));

    // Refer to the pages whose commands are not listed.
    for group in SPECIALIST_GROUPS {
        if rows.iter().all(|row| row.heading != group.heading) {
            rows.push(HelpRow { heading: "", typed: group.help_command(), does: group.summary });
        }
    }
    rows
}

/// The page for a heading whose commands only some users need, such as `ops`, ignoring case. `None`
/// for any other word.
pub fn specialist_group(heading: &str) -> Option<Vec<HelpRow>> {
    let heading = heading.to_lowercase();
    let is_specialist =
        SPECIALIST_GROUPS.iter().any(|group| group.heading.to_lowercase() == heading);
    is_specialist.then(|| rows_under(&heading))
}

/// The rows of all commands under a heading, ignoring case.
fn rows_under(heading: &str) -> Vec<HelpRow> {
    let heading = heading.to_lowercase();
    to_rows(COMMANDS.iter().filter(|command| command.group.to_lowercase() == heading))
}

/// The text for `/help SUBJECT`, where the subject is a command or a heading. If it is neither, the
/// text is an error message.
pub(crate) fn about(subject: &str) -> String {
    let typed = subject.trim_matches(is_invisible).trim_start_matches('/');

    let table_rows = rows_of(typed);
    if !table_rows.is_empty() {
        return table_rows.into_iter().map(explained).collect::<Vec<_>>().join("\n");
    }

    let page = rows_under(typed);
    if page.is_empty() { unknown_command(typed) } else { text(&page) }
}

/// A command's usage, description, example and aliases, on a line each.
fn explained(row: &Command) -> String {
    let example = tr!("view-command-example", "Example: {example}", example = row.example);
    let does = translate(&description(row.usage, row.what));
    let help = format!("{}\n{does}\n{example}", row.usage);
    if row.also.is_empty() {
        return help;
    }

    let aliases =
        row.also.iter().map(|(alias, _)| format!("/{alias}")).collect::<Vec<_>>().join(", ");
    format!("{help}\n{}", tr!("view-command-aliases", "Aliases: {aliases}", aliases))
}

/// The translatable text that says what a command does. Its translation key is made of the
/// lowercase words of the first command in `usage`, which leaves out placeholders:
/// `/appoint NICK as inviter` gives `view-help-appoint-as-inviter`.
fn description(usage: &str, english: &str) -> Text {
    let first_command = usage.trim_start_matches('/').split(',').next().unwrap_or_default();
    let words: Vec<&str> = first_command
        .split(' ')
        .filter(|word| word.chars().all(|c| c.is_ascii_lowercase() || c == '-'))
        .collect();
    let key = format!("view-help-{}", words.join("-"));
    Text::new(&key, english, &[])
}

/// Converts rows of the table of commands. Only the first row under each heading shows the heading.
fn to_rows(commands: impl Iterator<Item = &'static Command>) -> Vec<HelpRow> {
    let mut previous_heading = "";
    let rows = commands.map(|command| {
        let heading = if command.group == previous_heading { "" } else { command.group };
        previous_heading = command.group;
        HelpRow { heading, typed: command.usage.to_owned(), does: command.what }
    });
    rows.collect()
}

/// Formats rows in columns, for a front end without its own help screen. The columns line up only
/// in a monospaced font, so the text must be shown as [`crate::Span::Block`].
pub(crate) fn text(rows: &[HelpRow]) -> String {
    // The column must fit the longest heading and a space.
    let heading_width =
        rows.iter().map(|row| row.heading.len() + 1).fold(HEADING_WIDTH_MIN, usize::max);

    let format_row = |HelpRow { heading, typed, does }: &HelpRow| {
        let does = translate(&description(typed, does));
        format!("{heading:<heading_width$}{typed:<USAGE_WIDTH$}{does}").trim_end().to_owned()
    };
    rows.iter().map(format_row).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first command of each row, such as `/op`.
    fn words(rows: Vec<HelpRow>) -> Vec<String> {
        let first_word = |row: HelpRow| row.typed.split([' ', ',']).next().unwrap().to_owned();
        rows.into_iter().map(first_word).collect()
    }

    /// The commands that the overview lists for the `higher` rank, but not for the `lower` one.
    fn more(higher: Option<Rank>, lower: Option<Rank>) -> Vec<String> {
        let for_lower = words(for_rank(lower));
        words(for_rank(higher)).into_iter().filter(|word| !for_lower.contains(word)).collect()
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
        let groups = SPECIALIST_GROUPS.map(|group| group.help_command());
        let mut ids = std::collections::BTreeSet::new();
        for usage in COMMANDS.iter().map(|row| row.usage).chain(groups.iter().map(String::as_str)) {
            let id = description(usage, "").code().unwrap().to_owned();
            assert!(messages.contains(&format!("\n{id} =")) && ids.insert(id.clone()), "{id}");
        }
    }

    #[test]
    fn the_help_fits_a_small_terminal() {
        let help = text(&for_rank(Some(Rank::Member)));
        assert!(
            help.lines().count() <= 22,
            "the prompt needs 2 of the terminal's 24 rows:\n{help}"
        );
        let all = SPECIALIST_GROUPS.map(|group| text(&rows_under(group.heading))).join("\n")
            + "\n"
            + &help;
        assert!(all.lines().all(|line| line.chars().count() <= 80), "{all}");

        // Every command is in the overview or on a page, with a space after its usage.
        let is_listed = |row: &Command| all.contains(&format!("{} ", row.usage));
        assert!(COMMANDS.iter().all(is_listed), "{all}");
    }

    #[test]
    fn the_help_on_one_command_has_an_example() {
        let join =
            "/join ROOM [KEY]\njoin or create a room\nExample: /join tea\nAliases: /j, /open";
        for subject in ["join", "/JOIN", "j"] {
            assert_eq!(about(subject), join);
        }
        assert_eq!(about("joni"), "Unknown command /joni. Did you mean /join?");
        let forms = ["/appoint NICK [ROOM]\n", "\n/appoint NICK as inviter\n"];
        assert!(forms.iter().all(|form| about("appoint").contains(form)), "{}", about("appoint"));
    }
}
