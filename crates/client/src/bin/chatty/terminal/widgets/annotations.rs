//! What is shown around a message: the quote above it, and its reactions and reply count below.

use chatty_view::{Action, Quote, ReactionSummary, TimelineEntry};

use crate::output::printer::count;
use crate::terminal::state::ClickTarget;
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, row_width, text_width, truncate};

const GAP: &str = "  ";

/// `ann: the start of the message`, or a placeholder if the message is not there.
pub fn quote_text(quote: &Quote) -> String {
    match &quote.author {
        Some(author) => format!("{}: {}", author.label(), quote.text),
        None => quote.text.clone(),
    }
}

/// The row above a reply. A click opens the quoted message.
pub fn quote_row(quote: &Quote, theme: &Theme, width: u16) -> Row<'static> {
    let text = truncate(&format!("╭ {}", quote_text(quote)), width);
    let open = ClickTarget::Act(Action::OpenMessage(quote.link.clone()));
    vec![StyledSpan::new(text, theme.dim).clickable(open)]
}

/// `👍 3`, in brackets if the user is one of the three.
pub fn reaction_label(reaction: &ReactionSummary) -> String {
    let ReactionSummary { emoji, count, .. } = reaction;
    if reaction.is_mine { format!("[{emoji} {count}]") } else { format!("{emoji} {count}") }
}

/// `ann, bob and 3 more`.
pub fn reactor_names(reaction: &ReactionSummary) -> String {
    let names = reaction.names.join(", ");
    match (reaction.count as usize).saturating_sub(reaction.names.len()) {
        0 => names,
        more => format!("{names} and {more} more"),
    }
}

/// The rows below a message. A click toggles a reaction or opens the thread.
pub fn reaction_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let reactions = entry.reactions.iter().map(|reaction| {
        let style = if reaction.is_mine { theme.accent } else { theme.dim };
        (reaction_label(reaction), style, Action::ToggleReaction(entry.id, reaction.emoji.clone()))
    });
    let replies = (entry.reply_count > 0).then(|| {
        let label = count(entry.reply_count.into(), "reply", "replies");
        (label, theme.accent, Action::OpenThread(entry.id))
    });
    let mut rows: Vec<Row<'static>> = Vec::new();
    for (label, style, action) in reactions.chain(replies) {
        let item =
            StyledSpan::new(truncate(&label, width), style).clickable(ClickTarget::Act(action));
        let needed = text_width(GAP) + text_width(&item.text);
        match rows.last_mut().filter(|row| row_width(row).saturating_add(needed) <= width) {
            Some(row) => row.extend([StyledSpan::new(GAP, theme.dim), item]),
            None => rows.push(vec![item]),
        }
    }
    rows
}
