//! The `audit` command prints the audit log, which records actions such as bans and suspensions.
//! Only the owner and administrators can read it.
//!
//! The command fetches the log page by page, newest entry first. It prints each entry as a line of
//! text, or as an object with `--json`.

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

/// One entry, as `--json` prints it. Times are in RFC 3339 format.
#[derive(Serialize)]
struct EntryObject<'a> {
    id: &'a str,
    time: String,
    /// The code that identifies the kind of action.
    action: &'a str,
    category: Option<&'static str>,
    /// The nickname of the user who acted, or `None` for a server operator.
    actor: Option<&'a str>,
    actor_account: Option<String>,
    /// The nickname of the user who was acted on, if any.
    target: Option<&'a str>,
    target_account: Option<String>,
    room: Option<&'a str>,
    /// A reason, a new value, a server's name or an ID. It may be empty.
    detail: &'a str,
    /// When the ban, suspension or invitation ends.
    until: Option<String>,
    /// The action in words.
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

/// Formats an entry as `TIME  ACTION (until TIME): DETAIL`. The last two parts are optional.
fn describe(entry: &AuditEntry) -> String {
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

/// Prints the entries that `arguments` select, and warns if some may be missing.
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
    // The position at which the next page starts. The first page needs none.
    let mut next_page = None;
    let mut remaining = arguments.last.unwrap_or(usize::MAX);
    let mut is_complete = true;
    loop {
        let page = chat.audit_log(ReadAuditLog::new(category, user, next_page)).await?;
        for entry in page.entries.iter().take(remaining) {
            context.out.print(&EntryObject::of(entry), |_| describe(entry))?;
        }

        next_page = page.next;
        remaining = remaining.saturating_sub(page.entries.len());
        is_complete &= page.is_complete;
        let was_last_page = next_page.is_none();
        if was_last_page || remaining == 0 {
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
