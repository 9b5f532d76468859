//! The table of all commands, with their help texts.

use chatty_protocol::event::Rank;

use crate::commands::nearest::nearest;
use crate::tr;

/// One command, or several related ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Command {
    /// The commands with their arguments, separated by `", "`.
    pub usage: &'static str,
    /// What they do.
    pub what: &'static str,
    /// Their heading in the help.
    pub group: &'static str,
    /// An example line.
    pub example: &'static str,
    /// Aliases from other chat programs, each with the command that it stands for.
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

/// The heading of the commands that change or find messages.
pub(crate) const MESSAGES: &str = "Messages";
/// The heading of the commands for a room's founder and moderators.
pub(crate) const OPS: &str = "Ops";
/// The commands under that heading that only the founder can use.
const FOUNDER_ONLY: [&str; 2] = ["transfer", "delete"];
/// The heading of invitations and the cluster owner's commands.
pub(crate) const OWNER: &str = "Owner";
/// The heading of commands that exist for users of other chat programs.
pub(crate) const ALSO: &str = "Also";

/// All commands, in help order. Anything else is unknown.
pub const COMMANDS: &[Command] = &[
    row("Talk", "/me TEXT, /notice TEXT", "send an action or a notice", "/me waves", &[]),
    row(
        "Talk",
        "/msg NICK [TEXT]",
        "send a direct message",
        "/msg bob tea at five?",
        &[("m", "msg"), ("dm", "msg"), ("q", "msg"), ("query", "msg")],
    ),
    row("Talk", "/group NICK NICK…", "start a private group", "/group bob cid", &[]),
    row("Talk", "//text", "send text starting with a slash", "//join is a command", &[]),
    row(
        "Rooms",
        "/join ROOM [KEY]",
        "join or create a room",
        "/join tea",
        &[("j", "join"), ("open", "join")],
    ),
    row(
        "Rooms",
        "/leave [ROOM]",
        "leave a room",
        "/leave tea",
        &[("part", "leave"), ("close", "leave"), ("wc", "leave")],
    ),
    row(
        "Rooms",
        "/rooms, /new ROOM",
        "list rooms, or create one",
        "/new tea",
        &[("list", "rooms")],
    ),
    row(
        "Rooms",
        "/who [ROOM], /whois NICK",
        "list members; look up a user",
        "/whois bob",
        &[("names", "who"), ("n", "who"), ("wi", "whois")],
    ),
    row(
        "Rooms",
        "/topic [TEXT], /pins",
        "show or set the topic; list pins",
        "/topic tea at five",
        &[("t", "topic")],
    ),
    row(MESSAGES, "/edit [TEXT]", "edit your last message", "/edit tea at six", &[]),
    row(
        MESSAGES,
        "/delete-message [TEXT]",
        "delete the last message with TEXT",
        "/delete-message at five",
        &[],
    ),
    row(MESSAGES, "/reply [@NICK] TEXT", "reply to the last message", "/reply @bob yes", &[]),
    row(
        MESSAGES,
        "/react EMOJI [TEXT], /unreact EMOJI",
        "react to the last one with TEXT",
        "/react :tada: at five",
        &[],
    ),
    row(MESSAGES, "/thread [TEXT]", "open or close a thread", "/thread at five", &[]),
    row(MESSAGES, "/permalink [TEXT]", "show the link to a message", "/permalink at five", &[]),
    row(
        MESSAGES,
        "/search WORDS [in:ROOM] [from:NICK]",
        "search messages",
        "/search \"at five\" in:tea after:2025-01-31 before:2025-03-01",
        &[("find", "search"), ("grep", "search"), ("lastlog", "search")],
    ),
    row(MESSAGES, "/goto [LINK|N]", "open a link, hit N, or the newest", "/goto 2", &[]),
    row(
        MESSAGES,
        "/upload [--original] PATH [TEXT]",
        "send a photo or a file",
        "/upload ~/deck.jpg at dawn",
        &[("attach", "upload")],
    ),
    row(
        MESSAGES,
        "/save [PATH], /cancel",
        "save a file; cancel a transfer",
        "/save ~/Pictures",
        &[("download", "save")],
    ),
    row(
        MESSAGES,
        "/notify [all|mentions] [ROOM]",
        "choose what notifies you",
        "/notify all tea",
        &[],
    ),
    row(
        MESSAGES,
        "/activity [FILTER], /saved",
        "list mentions, threads or saved",
        "/activity unread",
        &[],
    ),
    row(MESSAGES, "/later [TEXT]", "save a message for later", "/later at five", &[]),
    row(
        MESSAGES,
        "/markread [all], /markunread [TEXT]",
        "mark as read, or as unread",
        "/markread all",
        &[],
    ),
    row(
        MESSAGES,
        "/follow, /unfollow, /broadcast",
        "in a thread: follow; send to room",
        "/follow",
        &[],
    ),
    row(
        MESSAGES,
        "/urgent TEXT, /ack [TEXT]",
        "send as urgent; acknowledge",
        "/urgent @bob the pump has stopped",
        &[],
    ),
    row(MESSAGES, "/dnd [2h|on|off]", "pause your notifications", "/dnd 2h", &[]),
    row(
        MESSAGES,
        "/quiet-hours [22:00-7:00|off]",
        "pause them every day",
        "/quiet-hours 22:00-7:00",
        &[],
    ),
    row(
        MESSAGES,
        "/alerts [name|urgent on|off]",
        "show or change what notifies you",
        "/alerts name off",
        &[],
    ),
    row(OPS, "/pin [TEXT], /unpin [TEXT]", "pin the last message with TEXT", "/pin at five", &[]),
    row(
        OPS,
        "/kick NICK [REASON]",
        "remove a user from the room",
        "/kick bob no shouting",
        &[("remove", "kick"), ("k", "kick")],
    ),
    row(
        OPS,
        "/ban NICK [2h] [REASON], /unban NICK",
        "ban a user from the room",
        "/ban bob 2h spam",
        &[("kickban", "ban"), ("kb", "ban")],
    ),
    row(OPS, "/quiet NICK, /unquiet NICK", "make a user read-only", "/quiet bob", &[]),
    row(OPS, "/invite NICK [ROOM]", "add a user to the room", "/invite bob", &[("add", "invite")]),
    row(
        OPS,
        "/room [SETTING], /close-room",
        "public, private, key KEY, limit N…",
        "/room private",
        &[("mode", "room")],
    ),
    row(OPS, "/op NICK, /deop NICK", "add or remove a moderator", "/op bob", &[]),
    row(
        OPS,
        "/transfer NICK",
        "transfer the room to a member",
        "/transfer bob",
        &[("handover", "transfer")],
    ),
    row(OPS, "/rename NAME", "rename the room", "/rename tea", &[]),
    row(OPS, "/delete ROOM", "delete a room you founded", "/delete tea", &[]),
    row("You", "/nick NAME", "change your name", "/nick ann", &[]),
    row(
        "You",
        "/register NAME PASS, /login NAME PASS",
        "register your account, or log in",
        "/register ann correct horse",
        &[("signup", "register"), ("signin", "login")],
    ),
    row(
        "You",
        "/password, /devices, /logout DEVICE",
        "change password; manage devices",
        "/logout old laptop",
        &[("passwd", "password"), ("pass", "password")],
    ),
    row(
        "You",
        "/away [REASON], /back",
        "set or clear your away status",
        "/away lunch",
        &[("afk", "away"), ("active", "back")],
    ),
    row("You", "/mute [ROOM], /unmute [ROOM]", "mute a room's notifications", "/mute tea", &[]),
    row(
        "You",
        "/ignore [NICK], /unignore NICK",
        "block a user's messages",
        "/ignore bob",
        &[("block", "ignore"), ("unblock", "unignore")],
    ),
    row(
        "You",
        "/highlight [WORD], /unhighlight WORD",
        "get notified about a word",
        "/highlight soup",
        &[("hilight", "highlight"), ("unhilight", "unhighlight"), ("dehilight", "unhighlight")],
    ),
    row(OWNER, "/link [cluster] [PEOPLE]", "create an invitation link", "/link 4", &[]),
    row(
        OWNER,
        "/invitations [revoke ID|LINK|all]",
        "list invitations, or revoke them",
        "/invitations revoke all",
        &[],
    ),
    row(OWNER, "/chatname [NAME]", "show or set the chat's name", "/chatname The Ship", &[]),
    row(OWNER, "/approve CODE", "log in a new device of yours", "/approve 7G2K-9XQ4-M3TD", &[]),
    row(OWNER, "/verify CODE", "finish a login with a code", "/verify 123456", &[]),
    row(OWNER, "/accept LINK", "accept an invitation link", "/accept https://…/#join/…", &[]),
    row(
        OWNER,
        "/own LINK",
        "claim ownership of the cluster",
        "/own https://…/#own/…",
        &[("claim", "own")],
    ),
    row(OWNER, "/people [rooms]", "list all users, or all rooms", "/people rooms", &[]),
    row(
        OWNER,
        "/suspend NICK [WHY], /unsuspend NICK",
        "suspend or restore an account",
        "/suspend bob spam",
        &[],
    ),
    row(OWNER, "/reset-password NICK", "create a password reset link", "/reset-password bob", &[]),
    row(OWNER, "/appoint NICK [ROOM]", "give an unmoderated room an op", "/appoint bob tea", &[]),
    row(
        OWNER,
        "/appoint NICK as inviter",
        "set role: inviter, owner, member",
        "/appoint bob as inviter",
        &[],
    ),
    row(
        OWNER,
        "/delete-account [NICK] [--messages]",
        "delete your or a user's account",
        "/delete-account --messages",
        &[],
    ),
    row(OWNER, "/free NICK", "release a lost guest's name", "/free bob", &[("release", "free")]),
    row(
        ALSO,
        "/win N",
        "go to conversation N, like Alt-N",
        "/win 2",
        &[("window", "win"), ("buffer", "win")],
    ),
    row(ALSO, "/clear", "clear the screen, keep history", "/clear", &[("c", "clear")]),
    row(ALSO, "/say TEXT", "send TEXT exactly as typed", "/say #tea", &[]),
    row(ALSO, "/shrug [TEXT]", r"append ¯\_(ツ)_/¯ to a message", "/shrug who knows", &[]),
    row(
        "More",
        "/status, /quit",
        "show server status; exit chatty",
        "/quit",
        &[("exit", "quit"), ("bye", "quit")],
    ),
    row(
        "More",
        "/help [COMMAND]",
        "list commands, or explain one",
        "/help join",
        &[("h", "help"), ("?", "help")],
    ),
];

