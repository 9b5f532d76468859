//! Webhooks, API tokens and imported identities.

use chatty_core::chat::features::account::api_tokens::{
    ApiToken, ApiTokenList, CreateApiToken, CreatedApiToken, ListApiTokens, RevokeApiToken,
};
use chatty_core::chat::features::admin::census::LIST_ENTRIES_MAX;
use chatty_core::chat::features::admin::identities::{
    AssignIdentity, IdentityList, ImportedIdentity, ListIdentities,
};
use chatty_core::chat::features::room::webhooks::{CreatedWebhook, ListWebhooks};
use chatty_core::types::secret::Secret;

use super::*;
use crate::model::{AccountAction, RequestStatus};

fn front_end() -> TestFrontEnd {
    TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![])
}

#[test]
fn token_is_created_listed_and_forgotten_when_revoked() {
    let mut face = front_end();
    face.act(Action::Account(AccountAction::CreateCredential(None, "bot".into())));
    assert_eq!(face.asked::<CreateApiToken>(), [CreateApiToken::new("bot".into())]);
    assert_eq!(face.asked::<ListApiTokens>().len(), 1);
    let token = ApiToken::new("2a".parse().unwrap(), "bot".into(), MS);
    face.item(Item::Fact(CreatedApiToken::new(token.clone(), Secret::new("horse")).to_fact()));
    face.item(Item::Fact(ApiTokenList::new(vec![token.clone()]).to_fact()));
    let state = face.view.account().clone();
    assert!(!format!("{state:?}").contains("horse"));
    assert_eq!(state.new_credential.unwrap().secrets, [Secret::new("horse")]);

    let id = state.credentials.unwrap().items.remove(0).id;
    face.act(Action::Account(AccountAction::RevokeCredential(None, id)));
    assert_eq!(face.asked::<RevokeApiToken>(), [RevokeApiToken::new(token.id)]);
    assert_eq!(face.view.account().new_credential, None);
    face.act(Action::Account(AccountAction::RevokeCredential(None, "no".into())));
    assert!(matches!(face.view.account().status, RequestStatus::Failed(_)));
}

#[test]
fn loading_a_list_forgets_the_last_secret() {
    let (mut face, room) = (front_end(), RoomId::public("deck"));
    face.item(Item::Fact(CreatedWebhook::default().to_fact()));
    assert!(face.view.account().new_credential.is_some());
    face.act(Action::Account(AccountAction::LoadCredentials(Some(room))));
    assert_eq!(face.asked::<ListWebhooks>(), [ListWebhooks::new(room)]);
    assert_eq!(face.view.account().new_credential, None);
}

#[test]
fn identities_are_paged_and_updated_in_place() {
    let chunk = |ids: std::ops::RangeInclusive<u128>, holder: Option<&str>| {
        let mut list = IdentityList::default();
        for id in ids {
            let mut identity = ImportedIdentity::default();
            (identity.id, identity.holder) =
                (AccountId::new(id), holder.map(|nick| (COOK, nick.into())));
            list.identities.push(identity);
        }
        Item::Fact(list.to_fact())
    };
    let (mut face, page) = (front_end(), LIST_ENTRIES_MAX as u128);
    face.act(Action::Account(AccountAction::LoadIdentities));
    for ids in [1..=10, 11..=page, page + 1..=page + 2] {
        face.item(chunk(ids, None));
    }
    let pages = [0, page].map(|after| ListIdentities::new(AccountId::new(after)));
    assert_eq!(face.asked::<ListIdentities>(), pages);

    face.act(Action::Account(AccountAction::AssignIdentity(AccountId::new(1), Some(COOK))));
    assert_eq!(
        face.asked::<AssignIdentity>(),
        [AssignIdentity::new(AccountId::new(1), Some(COOK))]
    );
    assert_eq!(face.asked::<ListIdentities>().len(), 3);
    face.item(chunk(1..=1, Some("cook")));
    let all = &face.view.account().identities;
    assert_eq!((all.len(), all[0].holder.as_deref()), (LIST_ENTRIES_MAX + 2, Some("cook")));
}
