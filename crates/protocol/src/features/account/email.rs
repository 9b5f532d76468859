//! The requests and updates about email: an account's address, emails about missed messages,
//! emailed invitations, and "Forgot my password".
//!
//! A new address is *pending* until its user opens the confirmation link that is mailed to it. It
//! is then the account's *confirmed* address. An account's *followers* are its sessions that have
//! sent `FollowAccount` to receive its updates.
//!
//! Email needs an SMTP server. If the chat has one, `/cluster.json` has `"email": true`. Otherwise
//! these requests are refused with `Forbidden`, and no update is sent.
//!
//! Links in emails lead to the web app. Mail scanners open such links too, so the web app sends
//! nothing until the user presses a button:
//!
//! | Link | The button sends |
//! |---|---|
//! | `/#confirm-email/SECRET` | `POST /email/confirm/SECRET`, which is [`ConfirmEmail`] |
//! | `/#unsubscribe/SECRET` | `POST /email/unsubscribe/SECRET`, which is [`UnsubscribeEmail`] |
//! | `/#reset/SECRET` | [`ResetPassword`](super::reset::ResetPassword) |
//! | `/#join/SECRET` | The same requests as for an invitation that was not emailed |
//!
//! If the account has a second factor, `ResetPassword` sets the password but is then refused with
//! `CodeRequired`. The user then logs in as usual.
//!
//! A third HTTP route, `POST /email/forgot` with `{"name": "…"}`, is [`ForgotPassword`]. The three
//! routes need no login. They answer 200 with `{}`, or 403, 429 or 503 with `{"error": TEXT_CODE,
//! "message": ENGLISH}`. `TEXT_CODE` is the key of the error's translation, which has no arguments.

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

/// An account's email address and preferences. Once an SMTP server has been set up, sessions that
/// follow their account receive this at the start and after each change.
#[update(142)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct EmailStatus {
    /// Whether the chat can send email. This is `false` if the operator has turned it off again.
    pub is_enabled: bool,
    /// The confirmed address.
    pub address: Option<String>,
    /// A new address whose confirmation link has not been used yet.
    pub pending: Option<String>,
    /// Whether the sign-on provider supplies the address, so that it can't be changed here.
    pub is_from_provider: bool,
    /// Which emails the account gets.
    pub preferences: EmailPreferences,
}

/// Reports that the SMTP server has refused invitations or confirmation emails that the user sent
/// through this chat server. It is sent after [`EmailStatus`].
#[update(148)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailsRefused {
    /// The recipients of the refused emails.
    pub addresses: Vec<String>,
}

/// Which emails an account gets, and in which language.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailPreferences {
    /// Whether the account gets emails about missed messages.
    pub sends_missed: bool,
    /// Whether those emails contain the messages, or only their authors and rooms.
    pub includes_text: bool,
    /// A language tag such as `de`. An empty or unknown tag means English.
    pub language: String,
}

impl Default for EmailPreferences {
    fn default() -> Self {
        Self { sends_missed: true, includes_text: true, language: String::new() }
    }
}

/// Sends a confirmation link to an address, or removes the account's address. It needs the
/// password, and a login with full rights, which an app password lacks.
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

/// Confirms an account's pending address, and notifies its previous address. Sent before the
/// attach.
///
/// - Response: `Done`, also if the request is repeated.
#[request(222, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ConfirmEmail {
    /// The secret from the confirmation link, which identifies the account.
    pub secret: Secret,
}

/// Turns off an account's emails about missed messages. Sent before the attach.
///
/// - Response: `Done`, also if the request is repeated.
#[request(223, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UnsubscribeEmail {
    /// The secret from the unsubscribe link, which identifies the account.
    pub secret: Secret,
}

/// Mails a password reset link to each account with this name or address. Sent before the attach.
///
/// - Response: `Done`, whether or not there is such an account.
#[request(224, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ForgotPassword {
    /// An account's name or email address.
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

/// Mails the valid [personal invitations](crate::features::invite::InviteIdentities) of imported
/// identities to their addresses. An identity without a valid invitation or without an address is
/// skipped. Only the owner can do this.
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

/// Asks for the confirmed addresses of accounts. Only the owner and administrators can do this.
///
/// - Response: `EmailAddresses` (144), then `Done`.
#[request(227, Reads, response = EmailAddresses)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetEmailAddresses {
    /// Up to [`ACCOUNTS_PER_PAGE`](crate::features::admin::account_list::ACCOUNTS_PER_PAGE)
    /// accounts.
    pub accounts: Vec<AccountId>,
}

/// The response to [`GetEmailAddresses`].
#[update(144)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmailAddresses {
    /// Each requested account that has a confirmed address, with that address.
    pub addresses: Vec<(AccountId, String)>,
}
