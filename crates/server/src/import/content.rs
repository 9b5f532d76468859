//! Restores what an imported message has beyond its text: polls, forwards, calls and link previews.
//! The archive (the export that is being imported) provides these as a message's [`Additions`].
//!
//! - [`notes`] builds a message's *notes*, which are annotations for a vote, for the closing of a
//!   poll, and for a link preview.
//! - [`set_kind`] records whether the message is a poll, a forward, a call or plain text. Each such
//!   [`Kind`] has a *text form*. For example, the text of a forward ends with a link to the
//!   original. Plain text can have such a form by accident, so a *mark* on the message says which
//!   kind is meant.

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

use super::convert::{Converted, message_hash};
use super::links::Links;

/// The most characters in each of a preview's site, title and description.
const PREVIEW_CHARS_MAX: usize = 500;
/// The ID of every imported vote. IDs tell the votes of one user apart, and an imported voter has
/// only one vote in a poll.
const VOTE_ID: u32 = 0;

/// Returns the notes to add to a message: a poll's votes and closing, and a link's preview.
/// `source` is the name of the exported chat, from which the voters' account IDs are derived.
pub(super) fn notes(
    message: &ImportedMessage,
    additions: &Additions,
    catalog: &Catalog,
    source: &str,
) -> Vec<ImportedNote> {
    let note_by_author =
        |note| ImportedNote { account: message.identity.account, nick: message.nick.clone(), note };
    let mut notes = Vec::new();
    if let Some(ExportedContent::Poll { votes, closed }) = &additions.content
        && let Some(poll) = Poll::parse(&message.text)
    {
        let mut choices = choices_by_voter(&poll, votes);

        // Removing the choices gives a voter one note, even if they chose several options.
        let take_vote = |voter: &String| {
            let note = MessageNote::Vote(choices.remove(voter)?, VOTE_ID);
            Some(ImportedNote {
                account: AccountId::imported(source, voter),
                nick: catalog.users.get(voter)?.name.clone(),
                note,
            })
        };
        let voters = votes.iter().flatten();
        notes.extend(voters.filter_map(take_vote).take(REACTIONS_MAX));

        if *closed {
            notes.push(note_by_author(MessageNote::Close));
        }
    }

    if let Some(page) = &additions.preview
        && message.text.contains(&page.link)
    {
        let preview = PagePreview::new(
            page.link.replace(char::is_control, ""),
            preview_line(&page.site),
            preview_line(&page.title),
            preview_line(&page.description),
        );
        notes.push(note_by_author(MessageNote::Preview(Some(preview))));
    }
    notes
}

/// Turns the voters of each option into the choices of each voter, by the voter's ID in the
/// archive. Bit N is set if they chose option N. Choices that the poll doesn't allow are left out.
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

/// Makes a field of a preview a single line of limited length.
fn preview_line(text: &str) -> String {
    shorten(text.replace(char::is_control, " "), PREVIEW_CHARS_MAX)
}

/// Marks a message with its kind. The text of a forward or a call has a link into the exported
/// chat, which is replaced with a link into this one.
pub(super) fn set_kind(
    converted: &mut Converted,
    content: Option<ExportedContent>,
    archive: &Archive,
    links: &Links,
) {
    let message = &mut converted.message;
    let text_form = Kind::of_form(&message.text);
    let kind = match content {
        // An export of chatty 0.4.0 names no kinds, so the form of the text decides.
        None if archive.catalog().source.starts_with("chatty:") => text_form,
        None | Some(ExportedContent::Text) => Kind::Text,
        Some(ExportedContent::Poll { .. }) => Kind::Poll,
        Some(ExportedContent::Call) => Kind::Call,
        Some(ExportedContent::Forward { room, message: original_id }) => {
            if let Some(original) = links.target(message_hash(&room, &original_id)) {
                let comment = match Content::new(text_form, &message.text) {
                    Content::Forward { comment, .. } => comment,
                    // The text doesn't end with a link to the original, so all of it is comment.
                    _ => &message.text,
                };
                let url = message_link::url(links.web_address(), original);
                message.text = forward_text(comment, &url);
                Kind::Forward(original)
            } else {
                converted.losses.push("the original of a forwarded message is not in the export");
                text_form
            }
        }
    };

    if kind == Kind::Call && text_form == Kind::Call {
        let announcement = call::announcement(links.web_address(), message.identity.room);
        // If the old text says how the call ended, the new text says so too.
        message.text = match call::Ending::split(&message.text) {
            Some((_, ending)) => ending.added_to(&announcement),
            None => announcement,
        };
    }

    // A file's caption is always plain text, so it needs no mark.
    let has_file = message.extras.file.is_some();
    let mark = if has_file { None } else { kind.mark_for(&message.text) };
    message.extensions = Extensions::marking(mark);
}
