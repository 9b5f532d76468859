//! Profiles, the directory and custom emoji in a cluster of three servers.

use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::push::notifies_all;
use crate::chat::features::admin::cluster_settings::SetClusterSetting;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::members::lookup::{FindUsers, UserList};
use crate::chat::features::profiles::emoji::EMOJI_PER_USER_MAX;
use crate::chat::features::profiles::*;
use crate::chat::features::room::group::CreateGroup;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::timeline::annotations::React;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Close, Open};
use crate::chat::tests::cluster::{Cluster, User, updates_of};
use crate::kit;
use crate::kit::with;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::image::sample_gif;
use crate::wire::session::{CloseMode, Item, Mode, Target};
use crate::wire::transfer::RefusalCode;

fn named(name: &str) -> UpdateProfile {
    with!(UpdateProfile::default(), name = Some(name.into()))
}

fn photo(mark: &str) -> SetPhoto {
    SetPhoto::new(Some(sample_gif(1, mark.as_bytes())))
}

impl Cluster {
    fn member(&mut self, server: usize, nick: &str, name: &str, room: &str) -> User {
        let user = self.guest(server, nick);
        let open = |request, _| Open { request, room: room.into(), last: 0, mode: Mode::Join };
        assert!(self.request(&user, |id, mid| open(id, mid).into()).starts_with("open"));
        self.succeeds(&user, &named(name));
        user
    }

    fn profile(&mut self, viewer: &User, of: &User) -> UserProfile {
        self.succeeds(viewer, &GetProfiles::new(vec![of.account], Vec::new()));
        self.update::<ProfileList>().profiles.pop().unwrap()
    }

    /// The nicknames of all results, requested one by one.
    fn found(&mut self, viewer: &User, query: &str) -> String {
        let mut nicks = Vec::new();
        let mut after = None;
        loop {
            self.succeeds(viewer, &SearchPeople::new(query.into(), after, 1));
            let page: PeoplePage = self.update();
            nicks.extend(page.profiles.into_iter().map(|it| it.nick));
            after = page.next;
            if after.is_none() {
                return nicks.join(" ");
            }
        }
    }

    fn pushed(&mut self, viewer: &User) -> Vec<UserProfile> {
        self.pass(1500);
        updates_of(&self.take(viewer)).into_iter().flat_map(|it: ProfileList| it.profiles).collect()
    }

    fn image_ticket(&mut self, user: &User) -> String {
        self.succeeds(user, &GetImageTicket);
        self.update::<ImageTicket>().ticket
    }

    /// Loads an image from the third server.
    fn image(&self, ticket: &str, id: ImageId) -> Result<Option<Vec<u8>>, RefusalCode> {
        let replica = self.servers.replicas[2].as_ref().unwrap();
        let event = replica.locate_image(self.servers.now, ticket, id).map_err(|it| it.code)?;
        let logs = &self.servers.disks[2].logs;
        Ok(event.map(|at| logs[&at.log][at.seq as usize - 1].event.image(id).unwrap()))
    }
}

#[test]
fn fields_changed_on_both_sides_of_a_partition_merge_and_a_status_expires() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.member(0, "ann", "Ann", "tea");
    let phone = cluster.second_device(2, &ann);
    cluster.isolate_third();
    cluster.succeeds(&ann, &named("\u{feff} Ann \u{202e}\r\n Lee "));
    let end_ms = cluster.servers.now.wall_ms + 9000;
    let status = Some(UserStatus::new("🌴".into(), "Away".into(), Some(end_ms)));
    let update =
        with!(UpdateProfile::default(), title = Some("Cook".into()), status = status.clone());
    cluster.succeeds(&phone, &update);
    cluster.heal();
    cluster.converged();
    let profile = cluster.profile(&olga, &ann);
    assert_eq!((&*profile.name, &*profile.title, profile.status), ("Ann Lee", "Cook", status));
    cluster.pass(3000);
    assert_eq!(cluster.profile(&olga, &ann).status, None);
}

