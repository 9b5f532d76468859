//! Handles the items about messages that a session receives, and decides which posts the client
//! gets. A [`Post`] is something that a conversation shows, such as a message or a reaction.
//!
//! Each line for a post has a *target*: the channel, or in a direct conversation the nick of the
//! post's recipient. The other user of a direct conversation is called its *peer*.
//!
//! The session also receives the posts of the client's own user. Those from the user's other
//! devices are shown. A post that this very connection has sent is an *echo*, and a client only
//! gets the echoes of its messages if it has enabled `echo-message`.

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::positions::{Cursor, ReadTimeChanged, ReplayEnd};
use chatty_protocol::features::account::settings::{Setting, Settings};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::{Item, RawUpdate};
use chatty_protocol::types::message::MessageRef;

use super::alerts::ResolvedAlerts;
use super::post::{Content, Post};
use super::render::Purpose;
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::host::{Delivery, Host};

/// The most direct conversations whose peers a connection remembers.
const PEERS_MAX: usize = 16;

/// What a connection remembers in order to filter posts and complete them.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    /// The users whom the client's user has blocked.
    blocked: Vec<AccountId>,
    /// The most recently active direct conversations, newest first, each with its peer's nick. An
    /// edit or a deletion doesn't say who the peer is, so its target is looked up here.
    peers: Vec<(RoomId, String)>,
    /// The last reason that was given for a deletion, until that deletion arrives.
    pending_reason: Option<Box<PendingReason>>,
    resolved_alerts: ResolvedAlerts,
}

/// The reason for a deletion. It is not stored with the deletion, but arrives just before it.
#[derive(Debug)]
struct PendingReason {
    /// The user who is deleting the message.
    by: AccountId,
    message: MessageRef,
    text: String,
}

impl Inbox {
    /// Records the peer's nick for a direct conversation, which becomes the most recent one.
    pub(super) fn remember_peer(&mut self, room: RoomId, nick: &str) {
        self.peers.retain(|(known, _)| *known != room);
        self.peers.truncate(PEERS_MAX - 1);
        self.peers.insert(0, (room, nick.to_owned()));
    }

    /// Whether a post must be hidden because its author is blocked.
    pub(super) fn hides(&self, post: &Post) -> bool {
        // A client must still remove a message that a blocked moderator deletes.
        self.blocked.contains(&post.author.account)
            && !matches!(post.content, Content::Deletion { .. })
    }
}

impl<H: Host> Connection<H> {
    /// Handles an item if it is about messages, and returns whether it was.
    pub(crate) fn on_message_item(&mut self, delivery: &Delivery) -> bool {
        match (&delivery.item, &delivery.posts[..]) {
            (Item::Event(_) | Item::Fact(_), [post]) => {
                let should_show = self.messages.replay.record_live(post);
                if should_show {
                    self.show_post(post);
                }
            }
            (Item::Fact(update), _) => return self.on_update_without_post(update, delivery),
            (Item::Sent(sent), _) => self.on_sent(sent, delivery),
            (Item::Refused(refused), _) => return self.on_refused(refused),
            (Item::Gap(gap), _) => self.messages.replay.add_gap(*gap),
            // IRC can't show that a message has moved to another position, or is replicated now.
            (Item::Moved(_) | Item::Replicated(_), _) => {}
            _ => return false,
        }
        true
    }

