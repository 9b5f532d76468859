//! The scripts on imports.

use chatty_simulations::scenarios::Script;
use chatty_simulations::scenarios::imports::SCRIPTS;

#[test]
fn every_import_script_ends_as_it_must() {
    let failure = |script: &Script| {
        let failure = script.run(1).err()?;
        Some(format!("{}: {} at {:?}", script.name, failure.what, failure.at))
    };
    let failures: Vec<_> = SCRIPTS.iter().filter_map(failure).collect();
    assert!(failures.is_empty(), "{failures:#?}");
}
