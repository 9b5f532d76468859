//! The files that identify a server and its cluster: credentials, certificates and owner links.

pub(crate) mod authority;
pub(crate) mod certificate;
pub mod credentials;
pub(crate) mod owner_link;
pub(crate) mod new_keys;
