//! A key or a ban mask keeps an outsider from reading a public room on every server.

use chatty_core::chat::features::room::modes::{MaskList, RoomMode, SetRoomMode};
use chatty_core::session::{Item, Mode};

use super::context::ScenarioContext;
use super::room_access::SHOWN_WITHIN;
use super::{ScenarioResult, ScenarioStop};

/// The room gets a key.
pub(super) fn a_message_overtakes_a_key(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    a_message_overtakes(context, |_| RoomMode::Key(Some("hardtack".into())))
}

/// The watcher's name is banned.
pub(super) fn a_message_overtakes_a_mask(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    a_message_overtakes(context, |nick| RoomMode::Mask(MaskList::Bans, nick.into(), true))
}

/// A user watches a room on `b` while a mode that excludes them is set on `a`. Server `c` hears of
/// the mode and then accepts a message, which reaches `b` first.
fn a_message_overtakes(
    context: &mut ScenarioContext<'_>,
    mode_against: fn(&str) -> RoomMode,
) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let [host, watcher, writer] = [context.guest(a)?, context.guest(b)?, context.guest(c)?];
    let (_, name) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b, c])?;
    for (user, mode) in [(&writer, Mode::Join), (&watcher, Mode::Watch)] {
        let Item::RoomOpened(_) = context.open_room(user.id, &name, mode)? else {
            return Err(ScenarioStop::Inconclusive);
        };
    }

    context.wait_for_sync(&[a, b, c])?;
    context.cut(a, b);
    let change = SetRoomMode { room: name.clone(), mode: mode_against(&watcher.nick) };
    let excluded = context.perform(host.id, &change)?;
    context.wait_for_events(c, excluded)?;
    context.send_secret_and_check(writer.id, &name, &watcher, b, excluded)?;
    context.heal();
    context.wait_for_events(b, excluded)?;
    context.advance(SHOWN_WITHIN)?;
    context.expect_secret_withheld(&watcher, excluded)
}
