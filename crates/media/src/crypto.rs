//! The cryptography for str0m, the WebRTC library behind each browser's connection.
//!
//! str0m declares traits for the algorithms that it needs. Its own implementations would add aws-lc
//! as a dependency, so this file implements the traits on other crates:
//!
//! - SRTP encrypts the media packets. It uses AES in counter mode from `aes`, or AES-GCM from
//!   `ring`.
//! - DTLS is the handshake that agrees on the keys for SRTP. It comes from `dimpl`.
//! - Hashes and HMAC come from `ring`.

use std::sync::Arc;
use std::time::Instant;

use aes::cipher::{BlockCipherEncrypt, KeyInit};
use aes::{Aes128, Aes256, Block};
use ring::aead::{AES_128_GCM, AES_256_GCM, Aad, Algorithm, LessSafeKey, Nonce, UnboundKey};
use ring::error::Unspecified;
use ring::{digest, hmac};
use str0m::crypto::dtls::{
    DtlsCert, DtlsImplError, DtlsInstance, DtlsOutput, DtlsProvider, DtlsVersion, ProtocolVersion,
};
use str0m::crypto::{
    AeadAes128GcmCipher, AeadAes256GcmCipher, Aes128CmSha1_80Cipher, CryptoError, CryptoProvider,
    Sha1HmacProvider, Sha1Provider, Sha256Provider, SrtpProvider, SupportedAeadAes128Gcm,
    SupportedAeadAes256Gcm, SupportedAes128CmSha1_80,
};

/// The size of an AES block, for keys of any length.
const BLOCK_BYTES: usize = 16;

/// The stateless type that implements all of str0m's provider traits.
#[derive(Debug)]
struct Provider;

/// Returns the algorithms in the form that str0m's configuration takes.
pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::new(CryptoProvider {
        srtp_provider: &Provider,
        sha1_hmac_provider: &Provider,
        sha1_provider: &Provider,
        sha256_provider: &Provider,
        dtls_provider: &Provider,
    })
}

fn crypto_error(error: impl ToString) -> CryptoError {
    CryptoError::Other(error.to_string())
}

/// Copies the first `N` bytes into an array. Returns zeros if there are fewer than `N`.
fn first_bytes<const N: usize>(bytes: impl AsRef<[u8]>) -> [u8; N] {
    bytes.as_ref().first_chunk().copied().unwrap_or([0; N])
}

impl Sha1HmacProvider for Provider {
    fn sha1_hmac(&self, key: &[u8], parts: &[&[u8]]) -> [u8; 20] {
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key);
        first_bytes(hmac::sign(&key, &parts.concat()))
    }
}

impl Sha1Provider for Provider {
    fn sha1(&self, data: &[u8]) -> [u8; 20] {
        first_bytes(digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, data))
    }
}

impl Sha256Provider for Provider {
    fn sha256(&self, data: &[u8]) -> [u8; 32] {
        first_bytes(digest::digest(&digest::SHA256, data))
    }
}

impl SrtpProvider for Provider {
    // These three methods return the factory for a cipher, which is `Provider` again.
    fn aes_128_cm_sha1_80(&self) -> &'static dyn SupportedAes128CmSha1_80 {
        &Self
    }

    fn aead_aes_128_gcm(&self) -> &'static dyn SupportedAeadAes128Gcm {
        &Self
    }

    fn aead_aes_256_gcm(&self) -> &'static dyn SupportedAeadAes256Gcm {
        &Self
    }

    /// Encrypts a single block with AES-128. SRTP derives its session keys this way.
    fn srtp_aes_128_ecb_round(&self, key: &[u8], input: &[u8], output: &mut [u8]) {
        let mut block = Block::from(first_bytes::<BLOCK_BYTES>(input));
        Aes128::new(&first_bytes::<16>(key).into()).encrypt_block(&mut block);
        output[..BLOCK_BYTES].copy_from_slice(&block);
    }

    /// Encrypts a single block with AES-256.
    fn srtp_aes_256_ecb_round(&self, key: &[u8], input: &[u8], output: &mut [u8]) {
        let mut block = Block::from(first_bytes::<BLOCK_BYTES>(input));
        Aes256::new(&first_bytes::<32>(key).into()).encrypt_block(&mut block);
        output[..BLOCK_BYTES].copy_from_slice(&block);
    }
}

