//! The request that publishes a page or an urgent message to ntfy (<https://docs.ntfy.sh/publish/#publish-as-json>).

use chatty_core::chat::features::account::ntfy::Ntfy;
use chatty_core::types::message_link;
use chatty_core::types::push::{Endpoint, Push};
use http_body_util::Full;
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use serde_json::{Value, json};

use super::http::PushRequest;
use crate::texts::Texts;

/// Only this one can ring until it is dismissed.
const HIGHEST_PRIORITY: u8 = 5;

fn body(push: &Push, ntfy: &Ntfy, topic: &str, allows_text: bool) -> Value {
    let texts = Texts::of(&ntfy.language);
    let mut title = "chatty".to_owned();
    let message = if push.is_test {
        texts.get("ntfy-test-page", &[])
    } else if allows_text && ntfy.shows_text {
        title = texts.translate(&push.author_label);
        title.extend(push.room.iter().map(|room| format!(" · {room}")));
        texts.translate(&push.summary)
    } else {
        texts.get("ntfy-hidden-page", &[])
    };

    let mut body = json!({
        "topic": topic, "title": title, "message": message, "priority": HIGHEST_PRIORITY, "tags": ["rotating_light"],
    });
    if !push.web_address.is_empty() {
        let link = message_link::url(&push.web_address, push.message);
        body["click"] = if push.is_test { push.web_address.clone() } else { link }.into();
    }
    body
}

pub(super) fn request(
    push: &Push,
    ntfy: &Ntfy,
    endpoint: &Endpoint,
    allows_text: bool,
) -> hyper::http::Result<PushRequest> {
    let body = body(push, ntfy, endpoint.path.trim_start_matches('/'), allows_text);
    let mut request = Request::post("/")
        .header(HOST, endpoint.authority.to_string())
        .header(CONTENT_TYPE, "application/json");
    if !ntfy.token.reveal().is_empty() {
        request = request.header(AUTHORIZATION, format!("Bearer {}", ntfy.token.reveal()));
    }
    request.body(Full::from(body.to_string()))
}
