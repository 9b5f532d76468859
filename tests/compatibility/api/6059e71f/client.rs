//! What 0.2.0 added to `chatty-client` itself.

use std::fmt::Debug;
use std::fs::File;
use std::ops::Range;
use std::time::Duration;

use chatty_client::activity::{Activity, DetailedMessage, MessageChange};
use chatty_client::chat::accounts::taken_name;
use chatty_client::chat::{Chat, Events};
use chatty_client::cluster::Cluster;
use chatty_client::events::{Event, Happening, Message};
use chatty_client::identity::nick_in;
use chatty_client::query::{health, status_with_files};
use chatty_client::session::{Update, ViewSession};
use chatty_client::transfer::{FileServers, Progress, Source, TransferFailure, Uploaded};
use chatty_client::{
    ConnectError, DetailedHistory, Failure, Level, MessageState, Options, RoomRestrictions,
    SearchMatch, SearchMatches, Target, Ticket, parse_emoji,
};
use chatty_core::chat::features::account::api_tokens::{ApiToken, ApiTokenId, CreatedApiToken};
use chatty_core::chat::features::account::reset::{PasswordReset, ResetLink};
use chatty_core::chat::features::admin::chat_name::ChatInfo;
use chatty_core::chat::features::admin::file_status::FileStatus;
use chatty_core::chat::features::admin::health::HealthReport;
use chatty_core::chat::features::admin::identities::ImportedIdentity;
use chatty_core::chat::features::invite::{CreatedInvitation, InvitationInfo, RevokeInvitations};
use chatty_core::chat::features::moderation::removed::Rejoin;
use chatty_core::chat::features::room::export::ExportStep;
use chatty_core::chat::features::room::webhooks::{CreatedWebhook, WebhookInfo};
use chatty_core::chat::features::settings::Switch;
use chatty_core::chat::features::timeline::annotations::MessagesStale;
use chatty_core::chat::features::timeline::files::FileAccess;
use chatty_core::chat::features::timeline::search::Search;
use chatty_core::chat::features::timeline::typing::Typing;
use chatty_core::session::{Line, Page, RoomClosed, RoomOpened, Status};
use chatty_core::types::event::Identity;
use chatty_core::types::file::{Attachment, Dimensions};
use chatty_core::types::id::{AccountId, Mid, RoomId, Slot};
use chatty_core::types::message::{MessageRef, MessageUpdate, Reaction, Reply};
use chatty_core::types::push::Subscription;
use chatty_core::types::secret::Secret;
use chatty_core::types::server::ServerAddr;
use chatty_core::types::time::Key;
use chatty_core::wire::transfer::TransferRefusal;
use chatty_view::{
    AccountState, Action, Destination, EntryId, Notification, Snapshot, Upload, Viewport,
    Visibility,
};

use crate::library::resolves_to;

some_variants! {
    Activity {
        Message(value: DetailedMessage),
        Changed(value: MessageChange),
        Typing(value: Typing),
        Stale(value: MessagesStale),
        Event(value: Event),
    }
}
implements! { Activity: Clone + Debug + Eq + Send + Sync }
const _: fn(Activity) -> Option<Event> = Activity::into_event;

some_fields! {
    DetailedMessage {
        message: Message,
        conversation: Target,
        edited_ms: Option<u64>,
        reply: Option<Reply>,
        reactions: Vec<Reaction>,
        replies: u32,
        file: Option<Box<Attachment>>,
    }
}
implements! { DetailedMessage: Clone + Debug + Eq + Send + Sync }
const _: fn(&Line, bool, Option<&str>, AccountId) -> Option<DetailedMessage> = DetailedMessage::of;
const _: fn(&DetailedMessage) -> &str = DetailedMessage::caption;
const _: fn(&DetailedMessage) -> Reply = DetailedMessage::as_parent;
const _: fn(&DetailedMessage) -> MessageRef = DetailedMessage::thread_root;

