//! Scenarios on a room's roles and lifecycle.

use std::time::Duration;

use chatty_core::chat::access::{self, Permission};
use chatty_core::chat::features::account::settings::Switch;
use chatty_core::chat::features::admin::appoint::Appoint;
use chatty_core::chat::features::moderation::admit::AdmitUser;
use chatty_core::chat::features::moderation::ban::{Ban, BanAction};
use chatty_core::chat::features::moderation::quiet::SetReadOnly;
use chatty_core::chat::features::moderation::transfer::TransferRoom;
use chatty_core::chat::features::room::group::CreateGroup;
use chatty_core::chat::features::room::naming::{DeleteRoom, MakeRoom, RenameRoom};
use chatty_core::chat::features::room::policy::{Door, Listing, SetRoom, Writers};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::chat::features::{Keep, LegacyRequest as _, Role};
use chatty_core::chat::state::ReplicatedState;
use chatty_core::event::{Rank, Retention};
use chatty_core::id::{Log, Mid, RequestId, RoomId};
use chatty_core::kit;
use chatty_core::session::{Item, Mode, Request};

use super::context::ScenarioContext;
use super::room_access::ban;
use super::visitors::Guest;
use super::{ScenarioResult, ScenarioStop};

/// How many changes are made concurrently.
const CHANGES: usize = 24;
/// How long after a room's deletion its name becomes free, with a margin for clock skew.
const FREE_WITHIN: Duration = Duration::from_secs(10);
/// The interval between attempts to take the name.
const TRY_PERIOD: Duration = Duration::from_millis(500);
/// Longer than the allowed clock skew.
const LONG_AGO: Duration = Duration::from_secs(5);

impl ScenarioContext<'_> {
    /// Grants or revokes a moderator role.
    fn set_role(
        &mut self,
        guest: &Guest,
        room: &str,
        target: &Guest,
        rank: Rank,
    ) -> ScenarioResult {
        let mid = self.mid();
        let role = |request| {
            let room = room.to_string();
            let nick = target.nick.clone();
            Role { request, room, nick, rank }.with_mid(request, mid)
        };
        match self.call(guest.id, role)? {
            Item::Done(_) => Ok(()),
            _ => Err(ScenarioStop::Inconclusive),
        }
    }

    /// Creates a room with its founder and a moderator at one server, and a second moderator at
    /// another.
    fn with_ops(&mut self, [a, b]: [usize; 2]) -> ScenarioResult<(RoomId, String, [Guest; 3])> {
        let users = [self.guest(a)?, self.guest(a)?, self.guest(b)?];
        let (room, name) = self.create_room(&users[0])?;
        self.wait_for_sync(&[a, b])?;
        for op in &users[1..] {
            self.open_room(op.id, &name, Mode::Join)?;
        }

        self.wait_for_sync(&[a, b])?;
        for op in &users[1..] {
            self.set_role(&users[0], &name, op, Rank::Op)?;
        }
        self.wait_for_sync(&[a, b])?;
        Ok((room, name, users))
    }

    /// The same, after the two moderators have demoted each other on opposite sides of a partition.
    fn with_former_ops(
        &mut self,
        [a, b]: [usize; 2],
    ) -> ScenarioResult<(RoomId, String, [Guest; 3])> {
        let (room, name, users) = self.with_ops([a, b])?;
        let [_, one, other] = &users;
        self.cut_off(b);
        self.set_role(one, &name, other, Rank::Member)?;
        self.set_role(other, &name, one, Rank::Member)?;
        self.heal();
        self.wait_for_sync(&[a, b])?;
        self.expect_roles([a, b], room, &users, [Rank::Founder, Rank::Member, Rank::Member])?;
        Ok((room, name, users))
    }

    /// Checks that these servers give these users these roles in a room.
    fn expect_roles(
        &self,
        servers: [usize; 2],
        room: RoomId,
        users: &[Guest; 3],
        ranks: [Rank; 3],
    ) -> ScenarioResult {
        for n in servers {
            let state = self.state(n)?;
            let have = users.each_ref().map(|who| state.rank(room, who.account));
            if have != ranks {
                let what = format!("by {} people are {have:?}, not {ranks:?}", self.server_name(n));
                return Err(self.violation(what));
            }
        }
        Ok(())
    }
}

