//! Builds and parses links that contain a secret: invitations, and links that make their user the
//! cluster's owner. There is a form for the web app, and one for other clients:
//!
//! ```text
//! https://chat.example.org/#join/SECRET
//! chatty://chat.example.org:7400/#CERTIFICATE_HASH/own/SECRET
//! ```
//!
//! The secret is in the URL's fragment, which browsers and clients do not send to servers as part
//! of a URL, so it reaches no log. Disks store only a keyed hash of it ([`TokenKey::sign`]).
//!
//! The secret of an owner's link is a signed [`OwnerPass`].

use crate::types::id::ClusterId;
use crate::types::secret::Secret;
use crate::types::token::TokenKey;

/// The maximum length of a link's secret, in bytes.
pub const SECRET_BYTES_MAX: usize = 64;
/// Is signed together with an owner pass, so that the signature is of no use for anything else.
const OWNER_PASS_CONTEXT: &str = "chatty 1 links that make an owner";
/// A pass is valid for a day.
const PASS_LIFETIME_MS: u64 = 86_400_000;
/// The clock of the host that created a pass may be ten minutes ahead.
const CLOCK_AHEAD_MAX_MS: u64 = 600_000;

/// What a link grants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkPurpose {
    /// Ownership of the cluster.
    Own,
    /// Admission to the cluster, and possibly to a room.
    Join,
}

impl LinkPurpose {
    /// The word that precedes the secret in a link.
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
    // A cluster's URL already has a fragment, which the link continues.
    let separator = if base_url.contains('#') { "/" } else { "/#" };
    Secret::new(format!("{base_url}{separator}{}/{}", purpose.keyword(), secret.reveal()))
}

/// Chooses the web address that links for browsers use. `addresses` has those of all servers, in
/// the order of the configuration. Returns `None` if it is empty.
///
/// Browsers keep a separate account for each address, so every server must choose the same one: the
/// first HTTPS address, or else the first of all. HTTPS is preferred because without TLS, only
/// browsers on the server's own machine are served.
pub fn main_web_address<'a>(addresses: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    // `false` sorts before `true`, and `min_by_key` returns the first of equal elements.
    addresses.min_by_key(|address| !address.starts_with("https://"))
}

/// Splits a link into its base URL, purpose and secret, which is the inverse of [`link()`]. Returns
/// `None` if the text is not such a link.
pub fn parts(link: &str) -> Option<(&str, LinkPurpose, Secret)> {
    let (rest, secret) = link.trim().rsplit_once('/')?;
    let (base_url, keyword) = rest.rsplit_once(['/', '#'])?;
    let purpose = [LinkPurpose::Own, LinkPurpose::Join]
        .into_iter()
        .find(|known| known.keyword() == keyword)?;
    let secret = Secret::new(secret);
    let is_well_formed_secret = secret.bytes().is_some_and(|bytes| !bytes.is_empty());
    (link.contains('#') && is_well_formed_secret).then_some((base_url, purpose, secret))
}

/// The content of a link that makes the first user who opens it the cluster's owner. Any host with
/// the cluster's token key can create a pass offline, and any server can verify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct OwnerPass {
    /// When the pass was created, in Unix milliseconds.
    pub made_ms: u64,
    /// A random number that distinguishes passes created at the same time.
    pub number: u64,
}

impl OwnerPass {
    /// Signs the pass and encodes it as a link's secret.
    pub fn seal(self, key: &TokenKey, cluster: ClusterId) -> Secret {
        let made_ms = self.made_ms.to_be_bytes();
        let number = self.number.to_be_bytes();
        let signature = self.signature(key, cluster).to_be_bytes();
        Secret::of(&[&made_ms[..], &number, &signature].concat())
    }

    /// Decodes a pass and verifies its signature, but not its age. Returns `None` if the secret is
    /// malformed, or was not signed with this key for this cluster.
    pub fn open(secret: &Secret, key: &TokenKey, cluster: ClusterId) -> Option<Self> {
        let bytes = secret.bytes()?;
        let (made_ms, rest) = bytes.split_first_chunk::<8>()?;
        let (number, rest) = rest.split_first_chunk::<8>()?;
        let signature = u128::from_be_bytes(<[u8; 16]>::try_from(rest).ok()?);

        let made_ms = u64::from_be_bytes(*made_ms);
        let number = u64::from_be_bytes(*number);
        let pass = Self { made_ms, number };
        (signature == pass.signature(key, cluster)).then_some(pass)
    }

    /// The MAC of this pass and the cluster that it is for.
    fn signature(self, key: &TokenKey, cluster: ClusterId) -> u128 {
        let made_ms = self.made_ms.to_be_bytes();
        let number = self.number.to_be_bytes();
        key.sign(OWNER_PASS_CONTEXT, &[&cluster.to_bytes()[..], &made_ms, &number].concat())
    }

    /// Whether the pass is valid at `now_ms`: it has not expired, and is not dated too far ahead.
    pub const fn is_valid(self, now_ms: u64) -> bool {
        self.made_ms <= now_ms.saturating_add(CLOCK_AHEAD_MAX_MS)
            && now_ms < self.made_ms.saturating_add(PASS_LIFETIME_MS)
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
        let join_link = link(&cluster, LinkPurpose::Join, &secret);
        assert_eq!(join_link.reveal(), format!("{cluster}/join/ehjp2"));
        assert_eq!(
            parts(join_link.reveal()),
            Some((cluster.as_str(), LinkPurpose::Join, secret.clone()))
        );
        let owner_link = link("https://chat.example.org/", LinkPurpose::Own, &secret);
        assert_eq!(owner_link.reveal(), "https://chat.example.org/#own/ehjp2");
        let web_address = "https://chat.example.org/";
        assert_eq!(parts(owner_link.reveal()), Some((web_address, LinkPurpose::Own, secret)));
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
        let is_valid_after = |after_ms| pass.is_valid(pass.made_ms + after_ms);
        assert_eq!(
            [
                is_valid_after(0),
                is_valid_after(PASS_LIFETIME_MS - 1),
                is_valid_after(PASS_LIFETIME_MS)
            ],
            [true, true, false]
        );
        assert!(
            !pass.is_valid(pass.made_ms - CLOCK_AHEAD_MAX_MS - 1),
            "the pass is dated too far ahead"
        );
    }
}
