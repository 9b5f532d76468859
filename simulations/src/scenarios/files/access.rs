//! Scripts on who may send and download files.

use chatty_core::chat::features::account::devices::RevokeDevice;
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::event::Identity;
use chatty_core::session::Item;
use chatty_core::types::file_ticket::FileTicket;
use chatty_core::wire::transfer::RefusalCode;

use super::steps::file_request;
use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::membership::{A, B, C};
use crate::scenarios::names::register;
use crate::scenarios::room_access::ban;

/// Requires that every server gives this answer to a ticket.
fn expect_everywhere(
    stage: &mut ScenarioContext<'_>,
    ticket: &FileTicket,
    expected: Result<(), RefusalCode>,
) -> ScenarioResult {
    stage.wait_for_sync(&[A, B, C])?;
    let answers = [A, B, C].map(|n| stage.world.use_ticket(n, ticket));
    stage.require(&format!("a ticket gets {expected:?}, not {answers:?}"), answers == [expected; 3])
}

/// Two files that don't fit together arrive before either is on disk. Deleting one makes room.
pub(super) fn two_files_compete_for_the_limit(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let author = stage.guest(A)?;
    let (room, name) = stage.create_room(&author)?;
    let sends = [(); 2].map(|()| (stage.request_id(), stage.mid()));
    for (request, mid) in sends {
        stage.request(author.id, file_request(request, mid, &name, 2));
    }
    let answers = [stage.answer(author.id, sends[0].0)?, stage.answer(author.id, sends[1].0)?];
    stage.require("only the first fits", matches!(answers, [Item::Sent(_), Item::Refused(_)]))?;
    let first = Identity { room, account: author.account, mid: sends[0].1 };
    stage.perform(author.id, &DeleteMessage::new(first))?;
    stage.send_file(&author, &name, 3).map(drop)
}

/// A ticket works on every server, until it expires, its user is banned or their device is revoked.
pub(super) fn tickets_stop_working(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, banned, user]) = stage.private_room([A, B, C])?;
    let file = stage.send_file(&host, &name, 1)?;
    stage.perform(user.id, &register(&user.nick))?;
    let (phone, _) = stage.log_in(C, &user.nick)?;
    let (of_banned, of_phone) = (stage.ticket(banned.id, file)?, stage.ticket(phone, file)?);
    expect_everywhere(stage, &of_banned, Ok(()))?;
    let expired = FileTicket { expires_ms: stage.wall_ms() - 1, ..of_banned };
    expect_everywhere(stage, &expired, Err(RefusalCode::Expired))?;
    stage.perform(host.id, &ban(room, &banned))?;
    expect_everywhere(stage, &of_banned, Err(RefusalCode::Forbidden))?;
    expect_everywhere(stage, &of_phone, Ok(()))?;
    let device = stage.phone_of(&user)?;
    stage.perform(user.id, &RevokeDevice { device })?;
    expect_everywhere(stage, &of_phone, Err(RefusalCode::Forbidden))
}

/// A server that was down during a ban never serves the banned user when it returns.
pub(super) fn a_server_restarts_after_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, banned, _]) = stage.private_room([A, B, C])?;
    let file = stage.send_file(&host, &name, 1)?;
    let ticket = stage.ticket(banned.id, file)?;
    expect_everywhere(stage, &ticket, Ok(()))?;
    stage.kill(C);
    stage.perform(host.id, &ban(room, &banned))?;
    stage.start(C);
    stage.throughout(2, "C refuses the ticket", |it| it.world.use_ticket(C, &ticket).is_err())
}

/// A file is sent after a ban, and reaches the banned user's server first.
pub(super) fn a_file_overtakes_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, writer, banned]) = stage.private_room([A, B, C])?;
    stage.stall(&[(C, Some(A))]);
    let removal = stage.perform(host.id, &ban(room, &banned))?;
    stage.wait_for_events(B, removal)?;
    let file = stage.send_file(&writer, &name, 1)?;
    stage.upload(B, file)?;
    stage.eventually("C fetches the file", |stage| stage.has_file(C, file))?;
    let ticket = stage.ticket(banned.id, file)?;
    stage.require("the ban has not arrived", !stage.knows(C, removal))?;
    stage.require("C refuses the ticket", stage.world.use_ticket(C, &ticket).is_err())
}
