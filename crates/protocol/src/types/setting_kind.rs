//! Parses and normalizes the values of settings. The settings themselves are listed in
//! [`setting_table`](super::setting_table).
//!
//! Each setting has a [`Kind`], which says what values it can take. People write the same value in
//! various ways, so [`Kind::normalize`] converts it to the one form that is stored and shown. For
//! example, `'off'` becomes `no`, and `5mb` becomes `5 MB`.
//!
//! The functions after `Kind` parse or format one type of value each.

use super::file::format_size;
use super::push::Authority;
use crate::text;
use crate::types::translatable::Text;

/// The longest value of most kinds, in bytes.
const VALUE_BYTES_MAX: usize = 1024;
/// The longest secret or list of certificates in its stored form, in bytes.
const ENCODED_BYTES_MAX: usize = 4096;
/// The longest DNS name, in bytes.
const DNS_NAME_BYTES_MAX: usize = 253;
/// A size that is written without a unit causes a warning if it is below this many bytes.
const PLAUSIBLE_BYTES_MIN: u64 = 100_000;

/// The type of a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Kind {
    /// `yes` or `no`.
    Switch,
    /// A whole number between a minimum and a maximum, inclusive.
    Number(u64, u64),
    /// A size of at most this many bytes.
    Size(u64),
    /// An email address or a URL.
    Contact,
    /// Hosts with optional ports, separated by commas.
    Hosts,
    /// A DNS name.
    Name,
    /// An absolute path.
    Folder,
    /// One line of text, which is not empty.
    Text,
    /// A secret, such as a password. The value is its encrypted form, and is never shown.
    Secret,
    /// Certificates in base64, separated by commas.
    Certificates,
}

impl Kind {
    /// Converts a value to the form that is stored and shown. `None` if it is not valid for this
    /// kind.
    pub fn normalize(self, text: &str) -> Option<String> {
        // Commands produce these two kinds from files. They can be longer, and a quote in them is
        // part of the value.
        let is_encoded = matches!(self, Self::Secret | Self::Certificates);
        let bytes_max = if is_encoded { ENCODED_BYTES_MAX } else { VALUE_BYTES_MAX };
        let text = if is_encoded { text.trim() } else { unquote(text) };
        if text.len() > bytes_max || text.contains(char::is_control) {
            return None;
        }

        match self {
            Self::Switch => parse_switch(text).map(switch_text),
            Self::Number(min, max) => {
                let number: u64 = text.parse().ok()?;
                (min..=max).contains(&number).then(|| number.to_string())
            }
            Self::Size(max) => parse_size(text).filter(|bytes| *bytes <= max).map(size_text),
            Self::Contact => contact_url(text),
            Self::Hosts => normalize_hosts(text),
            Self::Name => public_name(text).ok(),
            Self::Text | Self::Secret | Self::Certificates => {
                (!text.is_empty()).then(|| text.to_owned())
            }
            Self::Folder => text.starts_with('/').then(|| text.to_owned()),
        }
    }

    /// Describes the valid values, in words that can follow "use" in an error message. For secrets
    /// and certificates, it names a command that sets them.
    pub fn expected(self) -> Text {
        match self {
            Self::Switch => text!("expected-switch", "yes or no"),
            Self::Number(min, max) => {
                text!("expected-number", "a whole number from {min} to {max}", min, max)
            }
            // This size has no limit.
            Self::Size(u64::MAX) => text!("expected-size", "a size such as 500MB or 20GiB"),
            Self::Size(max) => text!(
                "expected-size-up-to",
                "a size such as 500MB, of at most {max}",
                max = size_text(max)
            ),
            Self::Contact => "an email address or an https:// URL".into(),
            Self::Hosts => "hosts separated by commas, as in push.example.org,10.0.0.9:8443".into(),
            Self::Name => "a DNS name alone, as in chat.example.org".into(),
            Self::Text => "one line of text".into(),
            Self::Secret => "`chatty-server sso setup --secret-file`".into(),
            Self::Certificates => "`chatty-server sso setup --ca-file`".into(),
            Self::Folder => "an absolute path, as in /var/backups/chatty".into(),
        }
    }
}

