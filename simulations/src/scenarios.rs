//! Scripted scenarios on permissions and names, which run while the rest of the world continues.
//!
//! A scenario specifies what some visitors do at which servers, and partitions the network where
//! that matters. It only counts if it runs to completion: if a server crashes in the middle, it
//! proves nothing. After the world is healed, all servers must agree on its results.

mod account_deletion;
mod admission;
pub mod annotations;
mod api_tokens;
mod conversation_lists;
pub mod failover;
pub mod files;
mod gateways;
pub mod imports;
mod retries;
mod room_access;
mod room_modes;
mod identities;
mod invitations;
pub mod membership;
mod names;
mod organising;
mod privacy;
pub mod push;
mod logins;
mod password_reset;
mod rooms;
mod context;
mod script;
mod visitors;
mod webhooks;

use std::num::NonZeroU8;

use chatty_core::config::{Feeds, InitialPush, Mesh};
use chatty_core::rng::Rng;

use crate::faults::Swarm;
use crate::schedule::{Redraws, Schedule};
use crate::world::{Failure, World};

use context::ScenarioContext;
pub(crate) use room_access::make_private;
pub use script::Script;
pub(crate) use visitors::{Visitors, entries_of};

/// One world in this many has scenarios, and then up to `PLAYS_MAX`.
const PLAYS_ONE_IN: u64 = 3;
const PLAYS_MAX: u64 = 3;
/// Seeds choose only from this many of the first scenarios.
const DRAWN: usize = 14;
/// The maximum delay before each scenario, in milliseconds.
const BEFORE_MS: u64 = 500;

