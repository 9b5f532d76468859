//! Executes the actions of the account's security forms, and stores what the server says in reply.
//! The forms cover second factors, single sign-on, approving other devices, and app passwords.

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
    pub(super) fn run_security_action(
        &mut self,
        action: SecurityAction,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Result<(), Failure> {
        let device = self.device();
        let security = &mut self.state.security;
        match action {
            SecurityAction::LogIn { name, password, code, change } => {
                let is_current_account =
                    security.status.as_ref().is_some_and(|status| status.name == name);
                let login = Login { name: name.clone(), password, device };
                if code.reveal().is_empty() && change.is_none() {
                    // Older servers know only this request.
                    composer.log_in(name, &login, conversations, session)?;
                } else {
                    let change = change.map(login_change).transpose()?;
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
                log_in_with_provider(proof, account, device, session)?;
                self.state.status = RequestStatus::LoggingIn;
            }
            SecurityAction::AwaitApproval(seed) => {
                let request = AwaitApproval::new(parse_seed(&seed)?, device);
                session.log_in(&request)?;
                security.approval_code = Some(request.code());
                self.state.status = RequestStatus::LoggingIn;
            }
            SecurityAction::PrepareFactor { seed, name } => {
                let setup = FactorSetup::new(parse_seed(&seed)?);
                let chat = self.state.chat.name.as_deref().unwrap_or("chatty");
                security.new_factor = Some(NewFactor {
                    key: Secret::new(setup.key()),
                    uri: Secret::new(setup.uri(chat, &name)),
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
                self.send_request(&CreateAppPassword::new(name), Refresh::Account, session);
            }
            SecurityAction::ForgetSecrets => {
                security.new_factor = None;
                security.app_password = None;
            }
        }
        Ok(())
    }

    /// Records that a form's login has failed, and what the form should ask for next.
    pub(super) fn fail_login(&mut self, message: String, reason: Option<ErrorReason>) {
        self.state.status = RequestStatus::Failed(message);
        self.state.security.refusal = match reason {
            Some(ErrorReason::CodeRequired) => Some(LoginRefusal::CodeRequired),
            Some(ErrorReason::SecondFactorRequired) => Some(LoginRefusal::FactorRequired),
            Some(ErrorReason::NoAccountYet) => Some(LoginRefusal::NoAccount),
            _ => None,
        };
    }

    pub(super) fn on_ended(&mut self, failure: &Failure, session: &Session) {
        if self.state.status == RequestStatus::LoggingIn {
            self.fail_login(translate(failure), session.client().end_reason());
        }
    }

    /// Says whether the user should log in at the single sign-on provider again. That is due when
    /// less than half of their last login's lifetime is left, and urgent at less than a quarter.
    pub(crate) fn renewal(&self, now_ms: u64) -> Option<Renewal> {
        let status = self.state.security.status.as_ref()?;
        let provider = status.provider.as_ref()?;
        let by_ms = status.renew_by_ms?;

        let lifetime_ms = status.confirmation_ms;
        let left_ms = by_ms.saturating_sub(now_ms);
        if left_ms >= lifetime_ms / 2 {
            return None;
        }

        let is_urgent = left_ms < lifetime_ms / 4;
        Some(Renewal { provider: provider.clone(), by_ms, is_urgent })
    }
}

/// Logs in with a server's proof that the user has logged in at the single sign-on provider.
fn log_in_with_provider(
    proof: Secret,
    account: ProviderAccount,
    device: String,
    session: &mut Session,
) -> Result<(), Failure> {
    let login = |choice| ProviderLogin::new(proof, device, choice);
    match account {
        ProviderAccount::Existing => session.log_in(&login(AccountChoice::Existing)),
        ProviderAccount::Create => session.log_in(&login(AccountChoice::Create)),
        ProviderAccount::Current => session.reauthenticate(&login(AccountChoice::Existing)),
        ProviderAccount::LinkGuest => {
            let token = session.client().token().to_vec();
            session.reauthenticate(&login(AccountChoice::LinkGuest { token }))
        }
    }
}

/// Stores an update about logins. Returns whether it was one.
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

fn login_change(change: SecurityChange) -> Result<LoginChange, Failure> {
    Ok(match change {
        SecurityChange::Enrol { seed, code } => {
            LoginChange::Enrol { setup: FactorSetup::new(parse_seed(&seed)?), code }
        }
        SecurityChange::RemoveFactor => LoginChange::RemoveFactor,
        SecurityChange::LinkProvider(proof) => LoginChange::LinkProvider { proof },
    })
}

fn parse_seed(seed: &Secret) -> Result<[u8; 32], Failure> {
    hex::decode(seed.reveal()).and_then(|bytes| bytes.try_into().ok()).ok_or_else(|| {
        Failure::Refused(Code::Invalid, "a seed must be 64 hexadecimal digits".into())
    })
}
