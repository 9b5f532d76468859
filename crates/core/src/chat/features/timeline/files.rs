//! Attachments: sending a file's message, storage limits, and tickets for transferring the bytes.
//!
//! A file's bytes travel separately from its message. A *ticket* is a sealed, expiring permission
//! for one user to transfer one file, and their access is checked again when they use it.

pub use chatty_protocol::features::timeline::files::{
    CheckUpload, FileAccess, FileSetting, FileTickets, GetFileTickets, SendFile,
};

use crate::bugs::bug;
use crate::chat::access::{Credential, Permission, Scope};
use crate::chat::features::timeline::read_messages::SELECTED_MAX;
use crate::chat::features::timeline::replies::message_texts;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes, check_credential};
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, access};
use crate::node::Node;
use crate::node::files::Usage;
use crate::node::setting_table::FILE_SIZE;
use crate::text;
use crate::types::event::Msg;
use crate::types::file::{Attachment, FileState};
use crate::types::file_ticket::{Bearer, FileTicket};
use crate::types::id::AccountId;
use crate::types::message::{Extras, MessageRef};
use crate::types::time::Now;
use crate::types::translatable::Arg;
use crate::wire::session::{ErrorReason, Line, ServerState};
use crate::wire::transfer::{RefusalCode, TransferRefusal};

/// A new message's file counts as being uploaded for this long, even before a piece has arrived.
const UPLOAD_STARTS_MS: u64 = 60_000;
/// One account's limit on the number of files is the cluster's limit divided by this.
const FILE_SHARES: usize = 5;

/// Checks a file and the text of its message.
pub(super) fn check_attachment(file: &Attachment, text: &str) -> Result<(), Refusal> {
    file.validate().map_err(|error| (ErrorReason::Invalid, error.into()))?;
    if text != file.text_with(file.caption(text)) {
        return Err((ErrorReason::Invalid, "the text must start with the file's label".into()));
    }
    Ok(())
}

impl FeatureHandler for SendFile {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Permit(Permission::Say), Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = message_texts(&self.to, &self.text);
        texts.extend([&self.file.name, &self.file.media_type].map(|text| TextField::name(text)));
        texts
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, level, reply, file, .. } = self.clone();
        check_attachment(&file, &text)?;
        context.send_message(to, text, level, Extras::new(reply, Some(file)));
        Ok(())
    }
}

impl FeatureHandler for CheckUpload {
    const ACCESS: Access<Self> = Access::new(Scopes::API, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.check_file_limits(self.size).map_err(|(code, reason)| {
            // This code makes the client try the other servers.
            let may_fit_elsewhere =
                reason.code() == Some("file-disk-full") && context.link_count() > 0;
            let code = if may_fit_elsewhere { ErrorReason::Storage } else { code };
            (code, reason)
        })?;
        context.done();
        Ok(())
    }
}

/// Tells clients whether attachments are turned off. `None` if the size limit was never set.
pub(crate) fn file_setting(state: &ReplicatedState) -> Option<FileSetting> {
    let is_off = state.cluster_setting(FILE_SIZE) == FILE_SIZE.kind.normalize("0");
    state.was_ever_set(FILE_SIZE).then(|| FileSetting::new(is_off))
}

/// An account's files that it can't delete, because it can no longer read their rooms.
pub(crate) fn stranded(chat: &Chat, node: &Node, now: Now, account: AccountId) -> Usage {
    let now_ms = node.clock.client_time_ms(now);
    node.broadcast.files.usage_in(account, |room| !chat.access().may_read(now_ms, account, room))
}

