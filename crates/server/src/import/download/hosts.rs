//! Which hosts a download may contact, and which of them may see a token.

use std::io;

use openidconnect::url::Url;

/// The hosts of private files. On Enterprise Grid, the first redirects to the second.
const PRIVATE_HOSTS: [&str; 2] = ["files.slack.com", "files-origin.slack.com"];
/// The domains of photos, emoji and public files.
const PUBLIC_DOMAINS: [&str; 2] = ["slack-edge.com", "slack-files.com"];

/// What a link leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Host {
    /// A file host that needs a token.
    Private,
    /// A file host that gets none.
    Public,
    /// A workspace's site, to which Slack redirects those who have to log in. It is not contacted.
    Workspace,
    /// Anything else. It is not contacted.
    Other,
}

impl Host {
    pub(super) fn of(url: &Url) -> Self {
        let is_plain = url.scheme() == "https" && url.domain() == Some(url.authority());
        let Some(host) = url.domain().filter(|_| is_plain) else { return Self::Other };
        let is_in = |domain: &str| {
            host.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        };
        if PRIVATE_HOSTS.contains(&host) {
            Self::Private
        } else if PUBLIC_DOMAINS.into_iter().any(is_in) {
            Self::Public
        } else if is_in("slack.com") {
            Self::Workspace
        } else {
            Self::Other
        }
    }
}

/// A Slack token. It has neither `Debug` nor `Display`, so that it isn't printed by accident.
pub(super) struct Token(String);

impl Token {
    pub(super) fn new(text: &str) -> io::Result<Self> {
        let token = text.trim();
        if !token.starts_with("xox") || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(io::Error::other("a Slack token is one word that starts with xox"));
        }
        Ok(Self(token.to_owned()))
    }

    /// The token that an export adds to its links.
    pub(super) fn in_link(url: &Url) -> Option<Self> {
        url.query_pairs().find_map(|(_, value)| Self::new(&value).ok())
    }

    pub(super) fn is_in(&self, url: &Url) -> bool {
        url.as_str().contains(&self.0)
            || url.query_pairs().any(|(_, value)| value.contains(&self.0))
    }

    pub(super) fn authorization(&self) -> String {
        format!("Bearer {}", self.0)
    }
}
