//! The entry point of the `chatty-server` program. All logic is in the `chatty_server` library.

/// The program uses mimalloc, because with the system's allocator, a busy server spends a fifth of
/// its time allocating. See `docs/internals/decisions/0039-allocator.md`.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    // Turn off transparent huge pages (THP). With them, an idle server would use 17 MB of memory
    // instead of 2 MB, and each slow client would cost 2 MB instead of 1 MB. An error only means
    // that the kernel does not support this call.
    #[cfg(target_os = "linux")]
    let _ = nix::sys::prctl::set_thp_disable(true);

    chatty_server::commands::cli::main()
}
