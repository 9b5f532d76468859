//! Sending a message that is urgent or stays in its thread, and asking which sites lack a message.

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
    const COST: u64 = 1;

    fn cost(&self) -> u64 {
        if self.file.is_some() { cost::WRITE } else { Self::COST }
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = message_texts(&self.to, &self.text);
        let names = self.file.iter().flat_map(|file| [&file.name, &file.media_type]);
        texts.extend(names.map(|name| TextField::name(name)));
        texts
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, level, reply, file, is_thread_only, is_urgent, .. } = self.clone();
        file.iter().try_for_each(|file| check_attachment(file, &text))?;
        let mut extras = Extras::new(reply, file.map(|file| *file));
        extras.is_thread_only = is_thread_only && reply.is_some();
        extras.is_urgent = is_urgent;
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
        let mut has_it: BTreeMap<Option<&ServerName>, bool> = BTreeMap::new();
        for server in &members.all {
            *has_it.entry(members.site(&server.name)).or_default() |=
                context.is_on_disk_of(&server.name, event);
        }

        let missing = has_it.into_iter().filter(|(_, has_it)| !has_it);
        let names =
            missing.map(|(site, _)| site.map_or("the main site", ServerName::as_str).to_owned());
        let sites = MissingSites::new(self.key, names.collect());
        context.respond::<Self>(&sites);
        Ok(())
    }
}