/// Commands of other programs that do not exist here, and what to use instead.
const UNSUPPORTED_HINTS: &[(&[&str], Hint)] = &[
    (&["server", "connect", "reconnect", "disconnect"], || {
        tr!(
            "view-hint-server",
            "chatty connects to an available server automatically. /status lists the servers"
        )
    }),
    (super::IRC_LOGINS, || tr!("view-hint-login", "Use /login NAME PASS to log in")),
    (&["voice", "devoice"], || {
        tr!(
            "view-hint-voice",
            "/room voice NICK lets a member post in a moderated room, and /room no voice NICK undoes that"
        )
    }),
    (&["archive"], || {
        tr!(
            "view-hint-archive",
            "/room archive archives this room, and /room unarchive undoes that"
        )
    }),
];

type Hint = fn() -> String;

/// Each command's word without the slash, its usage, and its row.
fn forms() -> impl Iterator<Item = (&'static str, &'static str, &'static Command)> {
    COMMANDS.iter().flat_map(|row| {
        row.usage.split(", ").filter_map(move |usage| {
            let word = usage.split(' ').next()?.strip_prefix('/')?;
            (!word.starts_with('/')).then_some((word, usage, row))
        })
    })
}

/// Every accepted word, with the command that it stands for.
pub(super) fn all_words() -> impl Iterator<Item = (&'static str, &'static str)> {
    let also = COMMANDS.iter().flat_map(|row| row.also.iter().copied());
    forms().map(|(word, ..)| (word, word)).chain(also)
}