/// Two moderators who demote each other concurrently at two servers both lose the role, and the
/// founder remains.
pub(super) fn two_ops_demote_each_other(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let servers = context.servers()?;
    context.with_former_ops(servers).map(drop)
}

/// The founder can then transfer the room. The cluster's owner can appoint a moderator once none is
/// left in it, and not before.
pub(super) fn nobody_is_left(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let (room, name, users) = context.with_former_ops([a, b])?;
    let [founder, next, member] = &users;
    context.perform(founder.id, &TransferRoom { room, to: UserRef::Account(next.account) })?;
    context.wait_for_sync(&[a, b])?;
    context.expect_roles([a, b], room, &users, [Rank::Op, Rank::Founder, Rank::Member])?;

    let owner = context.guest(a)?;
    context.claim_ownership(&owner)?;
    let appoint = Appoint { room, account: member.account, rank: Rank::Op };
    let Item::Refused(_) = context.request_feature(owner.id, &appoint)? else {
        return Err(context.violation("the owner appointed an op where some are left".into()));
    };

    context.leave_room(founder.id, &name)?;
    context.leave_room(next.id, &name)?;
    context.perform(owner.id, &appoint)?;
    context.wait_for_sync(&[a, b])?;
    context.expect_roles([a, b], room, &users, [Rank::Op, Rank::Founder, Rank::Op])
}

/// A private room passes to a member who has just left it. Neither can read it or return, and the
/// cluster's owner can appoint a moderator.
pub(super) fn founder_and_heir_leave(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let servers @ [a, b, _] = context.servers()?;
    let (room, name, users) = context.private_room(servers)?;
    let [founder, heir, member] = &users;
    context.set_role(founder, &name, heir, Rank::Op)?;
    context.wait_for_sync(&servers)?;
    context.cut_off(b);
    context.leave_room(heir.id, &name)?;
    context.leave_room(founder.id, &name)?;
    context.heal();
    context.wait_for_sync(&servers)?;

    for (user, mode) in
        [founder, heir].into_iter().flat_map(|user| [(user, Mode::Watch), (user, Mode::Join)])
    {
        if let Item::RoomOpened(_) = context.open_room(user.id, &name, mode)? {
            return Err(
                context.violation(format!("{} reads a private room after leaving it", user.nick))
            );
        }
    }

    let owner = context.guest(a)?;
    context.claim_ownership(&owner)?;
    context.perform(owner.id, &Appoint { room, account: member.account, rank: Rank::Op })?;
    context.wait_for_sync(&servers)?;
    context.expect_roles([a, b], room, &users, [Rank::Member, Rank::Founder, Rank::Op])
}

/// A founder and two moderators make random changes at two servers without waiting for answers.
/// After healing, all servers must have the same result.
pub(super) fn much_is_changed_at_once(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let (room, name, users) = context.with_ops([a, b])?;
    if context.rng.one_in(2) {
        context.cut_off(b);
    }

    for nth in 0..CHANGES {
        let request = context.request_id();
        let who = &users[nth % 3];
        let target = context.rng.below(3) as usize;
        let change = context.change(request, room, &name, &users[target]);
        context.request(who.id, change);
        context.pause(10)?;
    }
    context.heal();
    context.wait_for_sync(&[a, b])
}

