//! The `[search]` section. `init` does not write it, because released servers reject unknown keys.

use super::reader::Section;
use super::{ConfigError, keys};

/// Reads whether the server keeps a search index.
pub(super) fn has_index(top: &mut Section<'_>) -> Result<bool, ConfigError> {
    top.section("search", keys::SEARCH)?.boolean("index", true)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::reader::Source;

    fn read(text: &str) -> Result<bool, ConfigError> {
        let file = Path::new("server.toml");
        has_index(&mut Section::parse_file(Source { file, text }, &["search"])?)
    }

    #[test]
    fn index_is_on_unless_turned_off() {
        assert!(read("").unwrap() && !read("[search]\nindex = false").unwrap());
        assert!(!read("[search]\nindex = \"off\"").unwrap());
        let error = read("[search]\nindex = \"maybe\"").unwrap_err().to_string();
        assert!(error.contains("line 2: search.index: \"maybe\" is not valid"), "{error}");
    }
}
