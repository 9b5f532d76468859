//! Two requests that urgent messages need.
//!
//! [`SendMessage`] is the most general way to send a message. The message can be urgent, have a
//! file, or be a reply that is shown only in its thread.
//!
//! [`GetMissingSites`] tells a sender where their message has not arrived yet. A *site* is a group
//! of servers at one location, and it has a message as soon as one of those servers does.

use std::collections::BTreeMap;

pub use chatty_protocol::features::timeline::urgent::{GetMissingSites, MissingSites, SendMessage};

use super::replies::message_texts;
use crate::chat::access::Permission;
use crate::chat::access::Scope;
use crate::chat::features::timeline::files::check_attachment;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::id::ServerName;
use crate::types::message::Extras;

impl FeatureHandler for SendMessage {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API.and(Scope::PostingBot),
        Needs::Permit(Permission::Say),
        Audit::None,
    );
    // Costs are measured in messages.
    const COST: u64 = 1;

    fn cost(&self) -> u64 {
        if self.file.is_some() { cost::WRITE } else { Self::COST }
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = message_texts(&self.to, &self.text);
        if let Some(file) = &self.file {
            texts.extend([TextField::name(&file.name), TextField::name(&file.media_type)]);
        }
        texts
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, level, reply, file, is_thread_only, is_urgent, .. } = self.clone();
        if let Some(file) = &file {
            check_attachment(file, &text)?;
        }

        let mut extras = Extras::new(reply, file.map(|boxed| *boxed));
        extras.is_thread_only = is_thread_only && reply.is_some();
        extras.is_urgent = is_urgent;
        // The mark says whether the text is meant as a poll, for example.
        extras.kind = self.extensions.mark();
        context.send_message(to, text, level, extras);
        Ok(())
    }
}

impl FeatureHandler for GetMissingSites {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InConversation(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let members = context.members();
        let event = self.key.event();

        // The main site has no name, so its key is `None`.
        let mut site_has_message: BTreeMap<Option<&ServerName>, bool> = BTreeMap::new();
        for server in &members.all {
            let site = members.site(&server.name);
            let server_has_message = context.is_on_disk_of(&server.name, event);
            *site_has_message.entry(site).or_default() |= server_has_message;
        }

        let missing = site_has_message.into_iter().filter(|(_, has_message)| !has_message);
        let names =
            missing.map(|(site, _)| site.map_or("the main site", ServerName::as_str).to_owned());
        let sites = MissingSites::new(self.key, names.collect());
        context.respond::<Self>(&sites);
        Ok(())
    }
}