impl ScenarioContext<'_> {
    /// A random moderation request.
    fn change(&mut self, request: RequestId, room: RoomId, name: &str, guest: &Guest) -> Request {
        let mid = self.mid();
        let user = UserRef::Account(guest.account);
        let rng = &mut self.rng;
        let to = if rng.one_in(2) { Switch::On } else { Switch::Off };
        match rng.below(8) {
            0 => kit::feature_request(request, mid, &ban(room, guest)),
            1 => kit::feature_request(
                request,
                mid,
                &Ban { room, whom: user, sentence: BanAction::Lifted },
            ),
            2 => kit::feature_request(request, mid, &SetReadOnly { room, whom: user, to }),
            3 => kit::feature_request(request, mid, &AdmitUser { room, whom: user }),
            4 => kit::feature_request(request, mid, &TransferRoom { room, to: user }),
            5 => {
                let name = format!("{name}-{}", rng.below(3));
                kit::feature_request(request, mid, &RenameRoom { room, name })
            }
            _ => {
                let join_policy = Some(if rng.one_in(2) { Door::Open } else { Door::Invited });
                let listing = Some(if rng.one_in(2) { Listing::Listed } else { Listing::Hidden });
                let writers = Some(if rng.one_in(2) { Writers::All } else { Writers::Ops });
                kit::feature_request(
                    request,
                    mid,
                    &SetRoom { room, door: join_policy, listing, writers },
                )
            }
        }
    }
}

/// No room can be deleted while a server is unreachable.
pub(super) fn a_room_is_deleted_while_a_server_is_away(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, away] = context.servers()?;
    let host = context.guest(a)?;
    let (room, _) = context.create_room(&host)?;
    context.unlink(a, away);
    let is_away = |context: &ScenarioContext<'_>| {
        let replica = context.world.servers[a].replica.as_ref();
        replica
            .is_some_and(|replica| replica.drain().unreachable.contains(context.server_name(away)))
    };
    context.until(is_away)?;

    match context.request_feature(host.id, &DeleteRoom { room })? {
        Item::Refused(_) => Ok(()),
        _ if !is_away(context) => Err(ScenarioStop::Inconclusive),
        _ => {
            let what =
                format!("a room was deleted, and {} could not know", context.server_name(away));
            Err(context.violation(what))
        }
    }
}

/// Using a deleted room's name creates a new room, with neither the members nor the messages of the
/// old one.
pub(super) fn a_room_is_made_again(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let [founder, member, next] = [context.guest(a)?, context.guest(b)?, context.guest(b)?];
    let (room, name) = context.create_room(&founder)?;
    context.wait_for_sync(&[a, b])?;
    context.open_room(member.id, &name, Mode::Join)?;
    let mid = context.mid();
    let Item::Sent(_) = context.send_to_room(member.id, &name, "hello", mid)? else {
        return Err(ScenarioStop::Inconclusive);
    };

    context.wait_for_sync(&[a, b])?;
    context.wait_for_all_links(a)?;
    context.perform(founder.id, &DeleteRoom { room })?;
    context.wait_for_sync(&[a, b])?;
    let again = context.join_when_free(&next, &name)?;
    context.wait_for_sync(&[a, b])?;

    let is_repeated =
        matches!(context.send_to_room(member.id, &name, "hello", mid)?, Item::Sent(_));
    if !context.clocks_were_correct() {
        return Err(ScenarioStop::Inconclusive);
    }
    if is_repeated {
        return Err(context.violation("a line for a deleted room stands in the next one".into()));
    }

    for n in [a, b] {
        let state = context.state(n)?;
        if state.members(again).ne([next.account]) || state.founder(again) != Some(next.account) {
            let what =
                format!("by {} a new room has people of the old one", context.server_name(n));
            return Err(context.violation(what));
        }
    }
    Ok(())
}

/// A message reaches the room that it was written for, even if that was renamed and another room
/// now has its old name.
pub(super) fn a_name_is_given_on(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let [founder, next, writer] = [context.guest(a)?, context.guest(a)?, context.guest(b)?];
    let (room, name) = context.create_room(&founder)?;
    let mid = context.mid();
    context.advance(LONG_AGO)?;
    context.perform(founder.id, &RenameRoom { room, name: format!("{name}-old") })?;
    context.perform(next.id, &MakeRoom { name: name.clone() })?;
    context.wait_for_sync(&[a, b])?;

    let Item::Sent(sent) = context.send_to_room(writer.id, &name, "hello", mid)? else {
        return Err(ScenarioStop::Inconclusive);
    };
    if sent.room != room && context.clocks_were_correct() {
        return Err(
            context.violation("a line stands in the next room of the name it was for".into())
        );
    }
    Ok(())
}

