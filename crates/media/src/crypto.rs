//! The cryptography that str0m asks for: SRTP on `ring` and `aes`, and DTLS on `dimpl`.

use std::sync::Arc;
use std::time::Instant;

use aes::cipher::{BlockCipherEncrypt, KeyInit};
use aes::{Aes128, Aes256, Block};
use ring::aead::{AES_128_GCM, AES_256_GCM, Aad, Algorithm, LessSafeKey, Nonce, UnboundKey};
use ring::{digest, hmac};
use str0m::crypto::dtls::{
    DtlsCert, DtlsImplError, DtlsInstance, DtlsOutput, DtlsProvider, DtlsVersion, ProtocolVersion,
};
use str0m::crypto::{
    AeadAes128GcmCipher, AeadAes256GcmCipher, Aes128CmSha1_80Cipher, CryptoError, CryptoProvider,
    Sha1HmacProvider, Sha1Provider, Sha256Provider, SrtpProvider, SupportedAeadAes128Gcm,
    SupportedAeadAes256Gcm, SupportedAes128CmSha1_80,
};

#[derive(Debug)]
struct Provider;

pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::new(CryptoProvider {
        srtp_provider: &Provider,
        sha1_hmac_provider: &Provider,
        sha1_provider: &Provider,
        sha256_provider: &Provider,
        dtls_provider: &Provider,
    })
}

fn failure(error: impl ToString) -> CryptoError {
    CryptoError::Other(error.to_string())
}

fn array<const N: usize>(hash: impl AsRef<[u8]>) -> [u8; N] {
    hash.as_ref().first_chunk().copied().unwrap_or([0; N])
}

impl Sha1HmacProvider for Provider {
    fn sha1_hmac(&self, key: &[u8], parts: &[&[u8]]) -> [u8; 20] {
        array(hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key),
            &parts.concat(),
        ))
    }
}

impl Sha1Provider for Provider {
    fn sha1(&self, data: &[u8]) -> [u8; 20] {
        array(digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, data))
    }
}

impl Sha256Provider for Provider {
    fn sha256(&self, data: &[u8]) -> [u8; 32] {
        array(digest::digest(&digest::SHA256, data))
    }
}

impl SrtpProvider for Provider {
    fn aes_128_cm_sha1_80(&self) -> &'static dyn SupportedAes128CmSha1_80 {
        &Self
    }

    fn aead_aes_128_gcm(&self) -> &'static dyn SupportedAeadAes128Gcm {
        &Self
    }

    fn aead_aes_256_gcm(&self) -> &'static dyn SupportedAeadAes256Gcm {
        &Self
    }

    fn srtp_aes_128_ecb_round(&self, key: &[u8], input: &[u8], output: &mut [u8]) {
        let mut block = Block::from(array::<16>(input));
        Aes128::new(&array::<16>(key).into()).encrypt_block(&mut block);
        output[..16].copy_from_slice(&block);
    }

    fn srtp_aes_256_ecb_round(&self, key: &[u8], input: &[u8], output: &mut [u8]) {
        let mut block = Block::from(array::<16>(input));
        Aes256::new(&array::<32>(key).into()).encrypt_block(&mut block);
        output[..16].copy_from_slice(&block);
    }
}

/// AES in counter mode, which every browser must offer.
#[derive(Debug)]
struct Counter(Aes128);

impl SupportedAes128CmSha1_80 for Provider {
    fn create_cipher(&self, key: [u8; 16], _: bool) -> Box<dyn Aes128CmSha1_80Cipher> {
        Box::new(Counter(Aes128::new(&key.into())))
    }
}

