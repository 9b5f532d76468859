//! How both programs say that they were built without full optimisation.

macro_rules! notice {
    () => {
        "This is a quick build, for trying chatty. For real use or measurements, run \
         `cargo build --release`."
    };
}

/// What a quick build tells its user. Only Cargo's `dev` profile has debug assertions.
pub const QUICK_BUILD_NOTICE: Option<&str> =
    if cfg!(debug_assertions) { Some(notice!()) } else { None };

/// The text of `--version`. Scripts read its first line.
pub const LONG_VERSION: &str = if cfg!(debug_assertions) {
    concat!(env!("CARGO_PKG_VERSION"), "\n", notice!())
} else {
    env!("CARGO_PKG_VERSION")
};