/// AES in counter mode, the SRTP cipher that every browser must offer.
#[derive(Debug)]
struct AesCtr(Aes128);

impl SupportedAes128CmSha1_80 for Provider {
    fn create_cipher(
        &self,
        key: [u8; 16],
        _is_for_encryption: bool,
    ) -> Box<dyn Aes128CmSha1_80Cipher> {
        Box::new(AesCtr(Aes128::new(&key.into())))
    }
}

impl Aes128CmSha1_80Cipher for AesCtr {
    fn encrypt(
        &mut self,
        iv: &[u8; 16],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<(), CryptoError> {
        let first_counter = u128::from_be_bytes(*iv);
        let blocks = input.chunks(BLOCK_BYTES).zip(output.chunks_mut(BLOCK_BYTES));
        for (index, (input_block, output_block)) in blocks.enumerate() {
            // A block's keystream is its encrypted counter.
            let counter = first_counter.wrapping_add(index as u128);
            let mut keystream = Block::from(counter.to_be_bytes());
            self.0.encrypt_block(&mut keystream);

            let encrypted = input_block.iter().zip(keystream).map(|(byte, mask)| byte ^ mask);
            for (output_byte, byte) in output_block.iter_mut().zip(encrypted) {
                *output_byte = byte;
            }
        }
        Ok(())
    }

    fn decrypt(
        &mut self,
        iv: &[u8; 16],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<(), CryptoError> {
        // A second XOR with the same keystream restores the plaintext.
        self.encrypt(iv, input, output)
    }
}

/// AES-GCM with a key of either length. Holds `None` if `ring` has rejected the key. Creating a
/// cipher can't return an error in str0m, so each use of the cipher fails instead.
#[derive(Debug)]
struct Gcm(Option<LessSafeKey>);

impl Gcm {
    fn new(algorithm: &'static Algorithm, key: &[u8]) -> Box<Self> {
        Box::new(Self(UnboundKey::new(algorithm, key).ok().map(LessSafeKey::new)))
    }

    /// Encrypts or decrypts `input` into `output`, and returns the length of the result.
    ///
    /// `ring` works in place, so `transform` gets a copy of the input. It must return the length of
    /// the result that it leaves at the start of that copy.
    fn apply(
        &self,
        input: &[u8],
        output: &mut [u8],
        transform: impl FnOnce(&LessSafeKey, &mut Vec<u8>) -> Result<usize, Unspecified>,
    ) -> Result<usize, CryptoError> {
        let mut bytes = input.to_vec();
        let key = self.0.as_ref().ok_or_else(|| crypto_error("no key"))?;
        let length = transform(key, &mut bytes).map_err(crypto_error)?;

        let destination = output.get_mut(..length).ok_or_else(|| crypto_error("no space"))?;
        destination.copy_from_slice(&bytes[..length]);
        Ok(length)
    }
}

/// Implements str0m's two traits for one key length of AES-GCM: the factory trait for `Provider`,
/// and the cipher trait for `Gcm`.
macro_rules! impl_gcm {
    ($factory_trait:ident, $cipher_trait:ident, $algorithm:ident, $key_bytes:literal) => {
        impl $factory_trait for Provider {
            fn create_cipher(
                &self,
                key: [u8; $key_bytes],
                _is_for_encryption: bool,
            ) -> Box<dyn $cipher_trait> {
                Gcm::new(&$algorithm, &key)
            }
        }

        impl $cipher_trait for Gcm {
            fn encrypt(
                &mut self,
                iv: &[u8; 12],
                aad: &[u8],
                input: &[u8],
                output: &mut [u8],
            ) -> Result<(), CryptoError> {
                let nonce = Nonce::assume_unique_for_key(*iv);
                let aad = Aad::from(aad);
                self.apply(input, output, |key, bytes| {
                    key.seal_in_place_append_tag(nonce, aad, bytes).map(|()| bytes.len())
                })
                .map(|_length| ())
            }

            fn decrypt(
                &mut self,
                iv: &[u8; 12],
                aads: &[&[u8]],
                input: &[u8],
                output: &mut [u8],
            ) -> Result<usize, CryptoError> {
                let nonce = Nonce::assume_unique_for_key(*iv);
                let aad = Aad::from(aads.concat());
                self.apply(input, output, |key, bytes| {
                    key.open_in_place(nonce, aad, bytes).map(|plain| plain.len())
                })
            }
        }
    };
}
impl_gcm!(SupportedAeadAes128Gcm, AeadAes128GcmCipher, AES_128_GCM, 16);
impl_gcm!(SupportedAeadAes256Gcm, AeadAes256GcmCipher, AES_256_GCM, 32);

/// The DTLS state of one connection. Every method delegates to `dimpl`.
#[derive(Debug)]
struct Dtls(dimpl::Dtls);

impl DtlsProvider for Provider {
    fn generate_certificate(&self) -> Option<DtlsCert> {
        let rcgen::CertifiedKey { cert, signing_key } =
            rcgen::generate_simple_self_signed(["chatty".to_owned()]).ok()?;
        Some(DtlsCert {
            certificate: cert.der().to_vec(),
            private_key: signing_key.serialize_der(),
        })
    }

    fn new_dtls(
        &self,
        certificate: &DtlsCert,
        now: Instant,
        _version: DtlsVersion,
        mtu: Option<usize>,
    ) -> Result<Box<dyn DtlsInstance>, CryptoError> {
        // A DTLS cookie would verify the browser's address. WebRTC's connectivity checks (ICE) have
        // already done that.
        let mut builder = dimpl::Config::builder().use_server_cookie(false);
        if let Some(mtu) = mtu {
            builder = builder.mtu(mtu);
        }
        let config = Arc::new(builder.build().map_err(crypto_error)?);

        // Always use DTLS 1.2, whichever version str0m asks for.
        let dtls = dimpl::Dtls::new_12(config, certificate.clone(), now);
        Ok(Box::new(Dtls(dtls)))
    }
}

impl DtlsInstance for Dtls {
    fn set_active(&mut self, is_active: bool) {
        self.0.set_active(is_active);
    }

    fn handle_packet(&mut self, packet: &[u8]) -> Result<(), DtlsImplError> {
        self.0.handle_packet(packet)
    }

    fn poll_output<'a>(&mut self, buffer: &'a mut [u8]) -> DtlsOutput<'a> {
        self.0.poll_output(buffer)
    }