/// The commands with their slash, for completion. Moderation commands are included only if this
/// rank can use them.
pub fn commands(rank: Rank) -> impl Iterator<Item = &'static str> {
    let may = move |word: &str, group: &str| match group {
        OPS if FOUNDER_ONLY.contains(&word) => rank == Rank::Founder,
        OPS => rank >= Rank::Op,
        _ => true,
    };
    let forms = forms().filter(move |(word, _, row)| may(word, row.group));
    // A command with two forms has two adjacent rows.
    let mut last = "";
    let forms = forms.filter(move |&(word, ..)| std::mem::replace(&mut last, word) != word);
    forms.filter_map(|(_, usage, _)| usage.split(' ').next())
}

/// The command that a word stands for, ignoring case.
pub(super) fn canonical_command(typed: &str) -> Option<&'static str> {
    let typed = typed.to_lowercase();
    all_words().find(|(word, _)| *word == typed).map(|(_, command)| command)
}

/// The rows of the command that this word stands for.
pub(crate) fn rows_of(typed: &str) -> Vec<&'static Command> {
    let Some(command) = canonical_command(typed) else { return Vec::new() };
    forms().filter(|(word, ..)| *word == command).map(|(.., row)| row).collect()
}

pub(super) fn usage(command: &str) -> &'static str {
    forms().find(|(word, ..)| *word == command).map_or("", |(_, usage, _)| usage)
}

/// Whether this command's first argument is a room name.
pub(crate) fn takes_room(typed: &str) -> bool {
    let next = canonical_command(typed).and_then(|command| usage(command).split(' ').nth(1));
    next.is_some_and(|next| next.contains("ROOM"))
}

/// The error message for an unknown command.
pub(crate) fn unknown_command(typed: &str) -> String {
    let is_meant = |words: &[&str]| words.iter().any(|word| word.eq_ignore_ascii_case(typed));
    let instead = UNSUPPORTED_HINTS.iter().find(|(words, _)| is_meant(words));
    let near = nearest(typed, all_words().map(|(word, _)| word)).and_then(canonical_command);
    let typed = truncated(typed);
    match (instead, near) {
        (Some((_, how)), _) => tr!(
            "view-unknown-command-hint",
            "Unknown command /{typed}. {hint}.",
            typed,
            hint = how()
        ),
        (None, Some(near)) => tr!(
            "view-unknown-command-near",
            "Unknown command /{typed}. Did you mean /{near}?",
            typed,
            near
        ),
        (None, None) => tr!("view-unknown-command", "Unknown command /{typed}. See /help.", typed),
    }
}

/// The maximum number of typed characters that an error message repeats.
const ECHO_CHARS_MAX: usize = 30;

pub(super) fn truncated(typed: &str) -> String {
    match typed.char_indices().nth(ECHO_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &typed[..end]),
        None => typed.to_owned(),
    }
}
