//! Each feature once, on real servers, some of which are killed. These tests need no tools and no
//! privileges. The special cases are in `tests/system`.

mod conversations;
mod faults;
mod features;
mod operations;
mod readme;
mod scripts;
