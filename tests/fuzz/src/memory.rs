//! Measures peak memory with a counting global allocator.

use std::sync::Mutex;

use peak_alloc::PeakAlloc;

/// The number of bytes in a mebibyte.
pub const MIB: usize = 1 << 20;

#[global_allocator]
static COUNTED: PeakAlloc = PeakAlloc;

/// Serializes measurements, because the allocator cannot attribute allocations.
static COUNTING: Mutex<()> = Mutex::new(());

/// Runs a function under a memory limit.
///
/// # Panics
/// If it ever allocates more than `bytes_max` beyond what was already in use.
pub fn within<T>(bytes_max: usize, run: impl FnOnce() -> T) -> T {
    let _guard = COUNTING.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    COUNTED.reset_peak_usage();
    let before = COUNTED.current_usage();
    let done = run();
    let took = COUNTED.peak_usage().saturating_sub(before);
    assert!(took <= bytes_max, "{took} bytes were taken, {bytes_max} are allowed");
    done
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peak_is_detected_after_memory_is_freed() {
        within(2 * MIB, || drop(vec![1u8; MIB]));
        let over = std::panic::catch_unwind(|| within(MIB, || drop(vec![1u8; 2 * MIB])));
        assert!(over.is_err());
    }
}
