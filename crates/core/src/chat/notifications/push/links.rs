//! Chooses the web address for the link in a user's notification.
//!
//! A browser has a separate login at each address. Without a public name each server has an address
//! of its own, so all servers must agree on one for each user: that of the user's *home* server.

use super::{rank_score, responsive_peers};
use crate::chat::features::account::ntfy;
use crate::chat::servers::listeners::Listeners;
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::types::id::{AccountId, ServerName};

/// The server at which the user has set up ntfy, where they are most likely logged in. If links
/// can't lead there, it is the user's first-ranked server among those to which they can.
fn home_server<'a>(
    state: &'a ReplicatedState,
    listeners: &Listeners,
    node: &'a Node,
    account: AccountId,
) -> Option<&'a ServerName> {
    let can_be_linked_to =
        |server: &&ServerName| listeners.web_address(server) == Some(listeners.link_origin(server));
    let set_up_at = ntfy::set_up_at(state, account).filter(can_be_linked_to);
    if set_up_at.is_some() {
        return set_up_at;
    }

    let servers = node.members().all.iter().map(|server| &server.name);
    servers.filter(can_be_linked_to).max_by_key(|server| rank_score(account, server))
}

/// The web address for a link that this server sends to a user. It is this server's own address
/// only if the user's home server seems to be down.
pub(super) fn web_address_for(
    state: &ReplicatedState,
    listeners: &Listeners,
    node: &Node,
    account: AccountId,
) -> String {
    let home = home_server(state, listeners, node, account);
    let responsive_home = responsive_peers(node).find(|peer| Some(*peer) == home);
    listeners.link_origin(responsive_home.unwrap_or(&node.config.me.slot)).to_owned()
}
