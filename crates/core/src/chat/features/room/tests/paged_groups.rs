//! A new user group doesn't take over the pages of a removed group that had its name.

use crate::chat::features::members::user_groups::{RemoveUserGroup, SetUserGroup};
use crate::chat::features::room::paging::{
    CreatePagingWebhook, Fallback, RevokePagingWebhook, SetFallback,
};
use crate::chat::features::room::webhooks::{CreateWebhook, CreatedWebhook};
use crate::chat::registers;
use crate::chat::tests::cluster::{Cluster, User};
use crate::io::Input;
use crate::kit;
use crate::types::id::RoomId;
use crate::wire::frame::SERVER_MINOR;

/// The protocol version of 0.5.0.
const RELEASED_MINOR: u16 = 7;

/// A cluster with the groups `crew` and `leads`, and its owner at the first and the third server.
fn with_groups(minor: u16) -> (Cluster, User, User) {
    let (mut cluster, first) = Cluster::with_version(minor);
    let third = cluster.second_device(2, &first);
    for name in ["crew", "leads"] {
        cluster.succeeds(&first, &create(name));
    }
    (cluster, first, third)
}

fn create(name: &str) -> SetUserGroup {
    SetUserGroup::new(name.into(), None, None)
}

fn remove(name: &str) -> RemoveUserGroup {
    RemoveUserGroup::new(name.into())
}

fn fall_back_to_leads() -> SetFallback {
    SetFallback::new("crew".into(), Some(Fallback::new("leads".into(), 5)))
}

#[test]
fn fallback_ends_with_its_group_until_it_is_set_again() {
    let (mut cluster, owner, _) = with_groups(SERVER_MINOR);
    cluster.succeeds(&owner, &fall_back_to_leads());
    cluster.succeeds(&owner, &remove("leads"));

    // Nothing is left that an older server could revive.
    let stored = cluster.converged().get(registers::user_group_fallback("crew"));
    assert_eq!(stored, Some(None));
    cluster.succeeds(&owner, &create("Leads"));
    assert_eq!(cluster.converged().fallback("crew"), None);

    // Changing the editors rewrites the group, even in another spelling, but doesn't replace it.
    cluster.succeeds(&owner, &fall_back_to_leads());
    cluster.succeeds(&owner, &SetUserGroup::new("LEADS".into(), None, Some(Vec::new())));
    assert!(cluster.converged().fallback("crew").is_some());
}

/// The partition leaves the same registers behind as a removal by 0.5.0.
#[test]
fn new_group_ignores_a_fallback_that_outlived_the_removal() {
    for minor in [RELEASED_MINOR, SERVER_MINOR] {
        for name in ["crew", "leads"] {
            let (mut cluster, first, third) = with_groups(minor);
            cluster.isolate_third();
            cluster.succeeds(&third, &remove(name));
            cluster.succeeds(&first, &fall_back_to_leads());
            cluster.heal();

            cluster.succeeds(&first, &create(name));
            assert_eq!(cluster.converged().fallback("crew"), None, "{name} in version {minor}");
        }
    }
}

#[test]
fn new_group_ignores_an_earlier_fallback_that_arrives_later() {
    for name in ["crew", "leads"] {
        let (mut cluster, first, third) = with_groups(SERVER_MINOR);
        cluster.isolate_third();
        cluster.succeeds(&first, &fall_back_to_leads());
        cluster.succeeds(&third, &remove(name));
        cluster.succeeds(&third, &create(name));
        cluster.heal();
        assert_eq!(cluster.converged().fallback("crew"), None, "{name}");
    }
}

#[test]
fn name_of_a_removed_group_is_refused_while_a_webhook_pages_it() {
    let (mut cluster, first, third) = with_groups(SERVER_MINOR);
    let addresses = vec![(kit::nth_name(1), Some("https://chat.example".into()))];
    cluster.servers.input(first.server, Input::WebAddresses(addresses));
    cluster.join_room(&first, "ops");

    cluster.isolate_third();
    let webhook = CreateWebhook::new(RoomId::public("ops"), "pager".into());
    cluster.submit(&first, &CreatePagingWebhook::new(webhook, "crew".into()));
    let id = cluster.update::<CreatedWebhook>().info.id;
    cluster.succeeds(&third, &remove("crew"));
    cluster.heal();

    let refusal = cluster.submit(&first, &create("Crew"));
    assert!(refusal.contains(&format!("{id} still pages a removed group")), "{refusal}");
    cluster.succeeds(&first, &RevokePagingWebhook::new(id));
    cluster.succeeds(&first, &create("Crew"));
}
