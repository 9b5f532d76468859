//! The session lifecycle: admission, attach, welcome, catch-up and disconnect.

pub(crate) mod admission;
mod api;
pub(crate) mod attach;
pub(crate) mod catch_up;
pub(crate) mod lifecycle;
pub(crate) mod session_index;
pub(crate) mod tokens;
pub(crate) mod welcome;
#[cfg(test)]
mod tests;
