//! Links that grant cluster ownership or an invitation. The secret is in the URL fragment, which
//! browsers and clients do not send to servers, so it reaches no log. Disks store only a keyed hash
//! of it ([`TokenKey::sign`]).

use crate::types::id::ClusterId;
use crate::types::secret::Secret;
use crate::types::token::TokenKey;

/// The maximum length of a link's secret, in bytes.
pub const SECRET_BYTES_MAX: usize = 64;
/// The signing context of owner passes.
const OWNER_PASS_CONTEXT: &str = "chatty 1 links that make an owner";
/// A pass is valid for a day.
const VALID_MS: u64 = 86_400_000;
/// The clock of the host that created a pass may be ten minutes ahead.
const AHEAD_MS: u64 = 600_000;

/// What a link grants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkPurpose {
    /// Ownership of the cluster.
    Own,
    /// Admission to the cluster, and possibly to a room.
    Join,
}

impl LinkPurpose {
    const fn keyword(self) -> &'static str {
        match self {
            Self::Own => "own",
            Self::Join => "join",
        }
    }
}

/// Builds a link from a cluster's `chatty://…/#…` URL or the web app's address.
pub fn link(base_url: &str, purpose: LinkPurpose, secret: &Secret) -> Secret {
    let base_url = base_url.trim_end_matches('/');
    let mark = if base_url.contains('#') { "/" } else { "/#" };
    Secret::new(format!("{base_url}{mark}{}/{}", purpose.keyword(), secret.reveal()))
}

/// The address that links for browsers use, out of those of all servers in the order of the configuration.
///
/// Browsers keep a separate account for each address, so every server must choose the same one. That is the first HTTPS
/// address, or else the first one: without TLS, only browsers on the server's own machine are served.
pub fn main_web_address<'a>(addresses: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    addresses.min_by_key(|address| !address.starts_with("https://"))
}

/// Splits a link into its address, purpose and secret. Returns `None` if it is not such a link.
pub fn parts(link: &str) -> Option<(&str, LinkPurpose, Secret)> {
    let (rest, secret) = link.trim().rsplit_once('/')?;
    let (base_url, keyword) = rest.rsplit_once(['/', '#'])?;
    let purpose = [LinkPurpose::Own, LinkPurpose::Join]
        .into_iter()
        .find(|known| known.keyword() == keyword)?;
    let secret = Secret::new(secret);
    let is_secret = secret.bytes().is_some_and(|bytes| !bytes.is_empty());
    (link.contains('#') && is_secret).then_some((base_url, purpose, secret))
}

/// Makes the first user who opens it the cluster's owner. Any host with the cluster's token key can
/// create one offline, and any server can verify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct OwnerPass {
    /// When it was created, in Unix milliseconds.
    pub made_ms: u64,
    /// A random number that distinguishes passes created at the same time.
    pub number: u64,
}

impl OwnerPass {
    /// Signs the pass and encodes it as a link's secret.
    pub fn seal(self, key: &TokenKey, cluster: ClusterId) -> Secret {
        let proof = self.proof(key, cluster).to_be_bytes();
        Secret::of(&[&self.made_ms.to_be_bytes()[..], &self.number.to_be_bytes(), &proof].concat())
    }

    /// Decodes and verifies a pass. Returns `None` if it was not created for this cluster.
    pub fn open(secret: &Secret, key: &TokenKey, cluster: ClusterId) -> Option<Self> {
        let bytes = secret.bytes()?;
        let (made_ms, rest) = bytes.split_first_chunk::<8>()?;
        let (number, proof) = rest.split_first_chunk::<8>()?;
        let made_ms = u64::from_be_bytes(*made_ms);
        let number = u64::from_be_bytes(*number);
        let pass = Self { made_ms, number };
        let proof = <[u8; 16]>::try_from(proof).ok()?;
        (u128::from_be_bytes(proof) == pass.proof(key, cluster)).then_some(pass)
    }

    fn proof(self, key: &TokenKey, cluster: ClusterId) -> u128 {
        let made_ms = self.made_ms.to_be_bytes();
        let number = self.number.to_be_bytes();
        key.sign(OWNER_PASS_CONTEXT, &[&cluster.to_bytes()[..], &made_ms, &number].concat())
    }

    /// Whether the pass is valid at `now_ms`.
    pub const fn is_valid(self, now_ms: u64) -> bool {
        self.made_ms <= now_ms.saturating_add(AHEAD_MS)
            && now_ms < self.made_ms.saturating_add(VALID_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: TokenKey = TokenKey::new([7; 32]);
    const CLUSTER: ClusterId = ClusterId::new(9);
    const HASH: &str = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";

    #[test]
    fn link_round_trips() {
        let secret = Secret::of(b"tea");
        let cluster = format!("chatty://127.0.0.1:7400/#{HASH}");
        let joins = link(&cluster, LinkPurpose::Join, &secret);
        assert_eq!(joins.reveal(), format!("{cluster}/join/ehjp2"));
        assert_eq!(
            parts(joins.reveal()),
            Some((cluster.as_str(), LinkPurpose::Join, secret.clone()))
        );
        let page = link("https://chat.example.org/", LinkPurpose::Own, &secret);
        assert_eq!(page.reveal(), "https://chat.example.org/#own/ehjp2");
        let there = "https://chat.example.org/";
        assert_eq!(parts(page.reveal()), Some((there, LinkPurpose::Own, secret)));
        for other in [cluster.as_str(), "https://chat.example.org/own/ehjp2", "", "#join/"] {
            assert_eq!(parts(other), None, "{other}");
        }
    }

    #[test]
    fn pass_is_valid_for_a_day_in_its_own_cluster() {
        let pass = OwnerPass { made_ms: 1_700_000_000_000, number: 5 };
        let secret = pass.seal(&KEY, CLUSTER);
        assert!(secret.reveal().len() <= SECRET_BYTES_MAX);
        assert_eq!(OwnerPass::open(&secret, &KEY, CLUSTER), Some(pass));
        assert_eq!(OwnerPass::open(&secret, &KEY, ClusterId::new(1)), None);
        assert_eq!(OwnerPass::open(&secret, &TokenKey::new([8; 32]), CLUSTER), None);
        let forged =
            OwnerPass { made_ms: pass.made_ms + 1, ..pass }.seal(&TokenKey::new([0; 32]), CLUSTER);
        assert_eq!(OwnerPass::open(&forged, &KEY, CLUSTER), None);
        let good = |after_ms| pass.is_valid(pass.made_ms + after_ms);
        assert_eq!([good(0), good(VALID_MS - 1), good(VALID_MS)], [true, true, false]);
        assert!(!pass.is_valid(pass.made_ms - AHEAD_MS - 1), "of a clock that is off");
    }
}
