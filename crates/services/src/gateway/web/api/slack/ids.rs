//! Slack's IDs and timestamps for chatty's accounts, conversations and messages.
//!
//! One of Slack's IDs is a letter for its kind, followed by chatty's 128-bit ID in base 32.
//!
//! Slack identifies a message by its timestamp, or `ts`. Here a timestamp is derived from the message's [`Mid`]: the
//! seconds and the first three decimals are the time in the ID, and the other decimals come from the bits after that
//! time. A *tick* is the value of the last decimal. Timestamps sort like IDs but have fewer bits, so each one stands for
//! a range of IDs. The range is wider if an app has rounded the timestamp.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::session::{Line, PAGE_LINES_MAX, Target};
use chatty_core::types::first_sixteen;
use chatty_core::types::message::MessageRef;
use chatty_core::types::time::{Hlc, Key};

use super::super::call::{Call, Conversation, inspect};
use super::SlackError;

/// The digits of Crockford's base 32.
const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const BITS_PER_DIGIT: usize = 5;
const ID_DIGITS: usize = 26;

/// The most digits that a timestamp can have before its point.
const SECONDS_DIGITS_MAX: usize = 11;
/// A timestamp has this many decimals: three of milliseconds, and then the start of the ID's random bits.
const DECIMALS: usize = 18;
const TICKS_PER_MS: u128 = 10_u128.pow(15);
const TICKS_PER_SECOND: u128 = 1000 * TICKS_PER_MS;
/// How many ticks a timestamp can move by being stored as a 64-bit float.
const FLOAT_ERROR: u128 = TICKS_PER_MS / 2000;

/// How many bits of a [`Mid`] follow its time.
const BITS_AFTER_TIME: u32 = 80;
/// How many of those a timestamp is derived from. They count as a binary fraction of a millisecond.
const FRACTION_BITS: u32 = 64;
const IGNORED_BITS: u32 = BITS_AFTER_TIME - FRACTION_BITS;

/// How many pages after a deleted message are searched for a reply to it.
const THREAD_PAGES_MAX: usize = 20;

/// Writes one of Slack's IDs. `kind` is `U` for a user, `B` for a bot, `A` for an app, `C` for a room, `D` for the direct
/// conversation with a user, `F` for a file, `Q` for a scheduled message, `S` for a user group, or `T` for the cluster.
pub(super) fn encode(kind: char, bits: u128) -> String {
    let mut id = String::with_capacity(1 + ID_DIGITS);
    id.push(kind);
    for place in (0..ID_DIGITS).rev() {
        let value = (bits >> (BITS_PER_DIGIT * place)) as usize % DIGITS.len();
        id.push(char::from(DIGITS[value]));
    }
    id
}

/// The inverse of [`encode`]. Returns `None` if the ID is malformed or of another kind.
pub(super) fn decode(kind: char, id: &str) -> Option<u128> {
    let digits = id.strip_prefix(kind).filter(|digits| digits.len() == ID_DIGITS)?;
    let mut bits = 0_u128;
    for digit in digits.bytes() {
        let value = DIGITS.iter().position(|known| *known == digit)?;
        bits = bits.checked_mul(DIGITS.len() as u128)?.checked_add(value as u128)?;
    }
    Some(bits)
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

/// A posted file's ID consists of the ID of its message, followed by the ID of its conversation.
pub(super) fn file_id(room: RoomId, mid: Mid) -> String {
    encode('F', mid.bits()) + &encode('C', room.bits())
}

/// The channel ID under which an app knows `room`, which is either its direct conversation with `user` or a room.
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

/// A message's timestamp, in ticks.
fn ticks(mid: Mid) -> u128 {
    let fraction = u128::from((mid.bits() >> IGNORED_BITS) as u64);
    u128::from(mid.unix_ms()) * TICKS_PER_MS + ((fraction * TICKS_PER_MS) >> FRACTION_BITS)
}

/// The lowest ID with this timestamp.
fn first_mid(ticks: u128) -> Mid {
    let unix_ms = ticks / TICKS_PER_MS;
    let fraction = ((ticks % TICKS_PER_MS) << FRACTION_BITS).div_ceil(TICKS_PER_MS);
    Mid::new((unix_ms << BITS_AFTER_TIME) | (fraction << IGNORED_BITS))
}

/// A message's timestamp, as apps see it.
pub(super) fn ts(mid: Mid) -> String {
    let ticks = ticks(mid);
    format!("{}.{:018}", ticks / TICKS_PER_SECOND, ticks % TICKS_PER_SECOND)
}

/// A timestamp that an app has sent.
struct Timestamp {
    ticks: u128,
    /// How many ticks its last digit is worth. This is 1 if it has all its decimals.
    unit: u128,
}

fn parse_ts(ts: &str) -> Option<Timestamp> {
    let (seconds, decimals) = ts.split_once('.').unwrap_or((ts, ""));
    let digits = format!("{seconds}{decimals}");
    if seconds.len() > SECONDS_DIGITS_MAX || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }

    let missing_decimals = DECIMALS.checked_sub(decimals.len())?;
    let unit = 10_u128.pow(missing_decimals as u32);
    Some(Timestamp { ticks: digits.parse::<u128>().ok()? * unit, unit })
}

