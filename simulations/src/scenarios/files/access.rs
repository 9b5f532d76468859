//! Scripts on who may send and download files.

use chatty_core::chat::features::account::devices::RevokeDevice;
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::chat::features::timeline::file_list::{FileList, ListFiles};
use chatty_core::event::Identity;
use chatty_core::session::Item;
use chatty_core::types::file_ticket::FileTicket;
use chatty_core::wire::transfer::RefusalCode;

use super::steps::file_request;
use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::names::register;
use crate::scenarios::room_access::ban;
use crate::scenarios::script::{A, B, C};

/// Requires that every server gives this answer to a ticket.
fn expect_everywhere(
    context: &mut ScenarioContext<'_>,
    ticket: &FileTicket,
    expected: Result<(), RefusalCode>,
) -> ScenarioResult {
    context.wait_for_sync(&[A, B, C])?;
    let answers = [A, B, C].map(|n| context.world.use_ticket(n, ticket));
    context
        .require(&format!("a ticket gets {expected:?}, not {answers:?}"), answers == [expected; 3])
}

/// Two files that don't fit together arrive before either is on disk. Deleting one makes room.
pub(super) fn two_files_compete_for_the_limit(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let author = context.guest(A)?;
    let (room, name) = context.create_room(&author)?;
    let sends = [(); 2].map(|()| (context.request_id(), context.mid()));
    for (request, mid) in sends {
        context.request(author.id, file_request(request, mid, &name, 2));
    }

    let answers = [context.answer(author.id, sends[0].0)?, context.answer(author.id, sends[1].0)?];
    context.require("only the first fits", matches!(answers, [Item::Sent(_), Item::Refused(_)]))?;
    let first = Identity { room, account: author.account, mid: sends[0].1 };
    context.perform(author.id, &DeleteMessage::new(first))?;
    context.send_file(&author, &name, 3).map(drop)
}

/// A ticket works on every server, until it expires, its user is banned or their device is revoked.
pub(super) fn tickets_stop_working(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, banned, user]) = context.private_room([A, B, C])?;
    let file = context.send_file(&host, &name, 1)?;
    context.perform(user.id, &register(&user.nick))?;
    let (phone, _) = context.log_in(C, &user.nick)?;
    let of_banned = context.ticket(banned.id, file)?;
    let of_phone = context.ticket(phone, file)?;
    expect_everywhere(context, &of_banned, Ok(()))?;

    let expired = FileTicket { expires_ms: context.wall_ms() - 1, ..of_banned };
    expect_everywhere(context, &expired, Err(RefusalCode::Expired))?;
    context.perform(host.id, &ban(room, &banned))?;
    expect_everywhere(context, &of_banned, Err(RefusalCode::Forbidden))?;
    expect_everywhere(context, &of_phone, Ok(()))?;
    let device = context.phone_of(&user)?;
    context.perform(user.id, &RevokeDevice { device })?;
    expect_everywhere(context, &of_phone, Err(RefusalCode::Forbidden))
}

/// A server that was down during a ban never serves the banned user when it returns.
pub(super) fn a_server_restarts_after_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, banned, _]) = context.private_room([A, B, C])?;
    let file = context.send_file(&host, &name, 1)?;
    let ticket = context.ticket(banned.id, file)?;
    expect_everywhere(context, &ticket, Ok(()))?;
    context.kill(C);
    context.perform(host.id, &ban(room, &banned))?;
    context.start(C);
    context.throughout(2, "C refuses the ticket", |it| it.world.use_ticket(C, &ticket).is_err())
}

/// A file is sent after a ban, and reaches the banned user's server first.
pub(super) fn a_file_overtakes_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, writer, banned]) = context.private_room([A, B, C])?;
    context.stall(&[(C, Some(A))]);
    let removal = context.perform(host.id, &ban(room, &banned))?;
    context.wait_for_events(B, removal)?;
    let file = context.send_file(&writer, &name, 1)?;
    context.upload(B, file)?;
    context.eventually("C fetches the file", |context| context.has_file(C, file))?;

    let ticket = context.ticket(banned.id, file)?;
    context.perform(banned.id, &ListFiles::new(room, None))?;
    let listed = context.updates::<FileList>(banned.id).last().map(|list| list.messages);
    context.require("C doesn't list the file", listed == Some(Vec::new()))?;
    context.require("the ban has not arrived", !context.knows(C, removal))?;
    context.require("C refuses the ticket", context.world.use_ticket(C, &ticket).is_err())
}
