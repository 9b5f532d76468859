//! `MONITOR`: notifications when users come online and go offline.

use chatty_protocol::features::members::activity::{UserChange, WATCHED_NICKS_MAX, WatchNicks};
use chatty_protocol::features::members::lookup::User;

use super::need_more_params;
use crate::client::Client;
use crate::connection::Connection;
use crate::error::Outcome;
use crate::host::Host;
use crate::line::Line;
use crate::names;
use crate::numeric::*;

impl<H: Host> Connection<H> {
    pub(super) async fn monitor(&mut self, line: &Line) -> Outcome {
        let client = &mut self.client;
        let mut report = Vec::new();
        match line.param(0).to_ascii_uppercase().as_str() {
            "+" => {
                let mut refused = Vec::new();
                for nick in line.list(1).filter(|nick| is_valid(nick)) {
                    if !client.is_monitored(nick) {
                        if client.monitored.len() >= WATCHED_NICKS_MAX {
                            refused.push(nick);
                            continue;
                        }
                        client.monitored.push(nick.to_owned());
                    }
                    report.push(nick.to_owned());
                }

                if !refused.is_empty() {
                    let params: [&str; 2] = [&WATCHED_NICKS_MAX.to_string(), &refused.join(",")];
                    client.reply(ERR_MONLISTFULL, &params, "Monitor list is full");
                }
            }
            "-" => {
                client.monitored.retain(|known| !line.list(1).any(|nick| names::same(nick, known)))
            }
            "C" => client.monitored.clear(),
            "L" => {
                client.reply_list(&client.numeric(RPL_MONLIST), ',', client.monitored.clone());
                client.reply(RPL_ENDOFMONLIST, &[], "End of MONITOR list");
                return Ok(());
            }
            "S" => report.clone_from(&client.monitored),
            _ => return Err(need_more_params(line)),
        }
        self.watch_monitored().await?;
        self.report_presence(report).await
    }

    /// Tells the session which names the client monitors.
    pub(super) async fn watch_monitored(&mut self) -> Outcome {
        let watched = self.client.monitored.iter().map(|nick| names::unescape(nick)).collect();
        self.request(&WatchNicks(watched)).await.map(drop)
    }

    async fn report_presence(&mut self, mut nicks: Vec<String>) -> Outcome {
        let found = self.find_nicks(&nicks.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        let online: Vec<_> =
            found.iter().map(|found| &found.user).filter(|user| user.online).collect();
        nicks.retain(|nick| !online.iter().any(|user| names::same(&names::nick(&user.nick), nick)));
        let client = &mut self.client;
        let sources = online.iter().map(|user| names::source(&user.nick, user.account));
        client.reply_list(&client.numeric(RPL_MONONLINE), ',', sources);
        client.reply_list(&client.numeric(RPL_MONOFFLINE), ',', nicks);
        Ok(())
    }
}

/// Whether anyone could have a nick, possibly with a suffix.
fn is_valid(nick: &str) -> bool {
    let name = names::parse_nick(nick).unwrap_or_default();
    chatty_protocol::session::check_nick(name.split('~').next().unwrap_or_default()).is_ok()
}

impl Client {
    fn is_monitored(&self, nick: &str) -> bool {
        self.monitored.iter().any(|known| names::same(known, nick))
    }

    /// Reports the monitored nicks that a change takes offline or brings online.
    pub(crate) fn show_to_monitor(&mut self, user: &User, change: &UserChange) {
        let (gone, is_new) = match change {
            _ if self.monitored.is_empty() => return,
            UserChange::Online => (None, true),
            UserChange::Offline | UserChange::Quit(_) => (Some(&user.nick), false),
            UserChange::Renamed(before) if user.online && !names::same(before, &user.nick) => {
                (Some(before), true)
            }
            _ => return,
        };
        if let Some(nick) =
            gone.map(|name| names::nick(name)).filter(|nick| self.is_monitored(nick))
        {
            self.out.send(&self.numeric(RPL_MONOFFLINE).text(nick));
        }

        if is_new && self.is_monitored(&names::nick(&user.nick)) {
            self.out
                .send(&self.numeric(RPL_MONONLINE).text(names::source(&user.nick, user.account)));
        }
    }
}
