//! The login commands that take two steps:
//!
//! - `/login` and then `/verify CODE`, for an account with a second factor
//! - `/approve CODE` and then `/approve yes`, to log in another device that shows the code

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::approval::{ApproveDevice, FindApproval, WaitingDevice};
use chatty_protocol::features::account::login::{Login, LoginWithCode};
use chatty_protocol::session::{ErrorReason, RawUpdate};
use chatty_protocol::types::secret::Secret;

use crate::commands::grammar::ParsedInput;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::requests::account::AccountCommand;
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

/// How far one of these commands has got.
#[derive(Clone, Debug, Default)]
pub(crate) enum LoginStep {
    #[default]
    Idle,
    /// A server is checking this login.
    Checking(Login),
    /// The user has been asked for a code.
    NeedsCode(Login),
    /// The name of a waiting device has arrived. The response that follows says which code it has.
    Found(String),
    /// The user has been asked whether to approve this device.
    Confirming { code: String, name: String },
}

impl LoginStep {
    /// Forgets the password or the device, unless this input answers the question about it.
    pub(crate) fn on_input(&mut self, input: &ParsedInput) {
        let keeps_step = match self {
            // These steps wait for the server, not for the user.
            Self::Checking(_) | Self::Found(_) => true,
            Self::NeedsCode(_) => matches!(input, ParsedInput::Account(AccountCommand::Verify(_))),
            Self::Confirming { .. } => {
                matches!(input, ParsedInput::Account(AccountCommand::Approve(_)))
            }
            Self::Idle => false,
        };
        if !keeps_step {
            *self = Self::Idle;
        }
    }

    /// Whether the login was refused only for lack of a code, which is no error.
    pub(super) fn lacks_code(&self, session: &Session) -> bool {
        matches!(self, Self::Checking(_))
            && session.client().login_refusal() == Some(ErrorReason::CodeRequired)
    }

    /// Asks for a code if the login that has just ended needs one.
    pub(crate) fn on_attached(
        &mut self,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Self::Checking(login) = self else { return };
        let refusal = session.client().login_refusal();
        if matches!(refusal, Some(ErrorReason::CodeRequired | ErrorReason::WrongCode)) {
            *self = Self::NeedsCode(login.clone());
            ask_for_code(composer, conversations, session);
        } else if !session.client().is_logging_in() {
            *self = Self::Idle;
        }
    }

    /// Repeats the login with a code.
    pub(super) fn verify(
        &mut self,
        code: Option<Secret>,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let (Self::Checking(login) | Self::NeedsCode(login)) = self else {
            let text = tr!(
                "view-verify-without-login",
                "No login is waiting for a code. Start with /login NAME PASS."
            );
            return conversations.show_in_active(EntryKind::Error, text, session);
        };

        let Some(code) = code else { return ask_for_code(composer, conversations, session) };
        let request = LoginWithCode::new(login.clone(), code, None);
        match composer.log_in(login.name.clone(), &request, conversations, session) {
            Ok(()) => *self = Self::Checking(login.clone()),
            Err(failure) => {
                conversations.show_in_active(EntryKind::Error, translate(&failure), session)
            }
        }
    }

    /// Looks up a code, or approves the device that was looked up.
    pub(super) fn approve(&mut self, conv: ConversationId, typed: String, session: &mut Session) {
        match std::mem::take(self) {
            Self::Confirming { code, name } if typed.eq_ignore_ascii_case("yes") => {
                let text = tr!("view-approve-done", "Approved {name}.", name);
                session.request_feature(
                    conv,
                    RequestPurpose::Done(text),
                    &ApproveDevice::new(code),
                );
            }
            _ => {
                let request = FindApproval::new(typed.clone());
                session.request_feature(
                    conv,
                    RequestPurpose::AccountLookup(AccountCommand::Approve(typed)),
                    &request,
                );
            }
        }
    }

    pub(super) fn on_update(&mut self, update: &RawUpdate) {
        if let Some(device) = WaitingDevice::read(update) {
            *self = Self::Found(device.name);
        }
    }

    /// Asks whether to approve the device that shows this code.
    pub(super) fn on_device_found(
        &mut self,
        conv: ConversationId,
        code: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Self::Found(name) = std::mem::take(self) else { return };
        let text = tr!(
            "view-approve-question",
            "This gives “{name}” full access to your account. Never approve a code that someone sent you. If it is your device, enter /approve yes.",
            name
        );
        conversations.show_note(conv, EntryKind::Error, text, session);
        *self = Self::Confirming { code, name };
    }
}

fn ask_for_code(composer: &mut Composer, conversations: &mut Conversations, session: &Session) {
    let text = tr!(
        "view-verify-prompt",
        "Enter the code from your authenticator app, or a recovery code."
    );
    conversations.show_in_active(EntryKind::Info, text, session);
    // Prefill the command, so that the code is not sent as a message.
    composer.add_to_draft("/verify ".to_owned(), conversations, session);
}
