//! The texts with which `chatty` and `chatty-server` say that they are a *quick build*.
//!
//! A quick build is made with Cargo's `dev` profile, and is not fully optimised. It is recognised
//! by its debug assertions, which no other profile has.

/// The text of the notice. It is a macro because `concat!` accepts no constants.
macro_rules! notice {
    () => {
        "This is a quick build, for trying chatty. For real use or measurements, run \
         `cargo build --release`."
    };
}

/// The warning that a quick build shows to its user, or `None` in any other build.
pub const QUICK_BUILD_NOTICE: Option<&str> =
    if cfg!(debug_assertions) { Some(notice!()) } else { None };

/// The text of `--version`. Scripts read its first line, so a quick build adds its notice as a
/// second line.
pub const LONG_VERSION: &str = if cfg!(debug_assertions) {
    concat!(env!("CARGO_PKG_VERSION"), "\n", notice!())
} else {
    env!("CARGO_PKG_VERSION")
};
