//! Handles the requests about an app's own messages and state. The Slack-compatible API sends them
//! in the app's name.
//!
//! [`SendAsApp`] and [`EditAsApp`] are like a user's requests, but their messages can have buttons
//! and a layout of blocks. [`SaveAppSocket`] stores the state of the connection over which the app
//! receives events, so that it can resume on any server. [`NoteAppRefusal`] stores why the app's
//! latest API call was refused, for administrators to see.
//!
//! The scope `PostingBot` is that of an app which may still post, but may no longer read.

use std::sync::Arc;

use super::*;
use crate::chat::access::Permission;
use crate::chat::access::Scope;
use crate::chat::features::timeline::annotations::{authorize_edit, edit};
use crate::chat::features::timeline::replies::message_texts;
use crate::chat::features::{FeatureHandler, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::button::{self, BUTTONS_BYTES_MAX, BUTTONS_MAX, Button};
use crate::types::content::Kind;
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::message::{EditTrailer, Extras};
use crate::wire::session::Level;

/// For how long after a refusal is stored the same refusal is not stored again.
const SAME_REFUSAL_PAUSE_MS: u64 = 600_000;
/// For how long after a refusal is stored a different refusal is not stored.
const OTHER_REFUSAL_PAUSE_MS: u64 = 1000;

/// Checks that a message's buttons are within the limits for their number and their size.
pub(super) fn check_buttons(buttons: &[Button]) -> Result<(), Refusal> {
    let reason =
        format!("a message can have {BUTTONS_MAX} buttons, of {BUTTONS_BYTES_MAX} bytes together");
    if button::fit(buttons) { Ok(()) } else { Err((ErrorReason::Invalid, reason.into())) }
}

impl FeatureHandler for SendAsApp {
    const ACCESS: Access<Self> = Access::new(
        Scopes::BOT.and(Scope::PostingBot),
        Needs::Permit(Permission::Say),
        Audit::None,
    );
    // Costs are counted in messages, and this is one.
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        message_texts(&self.to, &self.text)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_buttons(&self.buttons)?;

        // The extras are what a message has besides its text.
        let mut extras = Extras::new(self.reply, None).of_kind(Kind::Text);
        extras.is_thread_only = self.is_thread_only && self.reply.is_some();
        extras.buttons.clone_from(&self.buttons);
        extras.layout = self.layout.clone().map(Arc::new);

        // This also responds to the app.
        context.send_message(self.to.clone(), self.text.clone(), Level::Replicated, extras);
        Ok(())
    }
}

impl FeatureHandler for EditAsApp {
    const ACCESS: Access<Self> = Access::new(
        Scopes::BOT.and(Scope::PostingBot),
        Needs::Rule("The author, if they can post", |request, context| {
            authorize_edit(request.message, context)
        }),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_buttons(&self.buttons)?;

        // The trailer is what an edit has besides its text. The layout is among its extensions.
        let trailer = EditTrailer {
            buttons: self.buttons.clone(),
            extensions: self.extensions.clone(),
            ..EditTrailer::default()
        };
        edit(context, self.message, &self.text, trailer)
    }
}

impl FeatureHandler for SaveAppSocket {
    const ACCESS: Access<Self> = Access::new(Scopes::BOT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "state", text: &self.socket.cursor, max: STATE_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let app = context.account();

        // A new socket takes over. An older one that it has replaced must not overwrite its state.
        if self.takes_over || context.app_socket(app).id == self.socket.id {
            context.save_app_socket(&self.socket)?;
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for NoteAppRefusal {
    const ACCESS: Access<Self> =
        Access::new(Scopes::BOT.and(Scope::PostingBot), Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "state", text: &self.text, max: STATE_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let app = context.account();
        let register = registers::app_refusal(app);

        // An app that fails in a loop must not cause a write for each failure.
        let is_same = state.get(register) == Some(&self.text);
        let pause_ms = if is_same { SAME_REFUSAL_PAUSE_MS } else { OTHER_REFUSAL_PAUSE_MS };
        if context.clock_ms() >= state.written_ms(register) + pause_ms {
            context.write_own_of(app, registers::app_refusal(app), &self.text.as_str())?;
        }
        context.done();
        Ok(())
    }
}
