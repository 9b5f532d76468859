//! The WebAssembly core of the web app: [`chatty_view::View`] behind a few functions that
//! JavaScript calls.
//!
//! Bytes from connections go in and commands come out. The display state and user actions are JSON
//! of the view's own types: see [`json`]. The web app provides sockets, timers and storage, in
//! `web/src/session/session.ts`. Everything except the thin wrapper around [`machine`] builds and is tested
//! on any platform.

#[forbid(unsafe_code)]
pub mod json;
#[forbid(unsafe_code)]
mod drawn;
#[forbid(unsafe_code)]
mod frames;
#[forbid(unsafe_code)]
mod outbox;
#[forbid(unsafe_code)]
pub mod machine;
#[cfg(target_arch = "wasm32")]
mod wasm;
