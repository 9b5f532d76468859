//! CSV that is safe to open in a spreadsheet.

use chatty_client::sanitize::one_line;

/// What starts a formula, also in full width.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// One line, without its ending.
pub fn row(cells: &[&str]) -> String {
    cells.iter().copied().map(cell).collect::<Vec<_>>().join(",")
}

/// Puts an apostrophe before whatever could start a formula. That includes text after a semicolon or a comma, because a
/// spreadsheet that expects another separator ignores the quotes.
fn cell(text: &str) -> String {
    let mut safe = String::new();
    let mut is_start = true;
    for c in one_line(&text.replace(char::is_whitespace, " ")).chars() {
        if is_start && FORMULA_STARTS.contains(&c) {
            safe.push('\'');
        }
        safe.push(c);
        is_start = matches!(c, ',' | ';') || (is_start && matches!(c, ' ' | '"'));
    }
    if safe.contains([',', ';', '"']) { format!("\"{}\"", safe.replace('"', "\"\"")) } else { safe }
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