pub(super) fn unix_ms(ts: &str) -> Option<u64> {
    parse_ts(ts).map(|timestamp| (timestamp.ticks / TICKS_PER_MS) as u64)
}

/// The first and the last ID that a timestamp can mean. It may have lost decimals, but must still have its milliseconds.
fn id_range(ts: &str) -> Option<(Mid, Mid)> {
    let Timestamp { ticks, unit } = parse_ts(ts)?;
    if unit > TICKS_PER_MS {
        return None;
    }

    // Rounding can have added half a unit, and truncating can have removed almost a whole one.
    let ms_start = ticks - ticks % TICKS_PER_MS;
    let start = ticks.saturating_sub(unit / 2).max(ms_start);
    let end = (ticks + unit).min(ms_start + TICKS_PER_MS);
    let last = Mid::new(first_mid(end).bits().checked_sub(1)?);
    Some((first_mid(start), last))
}

/// The first and the last ID that a timestamp can mean if an app has stored it as a float.
fn float_range(ts: &str) -> Option<(Mid, Mid)> {
    let ticks = parse_ts(ts)?.ticks;
    Some((first_mid(ticks.checked_sub(FLOAT_ERROR)?), first_mid(ticks + FLOAT_ERROR)))
}

fn no_message() -> SlackError {
    SlackError::new("message_not_found", "no single message there has that timestamp")
}

/// Finds the message with this timestamp. It is an error if several match.
pub(super) async fn find_message(
    call: &mut Call,
    conversation: &Conversation,
    ts: &str,
) -> Result<(Identity, Line), SlackError> {
    // A timestamp with all its decimals has not been a float. If its message was deleted, the wider range could only
    // find the wrong one.
    let is_intact = parse_ts(ts).is_some_and(|timestamp| timestamp.unit == 1);
    let wider_range = if is_intact { None } else { float_range(ts) };

    for (first, last) in id_range(ts).into_iter().chain(wider_range) {
        let mut entries = call.select(conversation, Selection::WithIds(first, last)).await?.lines;
        if entries.len() > 1 {
            return Err(no_message());
        }
        if let Some(entry) = entries.pop() {
            return Ok((entry.identity().ok_or_else(no_message)?, entry));
        }
    }
    Err(no_message())
}

/// Like [`find_message`], but also finds the deleted first message of a thread. The entry is `None` in that case.
pub(super) async fn find_in_thread(
    call: &mut Call,
    conversation: &Conversation,
    ts: &str,
) -> Result<(MessageRef, Option<Line>), SlackError> {
    match find_message(call, conversation, ts).await {
        Err(SlackError(error)) if error.code == "message_not_found" => {}
        result => return result.map(|(message, entry)| (message.into(), Some(entry))),
    }

    // A deleted message can only be recognized by a later reply that names it as the thread's root.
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

        match page.lines.last() {
            Some(entry) if page.more => key = entry.key(),
            _ => break,
        }
    }
    Err(no_message())
}

/// The app's direct conversation with a user.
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

    let conversation = call.find_conversation(&name).await?;
    if room.is_some_and(|room| room != conversation.id) {
        return Err(unknown());
    }
    Ok(conversation)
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
