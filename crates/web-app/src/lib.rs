//! The WebAssembly core of the web app: [`chatty_view::View`] behind a few functions that
//! JavaScript calls.
//!
//! JavaScript provides the sockets, timers and storage, in `web/src/session/session.ts`. It passes
//! received bytes and the user's actions to the state machine in [`machine`], and executes the
//! commands that come out. Actions and the state to display are JSON of the view's own types: see
//! [`json`].
//!
//! Only the module `wasm`, which has the bindings, needs WebAssembly. The others build and are
//! tested on any platform. The bindings' macros generate unsafe code, so the crate forbids it
//! module by module.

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
