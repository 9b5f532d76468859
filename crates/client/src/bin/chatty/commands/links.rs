//! `own` and `accept`: redeeming ownership and invitation links. Links are read from standard
//! input, which keeps their secrets out of the process list and the shell history.

use std::io::{self, BufRead, IsTerminal as _, Read as _};

use chatty_client::cluster::unbroken;
use chatty_client::{Cluster, sanitize};
use chatty_protocol::features::account::reset::{ResetTarget, split_link};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::secret_link::{LinkPurpose, parts};

use crate::Trouble;
use crate::args::{Answers, Args, Command};
use crate::commands::run::CommandContext;
use crate::output::json::DoneObject;
use crate::output::printer;

/// The size of the secret in an ownership link.
const OWNER_BYTES: usize = 32;
/// The size of the secret in an invitation.
const INVITATION_BYTES: usize = 16;
/// The maximum size of pasted input. The longest link names 64 servers.
const PASTED_BYTES_MAX: u64 = 32 * 1024;

/// The cluster and secret of the command's link, or `None` if the command takes no link.
///
/// # Errors
/// The link is invalid or of the wrong kind, or its cluster is unknown.
pub fn from_args(args: &Args) -> Result<Option<(Cluster, Secret)>, Trouble> {
    let (typed, wanted) = match &args.command {
        Some(Command::Own { link }) => (link, LinkPurpose::Own),
        Some(Command::Accept { link, .. }) => (link, LinkPurpose::Join),
        _ => return Ok(None),
    };
    let link = if typed == "-" { read_pasted()? } else { unbroken(typed) };

    // A reset link is opened by the same command as an invitation.
    let reset = split_link(&link).map(|(url, secret)| (url, LinkPurpose::Join, secret));
    if let Some((.., secret)) = &reset {
        crate::commands::password_reset::target(secret)?;
    }

    let (url, secret) = match reset.or_else(|| parts(&link)) {
        Some((url, purpose, secret)) if purpose == wanted => (url, secret),
        Some((_, LinkPurpose::Own, _)) => {
            let reason = "this is an owner's link; open it with `chatty own`";
            return Err(Trouble::Say(reason.into()));
        }
        Some(_) => {
            return Err(Trouble::Say("this is an invitation; use it with `chatty accept`".into()));
        }
        None => {
            let reason = "that is not a valid link: it should end with `join/` or `own/` and a code; copy all of it";
            return Err(Trouble::Say(reason.into()));
        }
    };

    let configured = args.cluster();
    if !url.starts_with("chatty://") {
        // A web link doesn't say where native clients connect.
        return Ok(Some((configured?, secret)));
    }

    let linked = Cluster::parse_url(url)?;
    // If the link is for the configured cluster, use that one, whose folder has more details.
    let same_cluster = configured.ok().filter(|cluster| cluster.authority == linked.authority);
    Ok(Some((same_cluster.unwrap_or(linked), secret)))
}

/// Reads a link from standard input.
pub fn read_pasted() -> Result<String, Trouble> {
    let input = io::stdin();
    let is_interactive = input.is_terminal();
    let prompt = |what| {
        if is_interactive {
            printer::note(what);
        }
    };
    prompt("paste the link, and press Enter");
    let input = input.lock().take(PASTED_BYTES_MAX);
    Ok(read(input, || prompt("the link is incomplete: paste the rest, and press Enter"))?)
}

/// Reads a whole link, even if email wrapped it across lines. Otherwise the shell would run the
/// rest as a command and store the secret in its history. `ask_for_more` is called when more input
/// is needed. An empty line ends the input regardless.
fn read(mut from: impl BufRead, ask_for_more: impl Fn()) -> io::Result<String> {
    let mut pasted = String::new();
    loop {
        let mut line = String::new();
        let is_eof = from.read_line(&mut line)? == 0;
        pasted.push_str(&line);
        let link = unbroken(&pasted);
        let is_ended_by_empty_line = line.trim().is_empty() && !link.is_empty();
        if is_eof || is_ended_by_empty_line || is_complete(&link) {
            return Ok(link);
        }

        if !link.is_empty() {
            ask_for_more();
        }
    }
}

/// Whether the link needs no more input. Text that doesn't start like a link counts as complete.
fn is_complete(text: &str) -> bool {
    let has_whole_secret = |(_, purpose, secret): (&str, LinkPurpose, Secret)| {
        let wanted = match purpose {
            LinkPurpose::Own => OWNER_BYTES,
            LinkPurpose::Join => INVITATION_BYTES,
        };
        secret.bytes().is_some_and(|bytes| bytes.len() >= wanted)
    };
    let could_be_link = text.is_empty() || text.contains("://");
    let is_reset = split_link(text).is_some_and(|(_, secret)| ResetTarget::of(&secret).is_some());
    !could_be_link || is_reset || parts(text).is_some_and(has_whole_secret)
}

