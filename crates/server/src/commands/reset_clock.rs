//! `chatty-server reset-clock`: makes a stopped server forget its cluster time, after all clocks were ahead.

use chatty_core::store::{Batch, SavedTime, Store as _, StoreError};
use chatty_runtime::store;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_services::check::CheckError;
use chatty_services::config::Config;
use chatty_services::data_dir::{self, DataDir};
use chatty_services::identity::credentials;

/// Why the time was not reset.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ResetError {
    /// The server is running, or its files cannot be used.
    #[error(transparent)]
    Check(#[from] CheckError),
    /// Its database cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Forgets the saved time, so that the next run starts from the wall clock. Returns the time that was saved, in unix
/// milliseconds.
///
/// # Errors
/// See [`ResetError`].
pub(crate) fn reset(config: &Config) -> Result<u64, ResetError> {
    let credentials = credentials::load(config).map_err(CheckError::from)?;
    // Before taking the folder, which would create it.
    store::check_readable(&data_dir::database(&config.data))?;
    let data = DataDir::open(&config.data, &credentials.identity).map_err(CheckError::from)?;
    as_owner_of(&config.data, || {
        let mut store = store::open_to_read(&data.database())?;
        let saved = store.load()?.time.unwrap_or_default();
        store.commit(&Batch { time: Some(SavedTime::default()), ..Batch::default() })?;
        Ok(saved.agreed_ms.max(saved.stamped_ms))
    })
}
