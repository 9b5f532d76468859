//! Link previews, forwards, and the quotations shown with links to other messages.
//!
//! Each reader fetches the quoted message themselves, so they see it only if they have access.

use std::collections::VecDeque;

use chatty_protocol::client::Answer;
use chatty_protocol::event::Identity;
use chatty_protocol::features::FeatureUpdate;
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::timeline::previews::RemovePreview;
use chatty_protocol::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::types::content::{Content, Kind, forward_url};
use chatty_protocol::types::markup;
use chatty_protocol::types::message::MessageUpdate;
use chatty_protocol::types::summary::summarize;
use chatty_protocol::types::text::url_of;

use crate::conversations::timeline::RawEntry;
use crate::conversations::{Conversations, entry_text};
use crate::files::Files;
use crate::messages::{Messages, link};
use crate::model::{
    Author, ConversationId, EntryId, PagePreviewCard, Quotation, TextSpan, TimelineEntry,
};
use crate::people::People;
use crate::preferences::Preferences;
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};
use crate::tr;
use crate::translation::translate;

/// How many quoted messages are kept.
const QUOTED_MAX: usize = 200;

#[derive(Clone, Debug, Default)]
pub(crate) struct Quotations {
    /// Whether the front end shows quotations.
    pub(crate) is_wanted: bool,
    /// The quoted messages that were fetched, oldest first. The entry is `None` if the message is
    /// gone, or the user has no access to it.
    read: VecDeque<(Identity, Option<RawEntry>)>,
}

/// The other parts of the view that are needed to render a quotation.
pub(crate) struct Sources<'a> {
    pub(crate) files: &'a Files,
    pub(crate) messages: &'a Messages,
    pub(crate) people: &'a People,
    pub(crate) preferences: &'a Preferences,
    pub(crate) conversations: &'a Conversations,
    pub(crate) session: &'a Session,
}

impl Quotations {
    pub(crate) fn reset(&mut self) {
        self.read.clear();
    }

    /// Applies edits, deletions and erased accounts to the quoted messages.
    pub(crate) fn on_update(&mut self, update: &RawUpdate) {
        if self.read.is_empty() {
            return;
        }
        if let Some(MessageUpdate { message, annotations, .. }) = MessageUpdate::read(update) {
            for (_, entry) in self.read.iter_mut().filter(|(held, _)| *held == message) {
                match entry {
                    Some(entry) if !annotations.is_deleted => _ = entry.annotate(&annotations),
                    _ => *entry = None,
                }
            }
        } else if let Some(account) = MessagesStale::read(update).and_then(|stale| stale.erased) {
            for (_, entry) in self.read.iter_mut().filter(|(held, _)| held.account == account) {
                *entry = None;
            }
        }
    }

    /// Stores the answer to [`load`].
    pub(crate) fn on_read(
        &mut self,
        message: Identity,
        answer: Option<&Answer>,
        session: &Session,
    ) {
        let line = if let Some(Answer::Page(page)) = answer { page.lines.first() } else { None };
        let entry =
            line.and_then(|line| entry_text::entry(EntryId::default(), line, session.account()));

        self.read.retain(|(held, _)| *held != message);
        self.read.push_back((message, entry));
        self.read.drain(..self.read.len().saturating_sub(QUOTED_MAX));
    }

    /// The quoted messages that have files.
    pub(crate) fn files(&self) -> impl Iterator<Item = Identity> {
        self.read
            .iter()
            .filter(|(_, entry)| entry.as_ref().is_some_and(|entry| entry.file.is_some()))
            .map(|(message, _)| *message)
    }

