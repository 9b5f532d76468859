//! An external member's text mentions nobody who is hidden from them.

use crate::chat::features::timeline::plans::{ListPlans, Plans, ScheduleMessage};
use crate::chat::features::{Nick, Open};
use crate::chat::tests::cluster::{Cluster, User};
use crate::chat::tests::world::room;
use crate::types::id::AccountId;
use crate::wire::session::{Mode, Target};

const TEXT: &str = "hello @abe and @olga";
const DELAY_MS: u64 = 30_000;

/// Olga and Xan are members of the lobby. Abe has it open without being a member, and so is hidden
/// from Xan once Xan is an external member.
struct Lobby {
    cluster: Cluster,
    olga: User,
    xan: User,
    abe: User,
}

impl Lobby {
    fn new() -> Self {
        let (mut cluster, olga) = Cluster::new();
        let [xan, abe] = ["xan", "abe"].map(|nick| cluster.guest(0, nick));
        cluster.join_room(&olga, "lobby");
        cluster.join_room(&xan, "lobby");
        cluster.request(&abe, |request, _| {
            Open { request, room: "lobby".into(), last: 0, mode: Mode::Watch }.into()
        });
        Self { cluster, olga, xan, abe }
    }

    fn make_xan_external(&mut self) {
        self.cluster.make_external(&self.olga, &self.xan, None);
    }

    fn schedule(&mut self) {
        let at_ms = self.cluster.servers.now.wall_ms + DELAY_MS;
        let request = ScheduleMessage::new(room("lobby"), TEXT.into(), at_ms, None, false);
        self.cluster.succeeds(&self.xan, &request);
    }

    /// Checks whom Xan's newest message notifies, and whose names it records.
    #[track_caller]
    fn assert_mentions(&self, expected: &[AccountId]) {
        let entries = self.cluster.servers.disks[0].logs.values().flatten();
        let message = entries
            .map(|entry| &entry.event)
            .filter(|event| event.actor == self.xan.account && event.identity().is_some())
            .max_by_key(|event| event.hlc)
            .expect("the message was sent");

        let recorded: Vec<_> = message.details().mentioned.iter().map(|(_, user)| user).collect();
        assert_eq!(recorded, expected);
        assert_eq!(message.trailing_fields().mentions, expected);
    }
}

#[test]
fn only_a_full_member_mentions_a_user_who_just_has_the_room_open() {
    let mut lobby = Lobby::new();
    lobby.cluster.send(&lobby.xan, &room("lobby"), TEXT);
    lobby.assert_mentions(&[lobby.abe.account, lobby.olga.account]);

    lobby.make_xan_external();
    lobby.cluster.send(&lobby.xan, &room("lobby"), TEXT);
    lobby.assert_mentions(&[lobby.olga.account]);
}

#[test]
fn scheduled_message_does_not_mention_a_user_who_is_hidden_when_it_is_due() {
    let mut lobby = Lobby::new();
    lobby.schedule();
    lobby.make_xan_external();

    lobby.cluster.pass(DELAY_MS + 5000);

    lobby.assert_mentions(&[lobby.olga.account]);
}

#[test]
fn scheduled_message_does_not_reveal_the_new_name_of_a_hidden_user() {
    let mut lobby = Lobby::new();
    lobby.schedule();
    lobby.make_xan_external();
    let Lobby { mut cluster, xan, abe, .. } = lobby;
    cluster.request(&abe, |request, _| Nick { request, nick: "abraham".into() }.into());
    assert_eq!(cluster.converged().account("abraham"), Some(abe.account));

    cluster.succeeds(&xan, &ListPlans::default());
    let content = cluster.update::<Plans>().scheduled.remove(0).content;
    assert_eq!(content.text, TEXT);

    cluster.pass(DELAY_MS + 5000);
    let history = cluster.history(&xan, &room("lobby"));
    assert!(history.contains(TEXT), "{history}");
}

#[test]
fn scheduled_direct_message_does_not_name_a_recipient_who_is_now_hidden() {
    let mut lobby = Lobby::new();
    let at_ms = lobby.cluster.servers.now.wall_ms + DELAY_MS;
    let to_abe = Target::Account(lobby.abe.account);
    let request = ScheduleMessage::new(to_abe, "hello".into(), at_ms, None, false);
    lobby.cluster.succeeds(&lobby.xan, &request);
    lobby.make_xan_external();

    lobby.cluster.succeeds(&lobby.xan, &ListPlans::default());
    let plan = lobby.cluster.update::<Plans>().scheduled.remove(0);
    assert_eq!(plan.name, "");
}
