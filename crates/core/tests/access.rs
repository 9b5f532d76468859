//! The documentation says who may do what as the core does.

use std::fs;
use std::path::Path;

use chatty_core::chat::access::tables;

#[test]
fn the_documentation_shows_who_may_do_what() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/permissions.md");
    let text = fs::read_to_string(page).unwrap();
    assert!(
        text.contains(&tables()),
        "docs/permissions.md is to have these lines:\n\n{}",
        tables()
    );
}