impl ScenarioContext<'_> {
    /// A server may crash when its peers have only a prefix of its log. Checks that no prefix lets
    /// an outsider join a private group.
    fn expect_groups_always_private(&self, n: usize, stranger: &Guest) -> ScenarioResult {
        let server = &self.world.servers[n];
        let log = Log::of(server.origin);
        let mut received = ReplicatedState::default();
        for entry in server.disk.logs.get(&log).into_iter().flatten() {
            received.apply(log, &entry.event);
            let room = entry.event.room;
            let joins = access::authorize(
                &received,
                self.wall_ms(),
                stranger.account,
                room,
                Permission::Join,
            );

            if room.is_group() && joins.is_ok() {
                let what = format!(
                    "by a part of what {} says a private group is open",
                    server.server_name
                );
                return Err(self.violation(what));
            }
        }
        Ok(())
    }
}

/// A user who joins by a private group's name, at a server that doesn't know of the group yet, ends
/// up in a different room.
pub(super) fn a_group_is_made_across_a_cut(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let [founder, friend, stranger] = [context.guest(a)?, context.guest(a)?, context.guest(b)?];
    context.wait_for_sync(&[a, b])?;
    context.cut_off(b);
    let name = format!("vault{}", context.request_id().0);
    let users = vec![UserRef::Account(friend.account)];
    context.perform(founder.id, &CreateGroup { name: Some(name.clone()), people: users })?;
    context.expect_groups_always_private(a, &stranger)?;
    let Item::RoomOpened(_) = context.open_room(stranger.id, &name, Mode::Join)? else {
        return Err(ScenarioStop::Inconclusive);
    };

    context.heal();
    context.wait_for_sync(&[a, b])?;
    for n in [a, b] {
        let state = context.state(n)?;
        let mut shared = state.memberships(founder.account);
        if shared.any(|room| state.is_member(room, stranger.account)) {
            let what = format!("by {} a stranger is in a private group", context.server_name(n));
            return Err(context.violation(what));
        }
    }
    Ok(())
}

impl ScenarioContext<'_> {
    /// Joins a room with this name as soon as the name is free.
    fn join_when_free(&mut self, guest: &Guest, name: &str) -> ScenarioResult<RoomId> {
        let until = self.world.time + FREE_WITHIN;
        while self.world.time < until {
            if let Item::RoomOpened(opened) = self.open_room(guest.id, name, Mode::Join)? {
                return Ok(opened.room.id);
            }
            self.advance(TRY_PERIOD)?;
        }
        Err(ScenarioStop::Inconclusive)
    }
}

/// A message whose ID comes from an idempotency key expires only when a newer one replaces it.
pub(super) fn backdated_message_is_retained(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a] = context.servers()?;
    let founder = context.guest(a)?;
    let (room, name) = context.create_room(&founder)?;
    let older = context.mid();
    context.send_to_room(founder.id, &name, "older", older)?;
    context.advance(LONG_AGO)?;
    let id_ms = context.wall_ms() - context.wall_ms() % Mid::KEYED_PERIOD_MS;
    context.send_to_room(founder.id, &name, "alert", Mid::at(id_ms, 1))?;

    let keep = Retention { age_ms: 0, messages: 1 };
    let mid = context.mid();
    context.call(founder.id, |request| {
        Keep { request, room: name.clone(), keep }.with_mid(request, mid)
    })?;
    context.advance(LONG_AGO)?;
    if context.state(a)?.cutoff_ms(room) >= id_ms {
        return Err(context.violation("a room's newest message has expired".into()));
    }

    let newer = context.mid();
    context.send_to_room(founder.id, &name, "newer", newer)?;
    context.advance(LONG_AGO)?;
    context.until(|context| context.state(a).is_ok_and(|state| state.cutoff_ms(room) >= id_ms))
}
