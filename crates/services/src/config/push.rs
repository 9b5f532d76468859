//! The `[push]` section.

use chatty_core::types::push::Authority;
use chatty_core::types::setting_kind::contact_url;

use super::reader::Section;
use super::{ConfigError, keys};

/// The settings for push notifications.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Push {
    /// Whether this server accepts subscriptions and sends pushes.
    pub is_enabled: bool,
    /// The `mailto:` or `https:` URL at which push services can reach the operator.
    pub contact: Option<String>,
    /// The push services that are allowed besides those of the browsers.
    pub extra_hosts: Vec<Authority>,
    /// Whether notifications show the message's text.
    pub includes_text: bool,
}

/// Reads the section.
pub(super) fn push(top: &mut Section<'_>) -> Result<Push, ConfigError> {
    let mut given = top.section("push", keys::PUSH)?;
    let contact = given.optional_text("contact", "admin@example.org")?.map(|(text, at)| {
        contact_url(&text).ok_or_else(|| {
            at.error(format!(
                "{text:?} is not an email address or an https:// URL, as in \"admin@example.org\""
            ))
        })
    });

    let hosts = given.texts("extra_hosts", "\"push.example.org\"")?.unwrap_or_default();
    let hosts = hosts.into_iter().map(|(text, at)| {
        Authority::parse(&text).ok_or_else(|| {
            at.error(format!("{text:?} is not a host or host:port, as in \"push.example.org\""))
        })
    });
    Ok(Push {
        is_enabled: given.boolean("enabled", true)?,
        contact: contact.transpose()?,
        extra_hosts: hosts.collect::<Result<_, _>>()?,
        includes_text: given.boolean("include_text", true)?,
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::reader::Source;

    fn read(keys: &str) -> Result<Push, ConfigError> {
        let file = Path::new("server.toml");
        let text = format!("[push]\n{keys}");
        push(&mut Section::parse_file(Source { file, text: &text }, &["push"])?)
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
        for keys in [
            "enabled = \"maybe\"",
            "contact = \"Ann\"",
            "contact = \"http://example.org\"",
            "extra_hosts = [\"https://push.example.org\"]",
        ] {
            let error = read(keys).unwrap_err().to_string();
            let key = keys.split(' ').next().unwrap();
            assert!(error.contains(&format!("line 2: push.{key}: ")), "{error}");
        }
    }
}
