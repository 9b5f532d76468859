//! `token create`, `token list` and `token revoke`.

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{ApiToken, ApiTokenId};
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
        #[arg(value_parser = token_id)]
        id: ApiTokenId,
    },
}

fn token_id(text: &str) -> Result<ApiTokenId, &'static str> {
    text.parse().map_err(|_| "not a token's ID; `chatty token list` shows them")
}

#[derive(Serialize)]
struct TokenObject<'a> {
    id: String,
    name: &'a str,
    created: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<&'a str>,
}

impl<'a> TokenObject<'a> {
    fn new(info: &'a ApiToken, token: Option<&'a str>) -> Self {
        Self { id: info.id.to_string(), name: &info.name, created: rfc3339(info.created_ms), token }
    }
}

#[derive(Serialize)]
#[serde(tag = "type", rename = "revoked")]
struct RevokedObject {
    id: String,
}

pub async fn run(context: &CommandContext, command: &TokenCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    match command {
        TokenCommand::Create { name } => {
            let created = chat.create_api_token(name).await?;
            let id = created.info.id;
            let token = created.secret.reveal();
            context
                .out
                .print(&TokenObject::new(&created.info, Some(token)), |_| token.to_owned())?;
            printer::note(&format!(
                "Keep this token secret. It is not shown again. To revoke it: chatty token revoke {id}"
            ));
            Ok(())
        }
        TokenCommand::List => {
            let tokens = chat.api_tokens().await?;
            if tokens.is_empty() {
                printer::note("You have no API tokens.");
            }

            tokens.iter().try_for_each(|info| {
                context.out.print(&TokenObject::new(info, None), |_| {
                    let created = format_time(info.created_ms);
                    one_line(&format!("{}  {}, created {created}", info.id, info.name))
                })
            })
        }
        TokenCommand::Revoke { id } => {
            chat.revoke_api_token(*id).await?;
            context
                .out
                .print(&RevokedObject { id: id.to_string() }, |_| "The token was revoked.".into())
        }
    }
}
