//! Sending a message that is urgent or stays in its thread, and asking which sites lack a message.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::files::SendFile;
use super::replies::message_texts;
use crate::chat::access::Permission;
use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, TextField, cost,
};
use crate::types::file::Attachment;
use crate::types::id::{RoomId, Slot};
use crate::types::message::{Extras, Reply};
use crate::types::time::Key;
use crate::wire::session::{Asked, Item, Level, Request, Send, Target};

/// Sends a message with any extras. It is ordered, retried and acknowledged like [`Send`], and the request's ID for the
/// change is the message's ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SendMessage {
    /// The recipient.
    pub to: Target,
    /// The text.
    pub text: String,
    /// The durability level required before the acknowledgement.
    pub level: Level,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// Its file, as in [`SendFile`].
    pub file: Option<Box<Attachment>>,
    /// See [`Extras::is_thread_only`].
    pub is_thread_only: bool,
    /// See [`Extras::is_urgent`].
    pub is_urgent: bool,
}

impl SendMessage {
    /// The request that sends this message.
    pub fn request(send: Send, extras: Extras) -> Request {
        let Send { request, to, mid, text, level } = send;
        let Extras { reply, file, is_thread_only, is_urgent, .. } = extras;
        let message = Self { to, text, level, reply, file, is_thread_only, is_urgent };
        let payload = crate::types::to_bytes(&message);
        Request::Feature(Asked { request, mid, number: Self::NUMBER, what: payload })
    }
}

impl Feature for SendMessage {
    // Messages are deduplicated by their identity, not as changes.
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for SendMessage {
    fn cost(&self) -> u64 {
        if self.file.is_some() { cost::WRITE } else { 1 }
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = message_texts(&self.to, &self.text);
        let names = self.file.iter().flat_map(|file| [&file.name, &file.media_type]);
        texts.extend(names.map(|name| TextField::name(name)));
        texts
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, level, reply, file, is_thread_only, is_urgent } = self.clone();
        file.iter().try_for_each(|file| SendFile::check(file, &text))?;
        let is_thread_only = is_thread_only && reply.is_some();
        let extras = Extras { reply, file, is_thread_only, is_urgent, ..Extras::default() };
        context.send_message(to, text, level, extras);
        Ok(())
    }
}

/// Asks which sites don't have a message yet. Answered by [`MissingSites`], and then `Done`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GetMissingSites {
    /// The message's conversation.
    pub room: RoomId,
    /// Its position.
    pub key: Key,
}

impl GetMissingSites {
    /// Creates the request.
    pub const fn new(room: RoomId, key: Key) -> Self {
        Self { room, key }
    }
}

/// The sites at which no server is known to have a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MissingSites {
    /// The message's position.
    pub key: Key,
    /// Their names, or "the main site".
    pub sites: Vec<String>,
}

impl MissingSites {
    /// Creates the response.
    pub const fn new(key: Key, sites: Vec<String>) -> Self {
        Self { key, sites }
    }
}

impl Tell for MissingSites {}

impl Feature for GetMissingSites {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for GetMissingSites {
    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.authorize_conversation(self.room, Permission::Read)?;
        let (node, event) = (&*context.node, self.key.event());
        let mut has_it: BTreeMap<Option<&Slot>, bool> = BTreeMap::new();
        for server in &node.members().all {
            *has_it.entry(node.members().site(&server.name)).or_default() |=
                node.broadcast.on_disk_of(&server.name, event.log) >= event.seq;
        }
        let missing = has_it.into_iter().filter(|(_, has_it)| !has_it);
        let names = missing.map(|(site, _)| site.map_or("the main site", Slot::as_str).to_owned());
        let sites = MissingSites::new(self.key, names.collect());
        context.answer(Item::Fact(sites.to_fact()));
        context.done();
        Ok(())
    }
}
