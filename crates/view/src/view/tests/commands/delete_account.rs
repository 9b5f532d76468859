//! `/delete-account`.

use chatty_protocol::features::account::delete::DeleteAccount;

use super::*;

#[test]
fn account_is_deleted_only_after_a_confirmation_that_says_what_happens() {
    let own = connected().view.client().account().unwrap();
    for (command, warning, account, messages) in [
        ("/delete-account", "your account but keeps its messages", own, false),
        ("/delete-account --messages", "your account and all its messages", own, true),
        ("/delete-account @cook", "the account cook but keeps its messages", COOK, false),
        ("/delete-account --messages cook", "the account cook and all its messages", COOK, true),
    ] {
        let mut front_end = connected();
        front_end.types(command);
        assert!(answer(&front_end).contains(warning), "{}", answer(&front_end));
        assert_eq!(front_end.requested::<DeleteAccount>(), []);
        front_end.act(Action::Submit);
        assert_eq!(front_end.requested::<DeleteAccount>(), [DeleteAccount::new(account, messages)]);
    }
}

#[test]
fn mistyped_arguments_delete_nothing() {
    for command in ["/delete-account --message", "/delete-account cook messages"] {
        let mut front_end = connected();
        front_end.confirms(command);
        assert_eq!(answer(&front_end), "Use /delete-account [NICK] [--messages].");
        assert_eq!(front_end.requested::<DeleteAccount>(), []);
    }
}

#[test]
fn action_without_an_account_deletes_the_users_own() {
    let mut front_end = connected();
    let own = front_end.view.client().account().unwrap();
    for account in [Some(COOK), None] {
        front_end.act(Action::Account(AccountAction::DeleteAccount { account, messages: true }));
    }
    assert_eq!(
        front_end.requested::<DeleteAccount>(),
        [COOK, own].map(|it| DeleteAccount::new(it, true))
    );
}
