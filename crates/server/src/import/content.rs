//! Restores polls, forwards, calls and link previews.

use std::collections::BTreeMap;

use chatty_archive::additions::{Additions, ExportedContent};
use chatty_archive::{Archive, Catalog};
use chatty_core::chat::features::timeline::annotations::REACTIONS_MAX;
use chatty_core::chat::imported_messages::{ImportedMessage, ImportedNote};
use chatty_core::id::AccountId;
use chatty_core::types::content::{Content, Kind, forward_text};
use chatty_core::types::extension::Extensions;
use chatty_core::types::note::{MessageNote, PagePreview};
use chatty_core::types::poll::Poll;
use chatty_core::types::summary::shorten;
use chatty_core::types::{call, message_link};

use super::convert::{Converted, hash};
use super::links::Links;

/// The longest site, title and description of a preview.
const PREVIEW_CHARS_MAX: usize = 500;

/// A message's votes, its closing and its preview.
pub(super) fn notes(
    message: &ImportedMessage,
    additions: &Additions,
    catalog: &Catalog,
    source: &str,
) -> Vec<ImportedNote> {
    let by_author =
        |note| ImportedNote { account: message.identity.account, nick: message.nick.clone(), note };
    let mut notes = Vec::new();
    if let Some(ExportedContent::Poll { votes, closed }) = &additions.content
        && let Some(poll) = Poll::parse(&message.text)
    {
        let mut choices: BTreeMap<&String, u16> = BTreeMap::new();
        for (option, voters) in votes.iter().take(poll.options.len()).enumerate() {
            for voter in voters {
                let chosen = choices.entry(voter).or_default();
                if poll.allows(*chosen | 1 << option) {
                    *chosen |= 1 << option;
                }
            }
        }

        let vote = |voter: &String| {
            let note = MessageNote::Vote(choices.remove(voter)?, 0);
            Some(ImportedNote {
                account: AccountId::imported(source, voter),
                nick: catalog.users.get(voter)?.name.clone(),
                note,
            })
        };
        notes.extend(votes.iter().flatten().filter_map(vote).take(REACTIONS_MAX));
        notes.extend(closed.then(|| by_author(MessageNote::Close)));
    }

    if let Some(page) = &additions.preview
        && message.text.contains(&page.link)
    {
        let line = |text: &str| shorten(text.replace(char::is_control, " "), PREVIEW_CHARS_MAX);
        let page = PagePreview::new(
            page.link.replace(char::is_control, ""),
            line(&page.site),
            line(&page.title),
            line(&page.description),
        );
        notes.push(by_author(MessageNote::Preview(Some(page))));
    }
    notes
}

/// Gives a message its kind, and points a forward or a call at this chat.
pub(super) fn mark(
    converted: &mut Converted,
    content: Option<ExportedContent>,
    archive: &Archive,
    links: &Links,
) {
    let message = &mut converted.message;
    let form = Kind::of_form(&message.text);
    let kind = match content {
        // In an export of 0.4.0, the form decides.
        None if archive.catalog().source.starts_with("chatty:") => form,
        None | Some(ExportedContent::Text) => Kind::Text,
        Some(ExportedContent::Poll { .. }) => Kind::Poll,
        Some(ExportedContent::Call) => Kind::Call,
        Some(ExportedContent::Forward { room, message: id }) => {
            match links.target(hash(&room, &id)) {
                Some(original) => {
                    let comment = match Content::new(form, &message.text) {
                        Content::Forward { comment, .. } => comment,
                        _ => &message.text,
                    };
                    message.text =
                        forward_text(comment, &message_link::url(links.web_address(), original));
                    Kind::Forward(original)
                }
                None => {
                    converted
                        .losses
                        .push("the original of a forwarded message is not in the export");
                    form
                }
            }
        }
    };

    if kind == Kind::Call && form == Kind::Call {
        let text = call::announcement(links.web_address(), message.identity.room);
        let ended = call::Ending::split(&message.text).map(|(_, ending)| ending.added_to(&text));
        message.text = ended.unwrap_or(text);
    }
    message.extensions =
        Extensions::marking(kind.mark_for(&message.text).filter(|_| message.extras.file.is_none()));
}
