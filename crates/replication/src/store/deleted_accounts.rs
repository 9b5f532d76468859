//! Erases the personal data of deleted accounts: name, password, devices and settings.
//!
//! One event deletes an account: a write to [`DELETED_ACCOUNT`], or to [`ERASED_ACCOUNT`] if its
//! messages go too. That removes the account's personal registers, and later writes to them are
//! discarded, so the result does not depend on the order of arrival. Compaction erases the events
//! once the deletion is replicated.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::annotation::ERASED_ACCOUNT;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::time::Key;

use super::register::{Register, RegisterKey};
use super::write_batch::WriteBatch;
use super::{Row, StoreReader, Successor};

/// The feature number of the registers that delete an account and keep its messages. They are in
/// the cluster's room, about the account, and the first write wins.
pub const DELETED_ACCOUNT: u16 = 26;

/// The features that store personal data in an account's own room: settings, the account, devices,
/// the claims and records of password resets, push subscriptions, the rooms that always notify,
/// API tokens, favourites, the cursors and read times of gateway clients, notification preferences, email, the profile and its photo.
/// An imported identity stores its profile and its email address there.
#[doc(hidden)]
pub const PERSONAL_FEATURES: [u16; 22] =
    [2, 8, 9, 21, 22, 27, 28, 29, 32, 43, 44, 49, 51, 52, 58, 60, 61, 62, 63, 73, 90, 91];

/// The registers of which either one deletes an account.
#[doc(hidden)]
pub fn deletion_registers(account: AccountId) -> [RegisterKey; 2] {
    [DELETED_ACCOUNT, ERASED_ACCOUNT]
        .map(|feature| RegisterKey::Feature(feature, RoomId::cluster(), account.bits()))
}

/// The account that a write to this register deletes.
#[doc(hidden)]
pub const fn deleted_by(register: &RegisterKey) -> Option<AccountId> {
    match register {
        RegisterKey::Feature(DELETED_ACCOUNT | ERASED_ACCOUNT, _, account) => {
            Some(AccountId::new(*account))
        }
        _ => None,
    }
}

/// The account whose personal data a write holds. Such data is always written as that account.
#[doc(hidden)]
pub fn data_subject(register: &RegisterKey, value: &Register) -> Option<AccountId> {
    match (register, value) {
        (RegisterKey::Nick(account), _) => Some(*account),
        (RegisterKey::Feature(feature, ..), Register::Feature { by, .. }) => {
            PERSONAL_FEATURES.contains(feature).then_some(*by)
        }
        _ => None,
    }
}

/// Whether a store would discard this write, because it holds a deleted account's personal data.
///
/// # Errors
/// A read failed.
pub fn is_discarded<S: StoreReader>(
    store: &S,
    register: &RegisterKey,
    value: &Register,
) -> Result<bool, S::Error> {
    for deletion in data_subject(register, value).into_iter().flat_map(deletion_registers) {
        if store.register(&deletion)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

impl<S: StoreReader> WriteBatch<'_, S> {
    /// An event that deleted the account.
    pub(super) fn account_deletion(&mut self, account: AccountId) -> Result<Option<Key>, S::Error> {
        for register in deletion_registers(account) {
            if let Some(held) = self.register(register)? {
                return Ok(held.winner());
            }
        }
        Ok(None)
    }

    /// Queues a write to be erased if it holds a deleted account's personal data, and returns
    /// whether it does.
    pub(super) fn discard_if_personal(
        &mut self,
        register: &RegisterKey,
        value: &Register,
    ) -> Result<bool, S::Error> {
        let Some(account) = data_subject(register, value).filter(|_| !bug!(DeletedAccountWrites))
        else {
            return Ok(false);
        };
        let Some(deletion) = self.account_deletion(account)? else { return Ok(false) };
        self.erase_after(value, deletion);
        Ok(true)
    }

    /// Removes the personal registers of an account that this event deletes.
    pub(super) fn remove_personal_data(
        &mut self,
        account: AccountId,
        deletion: Key,
    ) -> Result<(), S::Error> {
        let mut registers = vec![RegisterKey::Nick(account)];
        for feature in PERSONAL_FEATURES {
            registers.extend(self.feature_registers(feature, RoomId::own(account))?);
        }

        for register in registers {
            if let Some(value) = self.register(register)?.take() {
                self.rows.push(Row::ForgetRegister(register));
                self.erase_after(&value, deletion);
            }
        }
        Ok(())
    }

    fn erase_after(&mut self, value: &Register, deletion: Key) {
        let successor = Some(Successor::Event(deletion.event()));
        self.superseded.extend(value.winner().map(|key| (key, successor)));
    }
}
