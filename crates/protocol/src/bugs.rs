//! The *seeded bugs*: deliberate faults that prove that the tests and the simulator would notice if
//! a rule were broken.
//!
//! Code that enforces a rule has a switch that breaks it, such as `if is_banned && !bug!(Name)`. In
//! a normal build `bug!` is `false`, so the switch is compiled out. In a build with
//! `--cfg chatty_bugs`, one bug can be enabled by name at run time. `scripts/dev bugs` tries each
//! in turn, and `simulations/bugs.txt` names the check that must then fail.
//!
//! Each entry below describes the **wrong** behaviour. Search for `bug!(Name)` to find the rule.
//! Besides the glossary's terms, the entries use these:
//!
//! - A `Have` says which events a server has on disk, and a `Want` requests missing ones.
//! - An *access change* is an event, such as a ban, that changes who may read. A private message
//!   *names* the recent ones, and a server *withholds* the message until it has them too.
//! - A *roster change* replaces the old voters with the next voters. Each server sends its *mark*,
//!   which says what events and files it has. The roster change is *closed* once all of that is on
//!   a majority of the next voters, or else it is *reverted*.
//! - A *site* is a group of servers in one location.
//! - A *push* is a push notification, except where a server pushes a log to another.
//! - To *page* a user is to notify them of an *alert* from a monitoring system.
//! - A *provider* is the identity provider of single sign-on.

/// Evaluates to whether the named bug is enabled, which it never is in a normal build.
#[doc(hidden)]
#[macro_export]
macro_rules! bug {
    ($name:ident) => {{
        #[cfg(chatty_bugs)]
        let is_enabled = $crate::bugs::is_on($crate::bugs::Bug::$name);
        #[cfg(not(chatty_bugs))]
        let is_enabled = false;
        is_enabled
    }};
}
#[doc(hidden)]
pub use bug;

#[cfg(chatty_bugs)]
pub use seeded::{Bug, choose, is_on};

#[cfg(chatty_bugs)]
mod seeded {
    use std::sync::OnceLock;

