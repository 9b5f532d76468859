//! `reset-password`, and `accept` with the link that it prints.

use std::path::Path;

use chatty_client::{Chat, safe};
use chatty_core::chat::features::reset::{ResetTarget, link_to};
use chatty_core::types::secret::Secret;
use serde::Serialize;

use crate::Trouble;
use crate::accounts::sign_in;
use crate::args::Answers;
use crate::commands::Run;
use crate::link::remember;
use crate::objects::DoneObject;
use crate::out;
use crate::password::Passwords;

#[derive(Serialize)]
struct ResetLinkObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    nick: &'a str,
    expires: String,
    links: Vec<&'a str>,
}

/// Prints the links with which a user sets a new password.
pub async fn make_link(run: &Run, nick: &str) -> Result<(), Trouble> {
    let chat = run.connect(Answers::Anywhere).await?;
    let mut made = chat.reset_link(nick).await?;
    if made.links.is_empty() {
        made.links.push(link_to(&run.cluster.url(), &made.secret));
    }
    let object = ResetLinkObject {
        kind: "reset-link",
        nick: &made.name,
        expires: safe::rfc3339(made.expires_ms),
        links: made.links.iter().map(Secret::reveal).collect(),
    };
    run.out.put(&object, |_| object.links.join("\n"))?;
    out::note(&format!(
        "Send a link to {} privately. It works once, for a day, in a browser or with `chatty accept`.",
        safe::one_line(&made.name)
    ));
    Ok(())
}

/// Whose password a secret resets.
pub fn target(secret: &Secret) -> Result<ResetTarget, Trouble> {
    let incomplete = "This password reset link is incomplete. Copy all of it.";
    ResetTarget::of(secret).ok_or_else(|| Trouble::Say(incomplete.into()))
}

/// Sets a new password with a link, and logs in on this computer.
pub async fn accept(run: &Run, secret: Secret, file: Option<&Path>) -> Result<(), Trouble> {
    let name = target(&secret)?.name;
    let prompt = format!("new password for {}", safe::one_line(&name));
    let password = Passwords::new(file)?.next_new(&prompt)?;
    let start = async |options| Chat::reset_password(&run.cluster, options, secret, password).await;
    let (nick, key) = sign_in(run, &name, start).await?;
    let object = DoneObject { kind: "password-reset", nick: Some(&nick), ..Default::default() };
    run.out.put(&object, |_| {
        let (nick, key) = (safe::one_line(&nick), safe::one_line(key));
        format!(
            "The password of {nick} is reset, and all other devices are logged out. To chat: chatty --nick {key}"
        )
    })?;
    remember(&run.cluster);
    Ok(())
}
