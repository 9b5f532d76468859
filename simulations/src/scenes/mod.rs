//! Scenes: who may do what, and who has a name, played while everything else of a world goes on.
//!
//! A play says what some visitors do at which servers, and cuts ways if that matters. It is judged if it comes to its
//! end: if a server dies in the middle, it proves nothing. When the world is healed, all servers must agree on what it
//! left behind.

mod accounts;
mod again;
mod doors;
mod invitations;
mod names;
mod privacy;
mod reset;
mod rooms;
mod stage;
mod visitors;

use std::num::NonZeroU8;

use chatty_core::config::{Feeds, Mesh, Start};
use chatty_core::rng::Rng;

use crate::faults::Swarm;
use crate::schedule::{Redraws, Schedule};
use crate::world::{Failure, World};

use stage::Stage;
pub(crate) use visitors::Visitors;

/// One world in this many has plays, and then up to `PLAYS_MAX`.
const PLAYS_ONE_IN: u64 = 3;
const PLAYS_MAX: u64 = 3;
/// Seeds draw from the first scenes only.
const DRAWN: usize = 14;
/// Up to this many milliseconds pass before each.
const BEFORE_MS: u64 = 500;

macro_rules! scenes {
    ($($(#[doc = $doc:literal])+ $name:ident = $text:literal: $play:path,)+) => {
        /// What is played.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Scene {
            $($(#[doc = $doc])+ $name,)+
        }

        impl Scene {
            /// All, in the order in which they are played in peace.
            const IN_PEACE: &[Self] = &[$(Self::$name),+];
            /// All that seeds draw from. The rest is played only in peace, so that each seed stays the same world.
            pub const ALL: &[Self] = Self::IN_PEACE.split_at(DRAWN).0;

            /// Its name in schedules.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$name => $text,)+ }
            }

            /// The inverse of [`Self::name`].
            pub fn by_name(name: &str) -> Option<Self> {
                Self::IN_PEACE.iter().copied().find(|scene| scene.name() == name)
            }

            fn play(self, stage: &mut Stage<'_>) -> Played {
                match self { $(Self::$name => $play(stage),)+ }
            }
        }
    };
}

scenes! {
    /// Two ask for one name, at once or one after the other.
    NameForTwo = "name-for-two": names::two_ask,
    /// Two have one name on two sides of a cut, of whom the second registered it.
    NameRegistered = "name-registered": names::the_second_registers,
    /// A guest's token after he has a password, and a device that was taken back while a server was away.
    DeviceTakenBack = "device-taken-back": accounts::a_device_is_taken_back,
    /// More use an invitation than it is for, also on both sides of a cut.
    Invitation = "invitation": accounts::an_invitation_is_used,
    /// An account is suspended whose session is at another server.
    Suspended = "suspended": accounts::somebody_is_suspended,
    /// Somebody does in a room what its ops do.
    Stranger = "stranger": doors::a_stranger_asks,
    /// Somebody is to read only, and writes at another server.
    Quiet = "quiet": doors::somebody_is_quiet,
    /// Somebody is banned at one server while he joins at another.
    BanAndJoin = "ban-and-join": doors::a_ban_meets_a_join,
    /// A room is closed, or somebody banned, while he looks in from another server.
    Onlooker = "onlooker": doors::an_onlooker_is_put_out,
    /// A line is said by somebody whose server knows of a ban, and comes where that is not known.
    LineBeforeBan = "line-before-ban": doors::a_line_comes_before_a_ban,
    /// Two ops demote each other.
    TwoOps = "two-ops": rooms::two_ops_demote_each_other,
    /// Two ops change all that can be changed, at two servers at once.
    Changes = "changes": rooms::much_is_changed_at_once,
    /// A room is to be deleted while a server is away.
    DeletedAlone = "deleted-alone": rooms::a_room_is_deleted_while_a_server_is_away,
    /// A room is deleted and made again.
    MadeAgain = "made-again": rooms::a_room_is_made_again,
    /// Two ask for one name at servers between which the link is missing.
    NameWithoutLink = "name-without-link": names::two_ask_where_a_link_is_missing,
    /// Two ask for one name on two sides of a cut.
    NameAcrossCut = "name-across-cut": names::two_ask_across_a_cut,
    /// Somebody logs in on a device where it is not known that it was taken back.
    LostDevice = "lost-device": accounts::a_lost_device_is_named_again,
    /// An invitation is used up on both sides of a cut.
    UsedUp = "used-up": accounts::an_invitation_is_used_up,
    /// A server that was away hears of a ban, and of what was said after it.
    CatchesUp = "catches-up": doors::a_server_catches_up_with_a_ban,
    /// Somebody reads in a room where it is not known that he was banned.
    PageBeforeBan = "page-before-ban": doors::a_page_is_read_before_a_ban,
    /// A room is handed over, and has no ops any more.
    NobodyLeft = "nobody-left": rooms::nobody_is_left,
    /// A line comes to a room that was renamed since, and its name given to another one.
    NameGivenOn = "name-given-on": rooms::a_name_is_given_on,
    /// A private group is made on one side of a cut, and a room of its name on the other.
    GroupAcrossCut = "group-across-cut": rooms::a_group_is_made_across_a_cut,
    /// Somebody is put out of a room, and his program asks again to join it.
    JoinedAgain = "joined-again": again::a_join_is_asked_for_again,
    /// Somebody has come back to a room, and a program of his asks again to leave it.
    LeftAgain = "left-again": again::a_leave_is_asked_for_again,
    /// A line is said by somebody whose server knows of a suspension, and comes where that is not known.
    LineBeforeSuspension = "line-before-suspension": doors::a_line_comes_before_a_suspension,
    /// Somebody asks to join a room that he is in, is put out, and his program asks again.
    MemberJoinsAgain = "member-joins-again": again::a_member_asks_to_join_again,
    /// An outsider tries to take the former name of a private room.
    FormerPrivateName = "former-private-name": privacy::an_outsider_wants_a_former_name,
    /// An outsider takes a private room's name on the other side of a partition.
    PrivateNameAcrossCut = "private-name-across-cut": privacy::a_name_is_taken_across_a_partition,
    /// Private messages reach a server before the revocation of a device does.
    MessageBeforeRevocation = "message-before-revocation": privacy::a_device_is_revoked,
    /// Private messages reach a server before a password change does.
    MessageBeforePassword = "message-before-password": privacy::a_password_is_changed,
    /// Private messages reach a server before a guest's registration does.
    MessageBeforeRegistration = "message-before-registration": privacy::a_guest_registers,
    /// A moderator creates a link at a server that has not heard of their demotion, and is promoted again.
    EndedLink = "ended-link": invitations::an_ended_link_stays_ended,
    /// All of a user's invitations are revoked at a server that has not received one of them.
    RevokedUnseen = "revoked-unseen": invitations::revoking_all_covers_unseen_links,
    /// A password reset link is used on both sides of a partition.
    ResetAcrossCut = "reset-across-cut": reset::a_link_is_used_on_both_sides,
}

/// Something that is played in a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Play {
    /// What.
    pub scene: Scene,
    /// The source of all chance in it.
    pub luck: u64,
}

/// Why a play does not go on.
enum Stop {
    /// Somebody is missing for it, or something did not happen in time: nothing is proven.
    Off,
    /// A rule was broken.
    Broken(Failure),
}

type Played<T = ()> = Result<T, Stop>;

impl Play {
    /// The plays of a seed's world. From luck of its own, so that everything else of the seed stays the same.
    pub(crate) fn draw(seed: u64) -> Vec<Self> {
        let mut rng = Rng::new(!seed.rotate_left(16));
        if !rng.one_in(PLAYS_ONE_IN) {
            return Vec::new();
        }
        let mut play = || {
            let scene = Scene::ALL[rng.below(Scene::ALL.len() as u64) as usize];
            // Small enough for a number in a file.
            Self { scene, luck: rng.below(1 << 32) }
        };
        let first = play();
        let more = first.luck % PLAYS_MAX;
        std::iter::once(first).chain((0..more).map(|_| play())).collect()
    }
}

impl World {
    /// Plays what is planned, one after the other.
    pub(crate) fn play(&mut self) -> Result<(), Failure> {
        for Play { scene, luck } in self.plays.clone() {
            let mut stage = Stage { world: self, rng: Rng::new(luck) };
            let played = stage.pause(BEFORE_MS).and_then(|()| scene.play(&mut stage));
            stage.mend();
            self.end_visits();
            match played {
                Ok(()) => *self.played.entry(scene).or_insert(0) += 1,
                Err(Stop::Off) => {}
                Err(Stop::Broken(failure)) => return Err(failure),
            }
        }
        Ok(())
    }
}

/// Plays everything in a world without faults, where each play comes to its end.
///
/// # Errors
/// A rule was broken, or a play was not played.
pub fn in_peace(seed: u64) -> Result<(), Failure> {
    let mut rng = Rng::new(seed);
    // One way for each log: a cut holds something up, and all others are still heard.
    let (feeds, start) = (Feeds::Some(NonZeroU8::MIN), Start::Pruned);
    let delay_micros = (50 + rng.below(1000), 1 + rng.below(2000));
    let mesh = Mesh { start, ..Mesh::default() };
    let swarm = Swarm { delay_micros, feeds, mesh, ..Swarm::calm(3, 2) };
    // A play that depends on the moment is played more than once.
    let often = std::iter::repeat_n(Scene::NameForTwo, 4);
    let all = Scene::IN_PEACE.iter().copied().chain(often);
    let plays = all.map(|scene| Play { scene, luck: rng.below(1 << 32) }).collect();
    let (entries, redraws) = (Vec::new(), Redraws::Never);
    let mut world =
        World::of(&Schedule { swarm, luck: rng.bits(), entries, redraws, plant: None, plays });
    let played = world.run()?.played;
    match Scene::IN_PEACE.iter().find(|scene| !played.contains_key(scene)) {
        Some(scene) => Err(world.failure(format!("{} was not played to its end", scene.name()))),
        None => Ok(()),
    }
}
