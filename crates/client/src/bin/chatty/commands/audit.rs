//! `audit`: prints the audit log.

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{AccountId, AuditCategory, AuditEntry, ReadAuditLog};
use clap::builder::PossibleValuesParser;
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::CommandContext;
use crate::output::clock::format_time;
use crate::output::printer;

#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Only actions by or on this user: a nickname, or an account's ID.
    #[arg(long, value_name = "NICK")]
    user: Option<String>,
    /// Only actions of this category.
    #[arg(long, value_parser = PossibleValuesParser::new(AuditCategory::ALL.iter().map(|category| category.code())))]
    category: Option<String>,
    /// Only the newest N entries.
    #[arg(long, value_name = "N")]
    last: Option<usize>,
}

/// The JSON of one entry.
#[derive(Serialize)]
struct EntryObject<'a> {
    id: &'a str,
    time: String,
    action: &'a str,
    category: Option<&'static str>,
    actor: Option<&'a str>,
    actor_account: Option<String>,
    target: Option<&'a str>,
    target_account: Option<String>,
    room: Option<&'a str>,
    detail: &'a str,
    until: Option<String>,
    text: String,
}

impl<'a> EntryObject<'a> {
    fn of(entry: &'a AuditEntry) -> Self {
        let actor = entry.actor.as_ref();
        let target = entry.target.as_ref();
        Self {
            id: &entry.id,
            time: rfc3339(entry.at_ms),
            action: &entry.action,
            category: entry.category().map(AuditCategory::code),
            actor: actor.map(|user| user.nick.as_str()),
            actor_account: actor.map(|user| user.account.to_string()),
            target: target.map(|user| user.nick.as_str()),
            target_account: target.map(|user| user.account.to_string()),
            room: entry.room.as_deref(),
            detail: &entry.detail,
            until: entry.until_ms.map(rfc3339),
            text: entry.to_text().into(),
        }
    }
}

fn line(entry: &AuditEntry) -> String {
    let until =
        entry.until_ms.map(|ms| format!(" (until {})", format_time(ms))).unwrap_or_default();
    let separator = if entry.detail.is_empty() { "" } else { ": " };
    one_line(&format!(
        "{}  {}{until}{separator}{}",
        format_time(entry.at_ms),
        entry.to_text(),
        entry.detail
    ))
}

pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let user = match arguments.user.as_deref() {
        Some(typed) => match typed.parse::<AccountId>() {
            Ok(account) => Some(account),
            Err(_) => Some(chat.account_of(typed).await?),
        },
        None => None,
    };

    let category = arguments.category.as_deref().and_then(AuditCategory::from_code);
    let mut before = None;
    let mut remaining = arguments.last.unwrap_or(usize::MAX);
    let mut is_complete = true;
    loop {
        let page = chat.audit_log(ReadAuditLog::new(category, user, before)).await?;
        for entry in page.entries.iter().take(remaining) {
            context.out.print(&EntryObject::of(entry), |_| line(entry))?;
        }

        before = page.next;
        remaining = remaining.saturating_sub(page.entries.len());
        is_complete &= page.is_complete;
        if before.is_none() || remaining == 0 {
            break;
        }
    }

    if !is_complete {
        printer::note(
            "Entries may be missing, because this server is not up to date with all others.",
        );
    }
    Ok(())
}
