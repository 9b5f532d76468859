//! The provider's signing keys. This adds ES512 to the algorithms of `openidconnect`.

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

const P521_COORDINATE_BYTES: usize = 66;
/// The first byte of an uncompressed point (SEC 1).
const UNCOMPRESSED: u8 = 4;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct SigningKey(CoreJsonWebKey);

impl SigningKey {
    /// Reads the key's coordinates as a point on P-521, the curve of ES512.
    fn as_p521(&self) -> Option<VerifyingKey> {
        let fields = json!(self.0);
        let mut point = vec![UNCOMPRESSED];
        for name in ["x", "y"] {
            let coordinate = URL_SAFE_NO_PAD.decode(fields[name].as_str()?).ok()?;
            // Some providers leave out leading zeros.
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
        let key = self.as_p521().ok_or_else(not_p521)?;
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
