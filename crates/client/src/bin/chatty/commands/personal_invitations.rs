//! Personal invitations: links that let a user of an imported chat take over their old rooms and
//! messages, which belong to an *imported identity* (see `identities.rs`).
//!
//! `identity invite` creates or revokes the links with [`run`]. `accept` redeems one with
//! [`prepare`] before it connects, and with [`claim`] afterwards.

use std::collections::HashMap;
use std::io::{self, IsTerminal as _, Write as _};

use chatty_client::identity::{IdentityFile, nick_in};
use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{Chat, Cluster, query};
use chatty_protocol::features::admin::identities::ImportedIdentity;
use chatty_protocol::features::invite::{IdentityOffer, RevokeInvitations};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::secret_link::{LinkPurpose, link};
use chatty_protocol::types::strings::name::fold;
use serde::Serialize;

use crate::Trouble;
use crate::args::{Answers, Args};
use crate::commands::delete_account::confirm;
use crate::commands::identities::find;
use crate::commands::run::CommandContext;
use crate::output::clock::in_days;
use crate::output::csv;
use crate::output::printer::{count, note, print};

/// The header of the CSV output.
const COLUMNS: [&str; 6] = ["name", "email", "link", "nickname", "expires", "terminal_link"];

/// The options of `identity invite`.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Only these identities, each by its name, email address or ID [default: all].
    imported: Vec<String>,
    /// Days until new links expire.
    #[arg(long, value_name = "N", default_value_t = 14, value_parser = clap::value_parser!(u32).range(1..=366))]
    days: u32,
    /// Start the CSV with a byte order mark, which Excel needs to show accents.
    #[arg(long)]
    excel: bool,
    /// Revoke their links instead. Inviting them again creates new ones.
    #[arg(long, conflicts_with = "days")]
    revoke: bool,
}

/// The JSON of one invitation.
#[derive(Serialize)]
#[serde(tag = "type", rename = "personal-invitation")]
struct InvitationObject<'a> {
    identity: String,
    name: &'a str,
    email: &'a str,
    link: &'a str,
    nickname: &'a str,
    expires: &'a str,
    terminal_link: &'a str,
}

/// The JSON of `--revoke`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "personal-invitations-revoked")]
struct RevokedObject {
    count: u64,
}

/// Invites the named identities, or all that can be invited. With `--revoke`, revokes their links.
pub async fn run(context: &CommandContext, options: &Options) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let mut identities = chat.imported_identities().await?;
    if !options.imported.is_empty() {
        let named = options.imported.iter().map(|typed| find(identities.clone(), typed));
        identities = named.collect::<Result<_, _>>().map_err(Trouble::Say)?;
    }

    identities.sort_by_cached_key(|identity| (fold(name_of(identity)), identity.id));
    identities.dedup();
    if options.revoke {
        return revoke(context, chat, &identities).await;
    }

    // An identity that can't be invited is an error if it was named, and is left out otherwise.
    if !options.imported.is_empty() {
        for identity in &identities {
            if let Some(reason) = obstacle(identity) {
                let name = one_line(&identity.profile.name);
                let error = format!("{name} is {reason}; use `chatty identity assign`");
                return Err(Trouble::Say(error));
            }
        }
    }

    let left_out = identities.extract_if(.., |identity| obstacle(identity).is_some()).count();
    invite(context, chat, &identities, options).await?;

    let accounts = identities.iter().map(|identity| identity.id);
    let external = super::profile::external_among(chat, accounts).await.unwrap_or_default().len();
    if external > 0 {
        note(&format!(
            "External members among them: {external}. Check that \"Anyone can join\" is off before you send their links, or they become full members."
        ));
    }

    if left_out > 0 {
        note(&format!("Left out as assigned, deactivated or a bot: {left_out}."));
    }
    Ok(())
}

/// The full name if it is known, and otherwise the name in the other chat.
fn name_of(identity: &ImportedIdentity) -> &str {
    match &*identity.details.full_name {
        "" => &identity.profile.name,
        name => name,
    }
}

/// Why an identity can't be invited, or `None` if it can.
const fn obstacle(identity: &ImportedIdentity) -> Option<&'static str> {
    if identity.holder.is_some() {
        Some("already assigned")
    } else if identity.profile.is_bot {
        Some("a bot")
    } else if identity.details.contact.is_deactivated {
        Some("deactivated")
    } else {
        None
    }
}

