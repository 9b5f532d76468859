//! Reads sizes as people write them, such as `"100 MB"` or `"1.5 GiB"`.

use chatty_core::types::file::format_size;
use chatty_core::types::setting_kind::parse_size as parse;
use toml::de::DeValue;

use super::ConfigError;
use super::reader::{Section, describe_value};

/// The smallest value of `memory`: 128 MiB.
const MEMORY_MIN: u64 = 128 << 20;

/// Reads a size of at most `most` bytes: a string with a unit, or a number of bytes.
pub(super) fn size(
    section: &mut Section<'_>,
    key: &str,
    most: u64,
    default: u64,
) -> Result<u64, ConfigError> {
    let Some((at, value)) = section.take(key) else { return Ok(default) };
    let bytes = match &value {
        DeValue::String(text) => parse(text),
        DeValue::Integer(digits) => u64::from_str_radix(digits.as_str(), digits.radix()).ok(),
        _ => None,
    };

    let given = describe_value(&value);
    match bytes {
        Some(bytes) if bytes <= most => Ok(bytes),
        Some(_) => {
            Err(at.error(format!("{given} is too large; use at most \"{} GiB\"", most >> 30)))
        }
        None => Err(at.error(format!(
            "{given} is not a size; use a number and a unit (kB, MB, GB, TB, KiB, MiB, GiB or TiB) \
             in quotes, or remove the key to use the default, \"{}\"",
            format_size(default)
        ))),
    }
}

/// Reads the key `memory`, in bytes. Without it there is no limit, and the result is `u64::MAX`.
pub(super) fn memory(top: &mut Section<'_>) -> Result<u64, ConfigError> {
    let Some((at, value)) = top.take("memory") else { return Ok(u64::MAX) };
    let bytes = if let DeValue::String(text) = &value { parse(text) } else { None };
    bytes.filter(|bytes| *bytes >= MEMORY_MIN).ok_or_else(|| {
        let given = describe_value(&value);
        at.error(format!("{given} is not valid; use a size of at least \"128 MiB\", in quotes"))
    })
}

/// Reads a size on the command line.
#[doc(hidden)]
pub fn parse_size(text: &str) -> Result<u64, &'static str> {
    parse(text).ok_or("use a number and a unit, such as 500MB or 20GiB")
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
            assert_eq!(parse(text), Some(bytes), "{text}");
        }
    }

    #[test]
    fn anything_else_is_rejected() {
        for text in
            ["", "MB", "-1 MB", "1,5 GB", "1.2.3 GB", "1e3", "5 Mbit", "99999999 TB", "５ MB"]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
