//! The words that are understood: all commands, with what the help says of them.

use chatty_core::event::Rank;

use crate::nearest::nearest;

/// One command, or several that belong together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Command {
    /// The commands with their arguments, separated by `", "`.
    pub usage: &'static str,
    /// What they do.
    pub what: &'static str,
    /// The heading under which they stand.
    pub group: &'static str,
    /// A line that somebody may type.
    pub example: &'static str,
    /// Words of other programs, each with the command it means here.
    pub also: &'static [(&'static str, &'static str)],
}

const fn row(
    group: &'static str,
    usage: &'static str,
    what: &'static str,
    example: &'static str,
    also: &'static [(&'static str, &'static str)],
) -> Command {
    Command { usage, what, group, example, also }
}

/// The heading of what only the founder and ops of a room do.
pub(crate) const OPS: &str = "Ops";
/// Commands under it that are for the founder alone.
const FOUNDERS: [&str; 2] = ["handover", "delete"];
/// The heading of links, and of what the owner of the cluster does.
pub(crate) const OWNER: &str = "Owner";
/// The heading of what people who come from other programs type by habit.
pub(crate) const ALSO: &str = "Also";

/// All commands, in the order of the help. What is not in here is not understood.
pub const COMMANDS: &[Command] = &[
    row("Talk", "/me TEXT, /notice TEXT", "what you do, or a program did", "/me waves", &[]),
    row(
        "Talk",
        "/msg NICK [TEXT]",
        "talk to one person",
        "/msg bob tea at five?",
        &[("m", "msg"), ("dm", "msg"), ("q", "msg"), ("query", "msg")],
    ),
    row("Talk", "/group NICK NICK…", "a private room with these people", "/group bob cid", &[]),
    row("Talk", "//text", "say what begins with a slash", "//join is a command", &[]),
    row(
        "Rooms",
        "/join ROOM",
        "go to a room, or make one",
        "/join tea",
        &[("j", "join"), ("open", "join")],
    ),
    row(
        "Rooms",
        "/leave [ROOM]",
        "leave a room for good",
        "/leave tea",
        &[("part", "leave"), ("close", "leave"), ("wc", "leave")],
    ),
    row(
        "Rooms",
        "/rooms, /new ROOM",
        "all rooms, or make a new one",
        "/new tea",
        &[("list", "rooms")],
    ),
    row(
        "Rooms",
        "/who [ROOM], /whois NICK",
        "who is there; where somebody is",
        "/whois bob",
        &[("names", "who"), ("n", "who"), ("wi", "whois")],
    ),
    row(
        "Rooms",
        "/topic [TEXT], /pins",
        "show or set the topic; the pins",
        "/topic tea at five",
        &[("t", "topic")],
    ),
    row(OPS, "/pin [TEXT], /unpin [TEXT]", "pin the last line with TEXT", "/pin at five", &[]),
    row(
        OPS,
        "/kick NICK [WHY]",
        "put somebody out",
        "/kick bob no shouting",
        &[("remove", "kick"), ("k", "kick")],
    ),
    row(
        OPS,
        "/ban NICK [2h] [WHY], /unban NICK",
        "keep somebody out of the room",
        "/ban bob 2h spam",
        &[("kickban", "ban"), ("kb", "ban")],
    ),
    row(OPS, "/quiet NICK, /unquiet NICK", "have somebody read only", "/quiet bob", &[]),
    row(OPS, "/invite NICK [ROOM]", "let somebody in", "/invite bob", &[("add", "invite")]),
    row(
        OPS,
        "/room [HOW], /close-room",
        "open, invited, listed, hidden, …",
        "/room invited",
        &[("mode", "room")],
    ),
    row(OPS, "/op NICK, /deop NICK", "make somebody op, or not", "/op bob", &[]),
    row(OPS, "/handover NICK", "make somebody the founder", "/handover bob", &[]),
    row(OPS, "/rename NAME", "give the room another name", "/rename tea", &[]),
    row(OPS, "/delete ROOM", "delete a room that you founded", "/delete tea", &[]),
    row("You", "/nick NAME", "go by another name", "/nick ann", &[]),
    row(
        "You",
        "/register NAME PASS, /login NAME PASS",
        "keep your account, or come to it",
        "/register ann correct horse",
        &[("signup", "register"), ("signin", "login")],
    ),
    row(
        "You",
        "/password, /devices, /logout DEVICE",
        "a new password, or your devices",
        "/logout old laptop",
        &[("passwd", "password"), ("pass", "password")],
    ),
    row(
        "You",
        "/away [WHY], /back",
        "say that you are away",
        "/away lunch",
        &[("afk", "away"), ("active", "back")],
    ),
    row("You", "/mute [ROOM], /unmute [ROOM]", "no calls from a room", "/mute tea", &[]),
    row("You", "/ignore [NICK], /unignore NICK", "see nothing of somebody", "/ignore bob", &[]),
    row(
        "You",
        "/highlight [WORD], /unhighlight WORD",
        "be called by a word",
        "/highlight soup",
        &[("hilight", "highlight"), ("unhilight", "unhighlight"), ("dehilight", "unhighlight")],
    ),
    row(OWNER, "/link [cluster] [PEOPLE]", "a link to this room or the cluster", "/link 4", &[]),
    row(
        OWNER,
        "/invitations [revoke ID|LINK|all]",
        "list invitations, or revoke them",
        "/invitations revoke all",
        &[],
    ),
    row(OWNER, "/chatname [NAME]", "show or set the chat's name", "/chatname The Ship", &[]),
    row(OWNER, "/accept LINK", "come in by a link", "/accept https://…/#join/…", &[]),
    row(OWNER, "/own LINK", "own the cluster", "/own https://…/#own/…", &[]),
    row(OWNER, "/people [rooms]", "the cluster's people, or its rooms", "/people rooms", &[]),
    row(
        OWNER,
        "/suspend NICK [WHY], /unsuspend NICK",
        "shut somebody out, or end that",
        "/suspend bob spam",
        &[],
    ),
    row(OWNER, "/reset-password NICK", "make a password reset link", "/reset-password bob", &[]),
    row(OWNER, "/appoint NICK [ROOM]", "an op for a room without one", "/appoint bob tea", &[]),
    row(
        OWNER,
        "/appoint NICK as inviter",
        "let him invite people; or as owner",
        "/appoint bob as inviter",
        &[],
    ),
    row(OWNER, "/free NICK", "free the name of a lost guest", "/free bob", &[]),
    row(
        ALSO,
        "/win N",
        "the Nth of your list, as Alt-N",
        "/win 2",
        &[("window", "win"), ("buffer", "win")],
    ),
    row(ALSO, "/clear", "a clean screen; nothing is lost", "/clear", &[("c", "clear")]),
    row(ALSO, "/say TEXT", "say it, whatever it begins with", "/say #tea", &[]),
    row(ALSO, "/shrug [TEXT]", r"say it with ¯\_(ツ)_/¯", "/shrug who knows", &[]),
    row(
        "More",
        "/status, /quit",
        "the servers; leave chatty",
        "/quit",
        &[("exit", "quit"), ("bye", "quit")],
    ),
    row(
        "More",
        "/help [COMMAND]",
        "this, or more on one",
        "/help join",
        &[("h", "help"), ("?", "help")],
    ),
];

