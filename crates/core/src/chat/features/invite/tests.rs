//! Tests of invitations.

pub(crate) mod invitations;
pub(crate) mod newcomers;
mod personal_invitations;
mod revocation;

use super::*;

#[test]
fn invitation_is_limited_to_a_year_and_ten_thousand_users() {
    let now_ms = 1000;
    let is_good = |good_ms: u64, users| {
        check_terms(&Invite { room: None, until_ms: now_ms + good_ms, people: users }, now_ms)
            .is_ok()
    };
    // 366 days, plus one by which the client's clock may be ahead.
    let max_ms = 31_708_800_000;
    let times = [0, 1, max_ms, max_ms + 1].map(|good_ms| is_good(good_ms, 1));
    assert_eq!(times, [false, true, true, false]);
    let users = [0, 1, PEOPLE_MAX, PEOPLE_MAX + 1].map(|users| is_good(1, users));
    assert_eq!(users, [false, true, true, false]);
}

#[test]
fn past_expiry_is_refused_with_clock_hint() {
    let over = Invite { room: None, until_ms: 1000, people: 1 };
    let reason = "by the servers' clock this invitation has already expired; check your \
                   computer's clock, or choose a later expiry";
    let (cause, text) = check_terms(&over, 1000).unwrap_err();
    assert_eq!((cause, &*text), (ErrorReason::Invalid, reason));
}

#[test]
fn use_key_round_trips() {
    let ann = AccountId::new(3);
    assert_eq!(invitation_of_use(registers::invitation_use(6, ann).key.about, ann), 6);
}