some_fields! {
    MessageChange { room: Option<String>, update: MessageUpdate }
}
implements! { MessageChange: Clone + Debug + Eq + Send + Sync }

const _: fn(&Chat, Option<&str>, bool) = |this, nick, messages| {
    resolves_to::<Result<(), Failure>>(Chat::delete_account(this, nick, messages))
};
const _: fn(&Cluster, Options, Secret, Secret) = |cluster, options, secret, password| {
    resolves_to::<Result<(Chat, Events), ConnectError>>(Chat::reset_password(
        cluster, options, secret, password,
    ))
};
const _: fn(&Chat, &str) =
    |this, nick| resolves_to::<Result<ResetLink, Failure>>(Chat::reset_link(this, nick));
const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<PasswordReset>, Failure>>(Chat::password_resets(this));
const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<ImportedIdentity>, Failure>>(Chat::imported_identities(this));
const _: fn(&Chat, AccountId, Option<AccountId>) = |this, identity, account| {
    resolves_to::<Result<(), Failure>>(Chat::assign_identity(this, identity, account))
};
const _: fn(&Chat, Option<&str>, u64, u32) = |this, room, until_ms, people| {
    resolves_to::<Result<CreatedInvitation, Failure>>(Chat::create_invitation(
        this, room, until_ms, people,
    ))
};
const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<InvitationInfo>, Failure>>(Chat::invitations(this));
const _: fn(&Chat, RevokeInvitations) =
    |this, which| resolves_to::<Result<(), Failure>>(Chat::revoke_invitations(this, which));
const _: fn(&Chat) = |this| resolves_to::<Result<ChatInfo, Failure>>(Chat::chat_info(this));
const _: fn(&Chat, &str) =
    |this, name| resolves_to::<Result<(), Failure>>(Chat::set_chat_name(this, name));
const _: fn(&Chat, &str) = |this, room| {
    resolves_to::<Result<Vec<DetailedMessage>, Failure>>(Chat::detailed_pins(this, room))
};
const _: fn(&Chat, &str, Mid, Option<&str>) = |this, room, mid, author| {
    resolves_to::<Result<(), Failure>>(Chat::pin_by(this, room, mid, author))
};
const _: fn(&Chat) = |this| resolves_to::<Result<Vec<u8>, Failure>>(Chat::push_key(this));
const _: fn(&Chat, Subscription) = |this, subscription| {
    resolves_to::<Result<(), Failure>>(Chat::subscribe_push(this, subscription))
};
const _: fn(&Chat, &str) =
    |this, endpoint| resolves_to::<Result<(), Failure>>(Chat::unsubscribe_push(this, endpoint));
const _: fn(&Chat, &str) = |this, name| {
    resolves_to::<Result<CreatedApiToken, Failure>>(Chat::create_api_token(this, name))
};
const _: fn(&Chat) = |this| resolves_to::<Result<Vec<ApiToken>, Failure>>(Chat::api_tokens(this));
const _: fn(&Chat, ApiTokenId) =
    |this, id| resolves_to::<Result<(), Failure>>(Chat::revoke_api_token(this, id));
const _: fn(&Chat, &RoomClosed) -> Rejoin = Chat::rejoin;
const _: fn(&Chat, &Happening) -> bool = Chat::is_ban;
const _: fn(&Chat, &str, &str, u32) = |this, room, key, last| {
    resolves_to::<Result<RoomOpened, Failure>>(Chat::join_with_key(this, room, key, last))
};
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<RoomRestrictions, Failure>>(Chat::restrictions(this, room));
const _: fn(&Chat, &str, Option<&str>) =
    |this, room, key| resolves_to::<Result<(), Failure>>(Chat::set_key(this, room, key));
const _: fn(&Chat, &str, Option<u32>) =
    |this, room, limit| resolves_to::<Result<(), Failure>>(Chat::set_limit(this, room, limit));