/// Rewrites a list of hosts with only commas between them. Returns `None` if any host is invalid.
fn normalize_hosts(text: &str) -> Option<String> {
    let mut hosts = Vec::new();
    for host in text.split([',', ' ']).filter(|host| !host.is_empty()) {
        hosts.push(Authority::parse(host)?.to_string());
    }
    Some(hosts.join(","))
}

/// Removes the whitespace and one pair of quotes around a value. Some programs pass such quotes on
/// from a `.env` file.
pub fn unquote(text: &str) -> &str {
    let text = text.trim();
    for quote in ['"', '\''] {
        if let Some(inner) = text.strip_prefix(quote).and_then(|rest| rest.strip_suffix(quote)) {
            return inner.trim();
        }
    }
    text
}

/// Parses the value of the setting `key` as a whole number. `None` if it is not one.
///
/// If the key ends in a unit of time, the number can have a unit too, and is converted to the key's
/// unit. So for `retention.days`, `2 weeks` gives 14. `36h` is invalid there, because it is not a
/// whole number of days.
pub fn parse_number(key: &str, text: &str) -> Option<u64> {
    let text = unquote(text).to_ascii_lowercase();
    let digits = text.trim_end_matches(|character: char| character.is_ascii_alphabetic());
    let number: u64 = digits.trim_end().parse().ok()?;
    let unit = text.strip_prefix(digits)?;
    if unit.is_empty() {
        return Some(number);
    }

    let seconds = number.checked_mul(seconds_per(unit)?)?;
    let key_unit = key.rsplit(['.', '_']).next()?;
    let key_unit_seconds = seconds_per(key_unit)?;
    seconds.is_multiple_of(key_unit_seconds).then_some(seconds / key_unit_seconds)
}

/// The number of seconds in a unit of time, or `None` if the word is not such a unit.
fn seconds_per(unit: &str) -> Option<u64> {
    match unit {
        "s" | "second" | "seconds" => Some(1),
        "min" | "minute" | "minutes" => Some(60),
        "h" | "hour" | "hours" => Some(3600),
        "d" | "day" | "days" => Some(86_400),
        "w" | "week" | "weeks" => Some(7 * 86_400),
        _ => None,
    }
}

/// Parses `yes`, `no` and their usual synonyms.
pub fn parse_switch(text: &str) -> Option<bool> {
    match unquote(text).to_ascii_lowercase().as_str() {
        "yes" | "true" | "on" | "1" => Some(true),
        "no" | "false" | "off" | "0" => Some(false),
        _ => None,
    }
}

/// Formats a switch as `yes` or `no`.
pub fn switch_text(is_on: bool) -> String {
    if is_on { "yes" } else { "no" }.into()
}

/// Formats a size with a unit, such as `5 MB` or `3 GiB`, without rounding it.
pub fn size_text(bytes: u64) -> String {
    // Each of these spellings may be rounded, and `format_size` uses decimal units such as MB. The
    // first one that parses back to exactly this size is used.
    let spellings =
        [format_size(bytes), format!("{} GiB", bytes >> 30), format!("{} MiB", bytes >> 20)];
    spellings
        .into_iter()
        .find(|text| parse_size(text) == Some(bytes))
        .unwrap_or_else(|| format!("{bytes} B"))
}

