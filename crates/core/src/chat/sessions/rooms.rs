//! Rooms as sessions use them: name resolution, authorization, creation and opening.

pub(crate) mod authorize;
pub(crate) mod create;
pub(crate) mod legacy_ids;
pub(crate) mod live_access;
pub(crate) mod modes;
pub(crate) mod open_close;
pub(crate) mod resolve;
mod resign;
pub(crate) mod dependents;
