//! `chatty-server reset-clock`: makes a stopped server forget its cluster time.
//!
//! Cluster time never goes backwards, and each server saves it in its database. So after the clocks
//! of most servers were ahead, it stays ahead even when the clocks are corrected. The operator then
//! stops all servers, and runs this command for each.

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
    /// The server's database cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Clears the saved time, so that the server's next run starts from the wall clock. Returns the
/// cluster time that was saved, in Unix milliseconds.
///
/// # Errors
/// See [`ResetError`].
pub(crate) fn reset(config: &Config) -> Result<u64, ResetError> {
    let credentials = credentials::load(config).map_err(CheckError::from)?;

    // Check for a database first, because `DataDir::open` would create a missing data folder. It
    // also locks the folder, and so fails if the server is running.
    store::check_readable(&data_dir::database(&config.data))?;
    let data = DataDir::open(&config.data, &credentials.identity).map_err(CheckError::from)?;

    as_owner_of(&config.data, || {
        // Despite its name, `open_to_read` allows writes. It just never creates or repairs.
        let mut store = store::open_to_read(&data.database())?;
        let saved = store.load()?.time.unwrap_or_default();
        store.commit(&Batch { time: Some(SavedTime::default()), ..Batch::default() })?;

        // The cluster time is the later of the time that a majority agreed on, and the server's
        // newest timestamp.
        Ok(saved.agreed_ms.max(saved.stamped_ms))
    })
}