/// Makes this the default cluster and tells the user. If another cluster takes precedence, explains
/// how to select this one.
pub fn remember(cluster: &Cluster) {
    let was_default = is_default(cluster);
    cluster.remember();
    if !is_default(cluster) {
        printer::note(&format!("to start chatting: chatty --cluster '{}'", cluster.url()));
    } else if !was_default {
        printer::note("saved as your default cluster: `chatty` no longer needs --cluster");
    }
}

/// Whether `chatty` uses this cluster when it is run without `--cluster`.
fn is_default(cluster: &Cluster) -> bool {
    Cluster::usual().is_ok_and(|usual| usual.authority == cluster.authority)
}

/// Redeems an ownership link, which makes the user the owner of the cluster.
pub async fn own(context: &CommandContext, secret: Secret) -> Result<(), Trouble> {
    let chat = context.connect_with(Answers::Anywhere, Some(secret.clone())).await?;
    chat.own(secret).await?;
    let nick = chat.state().nick;
    let object = DoneObject { kind: "owner", nick: Some(&nick), ..Default::default() };
    context.out.print(&object, |_| {
        let nick = sanitize::one_line(&nick);
        format!("{nick} owns this cluster; `chatty invite` creates invitation links")
    })?;
    if chat.devices().await.is_ok_and(|devices| devices.is_empty()) {
        printer::note("Your account exists only on this computer. Set a password: chatty register");
    }

    remember(&context.cluster);
    if let Some(chosen) = &context.args.nick {
        let chosen = sanitize::one_line(chosen);
        printer::note(&format!("To act as the owner, give each command `--nick {chosen}`."));
    }
    Ok(())
}

/// The JSON of `accept` with a personal invitation.
#[derive(serde::Serialize)]
#[serde(tag = "type", rename = "accepted")]
struct ClaimedObject<'a> {
    nick: &'a str,
    identity: &'a str,
}

/// Redeems an invitation. A personal one also gives the user an imported identity, after a
/// confirmation that `yes` skips.
pub async fn accept(context: &CommandContext, secret: Secret, yes: bool) -> Result<(), Trouble> {
    let chat = context.connect_with(Answers::Anywhere, Some(secret.clone())).await?;
    if let Some(offer) = super::personal_invitations::claim(chat, secret.clone(), yes).await? {
        let nick = chat.state().nick;
        let done =
            format!("you joined as {nick}, with the rooms and messages of {}", offer.label());
        context.out.print(&ClaimedObject { nick: &nick, identity: &offer.nick }, |_| {
            sanitize::one_line(&done)
        })?;
        remember(&context.cluster);
        return Ok(());
    }

    let opened = chat.accept(secret).await?;
    let nick = chat.state().nick;
    let mut object = DoneObject { kind: "accepted", nick: Some(&nick), ..Default::default() };
    if let Some(opened) = &opened {
        object.room = Some(&opened.room.name);
        crate::commands::pins::show_on_join(chat, context.out, &opened.room.name).await?;
    }

    context.out.print(&object, |_| match &opened {
        Some(opened) => {
            format!(
                "you joined {} as {}",
                sanitize::one_line(&opened.room.name),
                sanitize::one_line(&nick)
            )
        }
        None => format!("you joined as {}", sanitize::one_line(&nick)),
    })?;
    remember(&context.cluster);
    Ok(())
}

#[cfg(test)]
mod tests {
    use chatty_protocol::types::secret_link::link;

    use super::*;

    #[test]
    fn link_wrapped_at_any_position_is_read_completely() {
        let hash = "0f".repeat(32);
        for (purpose, bytes) in
            [(LinkPurpose::Own, OWNER_BYTES), (LinkPurpose::Join, INVITATION_BYTES)]
        {
            let created = link(
                &format!("chatty://a.b:1,c.d:2/#{hash}"),
                purpose,
                &Secret::of(&vec![7; bytes]),
            );
            let created = created.reveal();
            for at in "chatty://".len()..created.len() {
                let (begin, end) = created.split_at(at);
                let pasted = format!("\n{begin}\r\n> {end}\nnext");
                assert_eq!(read(pasted.as_bytes(), || {}).unwrap(), created);
            }
        }
    }

    #[test]
    fn reading_stops_at_non_link_or_empty_line() {
        for (typed, taken) in
            [("lobby\nnext", "lobby"), ("chatty://a:1/#0f\n\nnext", "chatty://a:1/#0f")]
        {
            assert_eq!(read(typed.as_bytes(), || {}).unwrap(), taken);
        }
    }
}
