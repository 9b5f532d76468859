//! Logins that take more than a password.

use chatty_protocol::features::account::login::{LoginStatus, LoginWithCode};
use chatty_protocol::features::account::provider::ProviderLogin;

use super::*;
use crate::model::{AccountAction, LoginRefusal, ProviderAccount, RequestStatus, SecurityAction};

const DAY_MS: u64 = 86_400_000;

impl TestFrontEnd {
    fn act_on_security(&mut self, action: SecurityAction) {
        self.act(Action::Account(AccountAction::Security(action)));
    }

    /// The fake server wants a second factor of everyone, and its provider always logs in the cook.
    pub(super) fn answer_login(request: RequestId, number: u16) -> Option<Vec<Item>> {
        match number {
            LoginWithCode::NUMBER => Some(refused_for(request, ErrorReason::SecondFactorRequired)),
            ProviderLogin::NUMBER => {
                Some(vec![LoggedIn { account: COOK, token: vec![2] }.to_item()])
            }
            _ => None,
        }
    }
}

fn connected() -> TestFrontEnd {
    TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![])
}

#[test]
fn refused_login_names_the_next_step_with_and_without_an_account() {
    for mut front_end in
        [connected(), TestFrontEnd::before_any_server(ServerAge::Now, vec![], vec![])]
    {
        let password = Secret::new("hardtack");
        let code = Secret::new("123456");
        front_end.act_on_security(SecurityAction::LogIn {
            name: "cook".into(),
            password,
            code,
            change: None,
        });
        front_end.pass(0);
        assert_eq!(front_end.view.account().security.refusal, Some(LoginRefusal::FactorRequired));
    }
}

#[test]
fn renewal_as_someone_else_keeps_the_account_and_its_outbox() {
    let mut front_end = connected();
    front_end.types("anchor is out");
    let proof = Secret::new("proof");
    let account = ProviderAccount::Current;
    front_end.act_on_security(SecurityAction::ProviderLogIn { proof, account });
    front_end.pass(0);
    let status = &front_end.view.account().status;
    assert!(
        matches!(status, RequestStatus::Failed(reason) if reason.contains("another account")),
        "{status:?}"
    );
    assert_eq!(front_end.view.saying().count(), 1);
}

#[test]
fn renewal_is_due_after_half_of_the_time_and_urgent_after_three_quarters() {
    let mut front_end = connected();
    let urgency = [5, 3, 1].map(|days_left| {
        let mut status = LoginStatus::default();
        status.provider = Some("Acme".into());
        status.renew_by_ms = Some(MS + days_left * DAY_MS);
        status.confirmation_ms = 8 * DAY_MS;
        front_end.item(status.to_item());
        front_end.view.snapshot(&Viewport::default()).renewal.map(|renewal| renewal.is_urgent)
    });
    assert_eq!(urgency, [None, Some(false), Some(true)]);
}

#[test]
fn factor_needs_a_whole_seed_and_can_be_forgotten() {
    let mut front_end = connected();
    for (digits, is_valid) in [(62, false), (64, true)] {
        let seed = Secret::new("a".repeat(digits));
        front_end.act_on_security(SecurityAction::PrepareFactor { seed, name: "bosun".into() });
        assert_eq!(front_end.view.account().security.new_factor.is_some(), is_valid);
    }
    front_end.act_on_security(SecurityAction::ForgetSecrets);
    assert_eq!(front_end.view.account().security.new_factor, None);
}
