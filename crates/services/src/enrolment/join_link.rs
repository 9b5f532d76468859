//! Writes and parses join links: `chatty://HOST:PORT,…/#AUTHORITY/server/TICKET`.
//!
//! `chatty-server invite` prints such a link, and a new server uses it to join the cluster.

use std::str::FromStr;

use chatty_core::types::secret::Secret;
use chatty_net::{Fingerprint, is_address};

/// How long a new link is valid, in milliseconds: one hour.
pub(crate) const VALID_MS: u64 = 3_600_000;

/// Where a cluster is, how to recognize it, and the permission to join it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinLink {
    /// The `host:port` of servers that can be asked to admit the new one.
    pub addresses: Vec<String>,
    /// The fingerprint of the cluster's certificate authority, by which those servers are verified.
    pub authority: Fingerprint,
    /// The signed permission to join. It holds the link's expiry, and how many servers it admits.
    pub ticket: Secret,
}

impl JoinLink {
    /// The link's text, which is a secret.
    pub(crate) fn reveal(&self) -> String {
        let Self { addresses, authority, ticket } = self;
        format!("chatty://{}/#{authority}/server/{}", addresses.join(","), ticket.reveal())
    }
}

impl FromStr for JoinLink {
    type Err = &'static str;

    /// Finds the link in pasted text, which may have quotes or the command around it.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        find_link(text).ok_or(
            "this is not a join link for a server; run `chatty-server invite` on a server of the \
             cluster, and paste the whole line that starts with chatty://",
        )
    }
}

/// Parses the first `chatty://` link in a text. `None` if there is none, or it is not a valid join
/// link.
fn find_link(text: &str) -> Option<JoinLink> {
    let (_, after_scheme) = text.split_once("chatty://")?;
    // The link ends at whitespace, a closing quote or a closing angle bracket.
    let link = after_scheme.split(|c: char| c.is_whitespace() || "\"'`>".contains(c)).next()?;
    let (addresses, rest) = link.split_once("/#")?;
    let (authority, ticket) = rest.split_once("/server/")?;

    let addresses: Vec<String> = addresses.split(',').map(str::to_owned).collect();
    let authority = authority.parse().ok()?;
    let ticket = Secret::new(ticket);

    let has_valid_addresses = addresses.iter().all(|address| is_address(address));
    // Only the ticket's encoding can be checked here. The server checks its signature.
    let is_ticket_decodable = ticket.bytes().is_some();
    if !has_valid_addresses || !is_ticket_decodable {
        return None;
    }
    Some(JoinLink { addresses, authority, ticket })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_is_found_in_pasted_text_and_other_links_are_rejected() {
        let link = JoinLink {
            addresses: vec!["s1.example.org:7400".into(), "[::1]:7401".into()],
            authority: "ab".repeat(32).parse().unwrap(),
            ticket: Secret::of(b"ticket"),
        };
        let text = link.reveal();
        for pasted in [text.clone(), format!("\u{feff}  {text}\r\n"), format!("join '{text}'")] {
            assert_eq!(pasted.parse(), Ok(link.clone()));
        }
        for other in [String::new(), text.replace("/server/", "/own/"), text.replace(":7400", "")] {
            assert!(other.parse::<JoinLink>().unwrap_err().contains("chatty-server invite"));
        }
    }
}
