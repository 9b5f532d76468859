//! Reads the `[search]` section of `server.toml`. Its only key, `index`, says whether the server
//! keeps an index for searching messages.
//!
//! `chatty-server init` leaves the section out of new files, because older releases would reject it
//! as an unknown key.

use super::reader::Section;
use super::{ConfigError, keys};

/// Reads from the file's top level whether the server keeps a search index. By default it does.
pub(super) fn read_has_index(top: &mut Section<'_>) -> Result<bool, ConfigError> {
    top.section("search", keys::SEARCH)?.boolean("index", true)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::reader::Source;

    fn read(text: &str) -> Result<bool, ConfigError> {
        let file = Path::new("server.toml");
        read_has_index(&mut Section::parse_file(Source { file, text }, &["search"])?)
    }

    #[test]
    fn index_is_on_unless_turned_off() {
        assert!(read("").unwrap() && !read("[search]\nindex = false").unwrap());
        assert!(!read("[search]\nindex = \"off\"").unwrap());
        let error = read("[search]\nindex = \"maybe\"").unwrap_err().to_string();
        assert!(error.contains("line 2: search.index: \"maybe\" is not valid"), "{error}");
    }
}