const _: fn(&Chat, &str, Switch) =
    |this, room, to| resolves_to::<Result<(), Failure>>(Chat::lock_topic(this, room, to));
const _: fn(&Chat, &str, &str, Switch) =
    |this, room, nick, to| resolves_to::<Result<(), Failure>>(Chat::voice(this, room, nick, to));
const _: fn(&Chat, &str, &str, Switch) =
    |this, room, mask, to| resolves_to::<Result<(), Failure>>(Chat::ban_mask(this, room, mask, to));
const _: fn(&Chat, &str, &str, Switch) = |this, room, mask, to| {
    resolves_to::<Result<(), Failure>>(Chat::except_mask(this, room, mask, to))
};
const _: fn(&Chat, &str, &str, Switch) = |this, room, mask, to| {
    resolves_to::<Result<(), Failure>>(Chat::invite_mask(this, room, mask, to))
};
const _: fn(&Chat, &DetailedMessage, &str) = |this, parent, text| {
    resolves_to::<Result<MessageState, Failure>>(Chat::reply(this, parent, text))
};
const _: fn(&Chat, Target, &str, Level, Reply) = |this, to, text, level, reply| {
    resolves_to::<Result<MessageState, Failure>>(Chat::say_reply(this, to, text, level, reply))
};
const _: fn(&Chat, Target, &str, Level, Reply) = |this, to, text, level, reply| {
    resolves_to::<Result<Ticket, Failure>>(Chat::submit_reply(this, to, text, level, reply))
};
const _: fn(&Chat, Target, u64) = |this, of, last| {
    resolves_to::<Result<DetailedHistory, Failure>>(Chat::detailed_history(this, of, last))
};
const _: fn(&Chat, Identity, &str) =
    |this, message, text| resolves_to::<Result<(), Failure>>(Chat::edit(this, message, text));
const _: fn(&Chat, Identity) =
    |this, message| resolves_to::<Result<(), Failure>>(Chat::delete_message(this, message));
const _: fn(&Chat, Identity, &str) =
    |this, message, emoji| resolves_to::<Result<(), Failure>>(Chat::react(this, message, emoji));
const _: fn(&Chat, Identity, &str) = |this, message, emoji| {
    resolves_to::<Result<(), Failure>>(Chat::remove_reaction(this, message, emoji))
};
const _: fn(&Chat, &Target) =
    |this, conversation| resolves_to::<Result<(), Failure>>(Chat::start_typing(this, conversation));
const _: fn(&Chat, Option<RoomId>) =
    |this, after| resolves_to::<Result<ExportStep, Failure>>(Chat::export_step(this, after));
const _: fn(&Chat, RoomId, Key) = |this, conversation, key| {
    resolves_to::<Result<Page, Failure>>(Chat::page_after(this, conversation, key))
};
const _: fn(&Chat, Target, &Source, &str, fn(Progress)) = |this, to, source, caption, progress| {
    resolves_to::<Result<Identity, TransferFailure>>(Chat::upload(
        this, to, source, caption, progress,
    ))
};
const _: fn(&Chat, u64) =
    |this, size| resolves_to::<Result<(), Failure>>(Chat::check_upload(this, size));
const _: fn(&Chat, Target, &Attachment, &str, Option<Reply>) = |this, to, file, caption, reply| {
    resolves_to::<Result<Identity, Failure>>(Chat::send_file(this, to, file, caption, reply))
};
const _: fn(&Chat, Identity, &Source, fn(Progress)) = |this, message, source, progress| {
    resolves_to::<Result<Uploaded, TransferFailure>>(Chat::upload_file(
        this, message, source, progress,
    ))
};
const _: fn(&Chat, &DetailedMessage, Vec<u8>, fn(Progress)) = |this, message, sink, progress| {
    resolves_to::<Result<Vec<u8>, TransferFailure>>(Chat::download(this, message, sink, progress))
};
const _: fn(&Chat, Identity) =
    |this, message| resolves_to::<Result<String, Failure>>(Chat::file_ticket(this, message));
