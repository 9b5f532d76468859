//! The public modules that 0.5.0 added, and the new types in earlier ones.

#![allow(unused_imports)]

use chatty_archive::slack::{Directory as _, InvalidBlocks as _, Surface as _};
use chatty_client::query::health_with_warnings as _;
use chatty_client::{AppSurfaces as _, Shortcut as _};
use chatty_core::chat::features::account::ntfy::{
    Ntfy as _, NtfyStatus as _, SetNtfy as _, TOKEN_BYTES_MAX as _, TestPage as _,
};
use chatty_core::chat::features::admin::external::{ExternalMembers as _, GuestSetting as _};
use chatty_core::chat::features::admin::health::HealthWarnings as _;
use chatty_core::chat::features::apps::{
    AnswerForm as _, AppRoomChange as _, AppSurfaces as _, AppView as _, ChangeAppRoom as _,
    ControlInput as _, ControlOrigin as _, ControlSource as _, CreateAppRoom as _,
    FormAnswered as _, FormOutcome as _, Gesture as _, Modal as _, SetAppStatus as _,
    Shortcut as _, ShowView as _, UseControl as _, UseShortcut as _, ViewContent as _,
    ViewPlace as _,
};
use chatty_core::chat::features::call::CallThrottled as _;
use chatty_core::chat::features::moderation::reports::{PassOnReport as _, ReportReturned as _};
use chatty_core::chat::features::room::paging::{
    ALERTS_PER_REQUEST_MAX as _, AcknowledgeAlerts as _, CreatePagingWebhook as _,
    FALLBACK_MINUTES as _, Fallback as _, GetPaging as _, OnCall as _, PagingHealth as _,
    PagingProblem as _, PagingStatus as _, PagingWebhook as _, PostAlerts as _, Reach as _,
    RevokePagingWebhook as _, SetFallback as _, WebhookPages as _,
};
use chatty_core::chat::features::room::section::{
    RoomSection as _, SECTION_CHARS_MAX as _, SetSection as _,
};
use chatty_core::chat::features::timeline::compare::{
    ChangedRanges as _, CompareMessages as _, MessageRange as _, RANGE_ENTRIES_MAX as _,
    RANGES_MAX as _, digest as _,
};
use chatty_core::chat::features::timeline::files::FileSetting as _;
use chatty_core::chat::features::timeline::plans::AccessEnd as _;
use chatty_core::replica::RoomMilestones as _;
use chatty_core::types::call::Ending as _;
use chatty_core::types::message_link::{format as _, parse as _, url as _};
use chatty_core::types::push::Ntfy as _;
use chatty_view::view::Composers as _;
