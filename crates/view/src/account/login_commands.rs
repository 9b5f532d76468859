//! The state machine of the two login dialogues that take two commands each.
//!
//! - To log in to an account with a second factor, the user enters `/login NAME PASS`. The server
//!   refuses that for lack of a code, so the user is asked for `/verify CODE`, which repeats the
//!   login with the code. The steps are `Checking`, `NeedsCode`, and `Checking` again.
//! - To log in a new device without a password, the user enters `/approve CODE` on this device,
//!   with the code that the new one shows. They are shown the new device's name, and confirm with
//!   `/approve yes`. The steps are `DeviceFound` and `Confirming`.
//!
//! The account holds one [`LoginStep`], so only one dialogue is in progress at a time. The module
//! `user_commands` starts the commands, and the view reports inputs and responses to the `on_…`
//! methods.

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

/// The current step of a `/login` or `/approve` dialogue.
#[derive(Clone, Debug, Default)]
pub(crate) enum LoginStep {
    /// No dialogue is in progress.
    #[default]
    Idle,
    /// A server is checking this login.
    Checking(Login),
    /// The user has been asked for a second factor's code, with which this login will be repeated.
    NeedsCode(Login),
    /// An update has named the device that `/approve CODE` looks up. The update lacks the code, so
    /// this step waits for the request's response, with which the view passes the code back.
    DeviceFound { name: String },
    /// The user has been asked whether to approve the device that has this code and name.
    Confirming { code: String, name: String },
}

impl LoginStep {
    /// Cancels a dialogue that is waiting for the user's answer, if they enter anything else. That
    /// forgets the password, or the device to approve.
    pub(crate) fn on_input(&mut self, input: &ParsedInput) {
        let keeps_step = match self {
            // These steps wait for the server, not for the user.
            Self::Checking(_) | Self::DeviceFound { .. } => true,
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

    /// Whether a `/login` was refused only because it needs a second factor's code. That refusal is
    /// not shown as an error, because the user is asked for the code instead.
    pub(super) fn lacks_code(&self, session: &Session) -> bool {
        matches!(self, Self::Checking(_))
            && session.client().login_refusal() == Some(ErrorReason::CodeRequired)
    }

    /// Handles the outcome of a login, and asks for a code if that was missing or wrong.
    ///
    /// The client attaches after either outcome: to the new account if the login has succeeded, and
    /// to the previous account if it was refused.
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
            // The login has succeeded, or has failed for a reason that no code would fix.
            *self = Self::Idle;
        }
    }

    /// Runs `/verify`: repeats the login with a second factor's code. If `code` is `None`, the user
    /// is asked for one again.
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

        // This request could also change how the account logs in, which `/verify` never does.
        let login_change = None;
        let request = LoginWithCode::new(login.clone(), code, login_change);
        match composer.log_in(login.name.clone(), &request, conversations, session) {
            Ok(()) => *self = Self::Checking(login.clone()),
            Err(failure) => {
                conversations.show_in_active(EntryKind::Error, translate(&failure), session)
            }
        }
    }

    /// Runs `/approve`. The argument `yes` approves the device that the user was asked about. In
    /// any other case, the argument is a code, and the device that shows it is looked up.
    pub(super) fn approve(
        &mut self,
        conv: ConversationId,
        argument: String,
        session: &mut Session,
    ) {
        let previous_step = std::mem::take(self);
        match previous_step {
            Self::Confirming { code, name } if argument.eq_ignore_ascii_case("yes") => {
                let text = tr!("view-approve-done", "Approved {name}.", name);
                let show_on_success = RequestPurpose::Done(text);
                session.request_feature(conv, show_on_success, &ApproveDevice::new(code));
            }
            _ => {
                // The device's name arrives in `on_update`. The response then leads to
                // `on_device_found`, with the code that is stored in the purpose.
                let request = FindApproval::new(argument.clone());
                let purpose = RequestPurpose::AccountLookup(AccountCommand::Approve(argument));
                session.request_feature(conv, purpose, &request);
            }
        }
    }

    /// Records the name of a device that waits for approval. Any other update is ignored.
    pub(super) fn on_update(&mut self, update: &RawUpdate) {
        if let Some(device) = WaitingDevice::read(update) {
            *self = Self::DeviceFound { name: device.name };
        }
    }

    /// Handles the response to `/approve CODE`: asks the user whether to approve the device that
    /// shows `code`.
    pub(super) fn on_device_found(
        &mut self,
        conv: ConversationId,
        code: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Self::DeviceFound { name } = std::mem::take(self) else { return };
        let text = tr!(
            "view-approve-question",
            "This gives “{name}” full access to your account. Never approve a code that someone sent you. If it is your device, enter /approve yes.",
            name
        );
        // The question is a warning, so it is shown in the style of an error.
        conversations.show_note(conv, EntryKind::Error, text, session);
        *self = Self::Confirming { code, name };
    }
}

/// Asks the user for a second factor's code, and starts a `/verify` command in their draft.
fn ask_for_code(composer: &mut Composer, conversations: &mut Conversations, session: &Session) {
    let text = tr!(
        "view-verify-prompt",
        "Enter the code from your authenticator app, or a recovery code."
    );
    conversations.show_in_active(EntryKind::Info, text, session);
    // Prefill the command, so that the code is not sent as a message.
    composer.add_to_draft("/verify ".to_owned(), conversations, session);
}