/// Parses a size such as `100 MB` or `1.5 GiB` into bytes. `None` if it is malformed or too large.
pub fn parse_size(text: &str) -> Option<u64> {
    let text = text.trim().to_ascii_lowercase();
    let number = text.trim_end_matches(|character: char| character.is_ascii_alphabetic());
    let bytes_per_unit: u128 = match text.strip_prefix(number)? {
        "" | "b" => 1,
        "k" | "kb" => 1000,
        "m" | "mb" => 1_000_000,
        "g" | "gb" => 1_000_000_000,
        "t" | "tb" => 1_000_000_000_000,
        "kib" => 1 << 10,
        "mib" => 1 << 20,
        "gib" => 1 << 30,
        "tib" => 1 << 40,
        _ => return None,
    };

    // To stay with integers, 1.5 is computed as 15 / 10.
    let number = number.trim_end();
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: u128 = format!("{whole}{fraction}").parse().ok()?;
    let decimal_places = u32::try_from(fraction.len()).ok()?;
    let divisor = 10_u128.checked_pow(decimal_places)?;
    let bytes = digits.checked_mul(bytes_per_unit)? / divisor;
    u64::try_from(bytes).ok()
}

/// A warning if the size in `text` has no unit and is so small that the unit was probably
/// forgotten. `None` for all other values, including 0. `key` names the setting.
pub fn size_warning(key: &str, text: &str) -> Option<String> {
    let bytes: u64 = unquote(text).parse().ok()?;
    if !(1..PLAUSIBLE_BYTES_MIN).contains(&bytes) {
        return None;
    }
    Some(format!("{key} is {bytes} bytes, because it has no unit; for megabytes, write {bytes}MB"))
}

/// Converts a contact address to a URL. An `https://` URL stays as it is, and an email address gets
/// `mailto:` before it. `None` if the text is neither.
pub fn contact_url(text: &str) -> Option<String> {
    if !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return None;
    }
    if let Some(rest) = text.strip_prefix("https://") {
        return (!rest.is_empty()).then(|| text.to_owned());
    }

    let address = text.strip_prefix("mailto:").unwrap_or(text);
    let (user, domain) = address.split_once('@')?;
    (!user.is_empty() && domain.contains('.')).then(|| format!("mailto:{address}"))
}

/// Parses a DNS name, such as a cluster's public name. The result is in lower case and has no final
/// dot.
///
/// # Errors
/// The text is not a DNS name. The error says what to write instead.
pub fn public_name(text: &str) -> Result<String, &'static str> {
    let name = text.trim().trim_end_matches('.').to_ascii_lowercase();
    let is_name = name.len() <= DNS_NAME_BYTES_MAX && name.split('.').all(is_dns_label);
    if is_name { Ok(name) } else { Err("use a DNS name alone, as in chat.example.org") }
}

/// Whether a text can be one of the parts between the dots of a DNS name.
fn is_dns_label(label: &str) -> bool {
    !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
}

#[cfg(test)]
mod tests {
    use crate::types::setting_table::*;

    #[test]
    fn values_are_read_as_people_write_them() {
        for (setting, text, expected) in [
            (GUESTS, "No", Some("no")),
            (GUESTS, "'false'", Some("no")),
            (RETENTION_DAYS, "90d", Some("90")),
            (RETENTION_DAYS, "\"2 weeks\"", Some("14")),
            (RETENTION_DAYS, "36h", None),
            (SITE_AWAY_HOURS, "90d", Some("2160")),
            (RETENTION_MESSAGES, "90d", None),
            (FILE_SIZE, "\"5MB\"", Some("5 MB")),
            (PUSH_EXTRA_HOSTS, "a.example, b.example,", Some("a.example,b.example")),
            (SSO_CLIENT_SECRET, "'quoted'", Some("'quoted'")),
        ] {
            assert_eq!(setting.parse(text).ok().as_deref(), expected, "{text}");
        }
    }

    #[test]
    fn unknown_key_gets_the_nearest_one() {
        for typed in ["limits.filesize", "file_size"] {
            assert!(Setting::named(typed).unwrap_err().contains("did you mean limits.file_size?"));
        }
        assert!(!Setting::named("colour").unwrap_err().contains("did you mean"));
    }
}