impl Aes128CmSha1_80Cipher for Counter {
    fn encrypt(
        &mut self,
        iv: &[u8; 16],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<(), CryptoError> {
        for (nth, (from, to)) in input.chunks(16).zip(output.chunks_mut(16)).enumerate() {
            let mut mask =
                Block::from(u128::from_be_bytes(*iv).wrapping_add(nth as u128).to_be_bytes());
            self.0.encrypt_block(&mut mask);
            to.iter_mut()
                .zip(from.iter().zip(mask))
                .for_each(|(to, (from, mask))| *to = from ^ mask);
        }
        Ok(())
    }

    fn decrypt(
        &mut self,
        iv: &[u8; 16],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<(), CryptoError> {
        self.encrypt(iv, input, output)
    }
}

#[derive(Debug)]
struct Gcm(Option<LessSafeKey>);

impl Gcm {
    fn new(algorithm: &'static Algorithm, key: &[u8]) -> Box<Self> {
        Box::new(Self(UnboundKey::new(algorithm, key).ok().map(LessSafeKey::new)))
    }

    /// Transforms a copy of the input, and returns how many bytes of the output that has filled.
    fn apply(
        &self,
        input: &[u8],
        output: &mut [u8],
        transform: impl FnOnce(&LessSafeKey, &mut Vec<u8>) -> Result<usize, ring::error::Unspecified>,
    ) -> Result<usize, CryptoError> {
        let mut bytes = input.to_vec();
        let length = transform(self.0.as_ref().ok_or_else(|| failure("no key"))?, &mut bytes)
            .map_err(failure)?;
        output
            .get_mut(..length)
            .ok_or_else(|| failure("no space"))?
            .copy_from_slice(&bytes[..length]);
        Ok(length)
    }
}

macro_rules! gcm {
    ($supported:ident, $cipher:ident, $algorithm:ident, $key_bytes:literal) => {
        impl $supported for Provider {
            fn create_cipher(&self, key: [u8; $key_bytes], _: bool) -> Box<dyn $cipher> {
                Gcm::new(&$algorithm, &key)
            }
        }

        impl $cipher for Gcm {
            fn encrypt(
                &mut self,
                iv: &[u8; 12],
                aad: &[u8],
                input: &[u8],
                output: &mut [u8],
            ) -> Result<(), CryptoError> {
                let (nonce, aad) = (Nonce::assume_unique_for_key(*iv), Aad::from(aad));
                self.apply(input, output, |key, bytes| {
                    key.seal_in_place_append_tag(nonce, aad, bytes).map(|()| bytes.len())
                })
                .map(drop)
            }

            fn decrypt(
                &mut self,
                iv: &[u8; 12],
                aads: &[&[u8]],
                input: &[u8],
                output: &mut [u8],
            ) -> Result<usize, CryptoError> {
                let (nonce, aad) = (Nonce::assume_unique_for_key(*iv), Aad::from(aads.concat()));
                self.apply(input, output, |key, bytes| {
                    key.open_in_place(nonce, aad, bytes).map(|plain| plain.len())
                })
            }
        }
    };
}
gcm!(SupportedAeadAes128Gcm, AeadAes128GcmCipher, AES_128_GCM, 16);
gcm!(SupportedAeadAes256Gcm, AeadAes256GcmCipher, AES_256_GCM, 32);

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
        _: DtlsVersion,
        mtu: Option<usize>,
    ) -> Result<Box<dyn DtlsInstance>, CryptoError> {
        // ICE has already verified the address, which is what the cookie is for.
        let config = mtu
            .into_iter()
            .fold(dimpl::Config::builder().use_server_cookie(false), |config, mtu| config.mtu(mtu));
        Ok(Box::new(Dtls(dimpl::Dtls::new_12(
            Arc::new(config.build().map_err(failure)?),
            certificate.clone(),
            now,
        ))))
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

    /// RFC 3711, appendix B.2.
    #[test]
    fn counter_mode_gives_the_specified_keystream() {
        let key = 0x2B7E_1516_28AE_D2A6_ABF7_1588_09CF_4F3C_u128.to_be_bytes();
        let iv = 0xF0F1_F2F3_F4F5_F6F7_F8F9_FAFB_FCFD_0000_u128.to_be_bytes();
        let mut stream = [0; 18];
        Counter(Aes128::new(&key.into())).encrypt(&iv, &[0; 18], &mut stream).unwrap();
        assert_eq!(
            (&stream[..4], &stream[16..]),
            (&[0xE0, 0x3E, 0xAD, 0x09][..], &[0xD2, 0x35][..])
        );
    }
}