macro_rules! scenes {
    ($($(#[doc = $doc:literal])+ $name:ident = $text:literal: $play:path,)+) => {
        /// A kind of scenario.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Scene {
            $($(#[doc = $doc])+ $name,)+
        }

        impl Scene {
            /// All scenarios, in the order in which they run without faults.
            const IN_PEACE: &[Self] = &[$(Self::$name),+];
            /// The scenarios that seeds choose from. The rest run only without faults, so that each
            /// seed keeps generating the same world.
            pub const ALL: &[Self] = Self::IN_PEACE.split_at(DRAWN).0;

            /// Its name in schedules.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$name => $text,)+ }
            }

            /// The inverse of [`Self::name`].
            pub fn by_name(name: &str) -> Option<Self> {
                Self::IN_PEACE.iter().copied().find(|scene| scene.name() == name)
            }

            fn play(self, stage: &mut ScenarioContext<'_>) -> ScenarioResult {
                match self { $(Self::$name => $play(stage),)+ }
            }
        }
    };
}

scenes! {
    /// Two users request the same name, concurrently or in turn.
    NameForTwo = "name-for-two": names::two_ask,
    /// Two users take the same name on opposite sides of a partition, and the second registers it.
    NameRegistered = "name-registered": names::the_second_registers,
    /// A guest token after registration, and a device that was revoked while a server was cut off.
    DeviceTakenBack = "device-taken-back": admission::a_device_is_taken_back,
    /// More users redeem an invitation than it allows, possibly on both sides of a partition.
    Invitation = "invitation": admission::an_invitation_is_used,
    /// An account is suspended while its session is on another server.
    Suspended = "suspended": admission::somebody_is_suspended,
    /// A non-member attempts a moderator's action.
    Stranger = "stranger": room_access::a_stranger_asks,
    /// A user is made read-only and posts at another server.
    Quiet = "quiet": room_access::somebody_is_quiet,
    /// A user is banned at one server while they join at another.
    BanAndJoin = "ban-and-join": room_access::a_ban_meets_a_join,
    /// A room becomes private, or a user is banned, while they watch it from another server.
    Onlooker = "onlooker": room_access::an_onlooker_is_put_out,
    /// A message from a server that knows of a ban reaches a server that doesn't.
    LineBeforeBan = "line-before-ban": room_access::a_line_comes_before_a_ban,
    /// Two moderators demote each other.
    TwoOps = "two-ops": rooms::two_ops_demote_each_other,
    /// Two moderators change every setting concurrently at two servers.
    Changes = "changes": rooms::much_is_changed_at_once,
    /// A room's deletion is requested while a server is unreachable.
    DeletedAlone = "deleted-alone": rooms::a_room_is_deleted_while_a_server_is_away,
    /// A room is deleted and recreated.
    MadeAgain = "made-again": rooms::a_room_is_made_again,
    /// Two users request the same name at servers that have no direct link.
    NameWithoutLink = "name-without-link": names::two_ask_where_a_link_is_missing,
    /// Two users request the same name on opposite sides of a partition.
    NameAcrossCut = "name-across-cut": names::two_ask_across_a_cut,
    /// A user logs in on a device at a server that doesn't know of its revocation.
    LostDevice = "lost-device": admission::a_lost_device_is_named_again,
    /// An invitation is used up on both sides of a partition.
    UsedUp = "used-up": admission::an_invitation_is_used_up,
    /// A server that was cut off receives a ban together with later messages.
    CatchesUp = "catches-up": room_access::a_server_catches_up_with_a_ban,
    /// A user reads a room's history at a server that doesn't know of their ban.
    PageBeforeBan = "page-before-ban": room_access::a_page_is_read_before_a_ban,
    /// A room is transferred and ends up without moderators.
    NobodyLeft = "nobody-left": rooms::nobody_is_left,
    /// A message arrives after its room was renamed and the name was given to another room.
    NameGivenOn = "name-given-on": rooms::a_name_is_given_on,
    /// A private group is created on one side of a partition, and a room with its name on the
    /// other.
    GroupAcrossCut = "group-across-cut": rooms::a_group_is_made_across_a_cut,
    /// A user is kicked, and their program retries an earlier join.
    JoinedAgain = "joined-again": retries::a_join_is_asked_for_again,
    /// A user rejoins a room, and one of their programs retries an earlier leave.
    LeftAgain = "left-again": retries::a_leave_is_asked_for_again,
    /// A message from a server that knows of a suspension reaches a server that doesn't.
    LineBeforeSuspension = "line-before-suspension": room_access::a_line_comes_before_a_suspension,
    /// A member asks to join again, is kicked, and their program retries that request.
    MemberJoinsAgain = "member-joins-again": retries::a_member_asks_to_join_again,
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
    /// The creator of a link changes their password during a partition.
    LinkOfOldLogin = "link-of-old-login": invitations::a_link_ends_with_its_login,
    /// A password reset link is used on both sides of a partition.
    ResetAcrossCut = "reset-across-cut": password_reset::a_link_is_used_on_both_sides,
    /// An account is deleted while it is used on the other side of a partition.
    DeletedAcrossCut = "deleted-across-cut": account_deletion::an_account_is_used_across_a_partition,
    /// A private message reaches a server before the deletion of a member's account does.
    MessageBeforeDeletion = "message-before-deletion": account_deletion::a_message_overtakes_a_deletion,
    /// An imported identity is assigned to different accounts on the two sides of a partition.
    IdentityAcrossCut = "identity-across-cut": identities::an_identity_is_assigned_on_both_sides,
    /// A private message reaches a server before the correction of an identity's assignment does.
    MessageBeforeReassignment = "message-before-reassignment": identities::a_message_overtakes_a_reassignment,
    /// Private rooms are imported whose names are taken, whose owner had left, or that were public.
    PrivateImport = "private-import": identities::private_rooms_are_imported,
    /// A webhook is created, and later revoked, while a server is cut off.
    WebhookAcrossCut = "webhook-across-cut": webhooks::a_webhook_is_created_and_revoked,
    /// A webhook's sender retries at another server, and its creator is banned.
    WebhookRetried = "webhook-retried": webhooks::a_sender_retries_elsewhere,
    /// A webhook's message reaches a server before a ban does.
    WebhookBeforeBan = "webhook-before-ban": webhooks::an_alert_overtakes_a_ban,
    /// An API token tries to take over its account, and then a password is set.
    ApiTokenMisused = "api-token-misused": api_tokens::a_token_is_misused,
    /// Private messages reach a server before the revocation of an API token does.
    MessageBeforeApiRevocation = "message-before-api-revocation": api_tokens::a_token_is_revoked,
    /// A message reaches a watcher's server before the room's new key does.
    MessageBeforeKey = "message-before-key": room_modes::a_message_overtakes_a_key,
    /// A message reaches a watcher's server before a ban mask that matches them does.
    MessageBeforeMask = "message-before-mask": room_modes::a_message_overtakes_a_mask,
    /// Two users without an account attach to gateways under the same name.
    GatewayNameRace = "gateway-name-race": gateways::two_attach_under_one_name,
    /// A gateway session synchronizes, and then ends, right after a message.
    GatewayOrder = "gateway-order": gateways::messages_precede_what_follows_them,
    /// A gateway's client loses its connection, and returns on another server.
    GatewayReplay = "gateway-replay": gateways::device_returns_elsewhere,
    /// A private room's founder and their heir leave on opposite sides of a partition.
    HeirLeavesToo = "heir-leaves-too": rooms::founder_and_heir_leave,
    /// A room that retains one message gets one with a backdated ID.
    BackdatedMessage = "backdated-message": rooms::backdated_message_is_retained,
    /// A user is banned at one server, and added to the room at another.
    BanAndAdd = "ban-and-add": organising::a_ban_meets_an_addition,
    /// A user who was added to a room leaves it, and the request is repeated.
    AddedAgain = "added-again": organising::an_added_user_leaves,
    /// A room is archived while a cut-off server accepts a message for it.
    ArchivedAcrossCut = "archived-across-cut": organising::a_room_is_archived_across_a_cut,
    /// A provider's user logs in for the first time on both sides of a partition.
    FirstLoginAcrossCut = "first-login-across-cut": logins::first_logins_on_both_sides,
    /// A second factor is set up while the password is used on the other side of a partition.
    FactorAcrossCut = "factor-across-cut": logins::enrolment_meets_a_password_login,
    /// A revoked device approves another at a server that lacks the revocation.
    ApprovalAcrossCut = "approval-across-cut": logins::a_revoked_device_approves_another,
    /// A stranger creates a room on one side of a partition, and its name is used for a private room on the other.
    PrivateRoomCreatedTwice = "private-room-created-twice": privacy::a_private_room_is_created_twice,
}

/// A scenario that is scheduled in a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScenarioRun {
    /// The kind of scenario.
    pub scenario: Scene,
    /// The seed of its random choices.
    pub seed: u64,
}

/// Why a scenario stops early.
enum ScenarioStop {
    /// A participant is unavailable, or something timed out. Nothing is proven.
    Inconclusive,
    /// An invariant was violated.
    Violation(Failure),
}

type ScenarioResult<T = ()> = Result<T, ScenarioStop>;

impl ScenarioRun {
    /// The scenarios of a seed's world. They use a separate generator, so that the rest of the
    /// world stays the same.
    pub(crate) fn draw(seed: u64) -> Vec<Self> {
        let mut rng = Rng::new(!seed.rotate_left(16));
        if !rng.one_in(PLAYS_ONE_IN) {
            return Vec::new();
        }

        let mut play = || {
            let scenario = Scene::ALL[rng.below(Scene::ALL.len() as u64) as usize];
            // Small enough for a TOML integer.
            Self { scenario, seed: rng.below(1 << 32) }
        };
        let first = play();
        let more = first.seed % PLAYS_MAX;
        std::iter::once(first).chain((0..more).map(|_| play())).collect()
    }
}

impl World {
    /// Runs the scheduled scenarios in order.
    pub(crate) fn run_scenarios(&mut self) -> Result<(), Failure> {
        for ScenarioRun { scenario, seed } in self.scenarios.clone() {
            let mut context = ScenarioContext { world: self, rng: Rng::new(seed) };
            let played = context.pause(BEFORE_MS).and_then(|()| scenario.play(&mut context));
            context.heal();
            self.end_visits();
            match played {
                Ok(()) => *self.completed_scenarios.entry(scenario).or_insert(0) += 1,
                Err(ScenarioStop::Inconclusive) => {}
                Err(ScenarioStop::Violation(failure)) => return Err(failure),
            }
        }
        Ok(())
    }
}

/// Runs every scenario in a world without faults, where each must complete.
///
/// # Errors
/// An invariant was violated, or a scenario did not complete.
pub fn run_all_fault_free(seed: u64) -> Result<(), Failure> {
    let mut rng = Rng::new(seed);
    // Use one feed per log, so that a cut delays only that log and the others still arrive.
    let feeds = Feeds::Some(NonZeroU8::MIN);
    let start = InitialPush::Pruned;
    let delay_micros = (50 + rng.below(1000), 1 + rng.below(2000));
    let mesh = Mesh { start, ..Mesh::default() };
    let swarm = Swarm { delay_micros, feeds, mesh, ..Swarm::calm(3, 2) };

    // A timing-dependent scenario runs more than once.
    let often = std::iter::repeat_n(Scene::NameForTwo, 4).chain([Scene::PageBeforeBan]);
    let all = Scene::IN_PEACE.iter().copied().chain(often);
    let scenarios =
        all.map(|scenario| ScenarioRun { scenario, seed: rng.below(1 << 32) }).collect();
    let entries = Vec::new();
    let redraws = Redraws::Never;
    let mut world = World::of(&Schedule {
        swarm,
        seed: rng.bits(),
        entries,
        redraws,
        planted_fault: None,
        scenarios,
    });

    let played = world.run()?.played;
    match Scene::IN_PEACE.iter().find(|scenario| !played.contains_key(scenario)) {
        Some(scenario) => {
            Err(world.failure(format!("{} was not played to its end", scenario.name())))
        }
        None => Ok(()),
    }
}
