//! Slack's IDs and timestamps for chatty's accounts, conversations and messages.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::session::{Line, PAGE_LINES_MAX, Target};
use chatty_core::types::first_sixteen;
use chatty_core::types::message::MessageRef;
use chatty_core::types::time::{Hlc, Key};

use super::super::call::{Call, Conversation, inspect};
use super::SlackError;

const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const ID_DIGITS: usize = 26;
/// A timestamp has this many decimals: three of milliseconds, and then the start of the ID's random bits.
const DECIMALS: usize = 18;
const PER_MS: u128 = 10_u128.pow(15);
/// How far a timestamp can move by being stored as a 64-bit float.
const FLOAT_ERROR: u128 = PER_MS / 2000;
/// How many pages after a deleted message are searched for a reply to it.
const THREAD_PAGES_MAX: usize = 20;

/// `U` is for a user, `C` for a room, and `D` for the direct conversation with a user.
pub(super) fn encode(kind: char, bits: u128) -> String {
    let digits =
        (0..ID_DIGITS).rev().map(|at| char::from(DIGITS[(bits >> (5 * at)) as usize & 31]));
    [kind].into_iter().chain(digits).collect()
}

pub(super) fn decode(kind: char, id: &str) -> Option<u128> {
    let digits = id.strip_prefix(kind).filter(|digits| digits.len() == ID_DIGITS)?;
    let value = |digit| DIGITS.iter().position(|known| *known == digit).map(|at| at as u128);
    digits.bytes().try_fold(0_u128, |bits, digit| bits.checked_mul(32)?.checked_add(value(digit)?))
}

pub(super) fn user_id(account: AccountId) -> String {
    encode('U', account.bits())
}

/// The account with a user's or a bot's ID.
pub(super) fn account(id: &str) -> Result<AccountId, SlackError> {
    let bits = decode('U', id).or_else(|| decode('B', id));
    bits.map(AccountId::new)
        .ok_or_else(|| SlackError::new("user_not_found", "that is not the ID of a user"))
}

pub(super) fn group_id(name: &str) -> String {
    encode('S', first_sixteen(&blake3::hash(name.as_bytes())))
}

/// A posted file's ID names its message, and then its conversation.
pub(super) fn file_id(room: RoomId, mid: Mid) -> String {
    encode('F', mid.bits()) + &encode('C', room.bits())
}

/// The ID under which an app knows a conversation in which it meets this user.
pub(super) fn channel_with(app: AccountId, user: AccountId, room: RoomId) -> String {
    if room == RoomId::direct(app, user) {
        encode('D', user.bits())
    } else {
        encode('C', room.bits())
    }
}

pub(super) fn team_id(call: &Call) -> String {
    encode('T', call.welcome.cluster.bits())
}

pub(super) fn channel_id(conversation: &Conversation) -> String {
    match conversation.target {
        Target::Account(user) => encode('D', user.bits()),
        _ => encode('C', conversation.id.bits()),
    }
}

/// It sorts like the ID, so a timestamp stands for a range of IDs.
fn ticks(mid: Mid) -> u128 {
    u128::from(mid.unix_ms()) * PER_MS + ((u128::from((mid.bits() >> 16) as u64) * PER_MS) >> 64)
}

fn first_mid(ticks: u128) -> Mid {
    Mid::new(((ticks / PER_MS) << 80) | (((ticks % PER_MS) << 64).div_ceil(PER_MS) << 16))
}

pub(super) fn ts(mid: Mid) -> String {
    format!("{}.{:018}", ticks(mid) / (1000 * PER_MS), ticks(mid) % (1000 * PER_MS))
}

/// A timestamp in ticks, and the value of its last digit.
fn parse_ts(ts: &str) -> Option<(u128, u128)> {
    let (seconds, decimals) = ts.split_once('.').unwrap_or((ts, ""));
    let unit = 10_u128.pow(DECIMALS.checked_sub(decimals.len())? as u32);
    let is_number = seconds.len() <= 11
        && seconds.bytes().chain(decimals.bytes()).all(|byte| byte.is_ascii_digit());
    Some((format!("{seconds}{decimals}").parse::<u128>().ok().filter(|_| is_number)? * unit, unit))
}

pub(super) fn unix_ms(ts: &str) -> Option<u64> {
    parse_ts(ts).map(|(ticks, _)| (ticks / PER_MS) as u64)
}

/// The IDs that a timestamp can mean. It may have been rounded to microseconds.
fn id_range(ts: &str) -> Option<(Mid, Mid)> {
    let (ticks, unit) = parse_ts(ts).filter(|(_, unit)| *unit <= PER_MS)?;
    let start = ticks - ticks % PER_MS;
    let first = ticks.saturating_sub(unit / 2).max(start);
    let end = (ticks + unit).min(start + PER_MS);
    Some((first_mid(first), Mid::new(first_mid(end).bits().checked_sub(1)?)))
}

