//! What is accepted happens, or its user is told.

use super::cluster::{Cluster, User};
use crate::chat::features::account::register::RegisterAccount;
use crate::chat::features::admin::cluster_settings::SetClusterSetting;
use crate::chat::features::admin::external::{External, SetExternal};
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::timeline::plans::ScheduleMessage;
use crate::chat::sessions::tests::world::room;
use crate::types::secret::Secret;

impl Cluster {
    pub(super) fn make_external(&mut self, owner: &User, user: &User, ends_ms: Option<u64>) {
        self.succeeds(owner, &SetClusterSetting::new("guests".into(), Some("no".into()), true));
        self.succeeds(owner, &SetExternal::new(user.account, Some(External::new(ends_ms))));
    }
}

#[test]
fn scheduled_message_outlasts_a_first_password() {
    let (mut cluster, owner) = Cluster::new();
    cluster.join_room(&owner, "lobby");
    let at_ms = cluster.servers.now.wall_ms + 3000;
    cluster
        .succeeds(&owner, &ScheduleMessage::new(room("lobby"), "later".into(), at_ms, None, false));
    cluster.submit(
        &owner,
        &RegisterAccount {
            name: "olga".into(),
            password: Secret::new("correct horse"),
            device: "laptop".into(),
        },
    );
    assert!(cluster.converged().generation(owner.account).is_some());
    assert!(cluster.history(&owner, &room("lobby")).contains("later"));
}

#[test]
fn lifting_a_suspension_does_not_claim_to_undo_an_end_date() {
    let (mut cluster, owner) = Cluster::new();
    let xan = cluster.guest(0, "xan");
    cluster.make_external(&owner, &xan, Some(cluster.servers.now.wall_ms));
    let response = cluster
        .submit(&owner, &Suspend { account: xan.account, term: Term::Over, reason: String::new() });
    assert!(response.contains("the end date of xan has passed"), "{response}");
}