#[test]
fn retried_update_does_not_undo_a_later_one() {
    let (mut cluster, olga) = Cluster::new();
    let mid = Mid::at(cluster.servers.now.wall_ms, 999);
    let first = |request, _| kit::feature_request(request, mid, &named("First"));
    assert_eq!(cluster.request(&olga, first), "done");
    cluster.succeeds(&olga, &named("Second"));
    let moved = cluster.second_device(1, &olga);
    cluster.request(&moved, first);
    assert_eq!(cluster.profile(&olga, &olga).name, "Second");
}

#[test]
fn names_cannot_pass_for_another_user_or_a_tag() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.member(1, "ann", "Ann Lee", "tea");
    let eve = cluster.member(2, "eve", "Eve", "tea");
    for user in [&ann, &eve] {
        assert!(!cluster.profile(&olga, user).is_name_ambiguous);
    }
    cluster.succeeds(&eve, &named("Ann Lee"));
    let pushed = cluster.pushed(&olga);
    assert_eq!(pushed.iter().map(|it| it.is_name_ambiguous).collect::<Vec<_>>(), [true, true]);
    for name in
        ["ANN LEE", "\u{410}nn L\u{435}e", "Ａnn\u{200d} Lee.", "0Iga", "Eve (ann)", "CI Bot"]
    {
        cluster.succeeds(&eve, &named(name));
        assert!(cluster.profile(&eve, &eve).is_name_ambiguous, "{name}");
    }
    for name in ["CI (bot)", "CI ［B\u{41e}T］", "Ann @ann", "ci~hook", "🤖", &"x".repeat(65)] {
        assert!(cluster.submit(&eve, &named(name)).starts_with("Invalid: a name"), "{name}");
    }
    let status = Some(UserStatus::new("bot".into(), String::new(), None));
    let refusal = cluster.submit(&eve, &with!(named("Eve"), status));
    assert!(refusal.contains("one standard emoji"), "{refusal}");
    assert_eq!(cluster.profile(&eve, &eve).name, "CI Bot");
}

#[test]
fn directory_matches_the_starts_of_words_in_any_script() {
    let (mut cluster, olga) = Cluster::new();
    for (nick, name) in [("zoe", "Ánna Weiß"), ("ann", "Zed Hanna"), ("taro", "山田太郎")] {
        cluster.member(1, nick, name, "tea");
    }
    cluster.succeeds(&olga, &with!(named(""), title = Some("Chief cook".into())));
    for (query, expected) in [
        ("", "zoe olga ann taro"),
        ("@Ann", "ann zoe"),
        ("anna", "zoe"),
        (" WEISS a", "zoe"),
        ("太郎", "taro"),
        ("cook", "olga"),
        ("ook", ""),
    ] {
        assert_eq!(cluster.found(&olga, query), expected, "{query}");
    }
}

#[test]
fn open_chat_reveals_only_the_members_of_public_and_shared_rooms() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.member(1, "ann", "Ann Lee", "board");
    let bob = cluster.member(1, "bob", "Bob Okafor", "board");
    cluster.succeeds(&ann, &photo("face"));
    let eve = cluster.guest(2, "eve");
    let ticket = cluster.image_ticket(&eve);
    let image = cluster.profile(&eve, &ann).photo.unwrap();
    let whois = |cluster: &mut Cluster| {
        cluster.succeeds(&eve, &FindUsers::Named(vec!["ann".into()]));
        cluster.update::<UserList>().users.remove(0).user.profile.real_name
    };
    assert_eq!(whois(&mut cluster), "Ann Lee");
    assert_eq!(cluster.found(&eve, ""), "ann bob eve");
    let read_photo = |cluster: &mut Cluster| {
        cluster.succeeds(&eve, &ReadImage::new(image));
        updates_of::<ImageData>(&cluster.received).pop().map(|it| it.bytes)
    };
    assert_eq!(read_photo(&mut cluster), photo("face").image);

    cluster.isolate_third();
    let room = RoomId::public("board");
    let private = SetRoom { room, door: Some(Door::Invited), listing: None, writers: None };
    cluster.succeeds(&ann, &private);
    cluster.succeeds(&ann, &named("Ann Secret"));
    cluster.heal();
    let bare = UserProfile::new(ann.account, "ann".into());
    assert_eq!(cluster.pushed(&eve), std::slice::from_ref(&bare));
    assert_eq!(cluster.profile(&eve, &ann), bare);
    assert_eq!([cluster.found(&eve, ""), cluster.found(&eve, "ann")], ["eve", ""]);
    assert_eq!((cluster.image(&ticket, image), &*whois(&mut cluster)), (Ok(None), ""));
    assert_eq!(read_photo(&mut cluster), None);
    assert_eq!([cluster.found(&bob, "secret"), cluster.found(&olga, "secret")], ["ann", "ann"]);
    let leave = |request, _| Close { request, room: "board".into(), mode: CloseMode::Leave }.into();
    cluster.request(&bob, leave);
    assert_eq!(cluster.found(&bob, ""), "bob");
    cluster.send(&ann, &Target::Account(bob.account), "come back");
    assert_eq!(cluster.found(&bob, ""), "ann bob");

    cluster.succeeds(&olga, &SetClusterSetting::new("guests".into(), Some("no".into()), true));
    assert_eq!(cluster.found(&eve, ""), "ann bob eve olga");
}

