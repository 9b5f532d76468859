//! The `chatty-server` program. All logic is in the library.

/// A fifth of a busy server's time went into allocating: see `docs/internals/decisions/0039-allocator.md`.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    // With huge pages, an idle server would use 17 MB instead of 2, and each slow client 2 MB
    // instead of 1. It is fine if the kernel does not support this call.
    #[cfg(target_os = "linux")]
    let _ = nix::sys::prctl::set_thp_disable(true);
    chatty_server::commands::cli::main()
}
