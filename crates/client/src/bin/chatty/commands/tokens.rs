//! `token create`, `token list` and `token revoke`: manage the user's tokens for the HTTP API.
//!
//! A token's secret is printed once, when it is created. Later commands refer to it by its ID.

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{ApiToken, ApiTokenId, Chat};
use clap::Subcommand;
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::CommandContext;
use crate::output::clock::format_time;
use crate::output::printer;

#[derive(Debug, Subcommand)]
pub enum TokenCommand {
    /// Create a token, and print it once.
    ///
    /// A program with the token can read and post as you. It works until you revoke it, change your password, or
    /// revoke this device.
    Create {
        /// What the token is for, such as "deploy bot".
        name: String,
    },
    /// List your tokens.
    List,
    /// Revoke a token on all servers.
    Revoke {
        /// The token's ID, from `chatty token list`.
        #[arg(value_parser = parse_token_id)]
        id: ApiTokenId,
    },
}

fn parse_token_id(text: &str) -> Result<ApiTokenId, &'static str> {
    text.parse().map_err(|_| "not a token's ID; `chatty token list` shows them")
}

/// The JSON of `token create`, and of each entry of `token list`.
#[derive(Serialize)]
struct TokenObject<'a> {
    id: String,
    name: &'a str,
    created: String,
    /// The secret, which only `token create` has.
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<&'a str>,
}

impl<'a> TokenObject<'a> {
    fn new(info: &'a ApiToken, token: Option<&'a str>) -> Self {
        Self { id: info.id.to_string(), name: &info.name, created: rfc3339(info.created_ms), token }
    }
}

/// The JSON of `token revoke`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "revoked")]
struct RevokedObject {
    id: String,
}

pub async fn run(context: &CommandContext, command: &TokenCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    match command {
        TokenCommand::Create { name } => create(context, chat, name).await,
        TokenCommand::List => list(context, chat).await,
        TokenCommand::Revoke { id } => revoke(context, chat, *id).await,
    }
}

async fn create(context: &CommandContext, chat: &Chat, name: &str) -> Result<(), Trouble> {
    let created = chat.create_api_token(name).await?;
    let id = created.info.id;
    let secret = created.secret.reveal();

    let object = TokenObject::new(&created.info, Some(secret));
    context.out.print(&object, |_| secret.to_owned())?;
    printer::note(&format!(
        "Keep this token secret. It is not shown again. To revoke it: chatty token revoke {id}"
    ));
    Ok(())
}

async fn list(context: &CommandContext, chat: &Chat) -> Result<(), Trouble> {
    let tokens = chat.api_tokens().await?;
    if tokens.is_empty() {
        printer::note("You have no API tokens.");
    }

    for info in &tokens {
        context.out.print(&TokenObject::new(info, None), |_| {
            let created = format_time(info.created_ms);
            one_line(&format!("{}  {}, created {created}", info.id, info.name))
        })?;
    }
    Ok(())
}

async fn revoke(context: &CommandContext, chat: &Chat, id: ApiTokenId) -> Result<(), Trouble> {
    chat.revoke_api_token(id).await?;
    let object = RevokedObject { id: id.to_string() };
    context.out.print(&object, |_| "The token was revoked.".into())
}