/// Checks that an account may add a file of this size, which takes `bytes` with its thumbnail.
pub(crate) fn check_limits(
    node: &Node,
    account: AccountId,
    stranded: Usage,
    size: u64,
    bytes: u64,
) -> Result<(), Refusal> {
    let limits = &node.config.limits;
    let ledger = &node.broadcast.files;
    let account_limit = limits.account_file_bytes;
    let cluster_limit = limits.cluster_file_bytes;

    // Stranded files have a quota of their own. Without one, leaving rooms would let one account
    // fill the cluster.
    let own_allowance = account_limit.saturating_add(stranded.bytes.min(account_limit));
    let own_left = own_allowance.saturating_sub(ledger.used_bytes(Some(account)));
    let all_left = cluster_limit.saturating_sub(ledger.used_bytes(None));

    let files_max = node.files_limit();
    let own_files_max = files_max.div_ceil(FILE_SHARES);
    let own_files = ledger.count_of(account).saturating_sub(stranded.files.min(own_files_max));

    if bug!(FileLimitsIgnored) {
        return Ok(());
    }
    if limits.file_bytes == 0 {
        return Err((
            ErrorReason::Forbidden,
            text!("files-turned-off", "the server operator has turned off attachments"),
        ));
    }

    let problem = if size > limits.file_bytes {
        text!(
            "file-too-large",
            "the file is {size}, but the limit is {limit}; the server operator can raise the limit",
            size = Arg::Bytes(size),
            limit = Arg::Bytes(limits.file_bytes)
        )
    } else if (bytes > own_left && stranded.bytes > account_limit)
        || (own_files >= own_files_max && stranded.files > own_files_max)
    {
        text!(
            "file-account-stranded",
            "your files in rooms that you have left fill your storage; ask their moderators to delete some"
        )
    } else if bytes > own_left {
        let [size, left, limit] = [size, own_left, account_limit].map(Arg::Bytes);
        text!(
            "file-account-full",
            "the file is {size}, but your account has {left} of {limit} left; delete some of your files first",
            size,
            left,
            limit
        )
    } else if bytes > all_left {
        let [size, left, limit] = [size, all_left, cluster_limit].map(Arg::Bytes);
        text!(
            "file-storage-full",
            "the file is {size}, but the cluster has {left} of {limit} left; the server operator can raise the limit",
            size,
            left,
            limit
        )
    } else if ledger.count() >= files_max {
        text!(
            "limit-files",
            "the file is {size}, but the cluster has reached the limit of {max} files; delete some first",
            size = Arg::Bytes(size),
            max = files_max
        )
    } else if own_files >= own_files_max && !account.is_imported() {
        text!(
            "limit-own-files",
            "your account has reached the limit of {max} files; delete some first",
            max = own_files_max
        )
    } else if ledger.free_bytes.is_some_and(|free| bytes > free) {
        text!(
            "file-disk-full",
            "the file is {size}, but this server's disk is nearly full; ask the server operator to free some space",
            size = Arg::Bytes(size)
        )
    } else {
        return Ok(());
    };
    Err((ErrorReason::Full, problem))
}

impl FeatureHandler for GetFileTickets {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::InConversation(Permission::Download, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.messages.len() > SELECTED_MAX {
            return Err((
                ErrorReason::Invalid,
                format!("request at most {SELECTED_MAX} tickets at once").into(),
            ));
        }

        let bearer = context.bearer();
        let now_ms = context.clock_ms();
        let access = |message: &MessageRef| {
            let identity = message.in_room(self.room);
            let state = context.file_state(&identity);
            let is_new = now_ms.saturating_sub(message.mid.unix_ms()) < UPLOAD_STARTS_MS;

            let state = if is_new { state.max(FileState::Uploading) } else { state };
            let ticket = FileTicket::new(bearer, identity, now_ms);
            FileAccess::new(*message, ticket.seal(context.token_key()), state)
        };
        let tickets = FileTickets::new(self.room, self.messages.iter().map(access).collect());
        context.respond::<Self>(&tickets);
        Ok(())
    }
}

/// Checks that a ticket's holder may transfer its file now. `entry` is the file's message, if this
/// server has it.
pub(crate) fn authorize_transfer(
    chat: &Chat,
    node: &Node,
    now_ms: u64,
    ticket: &FileTicket,
    entry: Option<&Line>,
) -> Result<(), TransferRefusal> {
    let Bearer::User(account, login) = ticket.bearer else { return Ok(()) };
    let forbidden = |reason: &str| TransferRefusal::new(RefusalCode::Forbidden, reason);
    let behind = || TransferRefusal::new(RefusalCode::Unavailable, "this server is catching up");
    if ticket.expires_ms <= now_ms && !bug!(TicketNeverExpires) {
        return Err(TransferRefusal::new(RefusalCode::Expired, "this link has expired"));
    }

    // A server that is behind may not know yet that the user was removed.
    if node.reported_state() == ServerState::CatchingUp && !bug!(StaleServerServesFiles) {
        return Err(behind());
    }
    if bug!(TicketKeepsAccess) {
        return Ok(());
    }

    let checked = match bug!(TicketKeepsLogin) {
        true => access::check_active(&chat.state, now_ms, account, Scope::Login),
        false => check_credential(&chat.state, now_ms, account, Credential::of_ticket(login)),
    };
    if let Err((code, reason)) = checked {
        return Err(if code == ErrorReason::NotReady { behind() } else { forbidden(&reason) });
    }

    // Tickets for a direct conversation are only issued to its two users, who never lose access.
    let room = ticket.message.room;
    if chat.state.name(room).is_some()
        && chat.check_access(now_ms, account, room, Permission::Download).is_err()
    {
        return Err(forbidden("you no longer have access to this room's files"));
    }

    match entry {
        // The disk shows a message before this server has decided whether to withhold it.
        Some(entry) if !node.broadcast.durable().covers(entry.key().event()) => Err(behind()),
        Some(entry) if chat.withheld.has(node, entry) && !bug!(WithheldFileServed) => Err(behind()),
        // The access check above was skipped if this server doesn't know the message's room.
        Some(entry) if entry.event.kind == Msg::KIND && chat.state.name(room).is_none() => {
            Err(behind())
        }
        _ => Ok(()),
    }
}
