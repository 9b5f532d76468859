//! The WebSocket opening handshake (RFC 6455, section 4.2).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::body::Incoming;
use hyper::header::{
    CONNECTION, HeaderName, HeaderValue, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_KEY,
    SEC_WEBSOCKET_PROTOCOL, SEC_WEBSOCKET_VERSION, UPGRADE,
};
use hyper::{HeaderMap, Request, StatusCode};
use hyper_util::rt::TokioIo;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

use super::assets::{HttpResponse, empty, plain_text, set_header};
use super::{Caller, Exposure, WebGateway, origin, websocket};
use crate::gateway::irc::{IrcGateway, Peer, Subprotocol, Transport};

/// The subprotocol: the client protocol, major version 1.
const PROTOCOL: &str = "chatty-c.1";
/// The GUID that the RFC specifies for computing `Sec-WebSocket-Accept`.
const MAGIC: &[u8] = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

/// Accepts a WebSocket and starts serving it.
///
/// # Errors
/// If the request is not a valid upgrade.
pub(super) fn upgrade(
    gateway: &WebGateway,
    request: &mut Request<Incoming>,
    caller: Caller,
) -> Result<HttpResponse, HttpResponse> {
    let accepted = accept(request.headers(), Some(PROTOCOL))
        .map_err(|error| plain_text(StatusCode::BAD_REQUEST, error))?;
    let from =
        origin::client_address(caller.from, request.headers(), &gateway.0.web.trusted_proxies);
    let arrived_at = crate::calls::arrival(caller.local.ip(), from);

    let runtime = &gateway.0.runtime;
    let gateway = gateway.clone();
    let upgraded = hyper::upgrade::on(request);
    runtime.spawn(async move {
        // The client may have disconnected meanwhile.
        let Ok(upgraded) = upgraded.await else { return };
        let stream = TokioIo::new(upgraded);
        let sessions = &gateway.0.sessions;
        match sessions.acquire(from) {
            Ok(_permit) => {
                websocket::serve(stream, sessions, gateway.session_options(from), arrived_at).await
            }
            Err(full) => websocket::refuse(stream, &full).await,
        }
    });
    Ok(switch_protocols(accepted, Some(PROTOCOL)))
}

/// Accepts a WebSocket for IRC and starts serving it. A client that asks for no subprotocol gets text.
///
/// # Errors
/// If the request is not a valid upgrade.
pub(super) fn upgrade_to_irc(
    gateway: &WebGateway,
    irc: IrcGateway,
    request: &mut Request<Incoming>,
    caller: Caller,
) -> Result<HttpResponse, HttpResponse> {
    let headers = request.headers();
    let accepted =
        accept(headers, None).map_err(|error| plain_text(StatusCode::BAD_REQUEST, error))?;
    let subprotocol = irc_subprotocol(headers);
    let address = origin::client_address(caller.from, headers, &gateway.0.web.trusted_proxies);
    let peer = Peer {
        address,
        is_proxy: gateway.client_address(address).is_none(),
        uses_tls: caller.exposure == Exposure::Encrypted,
        certificate: None,
    };

    let upgraded = hyper::upgrade::on(request);
    gateway.0.runtime.spawn(async move {
        // The client may have disconnected meanwhile.
        let Ok(upgraded) = upgraded.await else { return };
        let subprotocol = subprotocol.unwrap_or(Subprotocol::Text);
        let transport = Transport::websocket(TokioIo::new(upgraded), subprotocol).await;
        irc.serve_websocket(transport, peer).await;
    });
    Ok(switch_protocols(accepted, subprotocol.map(Subprotocol::name)))
}

/// The response that accepts a WebSocket without a subprotocol.
pub(super) fn accept_plain(headers: &HeaderMap) -> Result<HttpResponse, &'static str> {
    Ok(switch_protocols(accept(headers, None)?, None))
}

/// The first IRC subprotocol that the client offers.
pub(super) fn irc_subprotocol(headers: &HeaderMap) -> Option<Subprotocol> {
    list(headers, SEC_WEBSOCKET_PROTOCOL).find_map(|offered| {
        Subprotocol::ALL.into_iter().find(|protocol| protocol.name() == offered)
    })
}

fn switch_protocols(accepted: HeaderValue, subprotocol: Option<&'static str>) -> HttpResponse {
    let mut answer = empty(StatusCode::SWITCHING_PROTOCOLS);
    set_header(&mut answer, CONNECTION, "upgrade");
    set_header(&mut answer, UPGRADE, "websocket");
    if let Some(subprotocol) = subprotocol {
        set_header(&mut answer, SEC_WEBSOCKET_PROTOCOL, subprotocol);
    }
    answer.headers_mut().insert(SEC_WEBSOCKET_ACCEPT, accepted);
    answer
}

/// The elements of a comma-separated header.
fn list(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let values = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(str::trim)
}

/// Validates the request, which must offer the `required` subprotocol, and computes
/// `Sec-WebSocket-Accept`.
fn accept(headers: &HeaderMap, required: Option<&str>) -> Result<HeaderValue, &'static str> {
    let has =
        |name, wanted: &str| list(headers, name).any(|value| value.eq_ignore_ascii_case(wanted));
    if !(has(CONNECTION, "upgrade") && has(UPGRADE, "websocket")) {
        return Err("this endpoint requires a WebSocket upgrade");
    }
    if !has(SEC_WEBSOCKET_VERSION, "13") {
        return Err("this server requires WebSocket version 13");
    }
    if required.is_some_and(|required| !has(SEC_WEBSOCKET_PROTOCOL, required)) {
        return Err("this server requires the subprotocol chatty-c.1");
    }

    let key = headers.get(SEC_WEBSOCKET_KEY).ok_or("the header Sec-WebSocket-Key is missing")?;
    let proof = digest(&SHA1_FOR_LEGACY_USE_ONLY, &[key.as_bytes(), MAGIC].concat());
    HeaderValue::try_from(STANDARD.encode(proof)).map_err(|_| "this server cannot answer")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn handshake_matches_the_rfc_example() {
        let mut headers = HeaderMap::new();
        for (name, value) in [
            (CONNECTION, "keep-alive, Upgrade"),
            (UPGRADE, "websocket"),
            (SEC_WEBSOCKET_VERSION, "13"),
            (SEC_WEBSOCKET_PROTOCOL, "other, chatty-c.1"),
            (SEC_WEBSOCKET_KEY, "dGhlIHNhbXBsZSBub25jZQ=="),
        ] {
            assert!(accept(&headers, Some(PROTOCOL)).is_err());
            headers.insert(name, HeaderValue::from_static(value));
        }
        assert_eq!(accept(&headers, Some(PROTOCOL)).unwrap(), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
    }
}
