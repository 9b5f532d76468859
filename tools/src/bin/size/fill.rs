//! Creates accounts, rooms and memberships with the requests that any client would send.
//!
//! Everyone is in room 0. The other memberships are *seats*, which are numbered from 0 and dealt to
//! the other rooms in turn. Each account takes a range of seats, so those rooms are equally large.

use std::ops::Range;
use std::path::Path;

use chatty_client::{Chat, Cluster, Options, Start};
use chatty_core::types::secret::Secret;
use tokio::task::JoinSet;

use crate::{MEASURED_USERS, Outcome, PASSWORD, options};

/// How many rooms the user `busy` is in, if there are that many.
const BUSY_ROOMS: usize = 1000;
/// How many users are connected at a time.
const USERS_AT_ONCE: usize = 16;
/// How many rooms a session joins at a time. It can have at most 256 open.
const ROOMS_AT_ONCE: usize = 100;

/// How much to create.
#[derive(Clone, Copy, clap::Args)]
pub struct Size {
    accounts: usize,
    rooms: usize,
    memberships: usize,
}

/// A room that a user joins.
struct Visit {
    room: String,
    /// Whether this user sends the room's only message.
    sends: bool,
}

impl Size {
    /// The seats of each account. The first is `busy`, and the others share the rest evenly.
    fn seats(self) -> Outcome<Vec<Range<usize>>> {
        if self.accounts < MEASURED_USERS.len() || self.rooms < 2 {
            return Err("there must be at least two accounts and two rooms".into());
        }

        let all_seats = self.memberships.saturating_sub(self.accounts);
        let other_rooms = self.rooms - 1;
        if all_seats < other_rooms {
            return Err("there are too few memberships for these accounts and rooms".into());
        }
        if all_seats > self.accounts.saturating_mul(other_rooms) {
            return Err("there are too many memberships for these accounts and rooms".into());
        }

        // `busy` never has fewer seats than the others.
        let busy_seats = other_rooms.min(BUSY_ROOMS - 1).max(all_seats.div_ceil(self.accounts));
        let shared_seats = all_seats - busy_seats;
        let other_accounts = self.accounts - 1;

        let mut seats = Vec::with_capacity(self.accounts);
        let mut start = 0;
        for account in 0..self.accounts {
            let end = busy_seats + shared_seats * account / other_accounts;
            seats.push(start..end);
            start = end;
        }
        Ok(seats)
    }

    /// The rooms of the account that has these seats.
    fn visits(self, seats: Range<usize>) -> Vec<Visit> {
        let other_rooms = self.rooms - 1;
        let mut visits = vec![Visit { room: "room-0".into(), sends: seats.start == 0 }];
        for seat in seats {
            let room = format!("room-{}", 1 + seat % other_rooms);
            visits.push(Visit { room, sends: seat < other_rooms });
        }
        visits
    }
}

/// Fills the cluster, through all of its servers.
pub async fn fill(cluster: &Cluster, folder: &Path, size: Size) -> Outcome {
    let all_seats = size.seats()?;
    let mut users: JoinSet<Outcome> = JoinSet::new();
    for (account, seats) in all_seats.into_iter().enumerate() {
        if users.len() >= USERS_AT_ONCE
            && let Some(finished) = users.join_next().await
        {
            finished??;
        }

        let measured_name = MEASURED_USERS.get(account).copied();
        let nick = measured_name.map_or_else(|| format!("user{account}"), str::to_owned);
        let options = options(folder, &nick, Start::Anywhere);
        users.spawn(add_user(cluster.clone(), options, size.visits(seats), measured_name));
    }

    while let Some(finished) = users.join_next().await {
        finished??;
    }
    Ok(())
}

/// Creates an account, and joins its rooms. Only a measured user registers a password, because
/// hashing 10,000 of them would take longer than all the rest.
async fn add_user(
    cluster: Cluster,
    options: Options,
    visits: Vec<Visit>,
    measured_name: Option<&'static str>,
) -> Outcome {
    let (chat, _) = Chat::connect(&cluster, options).await?;

    let needs_to_close = visits.len() > ROOMS_AT_ONCE;
    let mut joins: JoinSet<Outcome> = JoinSet::new();
    for visit in visits {
        if joins.len() >= ROOMS_AT_ONCE
            && let Some(finished) = joins.join_next().await
        {
            finished??;
        }
        joins.spawn(join(chat.clone(), visit, needs_to_close));
    }
    while let Some(finished) = joins.join_next().await {
        finished??;
    }

    if let Some(name) = measured_name {
        chat.register(name, Secret::new(PASSWORD)).await?;
    }
    chat.leave_cluster().await;
    Ok(())
}

/// Joins a room, which creates it if necessary. Closing it afterwards keeps the membership.
async fn join(chat: Chat, visit: Visit, needs_to_close: bool) -> Outcome {
    chat.join(&visit.room, 0).await?;
    if visit.sends {
        chat.send(&visit.room, "Welcome to this room.").await?;
    }
    if needs_to_close {
        chat.close_room(&visit.room).await?;
    }
    Ok(())
}
