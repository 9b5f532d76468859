//! The public modules that 0.4.0 added, and the new types in earlier ones.

#![allow(unused_imports)]

use chatty_core::chat::features::account::email::{
    ConfirmEmail as _, EmailAddresses as _, EmailInvitation as _, EmailPersonalInvitations as _,
    EmailPreferences as _, EmailStatus as _, ForgotPassword as _, GetEmailAddresses as _,
    InvitationsEmailed as _, SetEmail as _, SetEmailPreferences as _, UnsubscribeEmail as _,
};
use chatty_core::chat::features::account::second_factor::WrongCodes as _;
use chatty_core::chat::features::admin::external::{
    External as _, ExternalAccounts as _, ExternalStatus as _, InviteExternal as _,
    SetExternal as _,
};
use chatty_core::chat::features::apps::{
    AcknowledgeInteraction as _, AppCredentials as _, AppDetails as _, AppInfo as _, AppList as _,
    AppSetup as _, AppSocket as _, ButtonSource as _, ChangeApp as _, ClickButton as _,
    CreateApp as _, EditAsApp as _, Interaction as _, InteractionHandled as _,
    InteractionInput as _, ListApps as _, NoteAppRefusal as _, PrivateReply as _, RemoveApp as _,
    ReplaceAppTokens as _, ReplyPrivately as _, SaveAppSocket as _, SendAsApp as _, Trigger as _,
    UseCommand as _,
};
use chatty_core::chat::features::call::{
    Call as _, CallConnection as _, CallDeclined as _, CallList as _, CallParticipant as _,
    DeclineCall as _, JoinCall as _, LeaveCall as _, TestCall as _, UpdateCall as _,
    WatchCalls as _,
};
use chatty_core::chat::features::members::user_groups::{
    ListUserGroups as _, RemoveUserGroup as _, SetUserGroup as _, UserGroup as _,
    UserGroupNames as _, UserGroups as _,
};
use chatty_core::chat::features::moderation::reports::{
    CloseReports as _, GetReportRecipients as _, ListReports as _, Recipients as _, Report as _,
    ReportContext as _, ReportMessage as _, ReportRecipients as _, Reports as _,
    ReportsChanged as _,
};
use chatty_core::chat::features::room::conversation::OpenGroupConversation as _;
use chatty_core::chat::features::room::flags::{
    ArchiveStatus as _, RoomMentionRule as _, SetArchived as _, SetRoomMentions as _,
};
use chatty_core::chat::features::timeline::plans::{
    CancelScheduled as _, Cancellation as _, ListPlans as _, MessageScheduled as _, Plans as _,
    PlansChanged as _, Reminder as _, ScheduleMessage as _, Scheduled as _, SetReminder as _,
};
use chatty_core::chat::features::timeline::polls::{
    ClosePoll as _, ListVoters as _, Vote as _, Voters as _,
};
use chatty_core::chat::features::timeline::previews::{PreviewRequest as _, RemovePreview as _};
use chatty_core::chat::scheduler as _;
use chatty_core::store::plans::{FoundPlans as _, FoundScheduled as _, PlanQuery as _};
use chatty_core::types::activity::{ActivityFilter as _, ActivityKind as _};
use chatty_core::types::attention::GroupMention as _;
use chatty_core::types::button::{Button as _, ButtonStyle as _};
use chatty_core::types::call::{
    CallEnd as _, ConnectionId as _, ConnectionPlan as _, MediaEvent as _, MediaPlan as _,
    Sending as _, StreamId as _, Throttle as _, Track as _, Viewing as _,
};
use chatty_core::types::mentioned::MentionedUsers as _;
use chatty_core::types::note::{Note as _, Notes as _, PagePreview as _};
use chatty_core::types::plan::{NotSent as _, ScheduledMessage as _};
use chatty_core::types::poll::Poll as _;
use chatty_core::types::push::Occasion as _;
use chatty_core::types::selection::Selection as _;
use chatty_core::types::setting_table::Setting as _;
use chatty_core::types::strings::nearest as _;
use chatty_media::{Addresses as _, Media as _, MediaThread as _, Statistics as _};
use chatty_net::media::MediaSocket as _;
use chatty_net::unreachable::Datagram as _;
