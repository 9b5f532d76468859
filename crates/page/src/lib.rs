//! The view for a web page: [`chatty_view::View`] behind a few functions that JavaScript calls.
//!
//! Bytes of connections go in, and things to do come out; what is shown and what a person does travel as JSON of
//! the view's own types: see [`json`]. Sockets, timers and storage are the page's, in
//! `web/src/session.ts`. All but [`machine`]'s thin cover builds and is tested on any machine.

#[forbid(unsafe_code)]
pub mod json;
#[forbid(unsafe_code)]
mod frames;
#[forbid(unsafe_code)]
mod outbox;
#[forbid(unsafe_code)]
pub mod machine;
#[cfg(target_arch = "wasm32")]
mod wasm;
