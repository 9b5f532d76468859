//! Slack's IDs and timestamps for chatty's accounts, conversations and messages.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::session::{Line, Target};

use super::super::call::{Call, Conversation, inspect, into_page};
use super::SlackError;

const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const ID_DIGITS: usize = 26;
/// A timestamp has this many decimals: three of milliseconds, and then the start of the ID's random bits.
const DECIMALS: usize = 18;
const PER_MS: u128 = 10_u128.pow(15);

/// `U` is for a user, `C` for a room, and `D` for the direct conversation with a user.
pub(super) fn encode(kind: char, bits: u128) -> String {
    let digits =
        (0..ID_DIGITS).rev().map(|at| char::from(DIGITS[(bits >> (5 * at)) as usize & 31]));
    [kind].into_iter().chain(digits).collect()
}

pub(super) fn decode(kind: char, id: &str) -> Option<u128> {
    let digits = id.strip_prefix(kind).filter(|digits| digits.len() == ID_DIGITS)?;
    let value = |digit| DIGITS.iter().position(|it| *it == digit).map(|at| at as u128);
    digits.bytes().try_fold(0_u128, |bits, digit| bits.checked_mul(32)?.checked_add(value(digit)?))
}

pub(super) fn user_id(account: AccountId) -> String {
    encode('U', account.bits())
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
        && seconds.bytes().chain(decimals.bytes()).all(|it| it.is_ascii_digit());
    Some((format!("{seconds}{decimals}").parse::<u128>().ok().filter(|_| is_number)? * unit, unit))
}

pub(super) fn unix_ms(ts: &str) -> Option<u64> {
    parse_ts(ts).map(|(ticks, _)| (ticks / PER_MS) as u64)
}

/// The IDs that a timestamp can mean. It may have been rounded to microseconds.
fn id_range(ts: &str) -> Option<(Mid, Mid)> {
    let (ticks, unit) = parse_ts(ts).filter(|(_, unit)| *unit <= PER_MS)?;
    let start = ticks - ticks % PER_MS;
    let (first, end) =
        (ticks.saturating_sub(unit / 2).max(start), (ticks + unit).min(start + PER_MS));
    Some((first_mid(first), Mid::new(first_mid(end).bits().checked_sub(1)?)))
}

pub(super) async fn find_message(
    call: &mut Call,
    conversation: &Conversation,
    ts: &str,
) -> Result<(Identity, Line), SlackError> {
    let missing =
        || SlackError::new("message_not_found", "no single message there has that timestamp");
    let (first, last) = id_range(ts).ok_or_else(missing)?;
    let mut found =
        into_page(call.select(conversation, Selection::WithIds(first, last)).await?)?.lines;
    let only = found.pop().filter(|_| found.is_empty());
    only.and_then(|message| Some((message.identity()?, message))).ok_or_else(missing)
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
    let (account, room) = (call.account(), decode('C', channel).map(RoomId::new));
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
