//! The documented figures for larger clusters match the measured ones.

use std::fs;
use std::path::Path;

use chatty_simulations::scale::report::ScaleReport;
use chatty_simulations::scale::results::SavedResults;

#[test]
fn the_figures_for_more_servers_are_those_that_were_measured() {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let saved = SavedResults::read(&here.join("scale"))
        .expect("scale.jsonl: what scripts/bench scale kept");
    let page = fs::read_to_string(here.join("../docs/operate/performance.md")).expect("the page");
    let rows = ScaleReport::new(&saved).rows();
    let section = page.split("\n## ").find(|part| part.starts_with("More servers"));
    let is_figures = |line: &&str| {
        line.strip_prefix("| ").is_some_and(|rest| rest.starts_with(char::is_numeric))
    };
    let shown: Vec<String> =
        section.unwrap_or_default().lines().filter(is_figures).map(str::to_owned).collect();
    assert!(shown.len() >= 4, "docs/operate/performance.md shows too few: {shown:?}");
    for row in shown {
        assert!(rows.contains(&row), "{row} was not measured, but {rows:#?}");
    }
}
