//! The part of [`Account`] behind a front end's login and security forms. It executes their
//! [`SecurityAction`]s, and [`store`] copies the server's updates into the [`SecurityState`].
//!
//! - A *second factor* is an authenticator app that shows one-time codes. Setting one up or
//!   removing it is part of a login, which proves that the user knows the password.
//! - With *single sign-on*, the user logs in at an outside *provider*, and a server issues a
//!   *proof* of that to log in with. The login at the provider expires unless the user repeats it.
//! - With *approval*, a new device shows a code, which the user enters on a device that is logged
//!   in. There are actions for both devices.
//! - An *app password* is a separate password for one program, such as an IRC client.
//!
//! The view has no source of randomness, so the front end supplies a *seed* for each new secret.
//!
//! A login can start in three ways. `Session::reauthenticate` accepts only the user's current
//! account. `Session::log_in` may switch to another account. `Composer::log_in` may switch too, and
//! also holds back the user's input until the login has finished.

use chatty_protocol::client::Failure;
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::app_passwords::{AppPassword, CreateAppPassword};
use chatty_protocol::features::account::approval::{
    ApproveDevice, AwaitApproval, FindApproval, WaitingDevice,
};
use chatty_protocol::features::account::login::{Login, LoginChange, LoginStatus, LoginWithCode};
use chatty_protocol::features::account::provider::{AccountChoice, ProviderLogin};
use chatty_protocol::features::account::second_factor::FactorSetup;
use chatty_protocol::session::{Code, ErrorReason, RawUpdate};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::strings::hex;

use crate::account::Account;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{
    LoginRefusal, LoginSummary, NewFactor, ProviderAccount, Renewal, RequestStatus, SecurityAction,
    SecurityChange, SecurityState,
};
use crate::requests::account::Refresh;
use crate::session::Session;
use crate::translation::translate;

