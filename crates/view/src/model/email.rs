//! The user's email address, and invitations by email. A front end draws [`EmailState`], and sends
//! [`EmailAction`]s from its forms.
//!
//! A new address is *pending* until the user opens the confirmation link that is sent to it. The
//! servers can then email the user about messages that they have missed. A *personal invitation*
//! lets its recipient take over one imported identity.

use chatty_protocol::id::AccountId;
use chatty_protocol::types::secret::Secret;
use serde::{Deserialize, Serialize};

/// The user's address, and what is sent to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct EmailState {
    /// The confirmed address.
    pub address: Option<String>,
    /// An address whose confirmation link has not been used yet.
    pub pending: Option<String>,
    /// Whether the single sign-on provider supplies the address, so that it can't be changed here.
    pub is_from_provider: bool,
    /// Whether the user gets emails about missed messages.
    pub sends_missed: bool,
    /// Whether those contain the messages' text.
    pub includes_text: bool,
    /// The language of the emails, such as `de`. It may be empty.
    pub language: String,
    /// The addresses to which the user's invitations or confirmations could not be sent.
    #[cfg_attr(feature = "ts", ts(as = "Option<Vec<String>>", optional))]
    pub refused: Vec<String>,
}

/// A request about email. Each has the language of the emails that follow from it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
#[expect(missing_docs, reason = "the fields are named after what they hold")]
pub enum EmailAction {
    /// Sends a confirmation link to an address, or removes the user's address.
    SetAddress {
        address: Option<String>,
        // The account's current password.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        password: Secret,
        language: String,
    },
    /// Changes these fields of [`EmailState`].
    SetPreferences { sends_missed: bool, includes_text: bool, language: String },
    /// Mails the invitation of [`AccountState::links`](super::AccountState::links).
    // That field holds the links of the invitation that the user has just created.
    SendInvitation { addresses: Vec<String>, language: String },
    /// Mails imported identities their personal invitations, and creates those that are missing.
    InviteIdentities {
        #[cfg_attr(feature = "ts", ts(type = "Array<string>"))]
        identities: Vec<AccountId>,
        language: String,
    },
}
