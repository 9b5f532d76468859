//! Encrypts a Web Push notification, so that only the user's browser can read it, and not the push
//! service that forwards it (RFC 8291).
//!
//! A subscription has the browser's public key (`p256dh`) and an authentication secret (`auth`).
//! For each notification, the server makes a new key pair, agrees on a secret with the browser's
//! key, and derives an AES key from both secrets. The result is in the `aes128gcm` format
//! (RFC 8188): a header followed by encrypted *records*, of which Web Push uses only one.

use chatty_core::types::push::Subscription;
use ring::aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use ring::agreement::{ECDH_P256, EphemeralPrivateKey, UnparsedPublicKey, agree_ephemeral};
use ring::error::Unspecified;
use ring::hkdf::{HKDF_SHA256, KeyType, Prk, Salt};
use ring::rand::{SystemRandom, generate};

/// The record size that the body's header declares.
const RECORD_BYTES: u32 = 4096;
/// The longest plaintext. With header, delimiter and tag, it fills the 4096 bytes that every push
/// service accepts (RFC 8291, section 4).
const PLAINTEXT_BYTES_MAX: usize = 3993;
/// Plaintexts are padded to a multiple of this, so that their size says little about the text.
const PADDING_BYTES: usize = 512;
/// The byte that separates the last record's data from its padding.
const LAST_RECORD_DELIMITER: u8 = 2;

/// Why a push could not be encrypted.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum EncryptError {
    #[error("the subscription's public key is invalid")]
    InvalidKey,
    #[error("the notification is longer than {PLAINTEXT_BYTES_MAX} bytes")]
    TooLong,
    #[error("encryption failed")]
    Crypto,
}

impl From<Unspecified> for EncryptError {
    fn from(_: Unspecified) -> Self {
        Self::Crypto
    }
}

/// Encrypts a notification for a subscription's browser, and returns the body of the request.
pub(super) fn encrypt(to: &Subscription, plaintext: Vec<u8>) -> Result<Vec<u8>, EncryptError> {
    if plaintext.len() > PLAINTEXT_BYTES_MAX {
        return Err(EncryptError::TooLong);
    }
    let mut record = pad(plaintext);

    // Make a key pair for this notification.
    let random = SystemRandom::new();
    let private_key = EphemeralPrivateKey::generate(&ECDH_P256, &random)?;
    let public_key = private_key.compute_public_key()?;

    // Agree on a secret with the browser's key, and combine it with the authentication secret. That
    // gives the input keying material (RFC 8291, section 3).
    let browser_key = UnparsedPublicKey::new(&ECDH_P256, &to.p256dh);
    let combine_with_auth = |shared: &[u8]| Salt::new(HKDF_SHA256, &to.auth).extract(shared);
    let combined_secret = agree_ephemeral(private_key, &browser_key, combine_with_auth)
        .map_err(|_| EncryptError::InvalidKey)?;
    let keying_material: [u8; 32] =
        expand(&combined_secret, &[b"WebPush: info\0", &to.p256dh, public_key.as_ref()])?;

    // Derive the record's key and nonce from that material and a random salt, and encrypt in place.
    let salt: [u8; 16] = generate(&random)?.expose();
    let record_secret = Salt::new(HKDF_SHA256, &salt).extract(&keying_material);
    let key_bytes: [u8; 16] = expand(&record_secret, &[b"Content-Encoding: aes128gcm\0"])?;
    let nonce =
        Nonce::assume_unique_for_key(expand(&record_secret, &[b"Content-Encoding: nonce\0"])?);
    let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key_bytes)?);
    key.seal_in_place_append_tag(nonce, Aad::empty(), &mut record)?;

    // The header has the salt, the record size, and a key ID after its length (RFC 8188, section
    // 2.1). In Web Push, the key ID is the sender's public key.
    let key_id = public_key.as_ref();
    Ok([&salt[..], &RECORD_BYTES.to_be_bytes(), &[key_id.len() as u8], key_id, &record].concat())
}

/// Appends the delimiter and the padding to a plaintext of at most [`PLAINTEXT_BYTES_MAX`] bytes.
fn pad(mut plaintext: Vec<u8>) -> Vec<u8> {
    plaintext.push(LAST_RECORD_DELIMITER);

    // The padding must not make it longer than the longest plaintext with its delimiter.
    let padded_bytes = plaintext.len().next_multiple_of(PADDING_BYTES).min(PLAINTEXT_BYTES_MAX + 1);
    plaintext.resize(padded_bytes, 0);
    plaintext
}

/// Derives `N` bytes with HKDF-Expand. The parts of `info` are concatenated.
fn expand<const N: usize>(secret: &Prk, info: &[&[u8]]) -> Result<[u8; N], Unspecified> {
    // `ring` takes the length of the output as a `KeyType`.
    struct Length(usize);

    impl KeyType for Length {
        fn len(&self) -> usize {
            self.0
        }
    }

    let mut output = [0; N];
    secret.expand(info, Length(N))?.fill(&mut output)?;
    Ok(output)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn body_is_padded_and_fits_every_push_service() {
        let key = EphemeralPrivateKey::generate(&ECDH_P256, &SystemRandom::new()).unwrap();
        let key = key.compute_public_key().unwrap().as_ref().to_vec();
        let to = Subscription::new(String::new(), key, vec![7; 16]);
        let body_size = |bytes| encrypt(&to, vec![b'a'; bytes]).map(|body| body.len());
        assert_eq!(body_size(200), body_size(300));
        assert_eq!(body_size(PLAINTEXT_BYTES_MAX), Ok(4096));
        assert_eq!(body_size(PLAINTEXT_BYTES_MAX + 1), Err(EncryptError::TooLong));
    }

    #[test]
    fn point_that_is_not_on_the_curve_is_refused() {
        let to = Subscription::new(String::new(), vec![4; 65], vec![7; 16]);
        assert_eq!(encrypt(&to, Vec::new()), Err(EncryptError::InvalidKey));
    }
}
