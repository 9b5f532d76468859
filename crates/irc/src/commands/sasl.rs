//! SASL authentication, with the PLAIN mechanism of RFC 4616.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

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

fn failure(reason: impl Into<String>) -> Error {
    Error::numeric(ERR_SASLFAIL, &[], reason)
}

impl<H: Host> Connection<H> {
    pub(super) async fn authenticate(&mut self, line: &Line) -> Outcome {
        let chunk = line.param(0);
        if self.client.login.is_some() {
            return Err(Error::numeric(ERR_SASLALREADY, &[], "You are already logged in"));
        }
        if chunk == "*" {
            self.registration.sasl.get_or_insert_default();
            self.abort_sasl();
            return Ok(());
        }
        let Some(mut response) = self.registration.sasl.take() else {
            return self.begin_sasl(chunk);
        };
        if chunk.len() > CHUNK_BYTES {
            return Err(Error::numeric(ERR_SASLTOOLONG, &[], "The SASL message is too long"));
        }
        if chunk != "+" {
            response.push_str(chunk);
        }
        if response.len() > RESPONSE_BYTES_MAX {
            return Err(failure("The SASL response is too long"));
        }
        if chunk.len() == CHUNK_BYTES {
            self.registration.sasl = Some(response);
            return Ok(());
        }
        let (account, password) =
            decode_plain(&response).ok_or_else(|| failure("Invalid SASL response"))?;
        let credentials =
            self.log_in(&account, &password).await.map_err(|it| failure(it.reason))?;
        self.adopt(credentials).await?;
        self.client.reply(RPL_SASLSUCCESS, &[], "SASL authentication successful");
        Ok(())
    }

    fn begin_sasl(&mut self, mechanism: &str) -> Outcome {
        if !mechanism.eq_ignore_ascii_case("PLAIN") {
            self.client.reply(
                RPL_SASLMECHS,
                &[Cap::Sasl.value()],
                "are the available SASL mechanisms",
            );
            return Err(failure("That SASL mechanism is not available"));
        }
        self.registration.sasl = Some(String::new());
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

/// Returns the account and the password. Nobody can act for another user.
fn decode_plain(response: &str) -> Option<(String, String)> {
    let text = String::from_utf8(STANDARD.decode(response).ok()?).ok()?;
    let [acting, account, password] = text.split('\0').collect::<Vec<_>>()[..] else { return None };
    let is_valid = (acting.is_empty() || names::same(acting, account)) && !account.is_empty();
    (is_valid && !password.is_empty()).then(|| (account.to_owned(), password.to_owned()))
}
