//! `/delete-account`.

use chatty_core::chat::features::account::delete::DeleteAccount;

use super::*;

#[test]
fn account_is_deleted_only_after_a_confirmation_that_says_what_happens() {
    let own = begun().view.client().account().unwrap();
    for (command, warning, account, messages) in [
        ("/delete-account", "your account but keeps its messages", own, false),
        ("/delete-account --messages", "your account and all its messages", own, true),
        ("/delete-account @cook", "the account cook but keeps its messages", COOK, false),
        ("/delete-account --messages cook", "the account cook and all its messages", COOK, true),
    ] {
        let mut face = begun();
        face.types(command);
        assert!(answer(&face).contains(warning), "{}", answer(&face));
        assert_eq!(face.asked::<DeleteAccount>(), []);
        face.act(Action::Submit);
        assert_eq!(face.asked::<DeleteAccount>(), [DeleteAccount::new(account, messages)]);
    }
}

#[test]
fn mistyped_arguments_delete_nothing() {
    for command in ["/delete-account --message", "/delete-account cook messages"] {
        let mut face = begun();
        face.confirms(command);
        assert_eq!(answer(&face), "Use /delete-account [NICK] [--messages].");
        assert_eq!(face.asked::<DeleteAccount>(), []);
    }
}

#[test]
fn action_without_an_account_deletes_the_users_own() {
    let mut face = begun();
    let own = face.view.client().account().unwrap();
    for account in [Some(COOK), None] {
        face.act(Action::Account(AccountAction::DeleteAccount { account, messages: true }));
    }
    assert_eq!(face.asked::<DeleteAccount>(), [COOK, own].map(|it| DeleteAccount::new(it, true)));
}