#[test]
fn suspension_hides_a_user_and_ends_their_image_ticket() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.member(1, "ann", "Ann Lee", "tea");
    cluster.succeeds(&ann, &photo("face"));
    let ticket = cluster.image_ticket(&ann);
    let image = cluster.profile(&olga, &ann).photo.unwrap();
    assert_eq!(cluster.image(&ticket, image), Ok(photo("face").image));
    assert_eq!(cluster.image(&ticket[2..], image), Err(RefusalCode::Forbidden));
    let suspend = Suspend { account: ann.account, term: Term::ForGood, reason: String::new() };
    cluster.succeeds(&olga, &suspend);
    assert_eq!(cluster.image(&ticket, image), Err(RefusalCode::Forbidden));
    assert_eq!((cluster.profile(&olga, &ann).photo, &*cluster.found(&olga, "")), (None, "olga"));
}

#[test]
fn photo_is_in_no_register_and_is_erased_when_replaced() {
    let (mut cluster, olga) = Cluster::new();
    let ticket = cluster.image_ticket(&olga);
    let largest = format!("first-face{}", "x".repeat(16_272));
    assert_eq!(photo(&largest).image.unwrap().len(), IMAGE_BYTES_MAX);
    assert!(cluster.submit(&olga, &photo(&format!("{largest}x"))).contains("larger than 16 KiB"));
    cluster.succeeds(&olga, &photo(&largest));
    let first = cluster.profile(&olga, &olga).photo.unwrap();
    assert_eq!(cluster.image(&ticket, first), Ok(photo(&largest).image));
    assert!(crate::types::to_bytes(&cluster.servers.disks[2].registers).len() < 2000);
    cluster.succeeds(&olga, &photo("second-face"));
    cluster.converged();
    assert_eq!(["first-face", "second-face"].map(|it| cluster.is_stored(it)), [false, true]);
    assert_eq!(cluster.image(&ticket, first), Ok(None));
    cluster.succeeds(&olga, &SetPhoto::new(None));
    cluster.converged();
    assert!(!cluster.is_stored("second-face"));
}

#[test]
fn deletion_erases_a_profile_that_is_changed_across_a_partition() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.member(2, "ann", "Marked Early", "tea");
    cluster.succeeds(&ann, &photo("Marked photo"));
    assert_eq!(cluster.profile(&olga, &ann).name, "Marked Early");
    cluster.isolate_third();
    cluster.succeeds(&olga, &DeleteAccount::new(ann.account, false));
    cluster.succeeds(&ann, &named("Marked Late"));
    cluster.succeeds(&ann, &photo("Marked late photo"));
    assert!(cluster.is_stored("Marked"));
    cluster.heal();
    cluster.converged();
    assert!(!cluster.is_stored("Marked"));
    let last = cluster.pushed(&olga).pop().unwrap();
    assert_eq!((last.is_deleted, &*last.name, last.photo), (true, "", None));
    assert_eq!(cluster.found(&olga, ""), "olga");
}

