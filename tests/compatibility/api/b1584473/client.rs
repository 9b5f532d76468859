//! What 0.3.0 added to `chatty-client` itself.

use std::fmt::Debug;
use std::time::Duration;

use chatty_client::activity::DetailedMessage;
use chatty_client::chat::logins::{Credentials, new_second_factor};
use chatty_client::chat::{Chat, Events};
use chatty_client::cluster::Cluster;
use chatty_client::query::{FullStatus, Route, full_status, identity_offer};
use chatty_client::session::ViewSession;
use chatty_client::transfer::Uploaded;
use chatty_client::{ActivityEntries, ActivityEntry, ConnectError, Options};
use chatty_core::chat::features::account::app_passwords::AppPassword;
use chatty_core::chat::features::account::login::{LoginChange, LoginStatus};
use chatty_core::chat::features::account::reset::ResetLinkInfo;
use chatty_core::chat::features::account::second_factor::FactorSetup;
use chatty_core::chat::features::admin::account_list::{AccountInfo, AccountPage, ListAccounts};
use chatty_core::chat::features::admin::audit::{AuditPage, ReadAuditLog};
use chatty_core::chat::features::admin::file_status::FileStatus;
use chatty_core::chat::features::admin::sites::NetworkStatus;
use chatty_core::chat::features::invite::{IdentityOffer, PersonalInvitations};
use chatty_core::chat::features::profiles::{CustomEmoji, UpdateProfile, UserProfile};
use chatty_core::chat::features::room::export_details::ExportDetails;
use chatty_core::chat::features::timeline::flags::MarkAllRead;
use chatty_core::client::{Failure, MessageState, Ticket};
use chatty_core::session::{Level, Status, Target, Why};
use chatty_core::store::activity::{ActivityFilter, ActivityKind};
use chatty_core::types::attention::Attention;
use chatty_core::types::event::Identity;
use chatty_core::types::file::Attachment;
use chatty_core::types::id::{AccountId, RoomId};
use chatty_core::types::image::ImageId;
use chatty_core::types::message::Extras;
use chatty_core::types::secret::Secret;
use chatty_core::types::time::Key;

use crate::library::resolves_to;

some_fields! {
    DetailedMessage { attention: Attention }
}
const _: fn(&DetailedMessage, AccountId) -> bool = DetailedMessage::is_acknowledged_by;

const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<ResetLinkInfo>, Failure>>(Chat::reset_links(this));
const _: fn(&Chat, &str) =
    |this, nick| resolves_to::<Result<(), Failure>>(Chat::revoke_reset_link(this, nick));
const _: fn(&Cluster, Options, Credentials) = |cluster, options, credentials| {
    resolves_to::<Result<(Chat, Events), ConnectError>>(Chat::log_in_with(
        cluster,
        options,
        credentials,
    ))
};
const _: fn(&Cluster, Options) = |cluster, options| {
    resolves_to::<Result<(Chat, Events, String), ConnectError>>(Chat::log_in_by_approval(
        cluster, options,
    ))
};
const _: fn(&Chat) = |this| resolves_to::<Result<(), ConnectError>>(Chat::approved(this));
const _: fn(&Chat) -> Option<Why> = Chat::end_reason;
const _: fn(&Chat, &str) =
    |this, code| resolves_to::<Result<String, Failure>>(Chat::waiting_device(this, code));
const _: fn(&Chat, &str) =
    |this, code| resolves_to::<Result<(), Failure>>(Chat::approve_device(this, code));
const _: fn(&Chat, &str) =
    |this, name| resolves_to::<Result<AppPassword, Failure>>(Chat::create_app_password(this, name));
const _: fn(&Chat) = |this| resolves_to::<Result<LoginStatus, Failure>>(Chat::login_status(this));
const _: fn(&Chat, &str) =
    |this, nick| resolves_to::<Result<(), Failure>>(Chat::unlink_provider(this, nick));
const _: fn(&Chat, &[AccountId], u64) = |this, identities, until_ms| {
    resolves_to::<Result<PersonalInvitations, Failure>>(Chat::invite_identities(
        this, identities, until_ms,
    ))
};
const _: fn(&Chat, Secret) = |this, secret| {
    resolves_to::<Result<Option<IdentityOffer>, Failure>>(Chat::identity_offer(this, secret))
};
const _: fn(&Chat, Secret) =
    |this, secret| resolves_to::<Result<(), Failure>>(Chat::claim_identity(this, secret));
const _: fn(&Chat, &str) =
    |this, nick| resolves_to::<Result<AccountId, Failure>>(Chat::account_of(this, nick));
const _: fn(&Chat, &str, bool) = |this, nick, is_administrator| {
    resolves_to::<Result<(), Failure>>(Chat::set_administrator(this, nick, is_administrator))
};
const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<AccountInfo>, Failure>>(Chat::administrators(this));
const _: fn(&Chat, ListAccounts) =
    |this, request| resolves_to::<Result<AccountPage, Failure>>(Chat::list_accounts(this, request));
