//! Capability negotiation.

use crate::capabilities::Cap;
use crate::client::{Client, join_within};
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::numeric::ERR_INVALIDCAPCMD;

/// The version of `CAP LS` from which lists have values and can span lines.
const VALUES_SINCE: u32 = 302;

impl<H: Host> Connection<H> {
    pub(super) async fn cap(&mut self, line: &Line) -> Outcome {
        let client = &mut self.client;
        let registration = &mut self.registration;
        let settings = client.settings.clone();
        match line.param(0).to_ascii_uppercase().as_str() {
            "LS" => {
                registration.is_negotiating = true;
                let has_values =
                    line.param(1).parse().is_ok_and(|version: u32| version >= VALUES_SINCE);
                if has_values {
                    registration.takes_long_lists = true;
                    client.caps.set(Cap::Notify, true);
                }

                let offered = Cap::offered(&settings).filter_map(|cap| match cap.value() {
                    value if has_values && !value.is_empty() => {
                        Some(format!("{}={value}", cap.name()))
                    }
                    // It means nothing without its value.
                    _ if cap == Cap::Sts => None,
                    _ => Some(cap.name().to_owned()),
                });
                client.list_capabilities("LS", has_values, offered);
            }
            "LIST" => {
                let caps = client.caps;
                let enabled = Cap::offered(&settings).filter(|cap| caps.has(*cap));
                let enabled = enabled.map(|cap| cap.name().to_owned());
                client.list_capabilities("LIST", registration.takes_long_lists, enabled);
            }
            "REQ" => {
                registration.is_negotiating = true;
                client.request_capabilities(line.param(1));
            }
            "END" => {
                registration.is_negotiating = false;
                return self.complete_registration().await;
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
    fn list_capabilities(
        &mut self,
        verb: &str,
        can_continue: bool,
        names: impl Iterator<Item = String>,
    ) {
        let start = self.server_line("CAP").param(self.nick()).param(verb);
        let mut texts = join_within(start.space().saturating_sub(2), ' ', names);
        texts.truncate(if can_continue { usize::MAX } else { 1 });
        let last = texts.pop().unwrap_or_default();
        for text in texts {
            self.out.reply(&start.clone().param("*").text(text));
        }
        self.out.reply(&start.text(last));
    }

    /// Applies all of the requested changes, or none.
    fn request_capabilities(&mut self, list: &str) {
        let changed = list.split_ascii_whitespace().try_fold(self.caps, |mut caps, entry| {
            let name = entry.strip_prefix('-').unwrap_or(entry);
            let cap =
                Cap::offered(&self.settings).find(|cap| cap.name() == name && *cap != Cap::Sts)?;
            caps.set(cap, name == entry);
            Some(caps)
        });
        let verb = if changed.is_some() { "ACK" } else { "NAK" };
        self.out.reply(&self.server_line("CAP").param(self.nick()).param(verb).text(list.trim()));
        self.caps = changed.unwrap_or(self.caps);
    }
}
