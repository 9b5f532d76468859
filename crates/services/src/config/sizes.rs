//! Reads sizes as people write them, such as `"100 MB"` or `"1.5 GiB"`, in `server.toml` and on the
//! command line. All results are in bytes. The text itself is parsed by `chatty_core`, and this
//! module adds the limits and the error messages.

use std::path::Path;

use chatty_core::types::file::format_size;
use chatty_core::types::setting_kind::parse_size as parse_bytes;
use chatty_runtime::system::files;
use toml::de::DeValue;

use super::reader::{Section, Source, describe_value};
use super::{ConfigError, keys};

/// The smallest value of `memory`: 128 MiB.
const MEMORY_MIN: u64 = 128 << 20;

/// Reads an optional size, which is either a string with a unit or a number of bytes.
pub(super) fn read_size(
    section: &mut Section<'_>,
    key: &str,
    max_bytes: u64,
    default_bytes: u64,
) -> Result<u64, ConfigError> {
    let Some((location, value)) = section.take(key) else { return Ok(default_bytes) };
    let bytes = match &value {
        DeValue::String(text) => parse_bytes(text),
        DeValue::Integer(digits) => u64::from_str_radix(digits.as_str(), digits.radix()).ok(),
        _ => None,
    };

    let given = describe_value(&value);
    match bytes {
        Some(bytes) if bytes <= max_bytes => Ok(bytes),
        Some(_) => {
            let max_gib = max_bytes >> 30;
            Err(location.error(format!("{given} is too large; use at most \"{max_gib} GiB\"")))
        }
        None => Err(location.error(format!(
            "{given} is not a size; use a number and a unit (kB, MB, GB, TB, KiB, MiB, GiB or TiB) \
             in quotes, or remove the key to use the default, \"{}\"",
            format_size(default_bytes)
        ))),
    }
}

/// Reads the top-level key `memory`, the size to which the server fits its queues and caches. The
/// value must be a string. Without the key, the file sets no limit, and the result is `u64::MAX`.
pub(super) fn read_memory(top: &mut Section<'_>) -> Result<u64, ConfigError> {
    let Some((location, value)) = top.take("memory") else { return Ok(u64::MAX) };
    let bytes = if let DeValue::String(text) = &value { parse_bytes(text) } else { None };
    bytes.filter(|bytes| *bytes >= MEMORY_MIN).ok_or_else(|| {
        let given = describe_value(&value);
        location
            .error(format!("{given} is not valid; use a size of at least \"128 MiB\", in quotes"))
    })
}

/// Like [`read_memory`], from the configuration `file`. A parsed configuration has only the limits
/// that were fitted to this size, and as a released type it can't get another field.
pub(crate) fn read_memory_from(file: &Path) -> Result<u64, ConfigError> {
    let text = &files::read(file)?;
    read_memory(&mut Section::parse_file(Source { file, text }, keys::TOP)?)
}

/// Reads a size on the command line.
#[doc(hidden)]
pub fn parse_size(text: &str) -> Result<u64, &'static str> {
    parse_bytes(text).ok_or("use a number and a unit, such as 500MB or 20GiB")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimal_and_binary_units_are_read() {
        for (text, bytes) in [
            ("0", 0),
            ("512 B", 512),
            ("100 MB", 100_000_000),
            (" 100mb ", 100_000_000),
            ("25M", 25_000_000),
            ("1.1 GB", 1_100_000_000),
            ("1.5 GiB", 3 << 29),
            ("2 TB", 2_000_000_000_000),
        ] {
            assert_eq!(parse_bytes(text), Some(bytes), "{text}");
        }
    }

    #[test]
    fn anything_else_is_rejected() {
        for text in
            ["", "MB", "-1 MB", "1,5 GB", "1.2.3 GB", "1e3", "5 Mbit", "99999999 TB", "５ MB"]
        {
            assert_eq!(parse_bytes(text), None, "{text}");
        }
    }
}
