//! Writes the tables in `docs/reference` from declarations in the code.
//!
//! A test whose name starts with `reference_` builds a [`Table`] and passes it to [`assert_current`].

#[cfg(feature = "clap")]
pub mod command_line;

use std::fmt::{self, Display};
use std::fs::{self, File};
use std::io;
use std::path::Path;

/// Checks the text between `<!-- generated: NAME -->` and `<!-- end -->` in a page of `docs/reference`.
/// With `CHATTY_TYPES=write` in the environment, it replaces that text instead.
///
/// # Panics
/// If the text differs, or the page or its markers are missing.
#[track_caller]
pub fn assert_current(page: &str, name: &str, text: impl Display) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference");
    let may_write = std::env::var("CHATTY_TYPES").as_deref() == Ok("write");
    match update(&folder.join(page), name, &text.to_string(), may_write) {
        Ok(is_current) => assert!(
            is_current,
            "\"{name}\" in docs/reference/{page} differs from the code. To rewrite it, run:\n\n    \
             CHATTY_TYPES=write cargo test --workspace reference_\n"
        ),
        Err(error) => panic!("docs/reference/{page}: {error}"),
    }
}

/// Returns whether the page has the text afterwards.
fn update(page: &Path, name: &str, text: &str, may_write: bool) -> io::Result<bool> {
    // Tests in several processes write to the same page.
    let lock = File::open(page)?;
    lock.lock()?;
    let old = fs::read_to_string(page)?;
    let new = replace(&old, name, text)
        .ok_or_else(|| io::Error::other(format!("the markers of \"{name}\" are missing")))?;
    if may_write && new != old {
        fs::write(page, &new)?;
    }
    Ok(may_write || new == old)
}

fn replace(page: &str, name: &str, text: &str) -> Option<String> {
    let start = format!("<!-- generated: {name} -->");
    let (before, rest) = page.split_once(&start)?;
    let after = rest[rest.find("<!-- ")?..].strip_prefix("<!-- end -->")?;
    Some(format!("{before}{start}\n\n{}\n\n<!-- end -->{after}", text.trim()))
}

/// A Markdown table.
pub struct Table<'a> {
    columns: &'a [&'a str],
    rows: Vec<Vec<String>>,
}

impl<'a> Table<'a> {
    /// Creates an empty table with these column headings.
    pub const fn new(columns: &'a [&'a str]) -> Self {
        Self { columns, rows: Vec::new() }
    }

    /// Adds a row. Line breaks in a cell become spaces.
    pub fn row(&mut self, cells: &[&str]) {
        let cell = |text: &&str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        self.rows.push(cells.iter().map(|text| cell(text).replace('|', "\\|")).collect());
    }

    /// Adds a row that starts with `cells`, and takes the rest from the lines of a doc comment.
    ///
    /// A list item such as `- Cost: 20` fills the column of that name. The text before the first such
    /// item fills the column after `cells`.
    pub fn documented_row(&mut self, cells: &[&str], doc: &[&str]) {
        let mut row: Vec<_> = cells.iter().map(|cell| (*cell).to_owned()).collect();
        row.resize(self.columns.len(), String::new());
        let mut column = cells.len();
        for mut line in doc.iter().map(|line| line.trim()) {
            if let Some((label, rest)) =
                line.strip_prefix("- ").and_then(|item| item.split_once(": "))
                && let Some(labelled) = self.columns.iter().position(|name| *name == label)
            {
                column = labelled;
                line = rest;
            }
            row[column] += &format!(" {line}");
        }
        self.row(&row.iter().map(String::as_str).collect::<Vec<_>>());
    }
}

impl Display for Table<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "| {} |\n|{}", self.columns.join(" | "), "---|".repeat(self.columns.len()))?;
        self.rows.iter().try_for_each(|row| writeln!(f, "| {} |", row.join(" | ")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doc_comment_fills_the_columns_that_it_names() {
        let mut table = Table::new(&["Name", "Meaning", "Response", "Cost"]);
        table.documented_row(&["a|b"], &[" Cost: one", " two.", "", " - Cost: 1,", " or 2"]);
        let row = table.to_string().lines().nth(2).map(str::to_owned);
        assert_eq!(row.as_deref(), Some("| a\\|b | Cost: one two. |  | 1, or 2 |"));
    }

    #[test]
    fn only_the_named_section_is_replaced() {
        let page = "<!-- generated: a -->\n<!-- generated: b -->old<!-- end -->\nprose";
        let new = "<!-- generated: a -->\n<!-- generated: b -->\n\nnew\n\n<!-- end -->\nprose";
        assert_eq!(replace(page, "b", "new").as_deref(), Some(new));
        assert_eq!(replace(page, "a", "new"), None, "it has no end marker of its own");
        assert_eq!(replace(page, "c", "new"), None);
    }
}