    /// Adds an entry's link preview and its quotation.
    pub(crate) fn render(
        &self,
        entry: &RawEntry,
        shown: &mut TimelineEntry,
        sources: &Sources<'_>,
    ) {
        shown.preview = entry.notes.preview.as_ref().map(|page| PagePreviewCard {
            url: url_of(&page.link),
            site: page.site.clone(),
            title: page.title.clone(),
            description: page.description.clone(),
            can_remove: shown.author.as_ref().is_some_and(|author| author.is_me),
        });

        let forwarded = match entry.message_kind {
            Kind::Forward(original) => Some(original),
            _ => None,
        };
        let linked = last_message_link(&shown.text);
        let Some(message) = forwarded.or(linked) else { return };
        if !self.is_wanted || entry.who.is_none() {
            return;
        }

        let mut quotation = Quotation {
            link: link::format(message),
            is_forward: forwarded.is_some(),
            ..Quotation::default()
        };
        match self.read.iter().find(|(held, _)| *held == message) {
            Some((_, Some(quoted)))
                if sources.preferences.is_unblocked(quoted)
                    && !sources.messages.deleted().contains(&message) =>
            {
                fill(&mut quotation, message, quoted, sources);
            }
            // Only a forward gets a placeholder. An ordinary link stays a link.
            _ if !quotation.is_forward => {}
            Some((_, Some(quoted))) if !sources.preferences.is_unblocked(quoted) => {
                quotation.placeholder = Some(tr!(
                    "view-forward-blocked",
                    "Forwarded a message from a user you blocked"
                ));
            }
            Some(_) => {
                quotation.placeholder = Some(tr!(
                    "view-forward-unavailable",
                    "Forwarded a message that is private or no longer exists"
                ));
                quotation.url = (!entry.is_kind_fixed).then(|| forward_url(&entry.text).to_owned());
            }
            // The original has not been fetched yet.
            None => {
                let bare = Content::Forward { original: message, comment: "" };
                quotation.placeholder = Some(translate(&summarize(&bare, None, 0)));
            }
        }

        if quotation.is_forward || quotation.author.is_some() {
            strip_link(&mut shown.text, message);
            if let Some(rich_text) = &mut shown.rich_text {
                strip_link(rich_text, message);
            }
        }
        shown.quotation = Some(quotation);
    }
}

/// The last message that a text links to.
fn last_message_link(text: &[TextSpan]) -> Option<Identity> {
    text.iter().rev().find_map(|span| match span {
        TextSpan::Link(url) => link::parse(url),
        _ => None,
    })
}

/// Copies the quoted message's text, room, author, time and file into the quotation.
fn fill(quotation: &mut Quotation, message: Identity, quoted: &RawEntry, sources: &Sources<'_>) {
    quotation.text = match quoted.content() {
        Content::Text(text) => markup::parse(text),
        Content::Poll(_) | Content::Forward { .. } | Content::Call | Content::Alert { .. } => {
            vec![TextSpan::Text(quoted.summary())]
        }
    };

    let conv = ConversationId::Room(message.room);
    let has_name = !conv.is_group_conversation() && sources.session.imported.state(conv).is_none();
    quotation.room =
        sources.conversations.get(&conv).filter(|_| has_name).map(|room| room.name.clone());
    quotation.author = sources
        .session
        .author_of(quoted)
        .map(|author| Author { is_external: sources.people.is_external(author.account), ..author });
    quotation.time_ms = quoted.time_ms;
    quotation.file = sources.files.render_quoted(message, quoted);
}

/// Removes the link from the end of a text whose quotation stands for it.
fn strip_link(text: &mut Vec<TextSpan>, message: Identity) {
    let is_link = |span: &mut TextSpan| match span {
        TextSpan::Link(url) => link::parse(url) == Some(message),
        _ => false,
    };
    if text.pop_if(is_link).is_some()
        && let Some(TextSpan::Text(comment)) = text.last_mut()
    {
        comment.truncate(comment.trim_end().len());
    }
}

/// Fetches the message that a link points to, so that it can be quoted.
pub(crate) fn load(link: &str, session: &mut Session) {
    let Some(message) = link::parse(link) else { return };
    if session.is_offline() {
        return;
    }

    let request = ReadMessages::new(message.room, Selection::These(vec![message.into()]));
    session.request_feature(NO_CONVERSATION, RequestPurpose::Quotation(message), &request);
}

pub(crate) fn remove_preview(id: EntryId, conversations: &Conversations, session: &mut Session) {
    if let Some((conv, message, _)) = conversations.target(id) {
        let request = RemovePreview::new(session.identity(conv, message));
        session.request_feature(conv, RequestPurpose::Quiet, &request);
    }
}