    /// Handles an update if it is about the replay of missed messages, read times or blocked users,
    /// and returns whether it was.
    fn on_update_without_post(&mut self, update: &RawUpdate, delivery: &Delivery) -> bool {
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

    /// Shows a new or missed post, unless its author is blocked, it only repeats an alert's state,
    /// or its target is unknown.
    pub(super) fn show_post(&mut self, post: &Post) {
        if self.messages.inbox.hides(post) {
            return;
        }
        if let Some(state) = post.alert
            && !self.messages.inbox.resolved_alerts.record(state)
        {
            return;
        }

        let is_own = post.author.account == self.client.account;
        let is_replayed = post.key.is_some_and(|key| self.messages.replay.is_history(key));
        if is_replayed && self.client.has(Cap::Batch) {
            return self.show_replayed(post);
        }

        // The fast path: another user's message in a channel is rendered once for many clients.
        if !is_own
            && let Some(channel) = self.client.rooms.get(&post.room)
            && let Some(lines) = post.shared_lines(&self.client, channel)
        {
            return self.client.out.send_rendered(lines);
        }

        let Some(target) = self.target_of(post) else { return };
        let is_echo = is_own && post.stamp.is_some_and(|stamp| self.session.has_issued(stamp.mid));
        match &post.content {
            Content::DeletionReason { message, reason } => {
                let pending = PendingReason {
                    by: post.author.account,
                    message: *message,
                    text: reason.clone(),
                };
                self.messages.inbox.pending_reason = Some(Box::new(pending));
            }
            Content::Deletion { message, .. } => {
                self.show_deletion(post, *message, &target, is_echo)
            }
            _ if is_own => self.show_own_post(post, &target, is_echo),
            _ => post.write(&mut self.client, &target, None, Purpose::Independent),
        }
    }

    /// Shows the post that deletes `message`, with the reason for it if one has arrived.
    fn show_deletion(&mut self, post: &Post, message: MessageRef, target: &str, is_echo: bool) {
        let pending_reason = &mut self.messages.inbox.pending_reason;
        let reason = pending_reason
            .take_if(|reason| reason.by == post.author.account && reason.message == message);
        let reason_text = reason.as_ref().map_or("", |reason| reason.text.as_str());

        let Some(line) = post.deletion_line(&self.client, target, reason_text) else { return };
        if is_echo { self.client.out.reply(&line) } else { self.client.out.send(&line) }
    }

    /// Shows a post by the client's own user, other than a deletion. A client that writes to its
    /// own nick can get the post twice: as an echo, and as its recipient.
    fn show_own_post(&mut self, post: &Post, target: &str, is_echo: bool) {
        let client = &mut self.client;
        if is_echo && client.has(Cap::EchoMessage) {
            post.write(client, target, None, Purpose::Reply);
        }

        // A client-to-client (CTCP) request from another of the user's devices is not shown,
        // because this client would answer it although it is meant for someone else.
        let is_ctcp = matches!(post.content, Content::Ctcp { .. });
        let is_to_self = post.recipient.as_ref().is_some_and(|to| to.account == client.account);
        if is_to_self || (!is_echo && !is_ctcp) {
            post.write(client, target, None, Purpose::Independent);
        }
    }

    /// Shows a message from before the client connected, in a `chathistory` batch of its own. The
    /// batch marks the message as old, so that a bot doesn't run a command in it again.
    fn show_replayed(&mut self, post: &Post) {
        let Some(target) = self.target_of(post) else { return };
        let client = &mut self.client;

        // The batch names the channel or the peer. For a message to the client, that is the author.
        let conversation = if target == client.nick() { post.author.nick() } else { &target };
        let Some(batch) = client.open_batch(&["chathistory", conversation]).name else { return };
        post.write(client, &target, Some(&batch), Purpose::Independent);
        client.out.send(&client.server_line("BATCH").param(format!("-{batch}")));
    }

    /// The target of a post, or `None` if the post is in no conversation that the client knows. For
    /// a direct conversation, this also remembers the peer.
    pub(super) fn target_of(&mut self, post: &Post) -> Option<String> {
        let me = self.client.account;
        let inbox = &mut self.messages.inbox;
        if let Some(channel) = self.client.rooms.get(&post.room) {
            return Some(channel.clone());
        }

        // A post from the peer is addressed to the client.
        if post.room == RoomId::direct(me, post.author.account) {
            inbox.remember_peer(post.room, post.author.nick());
            return Some(self.client.nick());
        }

        // A post from the client's own user is addressed to the peer.
        if let Some(recipient) = &post.recipient {
            inbox.remember_peer(post.room, &recipient.nick);
        }
        inbox.peers.iter().find(|(room, _)| *room == post.room).map(|(_, nick)| nick.clone())
    }
}