const _: fn(&Chat, Identity) =
    |this, message| resolves_to::<Result<FileAccess, Failure>>(Chat::file_access(this, message));
const _: fn(&Chat) = |this| resolves_to::<Result<FileServers, Failure>>(Chat::file_servers(this));
const _: fn(&Chat, &Target) = |this, conversation| {
    resolves_to::<Result<RoomId, Failure>>(Chat::conversation_id(this, conversation))
};
const _: fn(&Chat, RoomId) = |this, conversation| {
    resolves_to::<Result<Option<String>, Failure>>(Chat::direct_name(this, conversation))
};
const _: fn(&Chat, &Target, &[MessageRef]) = |this, conversation, wanted| {
    resolves_to::<Result<Vec<DetailedMessage>, Failure>>(Chat::messages(this, conversation, wanted))
};
const _: fn(&Chat, &Target, Mid, Option<&str>) = |this, conversation, mid, author| {
    resolves_to::<Result<DetailedMessage, Failure>>(Chat::find_message(
        this,
        conversation,
        mid,
        author,
    ))
};
const _: fn(&Chat, &Target, MessageRef, u64) = |this, conversation, root, last| {
    resolves_to::<Result<DetailedHistory, Failure>>(Chat::thread(this, conversation, root, last))
};
const _: fn(&Chat, Search) =
    |this, search| resolves_to::<Result<SearchMatches, Failure>>(Chat::search(this, search));
const _: fn(&Chat, &str, &str) = |this, room, name| {
    resolves_to::<Result<CreatedWebhook, Failure>>(Chat::create_webhook(this, room, name))
};
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<Vec<WebhookInfo>, Failure>>(Chat::webhooks(this, room));
const _: fn(&Chat, &str, &str) =
    |this, room, id| resolves_to::<Result<(), Failure>>(Chat::revoke_webhook(this, room, id));

const _: fn(&mut Events) = |this| resolves_to::<Option<Activity>>(Events::next_activity(this));

const _: fn(&Cluster, &Options, Option<&Secret>) =
    |cluster, options, link| resolves_to::<Option<String>>(taken_name(cluster, options, link));

const _: fn(&str) -> Result<String, String> = parse_emoji;

some_fields! {
    DetailedHistory { messages: Vec<DetailedMessage>, complete: bool, unreachable: Vec<Slot> }
}
implements! { DetailedHistory: Clone + Debug + Eq + Send + Sync }

some_fields! {
    SearchMatch { message: DetailedMessage, ranges: Vec<Range<usize>> }
}
implements! { SearchMatch: Clone + Debug + Eq + Send + Sync }

some_fields! {
    SearchMatches { matches: Vec<SearchMatch>, next: Option<Key>, is_complete: bool }
}
implements! { SearchMatches: Clone + Debug + Eq + Send + Sync }

const _: fn(&Cluster) -> Vec<ServerAddr> = Cluster::learned_servers;

const _: fn(&Message) -> Identity = Message::id;

const _: fn(&Cluster) -> String = nick_in;

const _: fn(&Cluster, &str, Duration) = |cluster, addr, limit| {
    resolves_to::<Result<HealthReport, String>>(health(cluster, addr, limit))
};

const _: fn(&Cluster, &str, Duration) = |cluster, addr, limit| {
    resolves_to::<Result<(Status, Option<FileStatus>), String>>(status_with_files(
        cluster, addr, limit,
    ))
};

some_variants! {
    Update {
        Changed,
        Notification(value: Notification),
        Ended(value: Option<String>),
    }
}
implements! { Update: Clone + Debug + PartialEq + Send + Sync }

