//! The files that identify a server and its cluster: credentials, certificates and owner links.

#[doc(hidden)]
pub mod authority;
#[doc(hidden)]
pub mod certificate;
pub mod credentials;
#[doc(hidden)]
pub mod owner_link;
#[doc(hidden)]
pub mod new_keys;