    /// Defines the enum `Bug` from entries of the form `Variant = "name-on-the-command-line"`.
    macro_rules! bugs {
        ($($(#[doc = $doc:literal])+ $variant:ident = $name:literal,)+) => {
            /// A seeded bug.
            #[derive(Clone, Copy, Debug, PartialEq, Eq)]
            pub enum Bug {
                $($(#[doc = $doc])+ $variant,)+
            }

            impl Bug {
                /// All bugs, each with the name that selects it on the command line.
                pub const ALL: &[(&'static str, Self)] = &[$(($name, Self::$variant)),+];
            }
        };
    }

    bugs! {
        /// A server that tells another one to stop pushing a log also stops pushing that log there.
        SymmetricPrune = "symmetric-prune",
        /// A server sends a `Have` for events that are not on its disk yet.
        HaveBeforeFsync = "have-before-fsync",
        /// A server reuses its origin after a restart.
        OneOrigin = "one-origin",
        /// A server stops requesting missing events after two unanswered `Want`s.
        TwoWants = "two-wants",
        /// A feed that is gone is not replaced.
        LostFeed = "lost-feed",
        /// A superseded register write is erased before the winning write is replicated.
        LoserVoidedEarly = "loser-voided-early",
        /// The retention cutoff is compared with an event's timestamp instead of the time in its
        /// message ID.
        FloorOnStamp = "floor-on-stamp",
        /// The clock ignores the timestamps of other servers.
        ClockNotMerged = "clock-not-merged",
        /// A server starts from its wall clock and ignores the time saved on its disk.
        TimeForgotten = "time-forgotten",
        /// If a message has several events, the first to arrive is shown instead of the one with
        /// the smallest key.
        AliasByArrival = "alias-by-arrival",
        /// A cursor is treated as a single position: everything that sorts before its newest entry
        /// counts as seen.
        CursorAsPosition = "cursor-as-position",
        /// The index of message ids is written after the event.
        LateIndex = "late-index",
        /// A client is not notified when the server drops the items that were queued for it.
        SilentDrop = "silent-drop",
        /// A kicked user keeps receiving the room's messages.
        KickedHears = "kicked-hears",
        /// A server keeps only the hash of an event whose kind it doesn't know.
        UnknownErased = "unknown-erased",
        /// Forks (two different events with one id) are ignored.
        ForkIgnored = "fork-ignored",
        /// A server keeps accepting writes although another host, such as a clone, writes to the
        /// same log.
        TwinWrites = "twin-writes",
        /// A disk that seemed to have lost data never counts towards a majority again, even if it
        /// was only a copy of that disk that lacked the data.
        AccusedForGood = "accused-for-good",
        /// The clock is not checked against the certificate's validity period.
        CertificateIgnored = "certificate-ignored",
        /// An isolated server accepts writes after its date has jumped far ahead.
        DateJumpWrites = "date-jump-writes",
        /// A sole server applies retention after its date has jumped far ahead.
        DateJumpErases = "date-jump-erases",
        /// The scrub, which checks a disk for damage, verifies neither the logs' chains nor the
        /// rooms' checksums.
        BlindScrub = "blind-scrub",
        /// The first link that pushes a log stays its feed, even if a later one is much better.
        FirstFeedKept = "first-feed-kept",
        /// A server that is asked to resume pushing a log answers, but does not push the log.
        UnmarkedGraft = "unmarked-graft",
        /// Every server is assumed to support `Change` events.
        ChangesUnguarded = "changes-unguarded",
        /// Users outside a room have its moderators' permissions.
        AccessUnasked = "access-unasked",
        /// A read-only user can post.
        QuietWrites = "quiet-writes",
        /// A user who joins at another server while being banned ends up in the room.
        BanLosesToJoin = "ban-loses-to-join",
        /// A user keeps a room open after they are banned or the room becomes private.
        StrangersStay = "strangers-stay",
        /// Messages in private rooms do not name earlier kicks and bans.
        AccessUnnamed = "access-unnamed",
        /// Messages in private rooms do not name earlier suspensions.
        SuspensionUnnamed = "suspension-unnamed",
        /// Private messages do not name revoked devices and changed passwords.
        RevocationUnnamed = "revocation-unnamed",
        /// A message is delivered before the server has the access changes that it names.
        WithheldShown = "withheld-shown",
        /// History pages include messages that must still be withheld.
        WithheldRead = "withheld-read",
        /// A ban that follows a message in the same write does not apply to that message.
        BanTakenInLate = "ban-taken-in-late",
        /// Each server authorizes again a moderator action that another server already allowed.
        JudgedAgain = "judged-again",
        /// The cluster's owner can appoint moderators in rooms that still have some.
        OwnerMeddles = "owner-meddles",
        /// A name that is in use is granted again.
        ClaimedTwice = "claimed-twice",
        /// A name is granted before the other servers have answered.
        SettledAtOnce = "settled-at-once",
        /// A name goes to the user who requested it first, even if another user has registered it.
        RegisteredIsAsked = "registered-is-asked",
        /// If two users took a name on different sides of a partition, the later one keeps it.
        LaterKeeps = "later-keeps",
        /// A user who loses a provisionally granted name is not notified.
        LoserUntold = "loser-untold",
        /// A token stays valid after its password is changed or its device is revoked.
        TokenForEver = "token-for-ever",
        /// A revoked device can still attach.
        DeviceStays = "device-stays",
        /// A revoked device works again after a login under its name at a server that does not know
        /// of the revocation.
        TakenBackForNow = "taken-back-for-now",
        /// A password reset link works again after it was used.
        ResetLinkReused = "reset-link-reused",
        /// A server accepts a password reset link without hearing from a majority.
        ResetWithoutQuorum = "reset-without-quorum",
        /// A view recognizes its own messages by their text.
        OwnByText = "own-by-text",
        /// A draft follows the user to the next conversation.
        DraftFollows = "draft-follows",
        /// Messages sent to a deleted room are accepted for the next room with that name.
        DeadNameReturns = "dead-name-returns",
        /// A message goes to the room that has the name now, not the one that had it when the
        /// message was written.
        NameTakesLines = "name-takes-lines",
        /// Anyone can take a former name of a private room.
        PrivateNameFree = "private-name-free",
        /// A name of a private room silently leads its members to another room that got the name.
        PrivateNameMisleads = "private-name-misleads",
        /// A private group is identified by its name, so unrelated groups created elsewhere merge
        /// with it.
        GroupsMeet = "groups-meet",
        /// Those who joined a competing creation of a private room become its members.
        CompetingCreationCounts = "competing-creation-counts",
        /// A write under a competing creation erases the private room's own write.
        VoidWriteErases = "void-write-erases",
        /// A room that was made private and public again still counts as private when it merges.
        ReopenedStaysAccepted = "reopened-stays-accepted",
        /// The owner moderates the group conversations that they are in.
        ConversationHasModerators = "conversation-has-moderators",
        /// The cancellation of a scheduled message is confirmed before it is on every server of the
        /// site that would send the message.
        CancellationConfirmedEarly = "cancellation-confirmed-early",
        /// Every site sends a scheduled message.
        ScheduledAtEverySite = "scheduled-at-every-site",
        /// A server sends scheduled messages while it lacks events that the others have.
        ScheduledWhileBehind = "scheduled-while-behind",
        /// A scheduled message is sent without checking again that its author may send it.
        ScheduledUnchecked = "scheduled-unchecked",
        /// A vote counts although its poll was already closed.
        LateVoteCounts = "late-vote-counts",
        /// A user's reactions to a message share one limit with their votes in its poll and their
        /// closing of the poll.
        ReactionsDisplaceNotes = "reactions-displace-notes",
        /// An edit can turn a text into a poll.
        EditMakesPoll = "edit-makes-poll",
        /// A server that lacks an external member's record takes them for a full member.
        ExternalNeedsRecord = "external-needs-record",
        /// An external member can look up anyone.
        ExternalSeesEveryone = "external-sees-everyone",
        /// A user who loses access to a room stays in its call.
        RemovedStaysInCall = "removed-stays-in-call",
        /// A user who can't post is heard in a call.
        ReadOnlySpeaks = "read-only-speaks",
        /// A private group is public until its join policy arrives.
        GroupsBeginOpen = "groups-begin-open",
        /// A room is deleted although a server is unreachable.
        DeletedAlone = "deleted-alone",
        /// An invitation ignores its use limit.
        InvitationsUncounted = "invitations-uncounted",
        /// Uses of an invitation count only at the server where it was used.
        UsesCountedApart = "uses-counted-apart",
        /// A revoked webhook still posts.
        RevokedWebhookPosts = "revoked-webhook-posts",
        /// A banned user's webhook still posts.
        PausedWebhookPosts = "paused-webhook-posts",
        /// A server that has no record of a webhook yet tells the webhook's caller to give up.
        MissingWebhookUnknown = "missing-webhook-unknown",
        /// A webhook's retried delivery is posted again.
        WebhookRetryPosted = "webhook-retry-posted",
        /// A webhook's message in a private room names no access changes.
        WebhookAccessUnnamed = "webhook-access-unnamed",
        /// A revoked invitation still admits people.
        RevocationIgnored = "revocation-ignored",
        /// An invitation works again when its creator regains the permission to invite.
        EndedLinksRevive = "ended-links-revive",
        /// A suspended user stays attached and can attach again.
        SuspendedStays = "suspended-stays",
        /// A retried change is applied a second time.
        MadeTwice = "made-twice",
        /// A delayed retry of a request undoes what another user has done since.
        LateUndoes = "late-undoes",
        /// A voter accepts a ballot below one that it promised.
        PromiseBroken = "promise-broken",
        /// A proposer ignores the rosters that voters have already accepted.
        AcceptedIgnored = "accepted-ignored",
        /// One voter is enough to decide a roster.
        MinorityDecides = "minority-decides",
        /// A voter responds before its vote is on disk.
        VoteBeforeFsync = "vote-before-fsync",
        /// A disk that has lost data votes.
        UnhealthyVotes = "unhealthy-votes",
        /// The mark of a disk that has lost data counts towards the majority of marks.
        UnhealthyMarks = "unhealthy-marks",
        /// A server counts an event as replicated before it is on its own disk.
        ReplicatedElsewhere = "replicated-elsewhere",
        /// A server tells a damaged disk what it holds before its own pending writes are synced.
        RepairedBeforeFsync = "repaired-before-fsync",
        /// During a roster change, a majority of the old voters is enough for *replicated*.
        OldMajorityOnly = "old-majority-only",
        /// During a roster change, a majority of the next voters is enough for *replicated*.
        NextMajorityOnly = "next-majority-only",
        /// A server acknowledges events before it passes on the roster that it has stored.
        RosterAfterHaves = "roster-after-haves",
        /// A roster change is closed without the marks of a majority.
        MinorityOfMarks = "minority-of-marks",
        /// A roster change is closed before the marked events are on the next voters.
        ClosedBeforeCopying = "closed-before-copying",
        /// Closing a roster change waits for the events in the mark of a dead server.
        MarksOutliveLinks = "marks-outlive-links",
        /// Closing a roster change waits for forked logs to be copied.
        ForksAwaited = "forks-awaited",
        /// A roster change that cannot be closed is never reverted.
        NeverReverted = "never-reverted",
        /// A removed server exits before the remaining voters know of its removal.
        LeavesAtOnce = "leaves-at-once",
        /// A joining server accepts clients before it has been promoted to a voter.
        JoinerServes = "joiner-serves",
        /// A joining server promotes itself to a voter before it has caught up.
        PromotedAtOnce = "promoted-at-once",
        /// A join link admits any number of servers.
        JoinLinkReused = "join-link-reused",
        /// The signature of a roster is not checked.
        RosterUnverified = "roster-unverified",
        /// A newer roster is accepted from a server that was removed.
        RemovedServerBelieved = "removed-server-believed",
        /// Servers link although their rosters contradict each other.
        ConflictIgnored = "conflict-ignored",
        /// A server that has a fixed list of servers instead of a roster stays linked when the
        /// voters change.
        FixedListTrusted = "fixed-list-trusted",
        /// After `recover`, a surviving server's damaged disk does not count towards a majority.
        SurvivorsStayUnhealthy = "survivors-stay-unhealthy",
        /// Attached clients never learn of new servers.
        ListsStayOld = "lists-stay-old",
        /// A file is reported as replicated as soon as one server has it.
        FileOnMinority = "file-on-minority",
        /// A file is reported as replicated before its message is.
        FileBeforeMessage = "file-before-message",
        /// A server still counts as holding its files after the link to it is lost.
        ClaimsOutliveLinks = "claims-outlive-links",
        /// Nothing on disk records that a file was whole.
        WholeNotNoted = "whole-not-noted",
        /// A file is called lost although a server that may have it is unreachable.
        LostWhileAway = "lost-while-away",
        /// The files of a rolled-back disk count towards a quorum.
        RolledBackHoldsFiles = "rolled-back-holds-files",
        /// A file is accepted whatever its size.
        FileLimitsIgnored = "file-limits-ignored",
        /// A file counts towards the limits only once its message is on disk.
        UnsavedFilesFree = "unsaved-files-free",
        /// A file ticket works after its expiry.
        TicketNeverExpires = "ticket-never-expires",
        /// A user's access is not checked again when they use a file ticket.
        TicketKeepsAccess = "ticket-keeps-access",
        /// A file ticket outlives the login of the device that asked for it.
        TicketKeepsLogin = "ticket-keeps-login",
        /// A server that is catching up serves files.
        StaleServerServesFiles = "stale-server-serves-files",
        /// The file of a withheld message is served.
        WithheldFileServed = "withheld-file-served",
        /// A file's bytes are deleted before its deletion is replicated.
        FileDeletedEarly = "file-deleted-early",
        /// A server that is being drained does not wait for linked servers to have its files.
        DrainIgnoresFiles = "drain-ignores-files",
        /// A roster change is closed before the marked files are on the next voters.
        ClosedBeforeFiles = "closed-before-files",
        /// Closing a roster change does not wait for a file whose message has not reached the
        /// closing server.
        UnknownFilesSkipped = "unknown-files-skipped",
        /// A server sends its mark on a new link before it has sent its whole list of files.
        MarkBeforeFileList = "mark-before-file-list",
        /// Closing a roster change waits for a file that has no live message.
        OrphansAwaited = "orphans-awaited",
        /// Closing a roster change waits for a file that no linked server has any more.
        LostFilesAwaited = "lost-files-awaited",
        /// Closing a roster change waits for a file whose message is in a forked log.
        ForkedFilesAwaited = "forked-files-awaited",
        /// A roster change is reverted while a large file is being copied.
        FetchingIsNoProgress = "fetching-is-no-progress",
        /// A joining server promotes itself to a voter before it has the files.
        PromotedWithoutFiles = "promoted-without-files",
        /// Of two edits or reactions, the one accepted last wins instead of the one made last.
        EditByStamp = "edit-by-stamp",
        /// A copy of a deleted message that arrives after its tombstone is shown.
        ResendUndeletes = "resend-undeletes",
        /// When a site reconnects with a clock that is ahead, the other servers' clocks don't
        /// follow its timestamps.
        HorizonIgnored = "horizon-ignored",
        /// Another site's backlog makes a server refuse clients.
        SiteBacklogBlocks = "site-backlog-blocks",
        /// A server at another site gets a vote without asking for one.
        SiteVotes = "site-votes",
        /// A message names only as many access changes as fit.
        AccessTruncated = "access-truncated",
        /// A stored cluster setting has no effect.
        SettingsIgnored = "settings-ignored",
        /// An invitation survives the login that created it.
        InvitationOutlivesLogin = "invitation-outlives-login",
        /// A client does not resend a deletion that only its previous server had.
        ChangeNotResent = "change-not-resent",
        /// A client is not notified that its change, such as an edit, is on one server only.
        ChangeUnreported = "change-unreported",
        /// An annotation that arrives after its message has expired is never erased.
        LateAnnotationStays = "late-annotation-stays",
        /// Annotations name no access changes.
        EditUnguarded = "edit-unguarded",
        /// The tombstone of a direct message does not record the conversation's other user.
        TombstoneWithoutPeer = "tombstone-without-peer",
        /// Cached messages keep their text when they are edited or deleted.
        CacheKeepsDeleted = "cache-keeps-deleted",
        /// A page is sent as it was read, although its messages changed during the read.
        ReadRacesUpdate = "read-races-update",
        /// A client that catches up from disk gets no updates about edits and other annotations.
        ReplaySkipsUpdates = "replay-skips-updates",
        /// A client for which entries were dropped is not notified that it may have missed edits
        /// too.
        GapHidesEdits = "gap-hides-edits",
        /// A deleted account's tokens still work.
        DeletedAccountAttaches = "deleted-account-attaches",
        /// A name or password that arrives after its account's deletion is stored.
        DeletedAccountWrites = "deleted-account-writes",
        /// A join that arrives after its account's deletion counts.
        DeletedAccountJoins = "deleted-account-joins",
        /// A deleted account can own the cluster.
        DeletedAccountOwns = "deleted-account-owns",
        /// The founder of a private room has access without being a member.
        RoleWithoutMembership = "role-without-membership",
        /// A user who leaves a private room keeps their role.
        RoleOutlastsLeave = "role-outlasts-leave",
        /// A message with an idempotency key expires before older ones.
        BackdatedExpiresFirst = "backdated-expires-first",
        /// A server applies its own retention setting, whatever the others have.
        OwnRetentionDecides = "own-retention-decides",
        /// Nobody inherits the rooms of a deleted account.
        RoomsOrphaned = "rooms-orphaned",
        /// Messages do not name the deletions of accounts.
        DeletionUnnamed = "deletion-unnamed",
        /// An imported identity's previous holder stays in its rooms.
        FormerHolderStays = "former-holder-stays",
        /// Messages do not name the assignments of imported identities.
        AssignmentUnnamed = "assignment-unnamed",
        /// An imported room takes a name that another room has.
        ImportTakesName = "import-takes-name",
        /// A private room's messages are imported into the public room that it used to be.
        PrivateImportedInPublic = "private-imported-in-public",
        /// An imported room belongs to its creator although they had left it.
        DepartedOwnerReads = "departed-owner-reads",
        /// Every server sends a push at once, instead of waiting for its turn.
        PushUnranked = "push-unranked",
        /// Only the server whose turn is first ever sends a push.
        PushOnlyFirst = "push-only-first",
        /// Every server sends an email at once, instead of waiting for its turn.
        EmailUnranked = "email-unranked",
        /// A server does not record that it has sent an email.
        EmailUnrecorded = "email-unrecorded",
        /// A restarted server forgets the messages that it has yet to email.
        EmailForgotten = "email-forgotten",
        /// A server that is behind sends emails.
        EmailWhileBehind = "email-while-behind",
        /// A server does not notify the others about its pushes.
        PushUntold = "push-untold",
        /// A newly linked server is not notified about earlier pushes.
        PushNoticesNotRepeated = "push-notices-not-repeated",
        /// A message from before a subscription is pushed to it.
        PushBeforeSubscription = "push-before-subscription",
        /// A server pushes while it is catching up.
        PushWhileBehind = "push-while-behind",
        /// A message is pushed however old it is.
        PushOld = "push-old",
        /// A push that failed is not tried again.
        PushNotRetried = "push-not-retried",
        /// A push service's `Retry-After` is ignored.
        PushRetriesEarly = "push-retries-early",
        /// Outsiders can read and post in a room that has a key, which is a password for joining.
        KeyBypassed = "key-bypassed",
        /// Ban masks have no effect.
        MaskIgnored = "mask-ignored",
        /// Messages do not name a room's new key or ban mask.
        ModesUnnamed = "modes-unnamed",
        /// A revoked API token still works.
        RevokedApiTokenWorks = "revoked-api-token-works",
        /// An API token outlives the login that created it.
        ApiTokenOutlivesLogin = "api-token-outlives-login",
        /// Messages do not name the revocations of API tokens.
        ApiRevocationUnnamed = "api-revocation-unnamed",
        /// An API token allows every request.
        ApiTokenUnrestricted = "api-token-unrestricted",
        /// A push subscription survives a 404 or 410 from the push service.
        PushToGone = "push-to-gone",
        /// A push subscription outlives its device's login.
        PushAfterLogout = "push-after-logout",
        /// A message is pushed although the user has read it.
        PushRead = "push-read",
        /// A message is pushed as it arrived, although it was deleted or edited.
        PushDeleted = "push-deleted",
        /// A message that has expired is pushed.
        PushExpired = "push-expired",
        /// A message is pushed before the access changes that it names have arrived.
        PushWithheld = "push-withheld",
        /// A user who was removed or suspended gets pushes.
        PushWithoutAccess = "push-without-access",
        /// A user's own message is pushed to them.
        PushOwn = "push-own",
        /// A blocked user's message is pushed.
        PushBlocked = "push-blocked",
        /// A muted conversation's message is pushed.
        PushMuted = "push-muted",
        /// A room's messages are pushed after the user has turned that off.
        PushUnwanted = "push-unwanted",
        /// Do not disturb and quiet hours have no effect.
        PushQuiet = "push-quiet",
        /// Reading a room counts as seeing the replies that stay in their threads.
        ThreadReadWithRoom = "thread-read-with-room",
        /// A server that restarts forgets the urgent messages that it has stored.
        ReminderForgotten = "reminder-forgotten",
        /// An urgent message is repeated after its recipient has acknowledged it.
        ReminderAfterAck = "reminder-after-ack",
        /// The first push of an urgent message counts as all of its repetitions.
        ReminderRoundUnnamed = "reminder-round-unnamed",
        /// A server that restarts forgets the open alerts that it has stored.
        AlertForgotten = "alert-forgotten",
        /// While one webhook's alerts fill a server's memory, those of other webhooks are dropped.
        StormDisplacesOthers = "storm-displaces-others",
        /// An alert's ID depends on when it was received.
        AlertIdIsFresh = "alert-id-is-fresh",
        /// A server that may be out of date skips writing an alert's state if its own copy has that
        /// state already.
        AlertStateAssumed = "alert-state-assumed",
        /// A report that has waited while its server didn't run is applied like any other.
        StaleReportApplied = "stale-report-applied",
        /// A keyed alert that fires again edits its old message, and so stays acknowledged.
        RefireKeepsAcknowledgement = "refire-keeps-acknowledgement",
        /// No alert says that a webhook's alerts may be lost.
        LossUnreported = "loss-unreported",
        /// A server that can't write doesn't tell its peers of the alerts that it has refused.
        RefusalNotShared = "refusal-not-shared",
        /// A server whose disk hangs goes on paging, although it lacks the acknowledgements.
        PagesWhileWithdrawn = "pages-while-withdrawn",
        /// A webhook gets its answer before the linked servers have its alerts.
        AlertConfirmedEarly = "alert-confirmed-early",
        /// Paging a user counts for all alerts that fired earlier, even those that the paging
        /// server lacked.
        PageCoversUnseen = "page-covers-unseen",
        /// An alert's fallback group is paged only after its delay, although nobody else can be
        /// reached.
        FallbackAlwaysWaits = "fallback-always-waits",
        /// A server doesn't tell the others that sending to a subscription has failed.
        FailuresUnshared = "failures-unshared",
        /// A user with an open session counts as reachable, although all their subscriptions fail.
        IdleTabHidesFailure = "idle-tab-hides-failure",
        /// A user's flags stay on disk after their message is gone.
        FlagsOutliveMessage = "flags-outlive-message",
        /// An archived room accepts messages.
        ArchivedWrites = "archived-writes",
        /// A user is added to a room by someone whom they have blocked.
        BlockerAdded = "blocker-added",
        /// A report of a message doesn't return to its reporter when nobody can receive it.
        ReportStranded = "report-stranded",
        /// A report of a bot's message reaches the user who runs that bot.
        BotReportedToItsPerson = "bot-reported-to-its-person",
        /// A guest's scheduled messages fail once the guest has set a password.
        PasswordEndsSchedule = "password-ends-schedule",
        /// A group conversation that has lost its name after a partition leaves that name free for
        /// anyone to take.
        LostNameIsFree = "lost-name-is-free",
        /// An app can send a private reply in any room.
        AppRepliesAnywhere = "app-replies-anywhere",
        /// An app's event stream doesn't get a room back when its responsible user does.
        AppStaysUnsubscribed = "app-stays-unsubscribed",
        /// No audit entry is written when the provider refuses a user.
        RefusalUnaudited = "refusal-unaudited",
        /// An app can hold a role.
        AppHoldsRole = "app-holds-role",
        /// A new user takes the name of a user group.
        GroupLosesName = "group-loses-name",
        /// An app can still read after the user who runs it has lost their access.
        AppReadsOn = "app-reads-on",
        /// A bot's urgent message is refused because of its recipients, instead of being sent to
        /// fewer of them.
        AlertRefused = "alert-refused",
        /// An inactive user counts as someone whom an urgent message can reach.
        InactiveUserPaged = "inactive-user-paged",
        /// A retry adds a user who has left the room since.
        AddedAgain = "added-again",
        /// A room's list of files includes withheld messages.
        WithheldFileListed = "withheld-file-listed",
        /// A room's read marker counts as seeing the mentions before it.
        MarkerCoversMentions = "marker-covers-mentions",
        /// Activity lists messages that the user can no longer read.
        ActivityWithoutAccess = "activity-without-access",
        /// A gateway's visitor takes a name without waiting for the linked servers.
        VisitorNameUnconfirmed = "visitor-name-unconfirmed",
        /// A notice from another server's gateway, such as a visitor's quit, is applied before the
        /// messages that preceded it.
        NoticeOvertakes = "notice-overtakes",
        /// An imported message is pushed.
        ImportPushed = "import-pushed",
        /// Imported messages are delivered like new ones.
        ImportShownLive = "import-shown-live",
        /// An imported message that was withheld is delivered when it is released.
        ImportReleasedLive = "import-released-live",
        /// Imported messages count as unread.
        ImportUnread = "import-unread",
        /// A returning client is sent the imported messages that it missed.
        ImportReplayed = "import-replayed",
        /// A server that lacks only imported events counts as behind, and refuses clients.
        ImportIsLag = "import-is-lag",
        /// Clocks follow the timestamps of imported events.
        ImportMovesClock = "import-moves-clock",
        /// A message that is dated in the future is imported.
        FutureImported = "future-imported",
        /// An import does not wait for slow servers.
        ImportUnpaced = "import-unpaced",
        /// An imported message is written before its edit and its reactions.
        ImportedMessageFirst = "imported-message-first",
        /// A second import writes a deleted message again.
        DeletedImportedAgain = "deleted-imported-again",
        /// The edit that repairs an imported message has an ID with the current time, so it
        /// overwrites a user's edit.
        RepairOverwritesEdit = "repair-overwrites-edit",
        /// A file is added to an imported message while a server is unreachable.
        LatePartInPartition = "late-part-in-partition",
        /// Imported messages name no access changes.
        ImportUnguarded = "import-unguarded",
        /// Imported events that only a damaged disk had are rewritten as new ones.
        ImportRecoveredAsNew = "import-recovered-as-new",
        /// A device that returns to a gateway, such as IRC, is treated as a new one.
        CursorIgnored = "cursor-ignored",
        /// The cursor of a gateway's device reaches the other servers only when it is written to
        /// disk.
        CursorNotShared = "cursor-not-shared",
        /// A server starts without the read positions that its previous run had buffered.
        CheckpointIgnored = "checkpoint-ignored",
        /// Tokens stay valid when the account's second factor changes.
        FactorKeepsTokens = "factor-keeps-tokens",
        /// A one-time code works again.
        CodeReused = "code-reused",
        /// Each server derives a different account for the same user of a provider.
        ProviderAccountPerServer = "provider-account-per-server",
        /// A revoked device can approve another on a server that lacks the revocation.
        RevokedDeviceApproves = "revoked-device-approves",
        /// A token without a scope counts as a full login while its device is unknown.
        UnknownDeviceIsFull = "unknown-device-is-full",
        /// A webhook posts although the provider has refused its creator.
        RefusedUsersWebhookPosts = "refused-users-webhook-posts",
        /// A search covers private rooms that the user is not in.
        SearchInAllRooms = "search-in-all-rooms",
        /// An unused admission to a room works after the moderator who granted it has lost that
        /// role.
        AdmissionOutlastsRole = "admission-outlasts-role",
        /// The owner makes a room private without joining it.
        OwnerLockedOut = "owner-locked-out",
        /// A login works although its record is lost.
        UnrecordedLoginWorks = "unrecorded-login-works",
        /// Admitting a user leaves no audit entry.
        AdmissionUnaudited = "admission-unaudited",
        /// An expired status is never erased.
        StatusOutlastsPurge = "status-outlasts-purge",
        /// Deleted rooms count towards their founder's limit.
        DeletedRoomsCount = "deleted-rooms-count",
        /// A server that makes no progress keeps its clients.
        NeverWithdraws = "never-withdraws",
        /// A slow server withdraws although its peers are just as slow.
        WithdrawsWithoutEvidence = "withdraws-without-evidence",
        /// The slowest server withdraws while the whole cluster is overloaded.
        WithdrawsInOverload = "withdraws-in-overload",
        /// A server stays withdrawn although no peer can take its clients.
        WithdrawalOutlastsPeers = "withdrawal-outlasts-peers",
        /// A server without a majority doesn't notify its clients.
        CutOffUnreported = "cut-off-unreported",
        /// A server confirms a majority that it doesn't have.
        MovesUnconfirmed = "moves-unconfirmed",
        /// A client that looks for a majority never pauses for long.
        SearchWithoutBackoff = "search-without-backoff",
        /// Rebalancing sends clients to a server that was just withdrawn or cut off.
        RebalancesToUnsteady = "rebalances-to-unsteady",
        /// A client resends its messages without the restrictions that they rely on.
        RestrictionNotResent = "restriction-not-resent",
        /// Only the author of a restriction gets a copy of it.
        OthersRestrictionStays = "others-restriction-stays",
        /// A resent restriction gets a new timestamp, so it beats later decisions.
        RestrictionRestamped = "restriction-restamped",
        /// A peer's vector lacks the ranges of logs that are the same on both disks.
        SameRangesLeftOut = "same-ranges-left-out",
        /// A client leaves a cut-off server that has an access change which can't be resent.
        MovesDespiteAccessChange = "moves-despite-access-change",
        /// A client resends messages that rely on an access change which its new server lacks.
        DependentMessageResent = "dependent-message-resent",
        /// A client sends and resends a direct message to a nickname, not to its account.
        ResentToNickname = "resent-to-nickname",
    }

    /// The one bug that is enabled in this process, if any.
    static CHOSEN: OnceLock<Bug> = OnceLock::new();

    /// Enables `bug` for the life of the process. Only the first call has an effect.
    pub fn choose(bug: Bug) {
        let _ = CHOSEN.set(bug);
    }

    /// Whether `bug` is the one that is enabled.
    pub fn is_on(bug: Bug) -> bool {
        CHOSEN.get() == Some(&bug)
    }
}
