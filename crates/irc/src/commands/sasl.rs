//! SASL authentication, with the mechanisms PLAIN (RFC 4616) and EXTERNAL (RFC 4422).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chatty_protocol::session::ErrorReason;

use super::accounts::Credentials;
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::{Line, Message};
use crate::names;
use crate::numeric::*;

/// The length of every chunk of a response but the last.
const CHUNK_BYTES: usize = 400;
/// The maximum length of an encoded response. It has room for two names and the longest password.
const RESPONSE_BYTES_MAX: usize = 8 * CHUNK_BYTES;

/// An exchange in progress.
#[derive(Debug, Default)]
pub(super) struct SaslExchange {
    /// Whether the client logs in with its certificate.
    is_external: bool,
    /// The encoded response so far.
    response: String,
}

fn failure(reason: impl Into<String>) -> Error {
    Error::numeric(ERR_SASLFAIL, &[], reason)
}

impl<H: Host> Connection<H> {
    pub(super) async fn authenticate(&mut self, line: &Line) -> Outcome {
        let chunk = line.param(0);
        if self.client.login.is_some() {
            return Err(Error::numeric(ERR_SASLALREADY, &[], "You are already logged in"));
        }
        // `*` aborts. The client gets a reply even if no exchange has begun.
        if chunk == "*" {
            self.registration.sasl.get_or_insert_default();
            self.abort_sasl();
            return Ok(());
        }

        let Some(mut exchange) = self.registration.sasl.take() else {
            return self.begin_sasl(chunk);
        };
        if chunk.len() > CHUNK_BYTES {
            return Err(Error::numeric(ERR_SASLTOOLONG, &[], "The SASL message is too long"));
        }

        // `+` stands for an empty chunk.
        if chunk != "+" {
            exchange.response.push_str(chunk);
        }
        if exchange.response.len() > RESPONSE_BYTES_MAX {
            return Err(failure("The SASL response is too long"));
        }
        // A full chunk means that another follows.
        if chunk.len() == CHUNK_BYTES {
            self.registration.sasl = Some(exchange);
            return Ok(());
        }

        let credentials = self.check_response(&exchange).await?;
        self.adopt(credentials, true).await
    }

    async fn check_response(&mut self, exchange: &SaslExchange) -> Outcome<Credentials> {
        let invalid = || failure("Invalid SASL response");
        let bytes = STANDARD.decode(&exchange.response).map_err(|_| invalid())?;
        let text = String::from_utf8(bytes).map_err(|_| invalid())?;
        if exchange.is_external {
            let account = if text.is_empty() { names::nick(&self.client.name) } else { text };
            let reason = "That account has not added your certificate. Log in with the password, and use NickServ's CERT ADD.";
            return self.log_in_with_certificate(&account).await.ok_or_else(|| failure(reason));
        }

        let (account, password) = split_plain(&text).ok_or_else(invalid)?;
        self.log_in(account, password).await.map_err(|rejection| match rejection.why {
            // After a failure the client would give up or go on as a guest, instead of trying
            // another server.
            ErrorReason::NotReady => Error::Closing(rejection.reason),
            _ => failure(rejection.reason),
        })
    }

    fn begin_sasl(&mut self, mechanism: &str) -> Outcome {
        let is_external = mechanism.eq_ignore_ascii_case("EXTERNAL");
        if !is_external && !mechanism.eq_ignore_ascii_case("PLAIN") {
            self.client.reply(
                RPL_SASLMECHS,
                &[Cap::Sasl.value()],
                "are the available SASL mechanisms",
            );
            return Err(failure("That SASL mechanism is not available"));
        }

        self.registration.sasl = Some(SaslExchange { is_external, response: String::new() });
        self.client.out.reply(&Message::new("", "AUTHENTICATE").param("+"));
        Ok(())
    }

    /// Ends an incomplete exchange.
    pub(super) fn abort_sasl(&mut self) {
        if self.registration.sasl.take().is_some() {
            self.client.reply(ERR_SASLABORTED, &[], "SASL authentication aborted");
        }
    }
}

/// Returns the account and the password of a PLAIN response. Its first field names the user to act
/// as, which must be empty or the same account, because nobody can act for another user.
fn split_plain(text: &str) -> Option<(&str, &str)> {
    let fields: Vec<_> = text.split('\0').collect();
    let [acting, account, password] = fields[..] else { return None };

    let acts_as_self = acting.is_empty() || names::same(acting, account);
    if !acts_as_self || account.is_empty() || password.is_empty() {
        return None;
    }
    Some((account, password))
}
