//! Bugs put in on purpose, to see whether the checks find them.
//!
//! They exist only in a build with `--cfg chatty_bugs`, where one is chosen by name at run time;
//! otherwise `bug!` is `false` and nothing of this is left. `scripts/bugs` tries all of them.

/// Whether a bug is on.
macro_rules! bug {
    ($name:ident) => {{
        #[cfg(chatty_bugs)]
        let on = $crate::bugs::is_on($crate::bugs::Bug::$name);
        #[cfg(not(chatty_bugs))]
        let on = false;
        on
    }};
}
pub(crate) use bug;

#[cfg(chatty_bugs)]
pub use chosen::{Bug, choose, is_on};

#[cfg(chatty_bugs)]
mod chosen {
    use std::sync::OnceLock;

    macro_rules! bugs {
        ($($(#[doc = $doc:literal])+ $name:ident = $text:literal,)+) => {
            /// A bug.
            #[derive(Clone, Copy, Debug, PartialEq, Eq)]
            pub enum Bug {
                $($(#[doc = $doc])+ $name,)+
            }

            impl Bug {
                /// All, by name.
                pub const ALL: &[(&'static str, Self)] = &[$(($text, Self::$name)),+];
            }
        };
    }

    bugs! {
        /// A server that tells another one to stop pushing a log also stops pushing that log there.
        SymmetricPrune = "symmetric-prune",
        /// `Have` is sent for what is not on the disk yet.
        HaveBeforeFsync = "have-before-fsync",
        /// A server keeps its origin when it starts again.
        OneOrigin = "one-origin",
        /// After two unanswered `Want`s nothing is asked for any more.
        TwoWants = "two-wants",
        /// A feed that is gone is not replaced.
        LostFeed = "lost-feed",
        /// A register's loser is erased before its winner is replicated.
        LoserVoidedEarly = "loser-voided-early",
        /// The floor is tested on the stamp of an event instead of its message's id.
        FloorOnStamp = "floor-on-stamp",
        /// Stamps of others are not followed.
        ClockNotMerged = "clock-not-merged",
        /// A server starts from its wall clock, whatever time its disk has saved.
        TimeForgotten = "time-forgotten",
        /// If a message has several events, the one that came first is its line, and not the one with the smallest key.
        AliasByArrival = "alias-by-arrival",
        /// A cursor is taken for one place: all that sorts below its newest line counts as seen.
        CursorAsPosition = "cursor-as-position",
        /// The index of message ids is written after the event.
        LateIndex = "late-index",
        /// A dropped queue is told to nobody.
        SilentDrop = "silent-drop",
        /// Whoever is put out of a room goes on hearing it.
        KickedHears = "kicked-hears",
        /// Only the hash is kept of an event of an unknown kind.
        UnknownErased = "unknown-erased",
        /// Nothing is done about two contents under one name.
        ForkIgnored = "fork-ignored",
        /// If two machines go on with one run, it still takes writes.
        TwinWrites = "twin-writes",
        /// A disk that is accused counts for nothing, even if only a copy of it held less.
        AccusedForGood = "accused-for-good",
        /// No clock is outside the time of its certificate.
        CertificateIgnored = "certificate-ignored",
        /// A scrub compares neither chains nor sums.
        BlindScrub = "blind-scrub",
        /// The first link that pushes a log stays its feed, however much better a later one is.
        FirstFeedKept = "first-feed-kept",
        /// A server that is asked to push a log again answers, and does not push it.
        UnmarkedGraft = "unmarked-graft",
        /// Every server is taken to know changes of features.
        ChangesUnguarded = "changes-unguarded",
        /// Whoever has nothing to do with a room may do there what its ops do.
        AccessUnasked = "access-unasked",
        /// Somebody who may only read can write.
        QuietWrites = "quiet-writes",
        /// Somebody who joins at another server while he is banned is in the room.
        BanLosesToJoin = "ban-loses-to-join",
        /// Whoever has a room open keeps it when he is banned or the room is closed.
        StrangersStay = "strangers-stay",
        /// Lines of closed rooms do not name who was put out.
        AccessUnnamed = "access-unnamed",
        /// Lines of closed rooms do not name who was suspended.
        SuspensionUnnamed = "suspension-unnamed",
        /// Private messages do not depend on revoked devices and changed passwords.
        RevocationUnnamed = "revocation-unnamed",
        /// A line is shown before it is known who was put out.
        WithheldShown = "withheld-shown",
        /// Pages have lines that are not to be shown yet.
        WithheldRead = "withheld-read",
        /// A ban that comes in one write with a line, but behind it, does not count for that line.
        BanTakenInLate = "ban-taken-in-late",
        /// Each server judges again what another one let an op do.
        JudgedAgain = "judged-again",
        /// The owner of the cluster appoints ops in rooms that still have some.
        OwnerMeddles = "owner-meddles",
        /// A name that somebody has is given once more.
        ClaimedTwice = "claimed-twice",
        /// A name is given before the other servers have answered.
        SettledAtOnce = "settled-at-once",
        /// A name goes to whoever asked for it first, also if another one has registered it.
        RegisteredIsAsked = "registered-is-asked",
        /// If two people took a name on two sides of a cut, the later one keeps it.
        LaterKeeps = "later-keeps",
        /// Whoever loses a name that he was given for now is not told.
        LoserUntold = "loser-untold",
        /// A token is taken whatever became of its password and its device.
        TokenForEver = "token-for-ever",
        /// A device that was taken back gets in as before.
        DeviceStays = "device-stays",
        /// A lost device gets in again once somebody logs in under its name where it is not known to be lost.
        TakenBackForNow = "taken-back-for-now",
        /// A password reset link works again after it was used.
        ResetLinkReused = "reset-link-reused",
        /// A server accepts a password reset link without hearing from a majority.
        ResetWithoutQuorum = "reset-without-quorum",
        /// A view finds its own lines by what they say.
        OwnByText = "own-by-text",
        /// A text that is half typed follows its person to the next conversation.
        DraftFollows = "draft-follows",
        /// What was said to a room that is deleted is taken for the next one of its name.
        DeadNameReturns = "dead-name-returns",
        /// A line reaches the room that has the name now, whichever had it when the line was written.
        NameTakesLines = "name-takes-lines",
        /// Anyone can take a former name of a private room.
        PrivateNameFree = "private-name-free",
        /// A name of a private room silently leads its members to another room that got the name.
        PrivateNameMisleads = "private-name-misleads",
        /// A private group is the room of its name, whoever is in that elsewhere.
        GroupsMeet = "groups-meet",
        /// A private group is an open room until its door has arrived.
        GroupsBeginOpen = "groups-begin-open",
        /// A room is deleted though a server is away.
        DeletedAlone = "deleted-alone",
        /// An invitation lets in as many as come.
        InvitationsUncounted = "invitations-uncounted",
        /// Uses of an invitation count only at the server where it was used.
        UsesCountedApart = "uses-counted-apart",
        /// A revoked invitation still admits people.
        RevocationIgnored = "revocation-ignored",
        /// An invitation works again when its creator regains the permission to invite.
        EndedLinksRevive = "ended-links-revive",
        /// Whoever is suspended stays, and comes again.
        SuspendedStays = "suspended-stays",
        /// A change that was made is made once more when it is asked for again.
        MadeTwice = "made-twice",
        /// A change that was asked for before undoes what somebody else did since.
        LateUndoes = "late-undoes",
    }

    static CHOSEN: OnceLock<Bug> = OnceLock::new();

    /// Turns one on, for the life of the process. The first choice counts.
    pub fn choose(bug: Bug) {
        let _ = CHOSEN.set(bug);
    }

    /// Whether it is on.
    pub fn is_on(bug: Bug) -> bool {
        CHOSEN.get() == Some(&bug)
    }
}
