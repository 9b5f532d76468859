//! Formats CSV that is safe to open in a spreadsheet.
//!
//! A spreadsheet executes a cell such as `=1+1` as a formula, and the cells here can hold text that
//! other people chose. An apostrophe, as in `'=1+1`, makes the spreadsheet treat the cell as text.

use chatty_client::sanitize::one_line;

/// The characters that start a formula, and their full-width Unicode forms.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Formats one row, without a line terminator.
pub fn row(cells: &[&str]) -> String {
    cells.iter().copied().map(cell).collect::<Vec<_>>().join(",")
}

/// Formats one cell: on a single line, without formulas, and quoted if necessary.
fn cell(text: &str) -> String {
    let single_line = one_line(&text.replace(char::is_whitespace, " "));
    let escaped = escape_formulas(&single_line);

    let needs_quotes = escaped.contains([',', ';', '"']);
    if needs_quotes { format!("\"{}\"", escaped.replace('"', "\"\"")) } else { escaped }
}

/// Puts an apostrophe before whatever could start a formula. That includes text after a semicolon
/// or a comma, because a spreadsheet that expects another separator ignores the quotes, and may
/// start a new cell there.
fn escape_formulas(text: &str) -> String {
    let mut escaped = String::new();
    let mut may_start_cell = true;
    for c in text.chars() {
        if may_start_cell && FORMULA_STARTS.contains(&c) {
            escaped.push('\'');
        }
        escaped.push(c);

        match c {
            ',' | ';' => may_start_cell = true,
            // A formula can still start after leading spaces and quotes.
            ' ' | '"' => {}
            _ => may_start_cell = false,
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_cell_starts_a_formula_whichever_separator_is_expected() {
        for (text, expected) in [
            ("Ann-Marie O'Neil", "Ann-Marie O'Neil"),
            ("ann+chat@example.org", "ann+chat@example.org"),
            ("Lee, \"Ann\"", r#""Lee, ""Ann""""#),
            ("=1+1", "'=1+1"),
            ("\t\r\n@SUM(A1)", "   '@SUM(A1)"),
            ("＋1", "'＋1"),
            ("x;\"-1", r#""x;""'-1""#),
        ] {
            assert_eq!(row(&[text, ""]), format!("{expected},"));
        }
    }
}