/// Creates the invitations, and prints each as a CSV row or as JSON.
async fn invite(
    context: &CommandContext,
    chat: &Chat,
    identities: &[ImportedIdentity],
    options: &Options,
) -> Result<(), Trouble> {
    let ids: Vec<_> = identities.iter().map(|identity| identity.id).collect();
    let until_ms = in_days(chat, options.days).await?;
    let created = chat.invite_identities(&ids, until_ms).await?;

    let base_url = |scheme| created.base_urls.iter().find(|url| url.starts_with(scheme)).cloned();
    let terminal_url = base_url("chatty://").unwrap_or_else(|| context.cluster.url());
    let web_url = base_url("http").unwrap_or_else(|| terminal_url.clone());
    let by_identity: HashMap<_, _> =
        created.invitations.iter().map(|invitation| (invitation.identity, invitation)).collect();

    if !context.args.json {
        let byte_order_mark = if options.excel { "\u{feff}" } else { "" };
        print(&format!("{byte_order_mark}{}", csv::row(&COLUMNS)))?;
    }

    for identity in identities {
        let name = name_of(identity);
        let nickname = &*identity.profile.name;
        let Some(invitation) = by_identity.get(&identity.id) else {
            note(&one_line(&format!(
                "{nickname} got no link: the identity has just changed, or has had too many links."
            )));
            continue;
        };

        let for_web = link(&web_url, LinkPurpose::Join, &invitation.secret);
        let for_terminal = link(&terminal_url, LinkPurpose::Join, &invitation.secret);
        let link = for_web.reveal();
        let terminal_link = for_terminal.reveal();
        let email = &*identity.details.contact.email;
        let expires = &*rfc3339(invitation.expires_ms);
        let identity = identity.id.to_string();
        let object =
            InvitationObject { identity, name, email, link, nickname, expires, terminal_link };
        context
            .out
            .print(&object, |_| csv::row(&[name, email, link, nickname, expires, terminal_link]))?;
    }

    if identities.is_empty() {
        note("There is nobody to invite. See `chatty identity list`.");
        return Ok(());
    }

    note(&format!(
        "{}. Send each person only their own link: it gives access to their private messages.",
        count(by_identity.len() as u64, "invitation", "invitations")
    ));
    let without_email =
        identities.iter().filter(|identity| identity.details.contact.email.is_empty()).count();
    if without_email > 0 {
        note(&format!("The export has no email address for {without_email} of them."));
    }
    Ok(())
}

async fn revoke(
    context: &CommandContext,
    chat: &Chat,
    identities: &[ImportedIdentity],
) -> Result<(), Trouble> {
    let mut object = RevokedObject { count: 0 };
    for (id, _) in identities.iter().flat_map(|identity| &identity.details.invitations) {
        chat.revoke_invitations(RevokeInvitations::Id(*id)).await?;
        object.count += 1;
    }
    context.out.print(&object, |_| {
        format!("revoked {}", count(object.count, "personal invitation", "personal invitations"))
    })
}

/// Fails if the user can't confirm the offer, because there is neither `--yes` nor a terminal.
fn require_confirmable(offer: &IdentityOffer, yes: bool) -> Result<(), Trouble> {
    if yes || io::stdin().is_terminal() {
        return Ok(());
    }
    Err(Trouble::Usage(one_line(&format!(
        "this link gives your account the rooms and messages of {}; pass --yes to confirm",
        offer.label()
    ))))
}

/// Runs before `accept` connects, and so before it creates an account. If the link is a personal
/// invitation, suggests the old nickname to a newcomer, and records their choice in `args`.
pub async fn prepare(
    args: &mut Args,
    cluster: &Cluster,
    secret: &Secret,
    yes: bool,
) -> Result<(), Trouble> {
    let Some(offer) = query::identity_offer(cluster, secret).await else { return Ok(()) };
    require_confirmable(&offer, yes)?;

    // Leave alone a user who already has an account here, or has chosen a nickname.
    let stored_as = |nick: &str| IdentityFile::of(cluster, nick).ok();
    let file =
        args.identity.clone().map(IdentityFile::new).or_else(|| stored_as(&nick_in(cluster)));
    let is_chosen = args.nick.is_some() || std::env::var_os("CHATTY_NICK").is_some();
    let Some(file) = file.filter(|file| !file.exists() && !is_chosen) else { return Ok(()) };

    let mut typed = String::new();
    if !yes {
        note(&one_line(&format!("This invitation is for {}.", offer.label())));
        note("If you already have an account here, enter its nickname.");
        write!(io::stderr(), "Nickname [{}]: ", one_line(&offer.nick))?;
        if io::stdin().read_line(&mut typed)? == 0 {
            return Err(Trouble::Silent);
        }
    }

    let nick = if typed.trim().is_empty() { offer.nick } else { typed.trim().to_owned() };
    if !stored_as(&nick).is_some_and(|file| file.exists()) {
        // Store the new account in the file that `chatty` uses without `--nick`.
        args.identity = Some(file.path().to_owned());
    }
    args.nick = Some(nick);
    Ok(())
}

/// Claims the identity that a personal invitation offers, after a confirmation, and returns the
/// offer. Returns `None` for any other link.
pub async fn claim(
    chat: &Chat,
    secret: Secret,
    yes: bool,
) -> Result<Option<IdentityOffer>, Trouble> {
    let Some(offer) = chat.identity_offer(secret.clone()).await? else { return Ok(None) };
    require_confirmable(&offer, yes)?;
    let warning = one_line(&format!(
        "The account {} will get the rooms and direct messages of {}. Only the chat's owner can undo that.",
        chat.state().nick,
        offer.label()
    ));
    if !yes && !confirm(warning, "Use this account?").await? {
        let reason =
            "the link is still valid; for another account, run `chatty login` and accept it again";
        return Err(Trouble::Say(reason.into()));
    }

    chat.claim_identity(secret).await?;
    if chat.devices().await.is_ok_and(|devices| devices.is_empty()) {
        note("Your account exists only on this computer. Set a password: chatty register");
    }
    Ok(Some(offer))
}
