//! Restores what an imported message has beyond its text: polls, forwards, calls and link previews.
//! The archive provides these as a message's [`Additions`].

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

/// Returns the notes to add to a message: a poll's votes and closing, and a link's preview.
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
        let mut choices = choices_by_voter(&poll, votes);

        // Removing the choices gives a voter one note, even if they chose several options.
        let vote = |voter: &String| {
            let note = MessageNote::Vote(choices.remove(voter)?, 0);
            Some(ImportedNote {
                account: AccountId::imported(source, voter),
                nick: catalog.users.get(voter)?.name.clone(),
                note,
            })
        };
        notes.extend(votes.iter().flatten().filter_map(vote).take(REACTIONS_MAX));
        if *closed {
            notes.push(by_author(MessageNote::Close));
        }
    }

    if let Some(page) = &additions.preview
        && message.text.contains(&page.link)
    {
        let page = PagePreview::new(
            page.link.replace(char::is_control, ""),
            preview_line(&page.site),
            preview_line(&page.title),
            preview_line(&page.description),
        );
        notes.push(by_author(MessageNote::Preview(Some(page))));
    }
    notes
}

/// Turns the voters of each option into the choices of each voter, with one bit for each option.
/// Choices that the poll doesn't allow are left out.
fn choices_by_voter<'a>(poll: &Poll, votes: &'a [Vec<String>]) -> BTreeMap<&'a String, u16> {
    let mut choices: BTreeMap<&String, u16> = BTreeMap::new();
    for (option, voters) in votes.iter().take(poll.options.len()).enumerate() {
        for voter in voters {
            let chosen = choices.entry(voter).or_default();
            let with_option = *chosen | (1 << option);
            if poll.allows(with_option) {
                *chosen = with_option;
            }
        }
    }
    choices
}

fn preview_line(text: &str) -> String {
    shorten(text.replace(char::is_control, " "), PREVIEW_CHARS_MAX)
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
        // An export of chatty 0.4.0 names no kinds, so the form of the text decides.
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
        message.text = match call::Ending::split(&message.text) {
            Some((_, ending)) => ending.added_to(&text),
            None => text,
        };
    }

    let has_file = message.extras.file.is_some();
    let mark = if has_file { None } else { kind.mark_for(&message.text) };
    message.extensions = Extensions::marking(mark);
}
