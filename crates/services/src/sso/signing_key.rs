//! The public keys with which single sign-on verifies the identity provider's signature on an ID
//! token. The provider publishes them as JSON Web Keys (RFC 7517).
//!
//! The `openidconnect` library can't verify the algorithm ES512, which is ECDSA on the curve P-521
//! with SHA-512. [`SigningKey`] wraps the library's key type to add that algorithm, and delegates
//! everything else.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use openidconnect::core::{
    CoreJsonWebKey, CoreJsonWebKeyType, CoreJsonWebKeyUse, CoreJwsSigningAlgorithm,
};
use openidconnect::{JsonWebKey, JsonWebKeyAlgorithm, JsonWebKeyId, SignatureVerificationError};
use p521::ecdsa::signature::Verifier as _;
use p521::ecdsa::{Signature, VerifyingKey};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The size of one coordinate of a point on P-521: 521 bits, rounded up to whole bytes.
const P521_COORDINATE_BYTES: usize = 66;
/// The first byte of a point in the uncompressed encoding of the SEC 1 standard. The coordinates x
/// and y follow it, each in big-endian order and at its full size.
const UNCOMPRESSED_POINT_TAG: u8 = 4;

/// One of the provider's public keys, of any type.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct SigningKey(CoreJsonWebKey);

impl SigningKey {
    /// Converts the key for use with ES512. Returns `None` if it is not a point on P-521.
    fn to_p521_key(&self) -> Option<VerifyingKey> {
        // The library keeps the coordinates private, so they are read from the key's JSON form.
        let fields = json!(self.0);

        let mut point = vec![UNCOMPRESSED_POINT_TAG];
        for name in ["x", "y"] {
            let encoded = fields[name].as_str()?;
            let coordinate = URL_SAFE_NO_PAD.decode(encoded).ok()?;

            // Some providers leave out a coordinate's leading zeros, so put those back first.
            let missing_zeros = P521_COORDINATE_BYTES.checked_sub(coordinate.len())?;
            point.resize(point.len() + missing_zeros, 0);
            point.extend(coordinate);
        }
        VerifyingKey::from_sec1_bytes(&point).ok()
    }
}

impl JsonWebKey for SigningKey {
    type KeyUse = CoreJsonWebKeyUse;
    type SigningAlgorithm = CoreJwsSigningAlgorithm;

    fn verify_signature(
        &self,
        algorithm: &CoreJwsSigningAlgorithm,
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), SignatureVerificationError> {
        if *algorithm != CoreJwsSigningAlgorithm::EcdsaP521Sha512 {
            return self.0.verify_signature(algorithm, message, signature);
        }

        let not_p521 = || SignatureVerificationError::InvalidKey("ES512 needs a P-521 key".into());
        let key = self.to_p521_key().ok_or_else(not_p521)?;
        Signature::from_slice(signature)
            .and_then(|signature| key.verify(message, &signature))
            .map_err(|_| SignatureVerificationError::CryptoError("bad signature".into()))
    }

    fn key_id(&self) -> Option<&JsonWebKeyId> {
        self.0.key_id()
    }

    fn key_type(&self) -> &CoreJsonWebKeyType {
        self.0.key_type()
    }

    fn key_use(&self) -> Option<&CoreJsonWebKeyUse> {
        self.0.key_use()
    }

    fn signing_alg(&self) -> JsonWebKeyAlgorithm<&CoreJwsSigningAlgorithm> {
        self.0.signing_alg()
    }

    fn new_symmetric(key: Vec<u8>) -> Self {
        Self(CoreJsonWebKey::new_symmetric(key))
    }

    fn hash_bytes(
        &self,
        bytes: &[u8],
        algorithm: &CoreJwsSigningAlgorithm,
    ) -> Result<Vec<u8>, String> {
        self.0.hash_bytes(bytes, algorithm)
    }
}
