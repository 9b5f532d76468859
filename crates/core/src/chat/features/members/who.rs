//! Lists a room's participants, or looks up a user by name.

use serde::{Deserialize, Serialize};

use super::member_list::participants;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::types::event::Rank;
use crate::types::id::RequestId;
use crate::wire::session::{Item, NICK_CHARS_MAX, Participant, Participants, id_and_name};

/// Requests the participants. Answered by [`Participants`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Who {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name, or `@` and a nickname or account to look up one user.
    pub room: String,
}

impl FeatureHandler for Who {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.room)]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, turn: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if let Some(nick) = self.room.strip_prefix('@') {
            return self.who_is(turn, nick);
        }
        let room = turn.room_to_read(&self.room)?;
        let entries = turn.presence().count_in(room) + turn.rooms().members(room).count();
        if !turn.pay_list(entries) {
            return Ok(());
        }
        let rooms = turn.rooms();
        let people: Vec<Participant> = participants(room, rooms, turn.presence())
            .into_iter()
            .map(|account| Participant {
                account,
                nick: turn.nick_of(account),
                rank: rooms.rank(room, account),
                member: rooms.is_member(room, account),
                servers: turn.servers_of(account, Some(room)),
            })
            .collect();
        let name = rooms.name(room).unwrap_or(id_and_name(&self.room).1).to_string();
        turn.answer_list(people, |people, more| {
            let (request, room) = (self.request, name.clone());
            Item::Participants(Participants { request, room, people, more })
        });
        Ok(())
    }
}

impl Who {
    /// Looks up a name's current holder or an account's current name, since names change hands.
    fn who_is(&self, turn: &mut RequestContext<'_>, typed: &str) -> Result<(), Refusal> {
        let whom = match typed.parse() {
            // No nickname is as long as a hyphenated account ID.
            Ok(account) if typed.len() > NICK_CHARS_MAX => UserRef::Account(account),
            _ => UserRef::Nick(typed.to_owned()),
        };
        let account = whom.resolve(turn)?;
        if !turn.pay_list(1) {
            return Ok(());
        }
        let person = Participant {
            account,
            nick: turn.nick_of(account),
            rank: Rank::Member,
            member: false,
            servers: turn.servers_of(account, None),
        };
        let (request, room) = (self.request, self.room.clone());
        let answer = Participants { request, room, people: vec![person], more: false };
        turn.answer(Item::Participants(answer));
        Ok(())
    }
}
