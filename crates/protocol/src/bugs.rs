//! Deliberately injected bugs, used to verify that the tests and the simulator detect them.
//!
//! They exist only in builds with `--cfg chatty_bugs`, where one is selected by name at run time.
//! In other builds `bug!` is `false` and the code is compiled out. `scripts/dev bugs` tries all of
//! them.

/// Whether the named bug is enabled.
#[doc(hidden)]
#[macro_export]
macro_rules! bug {
    ($name:ident) => {{
        #[cfg(chatty_bugs)]
        let on = $crate::bugs::is_on($crate::bugs::Bug::$name);
        #[cfg(not(chatty_bugs))]
        let on = false;
        on
    }};
}
#[doc(hidden)]
pub use bug;

#[cfg(chatty_bugs)]
pub use chosen::{Bug, choose, is_on};

#[cfg(chatty_bugs)]
mod chosen {
    use std::sync::OnceLock;

    macro_rules! bugs {
        ($($(#[doc = $doc:literal])+ $name:ident = $text:literal,)+) => {
            /// An injectable bug.
            #[derive(Clone, Copy, Debug, PartialEq, Eq)]
            pub enum Bug {
                $($(#[doc = $doc])+ $name,)+
            }

            impl Bug {
                /// All bugs with their names.
                pub const ALL: &[(&'static str, Self)] = &[$(($text, Self::$name)),+];
            }
        };
    }

    bugs! {
        /// A server that tells another one to stop pushing a log also stops pushing that log there.
        SymmetricPrune = "symmetric-prune",
        /// `Have` is sent for what is not on the disk yet.
        HaveBeforeFsync = "have-before-fsync",
        /// A server reuses its origin after a restart.
        OneOrigin = "one-origin",
        /// Repair stops after two unanswered `Want`s.
        TwoWants = "two-wants",
        /// A feed that is gone is not replaced.
        LostFeed = "lost-feed",
        /// A superseded register write is erased before the winning write is replicated.
        LoserVoidedEarly = "loser-voided-early",
        /// The retention cutoff is compared with the event's timestamp instead of its message id.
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
        /// A client is not notified when its queue is dropped.
        SilentDrop = "silent-drop",
        /// A kicked user keeps receiving the room's messages.
        KickedHears = "kicked-hears",
        /// Only the hash is kept of an event of an unknown kind.
        UnknownErased = "unknown-erased",
        /// Forks (two different events with one id) are ignored.
        ForkIgnored = "fork-ignored",
        /// A run keeps accepting writes when two hosts continue it.
        TwinWrites = "twin-writes",
        /// A disk accused of losing data never counts again, even if only a copy of it held less.
        AccusedForGood = "accused-for-good",
        /// The clock is not checked against the certificate's validity period.
        CertificateIgnored = "certificate-ignored",
        /// An isolated server accepts writes after its date has jumped far ahead.
        DateJumpWrites = "date-jump-writes",
        /// A sole server applies retention after its date has jumped far ahead.
        DateJumpErases = "date-jump-erases",
        /// A scrub compares neither chains nor sums.
        BlindScrub = "blind-scrub",
        /// The first link that pushes a log stays its feed, even if a later one is much better.
        FirstFeedKept = "first-feed-kept",
        /// A server that is asked to push a log again answers, and does not push it.
        UnmarkedGraft = "unmarked-graft",
        /// Every server is assumed to support feature changes.
        ChangesUnguarded = "changes-unguarded",
        /// Users outside a room have its moderators' permissions.
        AccessUnasked = "access-unasked",
        /// A read-only user can post.
        QuietWrites = "quiet-writes",
        /// A user who joins at another server while being banned ends up in the room.
        BanLosesToJoin = "ban-loses-to-join",
        /// A user keeps a room open after they are banned or the room becomes private.
        StrangersStay = "strangers-stay",
        /// Messages in private rooms do not depend on earlier kicks and bans.
        AccessUnnamed = "access-unnamed",
        /// Messages in private rooms do not depend on earlier suspensions.
        SuspensionUnnamed = "suspension-unnamed",
        /// Private messages do not depend on revoked devices and changed passwords.
        RevocationUnnamed = "revocation-unnamed",
        /// A message is delivered before the removals that it depends on are known.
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
        /// The owner moderates the group conversations that they are in.
        ConversationHasModerators = "conversation-has-moderators",
        /// Cancelling a scheduled message is confirmed although a server of its site lacks that.
        CancellationConfirmedEarly = "cancellation-confirmed-early",
        /// Every site sends a scheduled message.
        ScheduledAtEverySite = "scheduled-at-every-site",
        /// A server sends scheduled messages while it lacks what the others have.
        ScheduledWhileBehind = "scheduled-while-behind",
        /// A scheduled message is sent without asking the gate again.
        ScheduledUnchecked = "scheduled-unchecked",
        /// A vote counts although its poll was closed before.
        LateVoteCounts = "late-vote-counts",
        /// Reactions share their limit with votes and closings.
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
        /// A server that has not received a webhook tells its sender to give up.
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
        /// A delayed change undoes what another user has done since.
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
        /// During a change, a majority of the old voters is enough for *replicated*.
        OldMajorityOnly = "old-majority-only",
        /// During a change, a majority of the next voters is enough for *replicated*.
        NextMajorityOnly = "next-majority-only",
        /// A server acknowledges events before it passes on the roster that it has stored.
        RosterAfterHaves = "roster-after-haves",
        /// A change is closed without the marks of a majority.
        MinorityOfMarks = "minority-of-marks",
        /// A change is closed before the marked events are on the next voters.
        ClosedBeforeCopying = "closed-before-copying",
        /// Closing waits for what a dead server marked.
        MarksOutliveLinks = "marks-outlive-links",
        /// Closing waits for forked logs to be copied.
        ForksAwaited = "forks-awaited",
        /// A change that cannot be closed stays open.
        NeverReverted = "never-reverted",
        /// A removed server exits before the remaining voters know of its removal.
        LeavesAtOnce = "leaves-at-once",
        /// A newcomer accepts clients before it has been promoted.
        JoinerServes = "joiner-serves",
        /// A newcomer promotes itself before it has caught up.
        PromotedAtOnce = "promoted-at-once",
        /// A join link admits any number of servers.
        JoinLinkReused = "join-link-reused",
        /// The signature of a roster is not checked.
        RosterUnverified = "roster-unverified",
        /// A newer roster or era is accepted from a server that was removed.
        RemovedServerBelieved = "removed-server-believed",
        /// Servers link although their rosters contradict each other.
        ConflictIgnored = "conflict-ignored",
        /// A server with a fixed list stays linked when the voters change.
        FixedListTrusted = "fixed-list-trusted",
        /// A damaged disk does not count after a recovery.
        SurvivorsStayUnhealthy = "survivors-stay-unhealthy",
        /// Attached clients never learn of new servers.
        ListsStayOld = "lists-stay-old",
        /// A file is called replicated as soon as one server has it.
        FileOnMinority = "file-on-minority",
        /// A file is called replicated before its message is.
        FileBeforeMessage = "file-before-message",
        /// What a server claimed to hold of files still counts after its link is lost.
        ClaimsOutliveLinks = "claims-outlive-links",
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
        /// A drain does not wait for linked servers to have the files.
        DrainIgnoresFiles = "drain-ignores-files",
        /// A change is closed before the marked files are on the next voters.
        ClosedBeforeFiles = "closed-before-files",
        /// Closing does not wait for a file whose message has not reached the closing server.
        UnknownFilesSkipped = "unknown-files-skipped",
        /// A server marks before a new link has its whole list of files.
        MarkBeforeFileList = "mark-before-file-list",
        /// Closing waits for a file that has no live message.
        OrphansAwaited = "orphans-awaited",
        /// Closing waits for a file that no linked server has any more.
        LostFilesAwaited = "lost-files-awaited",
        /// Closing waits for a file whose message is in a forked log.
        ForkedFilesAwaited = "forked-files-awaited",
        /// A change is reverted while a large file is being copied.
        FetchingIsNoProgress = "fetching-is-no-progress",
        /// A newcomer promotes itself before it has the files.
        PromotedWithoutFiles = "promoted-without-files",
        /// Of two edits or reactions, the one accepted last wins instead of the one made last.
        EditByStamp = "edit-by-stamp",
        /// A copy of a deleted message that arrives after its tombstone is shown.
        ResendUndeletes = "resend-undeletes",
    /// Timestamps of a site that returns ahead are not followed.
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
    /// A client is not told that its change is on one server only.
    ChangeUnreported = "change-unreported",
        /// An annotation that arrives after its message has expired is never erased.
        LateAnnotationStays = "late-annotation-stays",
        /// Annotations name no access changes.
        EditUnguarded = "edit-unguarded",
        /// A tombstone does not name the users of its direct conversation.
        TombstoneWithoutPeer = "tombstone-without-peer",
        /// Cached messages keep their text when they are edited or deleted.
        CacheKeepsDeleted = "cache-keeps-deleted",
        /// A page is sent as it was read, although its messages changed during the read.
        ReadRacesUpdate = "read-races-update",
        /// A client that catches up from disk gets no updates.
        ReplaySkipsUpdates = "replay-skips-updates",
        /// A client is not told that it may have missed updates in a gap.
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
        /// Every server sends a push at the same time.
        PushUnranked = "push-unranked",
        /// Only the first-ranked server ever sends a push.
        PushOnlyFirst = "push-only-first",
        /// Every server sends an email at once.
        EmailUnranked = "email-unranked",
        /// A server does not record an email.
        EmailUnrecorded = "email-unrecorded",
        /// A restarted server forgets the messages that it has yet to email.
        EmailForgotten = "email-forgotten",
        /// A server that is behind sends emails.
        EmailWhileBehind = "email-while-behind",
        /// A server does not tell the others about its pushes.
        PushUntold = "push-untold",
        /// A new link is not told about earlier pushes.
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
        /// Outsiders can read and post in a room that has a key.
        KeyBypassed = "key-bypassed",
        /// Ban masks have no effect.
        MaskIgnored = "mask-ignored",
        /// Messages do not name a new key or ban mask.
        ModesUnnamed = "modes-unnamed",
        /// A revoked API token still works.
        RevokedApiTokenWorks = "revoked-api-token-works",
        /// An API token outlives the login that created it.
        ApiTokenOutlivesLogin = "api-token-outlives-login",
        /// Messages do not name the revocations of API tokens.
        ApiRevocationUnnamed = "api-revocation-unnamed",
        /// An API token allows every request.
        ApiTokenUnrestricted = "api-token-unrestricted",
        /// A subscription outlives a 404 or 410.
        PushToGone = "push-to-gone",
        /// A subscription outlives its device's login.
        PushAfterLogout = "push-after-logout",
        /// A message that was read is pushed.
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
        /// One push of an urgent message stands for all its rounds.
        ReminderRoundUnnamed = "reminder-round-unnamed",
        /// A server that restarts forgets the open alerts that it has stored.
        AlertForgotten = "alert-forgotten",
        /// An alert's ID depends on when it was received.
        AlertIdIsFresh = "alert-id-is-fresh",
        /// A server that is cut off doesn't record a state that it already has.
        AlertStateAssumed = "alert-state-assumed",
        /// A page stands for all alerts that fired before it, even those that its server lacked.
        PageCoversUnseen = "page-covers-unseen",
        /// The fallback group waits for its delay although nobody else can be reached.
        FallbackAlwaysWaits = "fallback-always-waits",
        /// A user's flags stay on disk after their message is gone.
        FlagsOutliveMessage = "flags-outlive-message",
        /// An archived room accepts messages.
        ArchivedWrites = "archived-writes",
        /// A user is added to a room by someone whom they have blocked.
        BlockerAdded = "blocker-added",
        /// A report that nobody receives doesn't return to its reporter.
        ReportStranded = "report-stranded",
        /// A report of a bot's message reaches the person behind it.
        BotReportedToItsPerson = "bot-reported-to-its-person",
        /// A guest's first password ends their scheduled messages.
        PasswordEndsSchedule = "password-ends-schedule",
        /// A group conversation's name that lost after a partition can be taken.
        LostNameIsFree = "lost-name-is-free",
        /// An app can send a private reply in any room.
        AppRepliesAnywhere = "app-replies-anywhere",
        /// A provider's refusal leaves no audit entry.
        RefusalUnaudited = "refusal-unaudited",
        /// An app can hold a role.
        AppHoldsRole = "app-holds-role",
        /// A newcomer takes the name of a user group.
        GroupLosesName = "group-loses-name",
        /// An app reads on after the person behind it has lost their access.
        AppReadsOn = "app-reads-on",
        /// A bot's urgent message is refused for its recipients.
        AlertRefused = "alert-refused",
        /// An urgent message waits for an inactive user.
        InactiveUserPaged = "inactive-user-paged",
        /// A retry adds a user who has left the room since.
        AddedAgain = "added-again",
        /// A room's list of files includes withheld messages.
        WithheldFileListed = "withheld-file-listed",
        /// A room's read marker counts as seeing the mentions before it.
        MarkerCoversMentions = "marker-covers-mentions",
        /// Activity lists messages that the user can no longer read.
        ActivityWithoutAccess = "activity-without-access",
        /// A visitor takes a name without waiting for the linked servers.
        VisitorNameUnconfirmed = "visitor-name-unconfirmed",
        /// A visitor's quit or a barrier is applied before the messages that it follows.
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
        /// A server that lacks imported events is behind, and refuses clients.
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
        /// The edit that repairs an imported message has an ID of the present time.
        RepairOverwritesEdit = "repair-overwrites-edit",
        /// A file is added to an imported message while a server is unreachable.
        LatePartInPartition = "late-part-in-partition",
        /// Imported messages name no access changes.
        ImportUnguarded = "import-unguarded",
        /// Imported events that only a damaged disk had are rewritten as new ones.
        ImportRecoveredAsNew = "import-recovered-as-new",
        /// A returning device of a gateway is treated as a new one.
        CursorIgnored = "cursor-ignored",
        /// A device's cursor reaches the other servers only when it is written.
        CursorNotShared = "cursor-not-shared",
        /// Tokens don't name the second factor that they passed.
        FactorKeepsTokens = "factor-keeps-tokens",
        /// A one-time code works again.
        CodeReused = "code-reused",
        /// Each server derives another account for a provider's user.
        ProviderAccountPerServer = "provider-account-per-server",
        /// A revoked device can approve another on a server that lacks the revocation.
        RevokedDeviceApproves = "revoked-device-approves",
        /// A token without a scope counts as a full login while its device is unknown.
        UnknownDeviceIsFull = "unknown-device-is-full",
        /// A webhook posts although the provider has refused its creator.
        RefusedUsersWebhookPosts = "refused-users-webhook-posts",
        /// A search covers private rooms that the user is not in.
        SearchInAllRooms = "search-in-all-rooms",
        /// An unused admission works after its moderator has lost the role.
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
        /// The slowest server withdraws in an overload.
        WithdrawsInOverload = "withdraws-in-overload",
        /// A server stays withdrawn although no peer can take its clients.
        WithdrawalOutlastsPeers = "withdrawal-outlasts-peers",
        /// A server without a majority doesn't tell its clients.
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
        /// A client leaves a cut-off server that has an access change which can't be resent.
        MovesDespiteAccessChange = "moves-despite-access-change",
        /// A client resends messages that rely on an access change which its new server lacks.
        DependentMessageResent = "dependent-message-resent",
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