implements! { ViewSession: Send }
const _: fn(&Cluster, Options) = |cluster, options| {
    resolves_to::<Result<ViewSession, ConnectError>>(ViewSession::start(cluster, options))
};
const _: fn(&mut ViewSession, Action) = ViewSession::act;
const _: fn(&mut ViewSession, String) = ViewSession::show_info;
const _: fn(&mut ViewSession, String) = ViewSession::show_error;
const _: fn(&mut ViewSession) -> Result<Destination, String> = ViewSession::take_destination;
const _: fn(&mut ViewSession, Destination, Attachment, &str) = ViewSession::send_file;
const _: fn(&ViewSession) -> Vec<Upload> = ViewSession::uploads;
const _: fn(&mut ViewSession) = ViewSession::offer_password;
const _: fn(&mut ViewSession, Visibility) = ViewSession::set_visibility;
const _: fn(&ViewSession, &Viewport) -> Snapshot = ViewSession::snapshot;
const _: fn(&ViewSession) -> &AccountState = ViewSession::account;
const _: fn(&ViewSession) -> FileServers = ViewSession::file_servers;
const _: fn(&ViewSession) -> &str = ViewSession::draft;
const _: fn(&mut ViewSession) = ViewSession::tick;
const _: fn(&ViewSession, Option<EntryId>, usize) -> Option<EntryId> = ViewSession::below;
const _: fn(&ViewSession, &str) -> bool = ViewSession::is_deleted;
const _: fn(&ViewSession) -> bool = ViewSession::is_confirming;
const _: fn(&ViewSession, &str) -> Vec<String> = ViewSession::complete;
const _: fn(&ViewSession) -> (usize, usize) = ViewSession::outstanding;
const _: fn(&ViewSession) -> bool = ViewSession::is_all_sent;
const _: fn(&ViewSession) -> (usize, usize) = ViewSession::unacknowledged;
const _: fn(&mut ViewSession) = |this| resolves_to::<Update>(ViewSession::next(this));
const _: fn(&mut ViewSession) -> Option<Update> = ViewSession::next_ready;
const _: fn(ViewSession) = |this| resolves_to::<()>(ViewSession::close(this));

implements! { FileServers: Clone + Send + Sync }
const _: fn(&FileServers, &str, &Attachment, Vec<u8>, fn(Progress)) =
    |this, ticket, file, sink, progress| {
        resolves_to::<Result<Vec<u8>, TransferFailure>>(FileServers::download(
            this, ticket, file, sink, progress,
        ))
    };
const _: fn(&FileServers, &str, &Attachment) = |this, ticket, file| {
    resolves_to::<Result<Vec<u8>, TransferFailure>>(FileServers::download_thumbnail(
        this, ticket, file,
    ))
};
const _: fn(&FileServers, &str, &Source, fn(Progress)) = |this, ticket, source, progress| {
    resolves_to::<Result<Uploaded, TransferFailure>>(FileServers::upload(
        this, ticket, source, progress,
    ))
};
const _: fn(FileServers, Duration) -> FileServers = FileServers::with_patience;

some_fields! {
    Progress { bytes: u64, total: u64 }
}
implements! { Progress: Copy + Debug + Eq + Send + Sync }

some_variants! {
    TransferFailure {
        Request(value: Failure),
        Refused(value: TransferRefusal),
        NoServer(value: String),
        NotReplicated(value: String),
        Read(value: std::io::Error),
        Write(value: std::io::Error),
    }
}
implements! { TransferFailure: Debug + std::error::Error + Send + Sync }

some_fields! {
    Uploaded { server: Slot, replicas: u16, sent_bytes: u64 }
}
implements! { Uploaded: Clone + Debug + Eq + Send + Sync }

implements! { Source: Clone + Debug + Send + Sync }
const _: fn(&str, File) -> std::io::Result<Source> = Source::from_file;
const _: fn(&str, Vec<u8>) -> Source = Source::from_bytes;
const _: fn(Source, Dimensions) -> Source = Source::with_dimensions;
const _: fn(Source, Vec<u8>) -> Source = Source::with_thumbnail;
const _: fn(&Source) -> &Attachment = Source::attachment;
