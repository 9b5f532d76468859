//! The numbers under which features store registers, and the server version that each one needs.

use crate::store::{FeatureVersions, deleted_accounts};
use crate::types::annotation;

macro_rules! kept {
    ($($name:ident = $number:literal since $since:literal,)*) => {
        $(pub(crate) const $name: u16 = $number;)*

        /// The first [version](crate::wire::frame::SERVER_MINOR) of servers that enforces each kind of register. Nobody can
        /// use a feature until all servers have its version, and after its first use older servers are kept out.
        pub const SINCE: FeatureVersions = FeatureVersions(&[
            $(($name, $since),)*
            #[cfg(any(test, feature = "kit"))]
            (FUTURE_FEATURE, crate::wire::frame::SERVER_MINOR + 1),
        ]);
    };
}
kept! {
    // Name, number, and the first `SERVER_MINOR` that enforces it. A number is never reused.
    PINS = 1 since 3,
    SETTINGS = 2 since 3,
    ROOM = 3 since 3,
    BANS = 4 since 3,
    QUIET = 5 since 3,
    INVITED = 6 since 3,
    // 7 was never used.
    ACCOUNT = 8 since 3,
    DEVICE = 9 since 3,
    OWNER = 10 since 3,
    INVITATION = 11 since 3,
    USED = 12 since 3,
    SUSPENDED = 13 since 3,
    READ = 14 since 3,
    REVOKED = 15 since 4,
    REVOKED_BEFORE = 16 since 4,
    CHAT_NAME = 17 since 4,
    RESET_LINK = 20 since 4,
    RESET_CLAIM = 21 since 4,
    RESET_RECORD = 22 since 4,
    // Not a register: see `types/annotation.rs`.
    ANNOTATION = 23 since 4,
    ANNOTATIONS_USED = 24 since 4,
    ERASED_ACCOUNT = 25 since 4,
    DELETED_ACCOUNT = 26 since 4,
    PUSH_SUBSCRIPTION = 27 since 4,
    NOTIFY_ALL = 28 since 4,
    API_TOKEN = 29 since 4,
    WEBHOOK = 30 since 4,
    WEBHOOK_REVOKED = 31 since 4,
    IMPORTED_USER = 32 since 4,
    IMPORTED_MEMBERS = 33 since 4,
    IMPORTED_ROOM = 34 since 4,
    ASSIGNMENT = 35 since 4,
    IMPORTS_USED = 36 since 4,
    ROOM_MODES = 38 since 4,
    ROOM_MASKS = 39 since 4,
    VOICED = 40 since 4,
    DEVICE_CURSOR = 43 since 4,
    READ_TIME = 44 since 4,
}

// The store interprets these.
const _: () = {
    assert!(ANNOTATION == annotation::ANNOTATION && ERASED_ACCOUNT == annotation::ERASED_ACCOUNT);
    assert!(DELETED_ACCOUNT == deleted_accounts::DELETED_ACCOUNT);
    assert!(matches!(
        deleted_accounts::PERSONAL_FEATURES,
        [
            SETTINGS,
            ACCOUNT,
            DEVICE,
            RESET_CLAIM,
            RESET_RECORD,
            PUSH_SUBSCRIPTION,
            NOTIFY_ALL,
            API_TOKEN,
            IMPORTED_USER,
            DEVICE_CURSOR,
            READ_TIME
        ]
    ));
};

/// The number of a hypothetical feature of the next release, for tests.
#[cfg(any(test, feature = "kit"))]
pub const FUTURE_FEATURE: u16 = u16::MAX;
