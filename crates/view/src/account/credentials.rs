//! Creates, lists and revokes *credentials* for the account screens. A credential is either a
//! room's webhook, which is a secret URL for posting there, or one of the user's API tokens.
//!
//! Both kinds share these functions. A `room` of `Some` means that room's webhooks, and `None`
//! means the user's API tokens. The server sends a credential's secret only once, on creation. The
//! front end shows it from the state's `new_credential`.

use chatty_protocol::features::account::api_tokens::{
    ApiToken, ApiTokenList, CreateApiToken, CreatedApiToken, ListApiTokens, RevokeApiToken,
};
use chatty_protocol::features::room::paging::CreatePagingWebhook;
use chatty_protocol::features::room::webhooks::{
    CreateWebhook, CreatedWebhook, ListWebhooks, RevokeWebhook, WebhookInfo, WebhookList,
};
use chatty_protocol::features::{FeatureUpdate as _, Query as _};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::RawUpdate;

use crate::account::Account;
use crate::model::{AccountState, CredentialList, CredentialSummary, NewCredential, RequestStatus};
use crate::requests::RequestPurpose;
use crate::requests::account::Refresh;
use crate::session::{NO_CONVERSATION, Session};
use crate::tr;
use crate::translation::translate_reason;

impl Account {
    /// Creates a webhook for `room`, or an API token if `room` is `None`.
    pub(super) fn create_credential(
        &mut self,
        room: Option<RoomId>,
        name: String,
        session: &mut Session,
    ) {
        let to_reload = Refresh::Credentials(room);
        match room {
            Some(room) => self.send_request(&CreateWebhook::new(room, name), to_reload, session),
            None => self.send_request(&CreateApiToken::new(name), to_reload, session),
        }
    }

    /// Creates a webhook that pages (urgently alerts) the user group whose name is `group`.
    pub(super) fn create_paging_webhook(
        &mut self,
        room: RoomId,
        name: String,
        group: String,
        session: &mut Session,
    ) {
        let request = CreatePagingWebhook::new(CreateWebhook::new(room, name), group);
        self.send_request(&request, Refresh::Credentials(Some(room)), session);
    }

    /// Revokes a webhook of `room`, or an API token if `room` is `None`.
    pub(super) fn revoke_credential(
        &mut self,
        room: Option<RoomId>,
        id: String,
        session: &mut Session,
    ) {
        // Stop showing the secret, if it is that of the credential being revoked.
        self.state.new_credential.take_if(|created| created.id == id);

        let to_reload = Refresh::Credentials(room);
        // A webhook's ID is sent as text, but a token's ID has to be parsed.
        match (room, id.parse()) {
            (Some(room), _) => self.send_request(&RevokeWebhook::new(room, id), to_reload, session),
            (None, Ok(token_id)) => {
                self.send_request(&RevokeApiToken::new(token_id), to_reload, session)
            }
            (None, Err(_)) => {
                self.state.status = RequestStatus::Failed(tr!(
                    "view-token-id-invalid",
                    "That is not a token's ID."
                ));
            }
        }
    }
}

/// Requests the list of the webhooks of `room`, or of the user's API tokens if `room` is `None`.
pub(super) fn load(room: Option<RoomId>, purpose: RequestPurpose, session: &mut Session) {
    match room {
        Some(room) => session.request_feature(NO_CONVERSATION, purpose, &ListWebhooks::new(room)),
        None => session.request_feature(NO_CONVERSATION, purpose, &ListApiTokens::default()),
    }
}

/// Stores an update that lists credentials or describes a new one. Returns `false` for any other
/// update.
pub(super) fn store(state: &mut AccountState, update: &RawUpdate, session: &Session) -> bool {
    if let Some(WebhookList { room, webhooks, .. }) = ListWebhooks::response_in(update) {
        let items = webhooks.into_iter().map(summarize_webhook).collect();
        state.credentials = Some(CredentialList { room: Some(room), items });
    } else if let Some(ApiTokenList { tokens, .. }) = ListApiTokens::response_in(update) {
        let items = tokens.into_iter().map(summarize_token).collect();
        state.credentials = Some(CredentialList { room: None, items });
    } else if let Some(CreatedWebhook { room, info, urls, warning, .. }) =
        CreatedWebhook::read(update)
    {
        // The server warns if each of the URLs depends on a single server.
        let warning = warning.map(|warning| translate_reason(session.client(), &warning, None));
        state.new_credential =
            Some(NewCredential { room: Some(room), id: info.id, secrets: urls, warning });
    } else if let Some(CreatedApiToken { info, secret, .. }) = CreatedApiToken::read(update) {
        let id = info.id.to_string();
        let secrets = vec![secret];
        state.new_credential = Some(NewCredential { room: None, id, secrets, warning: None });
    } else {
        return false;
    }
    true
}

fn summarize_webhook(info: WebhookInfo) -> CredentialSummary {
    let WebhookInfo { id, name, creator, created_ms, is_paused, .. } = info;
    CredentialSummary { id, name, creator: Some(creator), created_ms, is_paused }
}

fn summarize_token(ApiToken { id, name, created_ms, .. }: ApiToken) -> CredentialSummary {
    CredentialSummary { id: id.to_string(), name, creator: None, created_ms, is_paused: false }
}
