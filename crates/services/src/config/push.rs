//! Reads the `[push]` section of `server.toml`, which configures Web Push notifications. The server
//! sends those through a *push service*, which is normally run by the maker of the user's browser.

use chatty_core::types::push::Authority;
use chatty_core::types::setting_kind::contact_url;

use super::reader::{KeyLocation, Section};
use super::{ConfigError, keys};

/// The settings for push notifications.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Push {
    /// Whether this server accepts subscriptions and sends pushes.
    pub is_enabled: bool,
    /// The `mailto:` or `https:` URL at which push services can reach the operator.
    pub contact: Option<String>,
    /// The hosts and ports of the push services that are allowed besides those of the browsers.
    pub extra_hosts: Vec<Authority>,
    /// Whether notifications show the message's text.
    pub includes_text: bool,
}

/// Reads the section from the file's top level.
pub(super) fn read_section(top: &mut Section<'_>) -> Result<Push, ConfigError> {
    let mut section = top.section("push", keys::PUSH)?;

    // The second arguments are examples for error messages. Each text comes with its location.
    let contact_text = section.optional_text("contact", "admin@example.org")?;
    let host_texts = section.texts("extra_hosts", "\"push.example.org\"")?.unwrap_or_default();

    // Both switches are on by default.
    let is_enabled = section.boolean("enabled", true)?;
    let contact = match contact_text {
        None => None,
        Some((text, at)) => Some(parse_contact(&text, &at)?),
    };
    let mut extra_hosts = Vec::new();
    for (text, at) in host_texts {
        extra_hosts.push(parse_host(&text, &at)?);
    }
    let includes_text = section.boolean("include_text", true)?;

    Ok(Push { is_enabled, contact, extra_hosts, includes_text })
}

/// Converts the value of `contact` to a URL. `at` is the value's location in the file.
fn parse_contact(text: &str, at: &KeyLocation<'_>) -> Result<String, ConfigError> {
    contact_url(text).ok_or_else(|| {
        at.error(format!(
            "{text:?} is not an email address or an https:// URL, as in \"admin@example.org\""
        ))
    })
}

/// Parses one entry of `extra_hosts`. An [`Authority`] is the `host:port` part of a URL.
fn parse_host(text: &str, at: &KeyLocation<'_>) -> Result<Authority, ConfigError> {
    Authority::parse(text).ok_or_else(|| {
        at.error(format!("{text:?} is not a host or host:port, as in \"push.example.org\""))
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::reader::Source;

    /// Reads a section that has only this line.
    fn read(line: &str) -> Result<Push, ConfigError> {
        let file = Path::new("server.toml");
        let text = format!("[push]\n{line}");
        read_section(&mut Section::parse_file(Source { file, text: &text }, &["push"])?)
    }

    #[test]
    fn push_is_on_by_default_and_an_email_address_becomes_a_url() {
        let default = read("").unwrap();
        assert!(default.is_enabled && default.includes_text && default.extra_hosts.is_empty());
        for contact in ["ann@example.org", "mailto:ann@example.org"] {
            let push = read(&format!("contact = {contact:?}")).unwrap();
            assert_eq!(push.contact.as_deref(), Some("mailto:ann@example.org"));
        }
    }

    #[test]
    fn errors_name_the_key() {
        for line in [
            "enabled = \"maybe\"",
            "contact = \"Ann\"",
            "contact = \"http://example.org\"",
            "extra_hosts = [\"https://push.example.org\"]",
        ] {
            let error = read(line).unwrap_err().to_string();
            let key = line.split(' ').next().unwrap();
            assert!(error.contains(&format!("line 2: push.{key}: ")), "{error}");
        }
    }
}
