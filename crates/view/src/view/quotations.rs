//! Link previews, forwarding, and the quotations of linked messages. A reader's own access decides what is quoted.

use std::collections::VecDeque;

use chatty_protocol::client::Answer;
use chatty_protocol::event::Identity;
use chatty_protocol::features::Tell;
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::timeline::previews::RemovePreview;
use chatty_protocol::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_protocol::session::Fact;
use chatty_protocol::types::message::MessageUpdate;
use chatty_protocol::types::text::{MentionMatcher, spans, url_of};

use super::View;
use crate::account::NO_CONVERSATION;
use crate::conversations::entry_text;
use crate::conversations::timeline::RawEntry;
use crate::messages::link;
use crate::model::{
    ConversationId, EntryId, LinkAction, PagePreviewCard, Quotation, TextSpan, TimelineEntry,
};
use crate::requests::RequestPurpose;
use crate::session::Session;

/// How many quoted messages are kept.
const QUOTED_MAX: usize = 200;

/// The quoted messages that were read, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Quotations(VecDeque<(Identity, RawEntry)>);

impl Quotations {
    pub(super) fn on_update(&mut self, update: &Fact) {
        if self.0.is_empty() {
            return;
        }
        if let Some(MessageUpdate { message, annotations, .. }) = MessageUpdate::read(update) {
            self.0.retain(|(held, _)| *held != message || !annotations.is_deleted);
            self.0
                .iter_mut()
                .filter(|(held, _)| *held == message)
                .for_each(|(_, entry)| _ = entry.annotate(&annotations));
        } else if let Some(account) = MessagesStale::read(update).and_then(|stale| stale.erased) {
            self.0.retain(|(held, _)| held.account != account);
        }
    }

    pub(super) fn on_read(
        &mut self,
        message: Identity,
        answer: Option<&Answer>,
        session: &Session,
    ) {
        self.0.retain(|(held, _)| *held != message);
        if let Some(Answer::Page(page)) = answer {
            let found = page
                .lines
                .first()
                .and_then(|line| entry_text::entry(EntryId::default(), line, session.account()));
            self.0.extend(found.map(|entry| (message, entry)));
            self.0.drain(..self.0.len().saturating_sub(QUOTED_MAX));
        }
    }
}

/// Removes the link from the end of a text whose quotation stands for it.
fn strip_link(text: &mut Vec<TextSpan>, message: Identity) {
    if text
        .pop_if(|last| matches!(last, TextSpan::Link(url) if link::parse(url) == Some(message)))
        .is_some()
        && let Some(TextSpan::Text(comment)) = text.last_mut()
    {
        comment.truncate(comment.trim_end().len());
    }
}

impl View {
    pub(super) fn add_links(&self, entry: &RawEntry, shown: &mut TimelineEntry) {
        shown.preview = entry.notes.preview.as_ref().map(|page| PagePreviewCard {
            url: url_of(&page.link),
            site: page.site.clone(),
            title: page.title.clone(),
            description: page.description.clone(),
            can_remove: shown.author.as_ref().is_some_and(|author| author.is_me),
        });
        let linked =
            shown.text.iter().rev().find_map(|span| {
                if let TextSpan::Link(url) = span { link::parse(url) } else { None }
            });
        let Some(message) = linked.filter(|_| self.plans.is_wanted && entry.who.is_some()) else {
            return;
        };
        let mut quotation = Quotation { link: link::format(message), ..Quotation::default() };
        let quoted =
            self.quotations.0.iter().find(|(held, _)| *held == message).map(|(_, quoted)| quoted);
        if let Some(quoted) = quoted.filter(|it| {
            self.preferences.is_unblocked(it) && !self.messages.deleted().contains(&message)
        }) {
            let (names, room) = (
                MentionMatcher::default(),
                self.conversations.get(&ConversationId::Room(message.room)),
            );
            quotation.text = match quoted.markup.as_ref().filter(|_| quoted.file.is_none()) {
                Some(markup) => markup.spans(&names),
                None => spans(&quoted.labelled_for_display(&quoted.text), &names)
                    .into_iter()
                    .map(Into::into)
                    .collect(),
            };
            quotation.room =
                room.filter(|_| !message.room.is_conversation()).map(|room| room.name.clone());
            (quotation.author, quotation.time_ms) =
                (self.session.author_of(quoted), quoted.time_ms);
            [&mut shown.text]
                .into_iter()
                .chain(&mut shown.rich_text)
                .for_each(|text| strip_link(text, message));
        }
        shown.quotation = Some(quotation);
    }

    pub(super) fn act_on_link(&mut self, action: LinkAction) {
        match action {
            LinkAction::Load(link) => {
                let Some(message) = link::parse(&link).filter(|_| !self.session.is_offline())
                else {
                    return;
                };
                let request =
                    ReadMessages::new(message.room, Selection::These(vec![message.into()]));
                self.session.request_feature(
                    NO_CONVERSATION,
                    RequestPurpose::Quotation(message),
                    &request,
                );
            }
            LinkAction::Forward(conv, comment, url) => {
                if self.send_with(
                    conv,
                    format!("{}\n{url}", comment.trim()).trim_start(),
                    Default::default(),
                ) {
                    self.activate(conv);
                }
            }
            LinkAction::RemovePreview(id) => {
                if let Some((conv, message, _)) = self.conversations.target(id) {
                    let request = RemovePreview::new(self.session.identity(conv, message));
                    self.session.request_feature(conv, RequestPurpose::Quiet, &request);
                }
            }
        }
    }
}
