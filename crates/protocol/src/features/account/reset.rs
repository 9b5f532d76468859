//! Password resets: the owner, or an operator on a server, makes a link with which one account sets a new password.

pub mod list;

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::account::login::LoggedIn;
use crate::text;
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::types::translatable::{Arg, Text};

pub use list::{ListResetLinks, ResetLinkInfo, RevokeResetLink};

/// Makes a reset link for an account. Only the owner may. Answered by [`ResetLink`], then done.
#[request(40, Changes, response = ResetLink)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MakeResetLink {
    /// Whose password the link resets.
    pub account: AccountId,
}

/// Sets a new password with a reset link. Like a login, it is sent before the attach and answered by [`LoggedIn`](super::login::LoggedIn). A
/// retry must use the same change id.
#[request(41, Changes, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResetPassword {
    /// The link's secret.
    pub secret: Secret,
    /// The new password.
    pub password: Secret,
    /// The name of this device in the account's device list.
    pub device: String,
}

/// A new reset link.
#[update(20)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ResetLink {
    /// The name with which the account logs in.
    pub name: String,
    /// The secret.
    pub secret: Secret,
    /// Complete links: one for programs, and one for each address of the web app.
    pub links: Vec<Secret>,
    /// When it expires, in unix milliseconds.
    pub expires_ms: u64,
}

/// The latest resets of the account's password, newest first. Sent with its device list, if there are any.
#[update(21)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PasswordResets {
    /// The resets.
    pub resets: Vec<PasswordReset>,
}

/// One completed reset.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PasswordReset {
    /// The current name of the owner who made the link, the sender of an emailed one, or `None` if it was made on a server.
    pub by: Option<String>,
    /// When the link was used, in unix milliseconds.
    pub at_ms: u64,
}

impl PasswordReset {
    /// Who made the link, for use in a sentence.
    pub fn maker(&self) -> &str {
        self.by.as_deref().unwrap_or("a server operator")
    }

    /// A sentence that says who reset the password and when.
    pub fn describe(&self) -> String {
        self.to_text().into()
    }

    /// The translatable form of [`Self::describe`].
    pub fn to_text(&self) -> Text {
        let at = Arg::Time(self.at_ms);
        match &self.by {
            Some(by) => text!(
                "password-reset-by-user",
                "Your password was reset on {at} with a link from {by}.",
                at,
                by
            ),
            None => text!(
                "password-reset-by-operator",
                "Your password was reset on {at} with a link from a server operator.",
                at
            ),
        }
    }
}

/// The contents of a link's secret: the length of the name, the name, the account, and 16 random bytes. The name lets a
/// client show whose password it is about to set without asking a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResetTarget {
    /// The name with which the account logs in.
    pub name: String,
    #[doc(hidden)]
    pub account: AccountId,
}

impl ResetTarget {
    /// Reads a secret. Returns `None` if it is incomplete or of another kind.
    pub fn of(secret: &Secret) -> Option<Self> {
        let bytes = secret.bytes()?;
        let (length, rest) = bytes.split_first()?;
        let (name, rest) = rest.split_at_checked(usize::from(*length))?;
        let (account, random) = rest.split_first_chunk::<16>()?;
        let name = String::from_utf8(name.to_vec()).ok()?;
        (random.len() == 16).then(|| Self { name, account: AccountId::from_bytes(*account) })
    }

    #[doc(hidden)]
    pub fn secret(&self, random: &[u8]) -> Secret {
        // A name has at most 32 characters and a suffix, so its length fits.
        let length = u8::try_from(self.name.len()).unwrap_or(u8::MAX);
        Secret::of(&[&[length], self.name.as_bytes(), &self.account.to_bytes(), random].concat())
    }
}

/// Builds a reset link to a cluster's `chatty://` URL or to an address of the web app.
pub fn link_to(base_url: &str, secret: &Secret) -> Secret {
    let base_url = base_url.trim_end_matches('/');
    let mark = if base_url.contains('#') { "/" } else { "/#" };
    Secret::new(format!("{base_url}{mark}reset/{}", secret.reveal()))
}

/// Splits a reset link into its place and its secret, which may be incomplete. Returns `None` for any other text.
pub fn split_link(link: &str) -> Option<(&str, Secret)> {
    let (rest, secret) = link.trim().rsplit_once('/')?;
    let base_url = rest.strip_suffix("reset")?.strip_suffix(['/', '#'])?;
    link.contains('#').then(|| (base_url, Secret::new(secret)))
}
