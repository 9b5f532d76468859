//! The `[search]` section. `init` does not write it, because released servers reject unknown keys.

use toml::de::DeValue;

use super::ConfigError;
use super::reader::{Section, describe_value};

/// Reads whether the server keeps a search index.
pub(super) fn has_index(top: &mut Section<'_>) -> Result<bool, ConfigError> {
    match top.section("search", &["index"])?.take("index") {
        None => Ok(true),
        Some((_, DeValue::Boolean(has_index))) => Ok(has_index),
        Some((at, other)) => Err(at.error(format!(
            "{} is not valid; use true or false, without quotes",
            describe_value(&other)
        ))),
    }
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
        let error = read("[search]\nindex = \"off\"").unwrap_err().to_string();
        assert!(error.contains("line 2: search.index: \"off\" is not valid"), "{error}");
    }
}
