//! The documentation lists every rejection reason.

use std::fs;
use std::path::Path;

use chatty_core::session::Why;

#[test]
fn documentation_lists_rejection_reasons() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/integrate/scripts.md");
    let (text, table) = (fs::read_to_string(page).unwrap(), Why::table());
    assert!(text.contains(&table), "docs/integrate/scripts.md is to have these lines:\n\n{table}");
}
