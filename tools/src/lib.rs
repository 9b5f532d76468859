//! Tools that inject faults into real servers. They use the harness in `tests/src`.

pub mod powercut;
pub mod rounds;