/// Words of other programs that mean nothing here, and what to type instead.
const INSTEAD: &[(&[&str], &str)] = &[
    (
        &["server", "connect", "reconnect", "disconnect"],
        "chatty finds a living server by itself; /status shows them",
    ),
    (super::IRC_LOGINS, "/login NAME PASS brings you to your account"),
    (
        &["lastlog", "search", "find", "grep"],
        "PgUp looks back, and `chatty history ROOM` prints a room to be searched",
    ),
    (&["voice", "devoice"], "/quiet NICK has somebody read only, /unquiet NICK ends that"),
    (&["dnd"], "/mute stops the calls of a room, /away tells that you are away"),
    (&["archive"], "/room ops has only ops write, /delete ROOM deletes all that was said"),
];

/// Each command: its word without the slash, how it is used, and its row.
fn forms() -> impl Iterator<Item = (&'static str, &'static str, &'static Command)> {
    COMMANDS.iter().flat_map(|row| {
        row.usage.split(", ").filter_map(move |usage| {
            let word = usage.split(' ').next()?.strip_prefix('/')?;
            (!word.starts_with('/')).then_some((word, usage, row))
        })
    })
}

/// Each word that is understood, with the command it means.
pub(super) fn words() -> impl Iterator<Item = (&'static str, &'static str)> {
    let also = COMMANDS.iter().flat_map(|row| row.also.iter().copied());
    forms().map(|(word, ..)| (word, word)).chain(also)
}

/// The commands with their slash, for completion; those for a room only if somebody of that rank may use them there.
pub fn commands(rank: Rank) -> impl Iterator<Item = &'static str> {
    let may = move |word: &str, group: &str| match group {
        OPS if FOUNDERS.contains(&word) => rank == Rank::Founder,
        OPS => rank >= Rank::Op,
        _ => true,
    };
    let forms = forms().filter(move |(word, _, row)| may(word, row.group));
    // A command that can be used in two ways has a row for each, one below the other.
    let mut last = "";
    let forms = forms.filter(move |&(word, ..)| std::mem::replace(&mut last, word) != word);
    forms.filter_map(|(_, usage, _)| usage.split(' ').next())
}

/// The command that a word means, in small or capital letters.
pub(super) fn known(typed: &str) -> Option<&'static str> {
    let typed = typed.to_lowercase();
    words().find(|(word, _)| *word == typed).map(|(_, command)| command)
}

/// The rows that have that word.
pub(crate) fn rows_of(typed: &str) -> Vec<&'static Command> {
    let Some(command) = known(typed) else { return Vec::new() };
    forms().filter(|(word, ..)| *word == command).map(|(.., row)| row).collect()
}

pub(super) fn usage(command: &str) -> &'static str {
    forms().find(|(word, ..)| *word == command).map_or("", |(_, usage, _)| usage)
}

/// Whether the name of a room follows that word at once.
pub(crate) fn wants_room(typed: &str) -> bool {
    let next = known(typed).and_then(|command| usage(command).split(' ').nth(1));
    next.is_some_and(|next| next.contains("ROOM"))
}

/// What to tell somebody who typed an unknown word.
pub(crate) fn unknown(typed: &str) -> String {
    let is_meant = |words: &[&str]| words.iter().any(|word| word.eq_ignore_ascii_case(typed));
    let instead = INSTEAD.iter().find(|(words, _)| is_meant(words));
    let near = nearest(typed, words().map(|(word, _)| word)).and_then(known);
    let typed = short(typed);
    match (instead, near) {
        (Some((_, how)), _) => format!("there is no /{typed}: {how}."),
        (None, Some(near)) => format!("there is no /{typed}; did you mean /{near}?"),
        (None, None) => format!("there is no /{typed}; see /help."),
    }
}

/// Most characters of what was typed that an answer repeats.
const REPEATED: usize = 30;

pub(super) fn short(typed: &str) -> String {
    match typed.char_indices().nth(REPEATED) {
        Some((end, _)) => format!("{}…", &typed[..end]),
        None => typed.to_owned(),
    }
}
