//! The documented permissions match the core's.

use std::fs;
use std::path::Path;

use chatty_core::chat::access::tables;

#[test]
fn documentation_matches_permissions() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/permissions.md");
    let text = fs::read_to_string(page).unwrap();
    assert!(
        text.contains(&tables()),
        "docs/reference/permissions.md is to have these lines:\n\n{}",
        tables()
    );
}