/// The IDs that a timestamp can mean if it went through a float.
fn float_range(ts: &str) -> Option<(Mid, Mid)> {
    let (ticks, _) = parse_ts(ts)?;
    Some((first_mid(ticks.checked_sub(FLOAT_ERROR)?), first_mid(ticks + FLOAT_ERROR)))
}

fn no_message() -> SlackError {
    SlackError::new("message_not_found", "no single message there has that timestamp")
}

pub(super) async fn find_message(
    call: &mut Call,
    conversation: &Conversation,
    ts: &str,
) -> Result<(Identity, Line), SlackError> {
    // No float has as many decimals as a timestamp that is intact, whose message may have been deleted.
    let is_intact = parse_ts(ts).is_some_and(|(_, unit)| unit == 1);
    for (first, last) in id_range(ts).into_iter().chain(float_range(ts).filter(|_| !is_intact)) {
        let mut found = call.select(conversation, Selection::WithIds(first, last)).await?.lines;
        if let Some(message) = found.pop() {
            let identity = message.identity().filter(|_| found.is_empty());
            return Ok((identity.ok_or_else(no_message)?, message));
        }
    }
    Err(no_message())
}

/// Like [`find_message`], but also finds the deleted first message of a thread, which has no entry.
pub(super) async fn find_in_thread(
    call: &mut Call,
    conversation: &Conversation,
    ts: &str,
) -> Result<(MessageRef, Option<Line>), SlackError> {
    match find_message(call, conversation, ts).await {
        Err(SlackError(error)) if error.code == "message_not_found" => {}
        found => return found.map(|(message, entry)| (message.into(), Some(entry))),
    }

    let (first, last) = id_range(ts).ok_or_else(no_message)?;
    let mut key = Key { hlc: Hlc::at_ms(first.unix_ms()), ..Key::MIN };
    for _ in 0..THREAD_PAGES_MAX {
        let page =
            call.select(conversation, Selection::After { key, limit: PAGE_LINES_MAX }).await?;
        let mut roots =
            page.lines.iter().filter_map(|entry| Some(entry.event.details().reply?.root));
        if let Some(root) = roots.find(|root| (first..=last).contains(&root.mid)) {
            return Ok((root, None));
        }
        key = page.lines.last().filter(|_| page.more).ok_or_else(no_message)?.key();
    }
    Err(no_message())
}

pub(super) fn direct(call: &Call, user: AccountId) -> Conversation {
    Conversation {
        id: RoomId::direct(call.account(), user),
        name: "directmessage".into(),
        target: Target::Account(user),
    }
}

/// Finds a conversation by its ID, a user's ID, `#name` or `@name`.
pub(super) async fn find_channel(
    call: &mut Call,
    channel: &str,
) -> Result<Conversation, SlackError> {
    if let Some(user) = decode('D', channel).or_else(|| decode('U', channel)) {
        return Ok(direct(call, AccountId::new(user)));
    }

    let account = call.account();
    let room = decode('C', channel).map(RoomId::new);
    let unknown = || SlackError::new("channel_not_found", "there is no such room");
    let name = match room {
        Some(room) => {
            inspect(&call.gateway, move |replica| replica.visible_room_name(account, room))
                .await?
                .ok_or_else(unknown)?
        }
        None => channel.trim_start_matches('#').to_owned(),
    };
    let found = call.find_conversation(&name).await?;
    let is_same = room.is_none_or(|room| room == found.id);
    is_same.then_some(found).ok_or_else(unknown)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_timestamps_lead_back() {
        for nth in 0..2000_u128 {
            let bits = nth.wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835).wrapping_sub(1);
            assert_eq!(decode('U', &encode('U', bits)), Some(bits));
            let mid = Mid::at(1_800_000_000_000 + nth as u64, bits);
            let rounded = format!("{:.6}", ts(mid).parse::<f64>().unwrap());
            for ts in [&ts(mid), &ts(mid)[..17], &ts(mid)[..14]] {
                assert!(
                    id_range(ts).is_some_and(|(first, last)| (first..=last).contains(&mid)),
                    "{ts}"
                );
            }
            let float = ts(mid).parse::<f64>().unwrap().to_string();
            assert!(
                float_range(&float).is_some_and(|(first, last)| (first..=last).contains(&mid)),
                "{float}"
            );
            assert_eq!(unix_ms(&rounded), Some(mid.unix_ms()));
        }
        for bad in
            ["", ".", "1.-5", "+1.500", "1.5", "1e3", &"9".repeat(40), "1.1234567890123456789"]
        {
            assert_eq!(id_range(bad), None, "{bad}");
        }
        assert_eq!(decode('U', &format!("U{}", "Z".repeat(26))), None);
    }
}