impl Account {
    /// Executes an action. An error means that the action could not be started. The outcome of a
    /// login or a request arrives later, in `AccountState::status`.
    pub(super) fn run_security_action(
        &mut self,
        action: SecurityAction,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Result<(), Failure> {
        let device_name = self.device();
        let security = &mut self.state.security;
        match action {
            SecurityAction::LogIn { name, password, code, change } => {
                let is_current_account =
                    security.status.as_ref().is_some_and(|status| status.name == name);
                let login = Login { name: name.clone(), password, device: device_name };

                let is_password_only = code.reveal().is_empty() && change.is_none();
                if is_password_only {
                    // Send a plain `Login`, because older servers don't know `LoginWithCode`.
                    composer.log_in(name, &login, conversations, session)?;
                } else {
                    let change = change.map(to_login_change).transpose()?;
                    let login = LoginWithCode::new(login, code, change);
                    if is_current_account {
                        session.reauthenticate(&login)?;
                    } else {
                        composer.log_in(name, &login, conversations, session)?;
                    }
                }
                self.state.status = RequestStatus::LoggingIn;
            }
            SecurityAction::ProviderLogIn { proof, account } => {
                log_in_with_provider(proof, account, device_name, session)?;
                self.state.status = RequestStatus::LoggingIn;
            }
            SecurityAction::AwaitApproval(seed) => {
                // This is the new device. Its login stays pending until another device approves it.
                let request = AwaitApproval::new(parse_seed(&seed)?, device_name);
                session.log_in(&request)?;
                security.approval_code = Some(request.code());
                self.state.status = RequestStatus::LoggingIn;
            }
            SecurityAction::PrepareFactor { seed, name } => {
                // Nothing is sent yet. The user first adds the factor to their authenticator app,
                // which labels it with the chat's and the account's name.
                let setup = FactorSetup::new(parse_seed(&seed)?);
                let chat_name = self.state.chat.name.as_deref().unwrap_or("chatty");
                security.new_factor = Some(NewFactor {
                    key: Secret::new(setup.key()),
                    uri: Secret::new(setup.uri(chat_name, &name)),
                    recovery_codes: setup.recovery_codes().into_iter().map(Secret::new).collect(),
                });
            }
            SecurityAction::FindDevice(code) => {
                security.waiting_device = None;
                self.send_request(&FindApproval::new(code), Refresh::Nothing, session);
            }
            SecurityAction::ApproveDevice(code) => {
                self.send_request(&ApproveDevice::new(code), Refresh::Nothing, session);
            }
            SecurityAction::CreateAppPassword(name) => {
                // An app password appears in the list of devices, so that list is reloaded.
                self.send_request(&CreateAppPassword::new(name), Refresh::Account, session);
            }
            SecurityAction::ForgetSecrets => {
                security.new_factor = None;
                security.app_password = None;
            }
        }
        Ok(())
    }

    /// Records that a form's login has failed, with the error `message` for the user. If `reason`
    /// names something that the user can supply, such as a code, the form is told to ask for it.
    pub(super) fn fail_login(&mut self, message: String, reason: Option<ErrorReason>) {
        self.state.status = RequestStatus::Failed(message);
        self.state.security.refusal = match reason {
            Some(ErrorReason::CodeRequired) => Some(LoginRefusal::CodeRequired),
            Some(ErrorReason::SecondFactorRequired) => Some(LoginRefusal::FactorRequired),
            Some(ErrorReason::NoAccountYet) => Some(LoginRefusal::NoAccount),
            _ => None,
        };
    }

    /// Handles a failure that has ended the session. If a form's login was in progress, that login
    /// has failed.
    pub(super) fn on_ended(&mut self, failure: &Failure, session: &Session) {
        if self.state.status == RequestStatus::LoggingIn {
            self.fail_login(translate(failure), session.client().end_reason());
        }
    }

    /// The reminder to log in at the single sign-on provider again, or `None` if none is due. It is
    /// due when less than half of the last login's lifetime is left, and urgent at less than a
    /// quarter.
    pub(crate) fn renewal(&self, now_ms: u64) -> Option<Renewal> {
        let status = self.state.security.status.as_ref()?;
        let provider = status.provider.as_ref()?;
        let expires_ms = status.renew_by_ms?;

        let lifetime_ms = status.confirmation_ms;
        let left_ms = expires_ms.saturating_sub(now_ms);
        if left_ms >= lifetime_ms / 2 {
            return None;
        }

        let is_urgent = left_ms < lifetime_ms / 4;
        Some(Renewal { provider: provider.clone(), by_ms: expires_ms, is_urgent })
    }
}

/// Logs in with a server's proof that the user has logged in at the single sign-on provider.
/// `account` says which account the login should lead to.
fn log_in_with_provider(
    proof: Secret,
    account: ProviderAccount,
    device_name: String,
    session: &mut Session,
) -> Result<(), Failure> {
    let request_for = |choice| ProviderLogin::new(proof, device_name, choice);
    match account {
        ProviderAccount::Existing => session.log_in(&request_for(AccountChoice::Existing)),
        ProviderAccount::Create => session.log_in(&request_for(AccountChoice::Create)),
        ProviderAccount::Current => session.reauthenticate(&request_for(AccountChoice::Existing)),
        ProviderAccount::LinkGuest => {
            // Link the current account to the provider's user. It is a guest's, without a password,
            // so its token proves that it belongs to this user.
            let token = session.client().token().to_vec();
            session.reauthenticate(&request_for(AccountChoice::LinkGuest { token }))
        }
    }
}

/// Stores an update if it is about how the account logs in, a device that waits for approval, or a
/// new app password. Returns `false` for any other update.
pub(super) fn store(state: &mut SecurityState, update: &RawUpdate) -> bool {
    if let Some(status) = LoginStatus::read(update) {
        state.status = Some(LoginSummary {
            name: status.name,
            has_password: status.has_password,
            has_second_factor: status.has_second_factor,
            recovery_codes_left: status.recovery_codes_left,
            requires_second_factor: status.requires_second_factor,
            provider: status.provider,
            is_linked: status.is_linked,
            renew_by_ms: status.renew_by_ms,
            confirmation_ms: status.confirmation_ms,
        });
    } else if let Some(device) = WaitingDevice::read(update) {
        state.waiting_device = Some(device.name);
    } else if let Some(created) = AppPassword::read(update) {
        state.app_password = Some(created.password);
    } else {
        return false;
    }
    true
}

/// Converts a form's change to the protocol's type. Fails if a new factor's seed is invalid.
fn to_login_change(change: SecurityChange) -> Result<LoginChange, Failure> {
    Ok(match change {
        SecurityChange::Enrol { seed, code } => {
            LoginChange::Enrol { setup: FactorSetup::new(parse_seed(&seed)?), code }
        }
        SecurityChange::RemoveFactor => LoginChange::RemoveFactor,
        SecurityChange::LinkProvider(proof) => LoginChange::LinkProvider { proof },
    })
}

/// Decodes a seed: 32 random bytes, which the front end has written in hexadecimal.
fn parse_seed(seed: &Secret) -> Result<[u8; 32], Failure> {
    hex::decode(seed.reveal()).and_then(|bytes| bytes.try_into().ok()).ok_or_else(|| {
        Failure::Refused(Code::Invalid, "a seed must be 64 hexadecimal digits".into())
    })
}