#[test]
fn session_watches_only_its_latest_profiles() {
    let (mut cluster, olga) = Cluster::new();
    let users = ["ann", "bob"].map(|nick| cluster.guest(1, nick));
    users.iter().for_each(|user| _ = cluster.profile(&olga, user));
    let unknown: Vec<_> = (1..WATCHED_MAX as u128).map(AccountId::new).collect();
    for chunk in unknown.chunks(PROFILES_MAX) {
        cluster.succeeds(&olga, &GetProfiles::new(chunk.to_vec(), Vec::new()));
        assert_eq!(cluster.update::<ProfileList>().profiles, []);
    }
    cluster.succeeds(&users[0], &named("Ann Lee"));
    cluster.succeeds(&users[1], &named("Bob Okafor"));
    assert_eq!(
        cluster.pushed(&olga).into_iter().map(|it| it.name).collect::<Vec<_>>(),
        ["Bob Okafor"]
    );
}

#[test]
fn custom_emoji_are_added_used_and_removed() {
    let (mut cluster, olga) = Cluster::new();
    let [ann, bob] = ["ann", "bob"].map(|nick| cluster.member(1, nick, "", "tea"));
    let add = |name: &str| AddEmoji::new(name.into(), sample_gif(1, b"drawing"));
    cluster.send(&ann, &Target::Room("tea".into()), "ready");
    let Some(Item::Sent(sent)) =
        cluster.received.iter().map(|it| &**it).find(|it| matches!(it, Item::Sent(_)))
    else {
        panic!()
    };
    let message = Identity { room: sent.room, account: ann.account, mid: sent.mid };
    let react = |add| React::new(message, ":ship-it:".into(), add);
    assert_eq!(cluster.submit(&bob, &react(true)), "Invalid: no emoji is named :ship-it:");
    for name in ["", "<b>", "Ship", "a:b", "30", &"x".repeat(33)] {
        assert!(cluster.submit(&ann, &add(name)).starts_with("Invalid: an emoji's"), "{name}");
    }
    let ticket = cluster.image_ticket(&olga);
    cluster.succeeds(&olga, &WatchEmoji);
    cluster.succeeds(&ann, &add("ship-it"));
    assert!(cluster.submit(&bob, &add("ship-it")).contains("already exists"));
    cluster.succeeds(&bob, &react(true));
    cluster.pass(1000);
    let listed = updates_of::<EmojiList>(&cluster.take(&olga)).remove(0).emoji.remove(0);
    assert_eq!(cluster.image(&ticket, listed.image), Ok(Some(add("").image)));

    assert!(cluster.submit(&bob, &RemoveEmoji::new(listed.name.clone())).starts_with("Forbidden"));
    cluster.succeeds(&olga, &RemoveEmoji::new(listed.name));
    cluster.succeeds(&bob, &react(false));
    cluster.converged();
    assert_eq!(
        (cluster.image(&ticket, listed.image), cluster.is_stored("drawing")),
        (Ok(None), false)
    );

    (0..EMOJI_PER_USER_MAX).for_each(|n| cluster.succeeds(&ann, &add(&format!("e{n}"))));
    assert!(cluster.submit(&ann, &add("more")).contains("limit of 200"));
    cluster.succeeds(&ann, &RemoveEmoji::new("e0".into()));
    cluster.succeeds(&ann, &add("more"));
}

#[test]
fn group_notifies_of_every_message_unless_it_has_a_name() {
    let (mut cluster, olga) = Cluster::new();
    for (nick, name) in [("ann", None), ("bob", Some("board"))] {
        let account = cluster.guest(1, nick).account;
        let people = vec![UserRef::Account(account)];
        cluster.submit(&olga, &CreateGroup { name: name.map(Into::into), people });
        let state = cluster.converged();
        let room = state.memberships(account).next().unwrap();
        let notified = [olga.account, account].map(|it| notifies_all(&state, it, room));
        assert_eq!(notified, [name.is_none(); 2]);
    }
}
