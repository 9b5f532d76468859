//! Decides which hosts a download may contact, and which of them may see a Slack token.
//!
//! The links come from an export and from redirects, so they could lead anywhere. Only Slack's own
//! file hosts are contacted, and only over HTTPS. [`Host`] classifies a link, and [`Token`] can
//! tell whether a link contains a token.

use std::io;

use openidconnect::url::Url;

/// The hosts of private files. On Enterprise Grid, the first redirects to the second.
const PRIVATE_HOSTS: [&str; 2] = ["files.slack.com", "files-origin.slack.com"];
/// The domains of photos, emoji and public files.
const PUBLIC_DOMAINS: [&str; 2] = ["slack-edge.com", "slack-files.com"];

/// The kind of host that a link leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Host {
    /// A file host that needs a token.
    Private,
    /// A file host that must not see a token.
    Public,
    /// A workspace's own site, to which Slack redirects a request that needs a login. It is not
    /// contacted.
    Workspace,
    /// Anything else. It is not contacted.
    Other,
}

impl Host {
    /// Classifies a URL. One that is not HTTPS, or has a port or a user name, is [`Self::Other`].
    pub(super) fn of(url: &Url) -> Self {
        let Some(host) = url.domain() else { return Self::Other };
        // The authority differs from the host if the URL has a port or a user name.
        if url.scheme() != "https" || host != url.authority() {
            return Self::Other;
        }

        if PRIVATE_HOSTS.contains(&host) {
            Self::Private
        } else if PUBLIC_DOMAINS.into_iter().any(|domain| is_in_domain(host, domain)) {
            Self::Public
        } else if is_in_domain(host, "slack.com") {
            Self::Workspace
        } else {
            Self::Other
        }
    }
}

/// Whether `host` is `domain` or one of its subdomains.
fn is_in_domain(host: &str, domain: &str) -> bool {
    host.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

/// A Slack token. It has neither `Debug` nor `Display`, so that it isn't printed by accident.
pub(super) struct Token(String);

impl Token {
    /// Parses a token, ignoring whitespace around it.
    pub(super) fn new(text: &str) -> io::Result<Self> {
        let token = text.trim();
        if !token.starts_with("xox") || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(io::Error::other("a Slack token is one word that starts with xox"));
        }
        Ok(Self(token.to_owned()))
    }

    /// The token in a link's query, as in `?t=xoxe-…`. Slack's export adds one to its links.
    pub(super) fn from_query(url: &Url) -> Option<Self> {
        url.query_pairs().find_map(|(_, value)| Self::new(&value).ok())
    }

    /// Whether the URL contains this token, either literally or percent-encoded in its query.
    pub(super) fn appears_in(&self, url: &Url) -> bool {
        url.as_str().contains(&self.0)
            || url.query_pairs().any(|(_, value)| value.contains(&self.0))
    }

    /// The value of the `Authorization` header that presents this token.
    pub(super) fn authorization(&self) -> String {
        format!("Bearer {}", self.0)
    }
}
