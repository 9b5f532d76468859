//! Serves `GET /invitation.json`, which describes an invitation link. The web app shows that
//! description to a user who has opened the link, before they join.
//!
//! The link's secret is its last part. The request has it in the `Authorization` header and not in
//! the URL, because proxies write URLs to their logs.

use chatty_core::chat::features::invite::LinkPreview;
use chatty_core::types::secret::Secret;
use chatty_core::types::secret_link::SECRET_BYTES_MAX;
use chatty_runtime::inbox::InboxSender;
use hyper::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use hyper::{HeaderMap, StatusCode};

use super::assets::{HttpResponse, json, plain_text, set_header};

/// The JSON body of the response.
#[derive(serde::Serialize)]
struct PreviewBody {
    #[serde(flatten)]
    preview: LinkPreview,
    /// The full name of the user who created the invitation, if there is one to show.
    #[serde(skip_serializing_if = "Option::is_none")]
    creator_name: Option<String>,
}

/// Responds with the [`LinkPreview`] of the link whose secret is in the request.
pub(super) async fn preview(inbox: &InboxSender, headers: &HeaderMap) -> HttpResponse {
    let header = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    let secret = header.and_then(|header| header.strip_prefix("Bearer "));
    let Some(secret) = secret.filter(|secret| secret.len() <= SECRET_BYTES_MAX) else {
        let reason = "Send the last part of the link in the header `Authorization: Bearer SECRET`.";
        let mut response = plain_text(StatusCode::UNAUTHORIZED, reason);
        set_header(&mut response, WWW_AUTHENTICATE, "Bearer");
        return response;
    };

    let secret = Secret::new(secret);
    let lookup = inbox.request(move |replica, now| PreviewBody {
        preview: replica.preview_link(now, &secret),
        creator_name: replica.inviter_name(now, &secret),
    });
    match lookup.await {
        Some(body) => json(serde_json::to_vec(&body).unwrap_or_default()),
        None => plain_text(StatusCode::SERVICE_UNAVAILABLE, "This server is stopping."),
    }
}