const _: fn(&Chat, ReadAuditLog) =
    |this, request| resolves_to::<Result<AuditPage, Failure>>(Chat::audit_log(this, request));
const _: fn(&Chat, AccountId) =
    |this, account| resolves_to::<Result<UserProfile, Failure>>(Chat::profile(this, account));
const _: fn(&Chat, UpdateProfile) =
    |this, update| resolves_to::<Result<(), Failure>>(Chat::update_profile(this, update));
const _: fn(&Chat, Target, &str, Level, Extras) = |this, to, text, level, extras| {
    resolves_to::<Result<Ticket, Failure>>(Chat::submit_with(this, to, text, level, extras))
};
const _: fn(&Chat, Target, &str, Level, Extras) = |this, to, text, level, extras| {
    resolves_to::<Result<MessageState, Failure>>(Chat::say_with(this, to, text, level, extras))
};
const _: fn(&Chat, Identity, &str) = |this, message, emoji| {
    resolves_to::<Result<(), Failure>>(Chat::clear_reaction(this, message, emoji))
};
const _: fn(&Chat, RoomId) =
    |this, room| resolves_to::<Result<ExportDetails, Failure>>(Chat::export_details(this, room));
const _: fn(&Chat, &[AccountId]) = |this, accounts| {
    resolves_to::<Result<Vec<UserProfile>, Failure>>(Chat::profiles(this, accounts))
};
const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<CustomEmoji>, Failure>>(Chat::custom_emoji(this));
const _: fn(&Chat, ImageId) =
    |this, id| resolves_to::<Result<Option<Vec<u8>>, Failure>>(Chat::image(this, id));
const _: fn(&Chat, Target, &Attachment, &str, Extras) = |this, to, file, caption, extras| {
    resolves_to::<Result<Identity, Failure>>(Chat::send_file_with(this, to, file, caption, extras))
};
const _: fn(&Chat, ActivityFilter, Option<Key>, usize) = |this, filter, before, limit| {
    resolves_to::<Result<ActivityEntries, Failure>>(Chat::list_activity(
        this, filter, before, limit,
    ))
};
const _: fn(&Chat, &[ActivityEntry]) =
    |this, entries| resolves_to::<Result<(), Failure>>(Chat::mark_activity_read(this, entries));
const _: fn(&Chat, Identity, bool) = |this, message, is_saved| {
    resolves_to::<Result<(), Failure>>(Chat::set_saved(this, message, is_saved))
};
const _: fn(&Chat, MarkAllRead) =
    |this, scope| resolves_to::<Result<(), Failure>>(Chat::mark_all_read(this, scope));
const _: fn(&Chat) = |this| resolves_to::<Result<Level, Failure>>(Chat::change_level(this));

some_fields! {
    ActivityEntries { entries: Vec<ActivityEntry>, next: Option<Key>, is_complete: bool }
}
implements! { ActivityEntries: Clone + Debug + Eq + Send + Sync }

some_fields! {
    ActivityEntry { kind: ActivityKind, message: DetailedMessage, is_unread: bool, new_replies: u8 }
}
implements! { ActivityEntry: Clone + Debug + Eq + Send + Sync }

some_fields! {
    Credentials {
        name: String,
        password: Secret,
        code: Option<Secret>,
        change: Option<LoginChange>,
    }
}
implements! { Credentials: Clone + Debug + Send + Sync }
const _: fn(&str, Secret) -> Credentials = Credentials::new;

const _: fn() -> Result<FactorSetup, ConnectError> = new_second_factor;

const _: fn(&Cluster) = |this| resolves_to::<Cluster>(Cluster::discover(this));

some_fields! {
    FullStatus { status: Status, files: Option<FileStatus>, network: Option<NetworkStatus> }
}
implements! { FullStatus: Clone + Debug + Send + Sync }

const _: fn(&Cluster, Route<'_>, Duration) = |cluster, route, limit| {
    resolves_to::<Result<FullStatus, String>>(full_status(cluster, route, limit))
};

const _: fn(&Cluster, &Secret) =
    |cluster, secret| resolves_to::<Option<IdentityOffer>>(identity_offer(cluster, secret));

const _: fn(&Cluster, Options) = |cluster, options| {
    resolves_to::<Result<ViewSession, ConnectError>>(ViewSession::start_with_activity(
        cluster, options,
    ))
};
const _: fn(&mut ViewSession) = ViewSession::rest_while_hidden;

some_fields! {
    Uploaded { is_replicated: bool }
}

const _: fn(&Cluster, Route<'_>, Duration, fn(u64)) = |cluster, route, limit, progress| {
    resolves_to::<Result<chatty_core::session::Verified, String>>(chatty_client::query::verify_by(
        cluster, route, limit, progress,
    ))
};
