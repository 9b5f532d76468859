//! File tickets: signed permissions to transfer one message's file, valid on every server.
//!
//! A ticket only says who is asking. Servers check the user's access again on every request, so it
//! is safe in a URL for as long as the user could read the file anyway.

use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::id::AccountId;
use crate::types::strings::hex;
use crate::types::token::{LoginClaims, TokenKey};

/// Tickets expire at the end of the next period, so a file's URL stays the same for browser caches.
const PERIOD_MS: u64 = 12 * 3600 * 1000;
/// The maximum length of a sealed ticket.
pub const TICKET_BYTES_MAX: usize = 512;
const PURPOSE: &str = "chatty file ticket";

/// Who holds a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Bearer {
    /// A user, with the login of the session that asked for it.
    User(AccountId, Option<LoginClaims>),
    /// A server of the cluster.
    Server,
}

/// The contents of a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileTicket {
    /// Who holds it.
    pub bearer: Bearer,
    /// The message whose file it is for.
    pub message: Identity,
    /// When it expires, in Unix milliseconds.
    pub expires_ms: u64,
}

impl FileTicket {
    /// A ticket that is valid for 12 to 24 hours.
    pub const fn new(bearer: Bearer, message: Identity, now_ms: u64) -> Self {
        Self { bearer, message, expires_ms: (now_ms / PERIOD_MS + 2).saturating_mul(PERIOD_MS) }
    }

    /// Signs it. The result consists of hexadecimal digits.
    pub fn seal(&self, key: &TokenKey) -> String {
        let mut bytes = crate::types::to_bytes(self);
        bytes.extend(key.sign(PURPOSE, &bytes).to_be_bytes());
        hex::encode(&bytes)
    }

    /// Verifies the signature. Returns `None` if this cluster did not issue the ticket.
    pub fn open(sealed: &str, key: &TokenKey) -> Option<Self> {
        let bytes = hex::decode(Some(sealed).filter(|sealed| sealed.len() <= TICKET_BYTES_MAX)?)?;
        let (body, mac) = bytes.split_last_chunk::<16>()?;
        // Hashes are compared in constant time.
        let is_signed = blake3::hash(mac) == blake3::hash(&key.sign(PURPOSE, body).to_be_bytes());
        is_signed.then(|| postcard::from_bytes(body).ok()).flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::{DeviceId, Mid, RoomId};
    use crate::types::time::Hlc;

    #[test]
    fn ticket_opens_only_unchanged_and_with_its_key() {
        let key = TokenKey::new([1; 32]);
        let account = AccountId::new(!0);
        let mid = Mid::new(!0);
        let login =
            LoginClaims { password: mid, set_at: Hlc::at_ms(1 << 41), device: DeviceId::new(!0) };
        let message = Identity { room: RoomId::new(!0), account, mid };
        let ticket = FileTicket::new(Bearer::User(account, Some(login)), message, 1 << 41);
        let sealed = ticket.seal(&key);
        assert_eq!(FileTicket::open(&sealed, &key), Some(ticket));
        assert_eq!(FileTicket::open(&sealed, &TokenKey::new([2; 32])), None);
        for at in 0..sealed.len() {
            let digit = if &sealed[at..=at] == "0" { "1" } else { "0" };
            let changed = [&sealed[..at], digit, &sealed[at + 1..]].concat();
            assert_eq!(FileTicket::open(&changed, &key), None);
            assert_eq!(FileTicket::open(&sealed[..at], &key), None);
        }
    }
}
