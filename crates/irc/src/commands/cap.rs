//! `CAP`, with which a client negotiates its capabilities, the optional extensions of IRCv3.
//!
//! ```text
//! CAP LS 302              lists the capabilities that the server offers
//! CAP REQ :sasl -batch    enables sasl and disables batch
//! CAP LIST                lists the enabled capabilities
//! CAP END                 ends the negotiation
//! ```
//!
//! A connecting client that has sent `LS` or `REQ` is not welcomed until it sends `END`.

use crate::capabilities::{Cap, Caps};
use crate::client::{Client, join_within};
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::numeric::ERR_INVALIDCAPCMD;

/// The version of `CAP` from which a list can span lines, and a capability can have a value, as in
/// `sasl=PLAIN`. A client states its version in `CAP LS`.
const EXTENDED_VERSION: u32 = 302;
/// The space in a line for the ` *` that says that the list continues in another line.
const CONTINUATION_BYTES: usize = 2;

impl<H: Host> Connection<H> {
    /// Handles `CAP` and its subcommands.
    pub(super) async fn cap(&mut self, line: &Line) -> Outcome {
        let client = &mut self.client;
        let registration = &mut self.registration;
        let settings = client.settings.clone();
        match line.param(0).to_ascii_uppercase().as_str() {
            "LS" => {
                registration.is_negotiating = true;
                let is_extended =
                    line.param(1).parse().is_ok_and(|version: u32| version >= EXTENDED_VERSION);
                if is_extended {
                    registration.accepts_multiline_cap_lists = true;
                    // IRCv3 specifies that this version enables `cap-notify` implicitly.
                    client.caps.set(Cap::Notify, true);
                }

                let offered = Cap::offered(&settings).filter_map(|cap| match cap.value() {
                    value if is_extended && !value.is_empty() => {
                        Some(format!("{}={value}", cap.name()))
                    }
                    // `sts` (strict transport security) means nothing without its value.
                    _ if cap == Cap::Sts => None,
                    _ => Some(cap.name().to_owned()),
                });
                client.list_capabilities("LS", is_extended, offered);
            }
            "LIST" => {
                let caps = client.caps;
                let enabled = Cap::offered(&settings).filter(|cap| caps.has(*cap));
                let names = enabled.map(|cap| cap.name().to_owned());
                client.list_capabilities("LIST", registration.accepts_multiline_cap_lists, names);
            }
            "REQ" => {
                registration.is_negotiating = true;
                client.request_capabilities(line.param(1));
            }
            "END" => {
                registration.is_negotiating = false;
                return self.welcome_if_ready().await;
            }
            _ => {
                return Err(Error::numeric(
                    ERR_INVALIDCAPCMD,
                    &[line.param(0)],
                    "Invalid CAP command",
                ));
            }
        }
        Ok(())
    }
}

impl Client {
    /// Replies to `LS` or `LIST`. Unless `can_span_lines` is set, the entries that don't fit in the
    /// first line are left out.
    fn list_capabilities(
        &mut self,
        subcommand: &str,
        can_span_lines: bool,
        entries: impl Iterator<Item = String>,
    ) {
        let start = self.server_line("CAP").param(self.nick()).param(subcommand);
        let mut texts = join_within(start.space().saturating_sub(CONTINUATION_BYTES), ' ', entries);
        if !can_span_lines {
            texts.truncate(1);
        }

        // Every line but the last has a `*`. Even an empty list needs its last line.
        let last = texts.pop().unwrap_or_default();
        for text in texts {
            self.out.reply(&start.clone().param("*").text(text));
        }
        self.out.reply(&start.text(last));
    }

    /// Handles `REQ`. It applies all of the changes in `list`, or none.
    fn request_capabilities(&mut self, list: &str) {
        let new_caps = self.caps_after(list);
        let verdict = if new_caps.is_some() { "ACK" } else { "NAK" };
        let reply = self.server_line("CAP").param(self.nick()).param(verdict).text(list.trim());
        self.out.reply(&reply);
        self.caps = new_caps.unwrap_or(self.caps);
    }

    /// The capabilities that the client would have after the changes in `list`, such as
    /// `sasl -batch`. Returns `None` if any of them can't be requested.
    fn caps_after(&self, list: &str) -> Option<Caps> {
        let mut caps = self.caps;
        for entry in list.split_ascii_whitespace() {
            let is_enabled = !entry.starts_with('-');
            let name = entry.strip_prefix('-').unwrap_or(entry);

            // `sts` only announces a policy, so it can't be requested.
            let cap =
                Cap::offered(&self.settings).find(|cap| cap.name() == name && *cap != Cap::Sts)?;
            caps.set(cap, is_enabled);
        }
        Some(caps)
    }
}
