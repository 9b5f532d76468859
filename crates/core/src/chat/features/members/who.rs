//! Lists a room's participants, or looks up a user by name.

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
        if let Some(nick) = self.room.strip_prefix('@') {
            return who_is(self, context, nick);
        }
        let room = context.room_to_read(&self.room)?;
        who_is_in(self, context, room);
        Ok(())
    }
}

fn who_is_in(who: &Who, context: &mut RequestContext<'_>, room: Readable) {
    let room = room.room();
    let entries = context.presence().count_in(room) + context.state().members(room).count();
    if !context.pay_list(entries) {
        return;
    }

    let state = context.state();
    let users: Vec<Participant> = participants(room, state, context.presence())
        .into_iter()
        .map(|account| Participant {
            account,
            nick: context.nick_of(account),
            rank: state.rank(room, account),
            member: state.is_member(room, account),
            // Clients open a group conversation only to show it, as they do a direct one.
            servers: context.servers_of(account, (!room.is_conversation()).then_some(room)),
        })
        .collect();

    let name = state.name(room).unwrap_or(id_and_name(&who.room).1).to_string();
    context.answer_list(users, |users, more| {
        let request = who.request;
        let room = name.clone();
        Item::Participants(Participants { request, room, people: users, more })
    });
}

/// Looks up a name's current holder or an account's current name, since names change hands.
fn who_is(who: &Who, context: &mut RequestContext<'_>, typed: &str) -> Result<(), Refusal> {
    let whom = match typed.parse() {
        // No nickname is as long as a hyphenated account ID.
        Ok(account) if typed.len() > NICK_CHARS_MAX => UserRef::Account(account),
        _ => UserRef::Nick(typed.to_owned()),
    };
    let account = context.resolve_user(&whom)?;
    if !context.pay_list(1) {
        return Ok(());
    }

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
