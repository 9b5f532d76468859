//! Tests of attaching, admission, authentication and load balancing.

pub(crate) mod accounts;
mod api_tokens;
pub(crate) mod attach;
pub(crate) mod balance;
mod certificates;
pub(crate) mod newcomers;
pub(crate) mod reset;
pub(crate) mod untrusted_claims;