    fn handle_timeout(&mut self, now: Instant) -> Result<(), DtlsImplError> {
        self.0.handle_timeout(now)
    }

    fn send_application_data(&mut self, data: &[u8]) -> Result<usize, DtlsImplError> {
        self.0.send_application_data(data)
    }

    fn is_active(&self) -> bool {
        self.0.is_active()
    }

    fn protocol_version(&self) -> Option<ProtocolVersion> {
        self.0.protocol_version()
    }

    fn close(&mut self) -> Result<(), DtlsImplError> {
        self.0.close()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test vector is from RFC 3711, appendix B.2. Encrypting zeros reveals the keystream.
    #[test]
    fn counter_mode_gives_the_specified_keystream() {
        let key = 0x2B7E_1516_28AE_D2A6_ABF7_1588_09CF_4F3C_u128.to_be_bytes();
        let iv = 0xF0F1_F2F3_F4F5_F6F7_F8F9_FAFB_FCFD_0000_u128.to_be_bytes();
        let mut stream = [0; 18];
        AesCtr(Aes128::new(&key.into())).encrypt(&iv, &[0; 18], &mut stream).unwrap();
        assert_eq!(
            (&stream[..4], &stream[16..]),
            (&[0xE0, 0x3E, 0xAD, 0x09][..], &[0xD2, 0x35][..])
        );
    }
}
