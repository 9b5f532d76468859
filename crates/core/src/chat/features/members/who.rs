//! Handles `Who`, which has two forms that share one response, `Participants`.
//!
//! If the request's `room` field names a room, the response lists its members and the other users
//! who have it open. If the field is `@` followed by a nickname or an account ID, the response has
//! that one user. If the server is too busy for a list, `pay_list` refuses the request and returns
//! `false`.

pub use chatty_protocol::features::members::who::Who;

use super::member_list::participants;
use crate::chat::access::Permission;
use crate::chat::access::Scope;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::Readable;
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::event::Rank;
use crate::wire::session::{Item, NICK_CHARS_MAX, Participant, Participants, id_and_name};

impl FeatureHandler for Who {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API.and(Scope::PostingBot),
        Needs::Permit(Permission::Read),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.room)]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if let Some(nick_or_id) = self.room.strip_prefix('@') {
            return respond_with_user(self, context, nick_or_id);
        }
        let room = context.room_to_read(&self.room)?;
        respond_with_participants(self, context, room);
        Ok(())
    }
}

/// Responds with a room's participants, and the servers on which each of them has the room open.
fn respond_with_participants(who: &Who, context: &mut RequestContext<'_>, room: Readable) {
    let room = room.room();
    let entries = context.presence().count_in(room) + context.state().member_count(room);
    if !context.pay_list(entries) {
        return;
    }

    // Clients open a group conversation only while they show it, as they do a direct one. So for a
    // group conversation, list every server to which a user is connected.
    let must_have_open = if room.is_conversation() { None } else { Some(room) };

    let state = context.state();
    let users: Vec<Participant> = participants(room, state, context.presence())
        .into_iter()
        .map(|account| Participant {
            account,
            nick: context.nick_of(account),
            rank: state.rank(room, account),
            member: state.is_member(room, account),
            servers: context.servers_of(account, must_have_open),
        })
        .collect();

    // A room that doesn't exist, or is hidden from the requester, gets the name from the request.
    let (_, requested_name) = id_and_name(&who.room);
    let name = state.name(room).unwrap_or(requested_name).to_string();
    context.answer_list(users, |users, more| {
        let request = who.request;
        let room = name.clone();
        Item::Participants(Participants { request, room, people: users, more })
    });
}

/// Responds with the user who has this nickname or account ID. Nicknames change hands, so clients
/// use this to learn a name's current holder, or an account's current name.
fn respond_with_user(
    who: &Who,
    context: &mut RequestContext<'_>,
    nick_or_id: &str,
) -> Result<(), Refusal> {
    let user_ref = match nick_or_id.parse() {
        // No nickname is as long as a hyphenated account ID.
        Ok(account) if nick_or_id.len() > NICK_CHARS_MAX => UserRef::Account(account),
        _ => UserRef::Nick(nick_or_id.to_owned()),
    };
    let account = context.resolve_user(&user_ref)?;
    if !context.pay_list(1) {
        return Ok(());
    }

    // There is no room here, so `rank` and `member` mean nothing.
    let user = Participant {
        account,
        nick: context.nick_of(account),
        rank: Rank::Member,
        member: false,
        servers: context.servers_of(account, None),
    };
    let request = who.request;
    let room = who.room.clone();
    let answer = Participants { request, room, people: vec![user], more: false };
    context.answer(Item::Participants(answer));
    Ok(())
}
