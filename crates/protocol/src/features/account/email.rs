//! Email: an account's address, missed messages, invitations and "Forgot my password".
//!
//! Without an SMTP server these requests are refused with `Forbidden`, and no update is sent. With one, `/cluster.json` has
//! `"email": true`.
//!
//! Links in emails lead to the web app. Mail scanners open them, so it waits for a button before it sends anything.
//!
//! | Link | The button sends |
//! |---|---|
//! | `/#confirm-email/SECRET` | `POST /email/confirm/SECRET`, which is [`ConfirmEmail`] |
//! | `/#unsubscribe/SECRET` | `POST /email/unsubscribe/SECRET`, which is [`UnsubscribeEmail`] |
//! | `/#reset/SECRET` | [`ResetPassword`](super::reset::ResetPassword). With a second factor, it sets the password and is then refused with `CodeRequired`: the user logs in as usual. |
//! | `/#join/SECRET` | What any invitation sends |
//!
//! `POST /email/forgot` with `{"name": "…"}` is [`ForgotPassword`]. These three routes need no login, and answer 200 with `{}`,
//! or 403, 429 or 503 with `{"error": TEXT_CODE, "message": ENGLISH}`. Such a text has no arguments.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::secret::Secret;

/// The maximum length of an address, in bytes.
pub const ADDRESS_BYTES_MAX: usize = 254;
/// The maximum length of a language tag, in bytes.
pub const LANGUAGE_BYTES_MAX: usize = 35;
/// The maximum number of addresses in one [`EmailInvitation`].
pub const RECIPIENTS_MAX: usize = 20;

/// An account's email. Once an SMTP server has been set up, sessions that follow their account receive this at the start
/// and after each change.
#[update(142)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct EmailStatus {
    /// False if the operator has turned email off again.
    pub is_enabled: bool,
    /// The confirmed address.
    pub address: Option<String>,
    /// An address whose link has not been used yet.
    pub pending: Option<String>,
    /// Whether the sign-on provider supplies the address, so that it can't be changed here.
    pub is_from_provider: bool,
    /// What the account is sent.
    pub preferences: EmailPreferences,
}

/// Follows [`EmailStatus`] if the SMTP server has refused invitations or confirmations that the user sent through this server.
#[update(148)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailsRefused {
    /// Their recipients.
    pub addresses: Vec<String>,
}

/// What an account is sent, and how.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailPreferences {
    /// Whether it gets emails about missed messages.
    pub sends_missed: bool,
    /// Whether those contain the messages, or only their authors and rooms.
    pub includes_text: bool,
    /// A language tag such as `de`. An empty or unknown one means English.
    pub language: String,
}

impl Default for EmailPreferences {
    fn default() -> Self {
        Self::new(true, true, String::new())
    }
}

/// Sends a confirmation link to an address, or removes the account's address. It needs a full login with a password.
///
/// - Response: `Done`. The account's followers get `EmailStatus` (142).
#[request(220, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetEmail {
    /// The new address, or `None` to remove it.
    pub address: Option<String>,
    /// The account's password.
    pub password: Secret,
    /// Replaces [`EmailPreferences::language`].
    pub language: String,
}

/// Replaces the account's [`EmailPreferences`].
///
/// - Response: `Done`. The account's followers get `EmailStatus` (142).
#[request(221, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetEmailPreferences {
    /// The new preferences.
    pub preferences: EmailPreferences,
}

/// Makes a pending address the account's, and notifies the previous one. Sent before the attach.
///
/// - Response: `Done`, also if it is repeated.
#[request(222, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ConfirmEmail {
    /// The link's secret.
    pub secret: Secret,
}

/// Turns off an account's emails about missed messages. Sent before the attach.
///
/// - Response: `Done`, also if it is repeated.
#[request(223, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UnsubscribeEmail {
    /// The link's secret.
    pub secret: Secret,
}

/// Mails a reset link to each account with this name or address. Sent before the attach.
///
/// - Response: `Done`, whether or not there is such an account.
#[request(224, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ForgotPassword {
    /// A name or an address.
    pub name: String,
}

/// Mails the link of a valid invitation that the requester created.
///
/// - Response: `Done`, once the emails are queued.
#[request(225, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailInvitation {
    /// The invitation's secret.
    pub secret: Secret,
    /// Up to [`RECIPIENTS_MAX`] addresses. Each gets its own email.
    pub addresses: Vec<String>,
    /// The language of the emails.
    pub language: String,
}

/// Mails the valid [personal invitations](crate::features::invite::InviteIdentities) of imported identities to their
/// addresses. Identities that lack either are skipped. Only the owner can do this.
///
/// - Response: `InvitationsEmailed` (143), then `Done`.
#[request(226, Changes, response = InvitationsEmailed)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailPersonalInvitations {
    /// Up to [`INVITEES_MAX`](crate::features::invite::INVITEES_MAX) identities.
    pub identities: Vec<AccountId>,
    /// The language of the emails.
    pub language: String,
}

/// The response to [`EmailPersonalInvitations`].
#[update(143)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct InvitationsEmailed {
    /// The identities whose emails are queued.
    pub identities: Vec<AccountId>,
}

/// Asks for the confirmed addresses of accounts. Only the owner and administrators can.
///
/// - Response: `EmailAddresses` (144), then `Done`.
#[request(227, Reads, response = EmailAddresses)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetEmailAddresses {
    /// Up to [`ACCOUNTS_PER_PAGE`](crate::features::admin::account_list::ACCOUNTS_PER_PAGE) accounts.
    pub accounts: Vec<AccountId>,
}

/// The response to [`GetEmailAddresses`].
#[update(144)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailAddresses {
    /// Those of the accounts that have an address.
    pub addresses: Vec<(AccountId, String)>,
}
