//! The ways in which bob logs in.

use super::*;
use crate::chat::features::account::login::{LoggedIn, Login, LoginChange, LoginWithCode};
use crate::chat::features::account::provider::{
    AccountChoice, ProviderIdentity, ProviderLogin, UnlinkProvider,
};
use crate::chat::features::account::second_factor::FactorSetup;
use crate::chat::features::admin::audit::{AuditPage, ReadAuditLog};
use crate::node::setting_table::{SSO_ADMIN_GROUP, SSO_ISSUER};

const ISSUER: &str = "https://id.example";
const FACTOR: FactorSetup = FactorSetup::new([7; 32]);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Method {
    Password,
    SecondFactor,
    Provider,
}

impl Method {
    /// Whether to try this loss on a user who logs in like this.
    pub(super) fn is_subject_to(self, loss: &str) -> bool {
        match loss {
            "enrolment" | "linking" | "leave" | "leave last" | "ban" | "room deletion" => {
                self == Self::Password
            }
            "password change" => self != Self::Provider,
            "refusal by the provider" => self == Self::Provider,
            _ => true,
        }
    }
}

pub(super) fn identity() -> ProviderIdentity {
    ProviderIdentity::new(ISSUER, "bob")
}

fn with_password(device: &str, code: Secret, change: Option<LoginChange>) -> LoginWithCode {
    LoginWithCode::new(
        Login { name: "bob".into(), password: Secret::new(PASSWORD), device: device.into() },
        code,
        change,
    )
}

impl Club {
    pub(super) fn log_in_by(&mut self, request: &impl Feature) -> Option<(SessionId, LoggedIn)> {
        let session = self.world.session();
        Some((session, self.query(session, request)?))
    }

    fn log_in_at_provider(&mut self, identity: &ProviderIdentity) -> Option<(SessionId, LoggedIn)> {
        let proof = self.world.replica.provider_proof(self.world.now, identity);
        self.log_in_by(&ProviderLogin::new(proof, "phone".into(), AccountChoice::Existing))
    }

    pub(super) fn log_in_phone(&mut self) -> (SessionId, LoggedIn) {
        let code = match self.method {
            Method::Password => Secret::default(),
            Method::SecondFactor => Secret::new(self.recovery_codes.pop().unwrap()),
            Method::Provider => return self.log_in_at_provider(&identity()).unwrap(),
        };
        self.log_in_by(&with_password("phone", code, None)).unwrap()
    }

    /// Changes from a password to this method on the laptop, and logs the phone in again.
    pub(super) fn switch_to(&mut self, method: Method) -> bool {
        let now = self.world.now;
        let change = match method {
            Method::Password => return true,
            Method::SecondFactor => {
                LoginChange::Enrol { setup: FACTOR, code: FACTOR.code_at(now.wall_ms) }
            }
            Method::Provider => {
                self.world.replica.store_setting(now, SSO_ISSUER, Some(ISSUER)).unwrap();
                self.world.run_until_idle();
                LoginChange::LinkProvider {
                    proof: self.world.replica.provider_proof(now, &identity()),
                }
            }
        };
        let Some(laptop) =
            self.log_in_by(&with_password("laptop", Secret::default(), Some(change)))
        else {
            return false;
        };
        attach_logged_in(&mut self.world, &laptop);
        self.method = method;
        self.recovery_codes = FACTOR.recovery_codes();
        let phone = self.log_in_phone();
        attach_logged_in(&mut self.world, &phone);
        self.bob = laptop.0;
        self.phone = phone.0;
        true
    }

    /// The actions in the audit log, oldest first.
    fn audited(&mut self) -> String {
        let page: AuditPage = self.query(self.ann, &ReadAuditLog::default()).unwrap();
        page.entries.into_iter().rev().map(|entry| entry.action).collect::<Vec<_>>().join(" ")
    }
}

#[test]
fn credentials_are_audited_but_logins_are_not() {
    let mut it = Club::new();
    assert!(it.own(it.ann) && it.switch_to(Method::SecondFactor));
    credentials::TOKENS.iter().for_each(|(_, create, _)| drop(create(&mut it)));
    let code = Secret::new(it.recovery_codes.pop().unwrap());
    it.log_in_by(&with_password("laptop", code, Some(LoginChange::RemoveFactor))).unwrap();
    assert_eq!(
        it.audited(),
        "ownership-claimed second-factor-added device-approved app-password-created certificate-added token-created \
         second-factor-removed"
    );
}

#[test]
fn only_a_full_login_can_administer() {
    for (credential, create, _) in credentials::TOKENS {
        let mut it = Club::new();
        let token = create(&mut it);
        assert!(it.own(it.bob) && it.attach(&token));
        let appoint = SetAdministrator::new(it.message.account, true);
        let results = [it.call(it.user, &ReadAuditLog::default()), it.call(it.user, &appoint)];
        assert_eq!(
            results,
            [["a login", "an approved device"].contains(credential); 2],
            "{credential}"
        );
    }
}

#[test]
fn group_at_the_provider_grants_and_ends_administration() {
    let mut it = Club::new();
    assert!(it.own(it.ann) && it.switch_to(Method::Provider));
    it.world.replica.store_setting(it.world.now, SSO_ADMIN_GROUP, Some("ops")).unwrap();
    it.world.run_until_idle();
    for is_admin in [true, true, false] {
        it.log_in_at_provider(&ProviderIdentity { is_admin, ..identity() }).unwrap();
        assert_eq!(it.call(it.bob, &ReadAuditLog::default()), is_admin);
    }
    assert!(it.call(it.ann, &UnlinkProvider::new(it.message.account)));
    assert_eq!(
        it.audited(),
        "ownership-claimed setting-changed provider-linked setting-changed administrator-group-joined \
         administrator-group-left provider-unlinked"
    );
}
