//! Tests of attaching, and of moving clients between servers.

mod attach;
mod balance;
mod untrusted_claims;
