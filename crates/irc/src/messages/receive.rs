//! Decides which posts a client gets, and under which target.

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::positions::{Cursor, ReadTimeChanged, ReplayEnd};
use chatty_protocol::features::account::settings::{Setting, Settings};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::{Item, RawUpdate};
use chatty_protocol::types::message::MessageRef;

use super::post::{Content, Post};
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::host::{Delivery, Host};

/// How many direct conversations a connection remembers the other user of.
const PEERS_MAX: usize = 16;

/// What a connection needs to show posts.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    /// The users whom the account has blocked.
    blocked: Vec<AccountId>,
    /// The latest direct conversations and the other users' nicks, which edits and deletions lack.
    peers: Vec<(RoomId, String)>,
    /// The last reason that was given for a deletion, and by whom.
    reason: Option<Box<(AccountId, MessageRef, String)>>,
}

impl Inbox {
    pub(super) fn remember_peer(&mut self, room: RoomId, nick: &str) {
        self.peers.retain(|(known, _)| *known != room);
        self.peers.truncate(PEERS_MAX - 1);
        self.peers.insert(0, (room, nick.to_owned()));
    }

    pub(super) fn hides(&self, post: &Post) -> bool {
        // A client must still remove a message that a blocked moderator deletes.
        self.blocked.contains(&post.author.account)
            && !matches!(post.content, Content::Deletion(..))
    }
}

impl<H: Host> Connection<H> {
    /// Handles an item if it is about messages, and returns whether it was.
    pub(crate) fn on_message_item(&mut self, delivery: &Delivery) -> bool {
        match (&delivery.item, &delivery.posts[..]) {
            (Item::Event(_) | Item::Fact(_), [post]) => {
                if self.messages.replay.admit(post) {
                    self.show_post(post);
                }
            }
            (Item::Fact(update), _) => return self.on_message_update(update, delivery),
            (Item::Sent(sent), _) => self.on_sent(sent, delivery),
            (Item::Refused(refused), _) => return self.on_refused(refused),
            (Item::Gap(gap), _) => self.messages.replay.add_gap(*gap),
            // IRC can't move a message, and the client got this one at its old position.
            (Item::Moved(_) | Item::Replicated(_), _) => {}
            _ => return false,
        }
        true
    }

    fn on_message_update(&mut self, update: &RawUpdate, delivery: &Delivery) -> bool {
        if let Some(Cursor(cursor)) = Cursor::read(update) {
            self.messages.replay.advance(&cursor);
        } else if let Some(ReplayEnd(stored)) = ReplayEnd::read(update) {
            self.messages.replay.stored_before = stored;
        } else if let Some(changed) = ReadTimeChanged::read(update) {
            self.client.on_read_time_changed(&changed, delivery);
        } else if let Some(Settings { settings }) = Settings::read(update) {
            let blocked = settings.into_iter().filter_map(|setting| match setting {
                Setting::Ignored(account) => Some(account),
                Setting::Muted(_) | Setting::Word(_) => None,
            });
            self.messages.inbox.blocked = blocked.collect();
        } else {
            return false;
        }
        true
    }

    /// Shows a new or missed post.
    pub(super) fn show_post(&mut self, post: &Post) {
        if self.messages.inbox.hides(post) {
            return;
        }

        let is_own = post.author.account == self.client.account;
        let is_replayed = post.key.is_some_and(|key| self.messages.replay.is_history(key));
        if is_replayed && self.client.has(Cap::Batch) {
            return self.show_replayed(post);
        }
        if !is_own
            && let Some(channel) = self.client.rooms.get(&post.room)
            && let Some(lines) = post.shared_lines(&self.client, channel)
        {
            return self.client.out.send_rendered(lines);
        }

        let Some(target) = self.target_of(post) else { return };
        let client = &mut self.client;
        let inbox = &mut self.messages.inbox;
        let is_echo = is_own && post.stamp.is_some_and(|(mid, _)| self.session.has_issued(mid));
        match &post.content {
            Content::DeletionReason(message, text) => {
                inbox.reason = Some(Box::new((post.author.account, *message, text.clone())));
            }
            Content::Deletion(message, _) => {
                let reason = inbox
                    .reason
                    .take_if(|pending| (pending.0, pending.1) == (post.author.account, *message));
                let line = post.deletion_line(
                    client,
                    &target,
                    reason.as_ref().map_or("", |pending| &pending.2),
                );
                line.inspect(
                    |line| if is_echo { client.out.reply(line) } else { client.out.send(line) },
                );
            }
            content => {
                let is_to_self =
                    post.recipient.as_ref().is_some_and(|recipient| recipient.0 == client.account);

                // The user's other clients would answer a CTCP request that is not meant for them.
                let is_hidden = is_own && (is_echo || matches!(content, Content::Ctcp { .. }));
                if is_echo && client.has(Cap::EchoMessage) {
                    post.write(client, &target, None, true);
                }
                if is_to_self || !is_hidden {
                    post.write(client, &target, None, false);
                }
            }
        }
    }

    /// Shows a message in a batch of history, so that a bot does not run a command again.
    fn show_replayed(&mut self, post: &Post) {
        let Some(target) = self.target_of(post) else { return };
        let client = &mut self.client;
        let conversation = if target == client.nick() { post.author.nick() } else { &target };
        let (_, Some(batch)) = client.open_batch(&["chathistory", conversation]) else { return };
        post.write(client, &target, Some(&batch), false);
        client.out.send(&client.server_line("BATCH").param(format!("-{batch}")));
    }

    /// The channel or the nick that a post is addressed to, if it belongs in one of the client's
    /// conversations.
    pub(super) fn target_of(&mut self, post: &Post) -> Option<String> {
        let me = self.client.account;
        let inbox = &mut self.messages.inbox;
        if let Some(channel) = self.client.rooms.get(&post.room) {
            return Some(channel.clone());
        }
        if post.room == RoomId::direct(me, post.author.account) {
            inbox.remember_peer(post.room, post.author.nick());
            return Some(self.client.nick());
        }

        if let Some((_, nick)) = &post.recipient {
            inbox.remember_peer(post.room, nick);
        }
        inbox.peers.iter().find(|(room, _)| *room == post.room).map(|(_, nick)| nick.clone())
    }
}
