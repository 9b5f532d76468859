// Generated from crates/view/src/model, which documents each type. To update:
// CHATTY_TYPES=write cargo test -p chatty-page

export type AccountAction = { "register": [string, string] }
  | { "log_in": [string, string] }
  | { "change_password": [string, string] }
  | { "reset_password": [string, string] }
  | { "create_reset_link": string }
  | { "revoke_device": string } | "log_out"
  | { "invite": [string | null, number] }
  | { "revoke_invitation": string } | "revoke_all_invitations" | "load_invitations"
  | { "set_chat_name": string }
  | { "suspend": [string, string] }
  | { "unsuspend": string }
  | { "release_name": string }
  | { "delete_account": {
/** The account, or `None` for the user's own. Only the owner can delete others. */
account: string | null,
/** Whether to delete its messages and reactions too. */
messages: boolean, } }
  | { "set_cluster_role": [string, Role] }
  | { "appoint_moderator": [string, string] }
  | { "create_room": {
/** The name as typed. Surrounding spaces and a leading `#` are ignored. */
name: string,
/** Whether only invited people can find and read it. */
is_private: boolean, } }
  | { "join_room": {
/** The room's name. */
name: string,
/** The room's key. */
key: string, } }
  | { "load_read_only": {
/** The room. */
room: string,
/** The member. */
account: string, } } | "load_directory" | "load_account" | "load_users" | "load_rooms"
  | { "load_restrictions": string }
  | { "restrict": [string, string] }
  | { "load_credentials": string | null }
  | { "create_credential": [string | null, string] }
  | { "create_paging_webhook": [string, string, string] }
  | { "revoke_credential": [string | null, string] } | "claim_identity" | "dismiss_identity_offer" | "load_identities"
  | { "assign_identity": [string, string | null] }
  | { "set_restriction": {
/** The room. */
room: string,
/** Which restriction. */
kind: RestrictionKind,
/** The key, number, nickname or mask, as the user entered it. */
value: string,
/** Whether to add it. */
on: boolean, } } | "load_settings"
  | { "change_setting": {
/** Its key. */
key: string,
/** The new value, or `None` for the default. */
value: string | null,
/** Whether the user has accepted [`AccountState::setting_warning`]. */
is_confirmed: boolean, } }
  | { "load_accounts": {
/** A part of a name. An empty one matches everyone. */
query: string,
/** Which accounts. */
filter: AccountFilter, } } | "load_more_accounts"
  | { "set_administrator": [string, boolean] }
  | { "unlink_provider": string }
  | { "delete_room": string }
  | { "load_audit": {
/** Only those of the category with this code. */
category: string | null,
/** Only those by or about this user. */
user: string | null, } } | "load_older_audit"
  | { "security": SecurityAction }
  | { "invite_external": [string, number] }
  | { "set_external": [string, ExternalTerms | null] }
  | { "email": EmailAction } | "load_servers" | "back_up_now";

export type AccountFilter = "all" | "administrators" | "suspended";

export type AccountList = {
/** Sorted by name. The previous list stays while a new one loads. */
users: Array<ManagedUser>,
/** Whether more can be loaded. */
has_more: boolean,
/** The status of the latest load. */
status: RequestStatus,
};

export type AccountState = {
/** The status of the latest request. */
status: RequestStatus,
/** The devices that are logged in. Empty for a guest. */
devices: Array<DeviceSummary>,
/** The latest resets of the account's password, newest first. Loaded with `devices`. */
resets: Array<ResetSummary>,
/** The latest reset link that the user created: one for programs, and one for browsers. */
reset_links: Array<string>,
/** Whether the account is known to have neither a password nor single sign-on. */
is_guest: boolean,
/** Second factors, single sign-on, approvals and app passwords. */
security: SecurityState,
/** Whether the user owns the cluster. */
is_owner: boolean,
/** The latest invitation: one link for programs, and one for each web address. */
links: Array<string>,
/** The invitation of `links`. Older servers do not describe it. */
created_invitation: InvitationSummary | null,
/** The active invitations that the user can revoke, newest first. */
invitations: Array<InvitationSummary>,
/** The cluster's users, sorted by account. */
users: Array<UserSummary>,
/** The users that an administrator has searched for. */
accounts: AccountList,
/** The loaded part of the audit log. */
audit: AuditLog,
/** The answer to the latest [`AccountAction::LoadServers`]. Servers before 0.6.0 give none. */
servers: ServersOverview | null,
/** The cluster's rooms, sorted by id. */
rooms: Array<RoomSummary>,
/** The rooms that the user can see. */
directory: Directory,
/** The answer to the latest [`AccountAction::LoadReadOnly`], once it has arrived. */
read_only: ReadOnlyStatus | null,
/** The answer to the latest [`AccountAction::LoadRestrictions`], once it has arrived. */
restrictions: RoomRestrictions | null,
/** The answer to the latest [`AccountAction::LoadCredentials`], once it has arrived. */
credentials: CredentialList | null,
/** The answer to the latest [`AccountAction::CreateCredential`]. */
new_credential: NewCredential | null,
/** The imported identities, sorted by id. Only the owner can load them. */
identities: Array<IdentitySummary>,
/** The chat's settings. Only the owner and administrators can load them. */
settings: Array<ChatSetting>,
/** What the latest [`AccountAction::ChangeSetting`] would erase, if it must be confirmed first. */
setting_warning: string | null,
/** The confirmed addresses of the users in `accounts`. */
email_addresses: Array<[string, string]>,
/** How many emails the latest [`EmailAction::InviteIdentities`] has queued. */
emailed_identities: number,
};

export type Action = { "set_draft": string } | "submit" | "submit_confirmed"
  | { "run_command": string }
  | { "account": AccountAction }
  | { "open": ConversationId }
  | { "open_by_name": string } | "next_unread"
  | { "leave": ConversationId }
  | { "mute": ConversationId }
  | { "unmute": ConversationId }
  | { "set_covered": boolean }
  | { "set_thread_covered": boolean }
  | { "set_looking": boolean } | "load_push_key" | "test_push"
  | { "subscribe_push": [string, string, string] }
  | { "unsubscribe_push": string }
  | { "mark_read": EntryId } | "load_older" | "load_first_unread"
  | { "retry": EntryId }
  | { "dismiss": EntryId }
  | { "start_edit": EntryId } | "start_edit_last"
  | { "start_reply": EntryId } | "cancel_composer_mode"
  | { "edit": [EntryId, string] }
  | { "reply": [EntryId, string] }
  | { "delete_message": EntryId }
  | { "toggle_reaction": [EntryId, string] }
  | { "pin": EntryId }
  | { "open_thread": EntryId } | "close_thread" | "load_older_replies"
  | { "reply_in_thread": string } | "submit_in_thread" | "typing"
  | { "open_message": string }
  | { "show_link": EntryId } | "jump_to_latest"
  | { "search": string } | "search_more" | "close_search"
  | { "set_utc_offset": number }
  | { "check_upload": number }
  | { "send_file": FileMessage }
  | { "resume_upload": [string, PreparedFile] }
  | { "report_upload": [UploadId, UploadReport] }
  | { "retry_upload": UploadId }
  | { "cancel_upload": UploadId } | "quit"
  | { "request": Request }
  | { "in_thread": Action }
  | { "attention": AttentionAction }
  | { "people": PeopleAction }
  | { "apps": AppAction }
  | { "plans": PlanAction }
  | { "poll": PollAction }
  | { "reports": ReportAction }
  | { "link": LinkAction }
  | { "user_groups": UserGroupAction }
  | { "paging": PagingAction }
  | { "call": CallAction }
  | { "rooms": RoomAction }
  | { "prompt": PromptAction }
  | { "find": SearchQuery }
  | { "expand_hit": string | null };

export type ActiveConversation = {
/** The conversation's id. */
id: ConversationId,
/** Its name, without `#` or `@`. */
name: string,
/** Whether it is a private room. */
is_private: boolean,
/** Whether it is a group conversation. It has no settings, leaving only hides it, and adding someone starts another. */
is_group_conversation: boolean,
/** The room's settings as arguments of `/room`. Empty until a server reports them. */
rules: Array<string>,
/** The user's role. If absent, the server does not report it, so offer every action. */
role: Role | null,
/** The topic, which may be empty. */
topic: string,
/** The number of pinned messages. */
pins: number,
/** The entries in the viewport, oldest first. */
entries: Array<TimelineEntry>,
/** What precedes the first of them. */
history: HistoryState,
/** The number of entries after the last of them. */
newer: number,
/** Whether the loaded entries end before the newest, as after a jump to an old message. Offer
 * [`Action::JumpToLatest`](super::Action::JumpToLatest) then. The next page loads when
 * [`Action::MarkRead`](super::Action::MarkRead) reports the last loaded entry, so don't follow the end of the
 * timeline meanwhile. */
has_unloaded_newer: boolean,
/** The entry to scroll to and highlight. It stays until the user sends a message, jumps to the newest entries or
 * switches conversations. */
focus: Focus | null,
/** The open thread. Switching conversations closes it. */
thread: Thread | null,
/** The nicknames of the other users who are typing, in the order in which they started. */
typing: Array<string>,
/** The first entry that was unread when the conversation was opened, if it is loaded. */
first_unread: EntryId | null,
/** Whether the unread entries start above the viewport, loaded or not. */
has_unread_above: boolean,
/** The room's members. Empty for direct messages. */
members: MemberList,
/** The composer's text. */
draft: string,
/** Whether the draft is an edit or a reply. Show it above the composer. */
composer_mode: ComposerMode | null,
/** Whether the draft may contain a password. If so, mask it and keep it out of any history. */
draft_has_password: boolean,
/** Why the user can't send messages now, if they can't. */
read_only_reason: string | null,
/** Whether the draft is waiting for a user lookup or a login, and so does not belong to this conversation. */
is_draft_pending: boolean,
/** Whether every message in it notifies the user, as set by `/notify all`. */
notifies_all: boolean,
/** Whether the next message from the composer is urgent. Sending it turns this off. */
is_draft_urgent: boolean,
/** Whether only moderators can use `@channel` and `@here`. */
restricts_room_mentions: boolean,
/** The number of messages that are still unread; 100 means 100 or more. Always 0 without Activity. */
unread: number,
/** Whether it is one of the user's favourites. */
is_favourite: boolean,
/** Whether it is archived. */
is_archived: boolean,
/** The other members, if it is a group conversation or an imported one. Present it like direct messages. */
group: Array<Author> | null,
/** Whether to offer adding people. */
can_add_people: boolean,
/** Whether to offer archiving or unarchiving it. */
can_archive: boolean,
/** Whether to offer pinning and unpinning. */
can_pin: boolean,
/** Who added the user, unless they joined by themselves. */
added_by: Author | null,
/** The users outside the room whom the user's last message mentioned. If there are any, offer to add them. */
add_offer: Array<Author>,
/** The open panel of pins or files. */
panel: RoomPanel | null,
};

export type ActivityFilter = "all" | "unread" | "mentions" | "threads" | "saved";

export type ActivityItem = {
/** Identifies it. No two items have the same. */
id: string,
/** Why it is there. */
kind: ActivityKind,
/** What to call it, such as `Mention in planning` or `2 new replies in operations`. */
title: string,
/** Its message's link. */
link: string,
/** Where the message was sent. */
conversation: ConversationId,
/** The conversation's name, without `#` or `@`. */
name: string,
/** The message's author. */
author: Author,
/** The message's time in unix milliseconds. */
time_ms: number,
/** The message's first 200 characters on one line, without formatting but with mentions. */
excerpt: Array<TextSpan>,
/** The start of a thread's first message, if that is known. */
subject: string | null,
/** Whether the user has yet to see it. */
is_unread: boolean,
/** A thread's unread replies; 100 means 100 or more. */
new_replies: number,
};

export type ActivityKind = "urgent" | "mention" | "room_mention" | "thread" | "saved";

export type ActivityPanel = {
/** Which items it lists. */
filter: ActivityFilter,
/** The status of the latest page. The items stay while they are refreshed. */
status: RequestStatus,
/** The items so far, newest first. */
items: Array<ActivityItem>,
/** Whether [`AttentionAction::LoadMoreActivity`] may find older items. */
has_more: boolean,
/** Whether items may be missing, because the server is still catching up. */
is_incomplete: boolean,
};

export type ActivityState = {
/** The number of unread items in all conversations. */
unread: number,
/** The panel, if it is open. It stays open when the user switches conversations. */
panel: ActivityPanel | null,
/** When the user is notified. */
notifications: NotificationSettings,
};

export type AlertCard = {
/** Its state. */
state: AlertState,
/** What is wrong. */
title: string,
/** More about that, in plain text. It may be empty. */
description: string,
/** Each is `name=value`. */
labels: Array<string>,
/** The web address of where it comes from, or empty. */
source: string,
/** The web address of what to do about it, or empty. */
runbook: string,
/** When it began, in Unix milliseconds. */
started_ms: number,
/** How long it lasted, if it is resolved and that is known. */
lasted_ms: number | null,
/** The group that it pages. */
group: string,
/** Whom it paged first. */
paged: Array<Author>,
/** The fallback group, and from which Unix millisecond that is paged. */
escalation: [string, number] | null,
/** Whether the fallback group was paged at once, because nobody else could be reached. */
skipped_group: boolean,
/** Whether nobody in its group can be reached now, so that the fallback group doesn't wait. */
is_group_unreachable: boolean,
/** Whether nobody could be paged when it fired. */
is_unpaged: boolean,
/** When its pages stop, in Unix milliseconds. */
pages_until_ms: number,
/** Whether it is the newest of several open alerts. Offer [`PagingAction::AcknowledgeAll`] then. */
is_last_of_several: boolean,
};

export type AlertState = "firing" | "acknowledged" | "resolved";

export type Alignment = "start" | "center" | "end";

export type AppAction = { "click": Click }
  | { "click_confirmed": Click }
  | { "use": [AppSurface, Gesture, Array<Array<string>>] }
  | { "shortcut": [string, string, EntryId | null] }
  | { "open_home": string } | "close_home" | "refresh"
  | { "dismiss": EntryId } | "load"
  | { "create": [string, string, string] }
  | { "change": [string, string, string] }
  | { "add_to": [string, ConversationId] }
  | { "replace_tokens": string }
  | { "remove": string } | "close";

export type AppBlock = { "header": string }
  | { "section": {
/** Its text. */
text: Array<TextSpan>,
/** Texts in two columns. */
fields: Array<Array<TextSpan>>,
/** The control beside them. */
accessory: AppControl | null, } }
  | { "context": Array<TextSpan> } | "divider"
  | { "actions": Array<AppControl> }
  | { "input": {
/** What stands above it. */
label: string,
/** What stands below it. */
hint: string,
/** The field. */
control: AppControl, } }
  | { "unsupported": string };

export type AppButton = {
/** What it says. */
label: string,
/** Whether it is the expected choice. */
is_primary: boolean,
/** Whether it is shown as a warning. */
is_dangerous: boolean,
/** What the user must confirm first. */
question: string | null,
/** What to do for a click. */
click: Click,
};

export type AppControl = {
/** Its position among the controls. */
index: number,
/** The same in each version of a view that has this control. */
key: string,
/** What it is. */
kind: ControlKind,
/** A button's text, or else a placeholder. */
label: string,
/** Its options, or the names of its initial users or rooms. */
choices: Array<Choice>,
/** Its values at first. */
initial: Array<string>,
/** The least number or length, or empty. */
min: string,
/** The greatest number, length or count, or empty. */
max: string,
/** Whether it is the expected choice. */
is_primary: boolean,
/** Whether it is shown as a warning. */
is_dangerous: boolean,
/** What the user must confirm first, or empty. */
question: string,
/** The label of the button that confirms it, or empty. */
accept_label: string,
/** The label of the other button, or empty. */
decline_label: string,
/** The address that it opens, or empty. */
url: string,
/** Whether its form needs a value in it. */
is_required: boolean,
/** Whether the app is to be told of each use. */
is_reported: boolean,
/** What the app has said is wrong with its value. */
error: string | null,
};

export type AppEntry = {
/** Whether only this user sees it. It is not stored. */
is_private: boolean,
/** Its buttons, each with the action for a click. */
buttons: Array<AppButton>,
/** The blocks to draw instead of the entry's text and buttons, if the view has [forms](crate::View::with_forms). */
parts?: Array<AppPart>,
/** What their controls act on. A webhook's have nothing. */
surface?: AppSurface,
/** Otherwise: the text to show instead of the entry's, which has each control in its row. */
text?: Array<TextSpan>,
};

export type AppForm = {
/** It stays the same in updates. */
id: string,
/** What to act on. */
surface: AppSurface,
/** The app. */
app: Author,
/** Its heading. */
title: string,
/** The label of its button for submitting, or empty if it has none. */
submit: string,
/** The label of its button for closing, or empty for the usual one. */
close: string,
/** Its blocks. */
parts: Array<AppPart>,
/** Whether it waits for the answer to a submission. */
is_submitting: boolean,
/** Why the last step has failed. */
error: string | null,
};

export type AppHome = {
/** The app. */
app: Author,
/** What to act on. */
surface: AppSurface,
/** Its blocks, once the app has published some. */
parts: Array<AppPart> | null,
/** Why the last step has failed. */
error: string | null,
};

export type AppLauncher = {
/** The app. */
app: Author,
/** Whether it has an App Home. */
has_home: boolean,
/** Its shortcuts. */
shortcuts: Array<AppShortcut>,
};

export type AppPart = {
/** The colour of the bar beside them, as `#rrggbb`. */
bar: string | null,
/** The blocks. */
blocks: Array<AppBlock>,
};

export type AppShortcut = {
/** What the item says. */
name: string,
/** The app's name for it. */
callback_id: string,
/** Whether it is in a message's menu. */
is_for_message: boolean,
};

export type AppSummary = {
/** Its account. */
account: string,
/** Its nickname. */
name: string,
/** Its commands, with their slashes and separated by spaces. */
commands: string,
/** Its request URL, if it is the user's own. */
url: string,
/** The name of its responsible user. */
responsible: string,
/** Whether that is this user. */
is_own: boolean,
/** Whether it is paused. */
is_paused: boolean,
/** Whether it has a socket. */
is_connected: boolean,
/** How many events were too old to be delivered. */
missed: number,
/** When it was last refused, and why. */
refusal: [number, string] | null,
/** Why it can only post. */
limitation?: string | null,
};

export type AppSurface = { "entry": [EntryId, string | null] }
  | { "form": number }
  | { "home": number };

export type AppsState = {
/** The apps, once an administrator has [asked for them](AppAction::Load). */
apps: Array<AppSummary> | null,
/** How often `apps` has arrived. It shows when a load has finished, even if nothing has changed. */
loads: number,
/** The status of the latest change. */
status: RequestStatus,
/** The variables of the app that has just got tokens, on a line each. */
environment: string | null,
/** The name of the app to which the draft would be sent. */
draft_recipient: string | null,
/** The open modals, from the bottom. */
forms: Array<AppForm>,
/** The open App Home. */
home: AppHome | null,
/** The apps that have an App Home or shortcuts. */
launchers: Array<AppLauncher>,
/** The name and the status of each app that is working in the active conversation. */
statuses: Array<[string, string]>,
/** The same for the apps that are working only in the open thread. */
thread_statuses: Array<[string, string]>,
};

export type AttentionAction = { "shown": Array<EntryId> }
  | { "open_activity": ActivityFilter } | "load_more_activity" | "close_activity"
  | { "open_item": string }
  | { "dismiss_item": string } | "mark_activity_read"
  | { "mark_conversation_read": ConversationId } | "mark_everything_read"
  | { "mark_unread": EntryId }
  | { "set_saved": [EntryId, boolean] }
  | { "set_following": boolean }
  | { "set_also_send_to_room": boolean } | "jump_to_latest_reply"
  | { "set_urgent": boolean }
  | { "acknowledge": EntryId }
  | { "restrict_room_mentions": boolean }
  | { "set_do_not_disturb": DoNotDisturb }
  | { "set_quiet_hours": [number, number] | null }
  | { "set_weekend_quiet_hours": [number, number] | null }
  | { "set_requires_at": boolean }
  | { "set_silences_urgent": boolean }
  | { "set_time_zone": [string, Array<[number, number]>] }
  | { "preview_unread": Array<ConversationId> } | "refresh_unread";

export type AuditItem = {
/** Its ID. */
id: string,
/** When it happened, in unix milliseconds. */
at_ms: number,
/** Who did it, unless that was a server operator. */
actor: Author | null,
/** The code of its category, if that is known. */
category: string | null,
/** Who did what to whom, in the user's language. */
text: string,
/** A reason or a new value. It may be empty. */
detail: string,
/** When the ban, suspension or invitation ends, in unix milliseconds. */
until_ms: number | null,
};

export type AuditLog = {
/** Newest first. */
entries: Array<AuditItem>,
/** Whether there may be older entries. */
has_more: boolean,
/** Whether entries from unreachable servers may be missing. */
is_partial: boolean,
/** The status of the latest load. */
status: RequestStatus,
};

export type Author = {
/** Their account. */
account: string,
/** Their nickname at the time. */
nick: string,
/** Whether it is the user. */
is_me: boolean,
/** `bot` for a webhook, and `imported` for a user of another chat. Show it wherever the nickname appears, because
 * a real user may have the same one. Such an author can't be messaged. */
tag: string | null,
};

export type BackupState = {
/** Whether they are known not to be set up. */
is_off: boolean,
/** When the latest was made, in Unix milliseconds. */
latest_ms: number | null,
/** The server that made it. */
server: string,
/** The servers whose last try has failed. */
failed: Array<string>,
};

export type CallAction = { "join": { conversation: ConversationId, origin: string, device: number, media: CallMedia, attempt: number, offer: string, } }
  | { "test": { attempt: number, offer: string, } }
  | { "update": { media: CallMedia, screen: string | null, cameras: Array<string | null>, is_large: boolean, } } | "leave"
  | { "decline": ConversationId }
  | { "open": string };

export type CallEnding = "unanswered" | "declined"
  | { "lasted": number };

export type CallMedia = { has_voice: boolean, has_camera: boolean, has_screen: boolean,
};

export type CallMember = {
/** The user. */
user: Author,
/** The RTP contributing source of their voice. */
speaker: number,
/** False if they can only listen. */
can_speak: boolean,
/** What they send. */
media: CallMedia,
/** Whether their connection is lost, or is not established yet. */
is_lost: boolean,
/** Their site, if it is another. */
site: string | null,
/** Whether the link from their server is too slow for video. */
lacks_video: boolean,
/** Whether it is too slow for any audio. */
lacks_audio: boolean,
};

export type CallOutcome = { "answer": string } | "failed"
  | { "ended": string };

export type CallResponse = {
/** The number that came with the offer. */
attempt: number,
/** What has become of it. */
outcome: CallOutcome,
};

export type CallSummary = {
/** Where it is. */
conversation: ConversationId,
/** When it started, in Unix milliseconds. */
started_ms: number,
/** Until when it rings, if it rings for this user. */
rings_until_ms: number | null,
/** Who is in it. */
members: Array<CallMember>,
/** Who has declined it. */
declined: Array<string>,
};

export type CallsState = {
/** Whether the last server has calls, and they are turned on. */
is_enabled: boolean,
/** Changes with each connection to a server, which needs a new media connection. `None` while there is none. */
attachment: number | null,
/** The calls that are going on. */
calls: Array<CallSummary>,
/** The server's response to the latest offer. */
connection: CallResponse | null,
/** Whether this device's own link is too slow for cameras, so that the server leaves them out. */
lacks_cameras: boolean,
/** The same for a shared screen. */
lacks_screen: boolean,
};

export type ChatNotification = {
/** Where the message was sent. */
conversation: ConversationId,
/** The conversation's name. */
name: string,
/** The author's nickname, with any [tag](super::Author::tag). */
author: string,
/** The message, without markup. */
text: string,
/** The message's time in unix milliseconds. A push for the same message has the same time. */
time_ms: number,
/** The message's link, for [`Action::OpenMessage`](super::Action::OpenMessage), if it is known. */
link: string | null,
/** Whether the message asks the user for an acknowledgement. Show it even if the front end is visible. */
is_urgent: boolean,
/** 0 for a new message, and from 1 for the reminders of an urgent one. */
round: number,
};

export type ChatRole = "member" | "inviter" | "administrator" | "owner";

export type ChatSetting = {
/** What to change it by. */
key: string,
/** Its title. */
label: string,
/** What it does. */
description: string,
/** Whether its values are `yes` and `no`. */
is_switch: boolean,
/** Its value, if someone has set it. */
value: string | null,
/** What applies otherwise. */
default: string,
/** Whether administrators can't change it. */
is_owner_only: boolean,
};

export type ChatSummary = {
/** The name that the owner gave it. */
name: string | null,
/** Whether the user is the owner. */
is_owner: boolean,
/** Whether the user is the owner or an administrator. */
can_administer: boolean,
/** Whether the user can invite people who have no account. */
can_invite: boolean,
/** Set if the user is an external member. Don't offer to browse or create rooms, start groups, invite or add emoji. */
external: ExternalTerms | null,
};

export type Choice = { label: string, value: string, description: string,
/** The web or mail address that an item of an overflow menu opens. */
url: string,
};

export type Click = { entry: EntryId, index: number, edit: string | null,
};

export type ComposerMode = { "edit": EntryId }
  | { "reply": Quote };

export type ConnectionState = "connected"
  | { "connecting": {
/** Time since the connection was lost, or since the start. */
elapsed_ms: number,
/** The latest error of each server that was tried. */
errors: Array<string>, } }
  | { "closed": string };

export type ControlKind = "button" | "select" | "multi_select" | "overflow" | "radio" | "checkboxes" | "date" | "time" | "date_time" | "text" | "multiline" | "integer" | "decimal" | "email" | "url" | "user" | "users" | "room" | "rooms" | "unsupported";

export type ConversationId = { "room": string }
  | { "person": string };

export type ConversationSummary = {
/** The conversation's id. */
id: ConversationId,
/** Its name, without `#` or `@`. */
name: string,
/** Whether it is a private room. */
is_private: boolean,
/** The number of unread messages; 100 means 100 or more. Always 0 if muted. */
unread: number,
/** Unread mentions, highlights and direct messages. Muting leaves only mentions by name in rooms. */
mentions: number,
/** Whether it is a group that someone added the user to, which has no messages and hasn't been opened here. */
is_new: boolean,
/** Whether it is muted. */
is_muted: boolean,
/** Whether it is the active conversation. */
is_active: boolean,
/** Whether it has a draft. */
has_draft: boolean,
/** Whether it is one of the user's favourites. */
is_favourite: boolean,
/** Whether it is archived. Leave it out of the sidebar unless it is active. */
is_archived: boolean,
/** Whether the user can't post in it. */
is_read_only: boolean,
/** The other members, if it is a group conversation or an imported one. Present it like direct messages. */
group: Array<Author> | null,
/** Whether to offer adding people. */
can_add_people: boolean,
/** Whether to leave it out of the sidebar, but let the user find it. These are last. */
is_dormant: boolean,
/** Whether the user is out of the room. It is only listed to show why, or for its draft. */
is_removed: boolean,
/** The name of its section, which may be empty. */
section: string,
/** One of its external members, and how many it has. */
external_members: [Author, number] | null,
};

export type CredentialList = {
/** The room. Absent for API tokens. */
room: string | null,
/** Those that are not revoked. */
items: Array<CredentialSummary>,
};

export type CredentialSummary = {
/** What to revoke it by. */
id: string,
/** Its name. */
name: string,
/** The nickname of a webhook's creator. */
creator: string | null,
/** When it was created, in unix milliseconds. */
created_ms: number,
/** Whether it is a webhook that can't post, because its creator is kicked, banned or suspended. */
is_paused: boolean,
};

export type CustomEmoji = {
/** Its name, without colons. */
name: string,
/** The ID of its image. */
image: string,
/** Whether the user may remove it. */
can_remove: boolean,
};

export type DeliveryState = "sending" | "stored" | "replicated"
  | { "rejected": string }
  | { "unconfirmed": string };

export type DeviceSummary = {
/** The device's id. */
id: string,
/** Its name. */
name: string,
/** When it logged in, in unix milliseconds. */
since_ms: number,
/** Whether it is the device of this session. */
is_current: boolean,
/** If it is an app password, the name that the user gave it. */
app_name: string | null,
};

export type Directory = {
/** The rooms, sorted by name. The previous list stays while a new one loads. */
rooms: Array<DirectoryRoom>,
/** The status of the latest load. */
status: RequestStatus,
};

export type DirectoryRoom = {
/** The room's id. */
id: string,
/** Its name. */
name: string,
/** Its topic; empty if it has none, or if the room is private and the user isn't a member. */
topic: string,
/** The number of members and current readers; 0 if the room is private and the user isn't a member. */
members: number,
/** Whether it is archived. Leave those out unless the user asks for them. */
is_archived: boolean,
/** Whether newcomers join it. */
is_default: boolean,
/** Whether the owner can make it a default room. */
can_be_default: boolean,
/** Its retention; the chat's default if it has none, or if the room is private and the user isn't a member. */
retention: RoomRetention,
};

export type DoNotDisturb = "off" | "on"
  | { "until": number };

export type DraftItem = {
/** Where it is. */
conversation: ConversationId,
/** That conversation's name. */
name: string,
/** The link of its thread's first message. */
thread: string | null,
/** Its start. */
text: string,
/** How sending it has failed, if it is a message that waits to be retried or discarded. */
delivery: DeliveryState | null,
};

export type EmailAction = { "set_address": { address: string | null, password: string, language: string, } }
  | { "set_preferences": { sends_missed: boolean, includes_text: boolean, language: string, } }
  | { "send_invitation": { addresses: Array<string>, language: string, } }
  | { "invite_identities": { identities: Array<string>, language: string, } };

export type EmailState = {
/** The confirmed address. */
address: string | null,
/** An address whose confirmation link has not been used yet. */
pending: string | null,
/** Whether the single sign-on provider supplies the address, so that it can't be changed here. */
is_from_provider: boolean,
/** Whether the user gets emails about missed messages. */
sends_missed: boolean,
/** Whether those contain the messages' text. */
includes_text: boolean,
/** The language of the emails, such as `de`. It may be empty. */
language: string,
/** The addresses to which the user's invitations or confirmations could not be sent. */
refused?: Array<string>,
};

export type EntryId = number;

export type EntryKind = "message" | "emote" | "notice" | "event" | "info" | "error";

export type ExternalTerms = {
/** When the account is suspended, in Unix milliseconds. */
ends_ms: number | null,
};

export type FailedAction = {
/** It grows with each failure. */
id: number,
/** Names the action. It is empty if the reason does. */
title: string,
/** Why it failed. */
reason: string,
/** Whether to offer [`PromptAction::Retry`]. */
can_retry: boolean,
/** The conversation that has the refused message. Opening it removes this failure. */
conversation: ConversationId | null,
};

export type Fallback = {
/** Its name. */
group: string,
/** After how many minutes: one of [`FALLBACK_MINUTES`]. */
after_minutes: number,
};

export type FileMessage = {
/** Where to send it. The user may have switched conversations while the file was being hashed. */
conversation: ConversationId,
/** Whether it is a reply to the open thread's root. If not, it uses and ends the composer's reply mode. */
in_thread: boolean,
/** The file. */
file: PreparedFile,
/** The caption, which may be empty. It is not parsed for commands. */
caption: string,
};

export type FileStatus = "unknown" | "incomplete" | "uploading" | "stored" | "replicated" | "unreachable" | "lost";

export type FileSummary = {
/** Its name. */
name: string,
/** Its size in bytes. */
size: number,
/** Its size as text, such as `1.2 MB`. */
size_text: string,
/** Its media type according to the sender. */
media_type: string,
/** Its BLAKE3 hash in hexadecimal. */
hash: string,
/** Its width and height in pixels, if it is an image or a video. */
dimensions: [number, number] | null,
/** Whether it has a thumbnail. */
has_thumbnail: boolean,
/** The ticket for transferring it, which works on every server. Absent until a server has issued one, and replaced
 * before it expires. */
ticket: string | null,
/** How far it has got. */
state: FileStatus,
/** Its entry in [`Snapshot::uploads`](super::Snapshot::uploads), if it has one. */
upload: Upload | null,
};

export type Focus = {
/** The entry, which is loaded but may be outside the viewport. Pass it as
 * [`Viewport::last`](super::Viewport::last), or use [`View::below`](crate::View::below) to center it. */
entry: EntryId,
/** Grows with every jump, also to the same entry. Scroll to the entry once for each value. */
serial: number,
/** Whether it is the first unread entry, where a conversation or thread opens. Scroll it to the top, below its
 * divider, and don't highlight it. */
is_first_unread: boolean,
};

export type Gesture = { "control": number } | "submit" | "close" | "close_all";

export type HistoryState = "loaded" | "unloaded" | "loading" | "complete";

export type IdentitySummary = {
/** The author of its messages. */
id: string,
/** Its name in the other chat. */
name: string,
/** The chat that it was imported from. */
source: string,
/** Its ID there. */
source_id: string,
/** Whether it was a program. */
is_bot: boolean,
/** The nickname of the user that it is assigned to. */
holder: string | null,
/** The number of public rooms it is in. */
public_rooms: number,
/** The number of private rooms and direct conversations it is in. */
private_rooms: number,
/** The person's full name; empty if unknown. */
full_name: string,
/** Their email address; empty if unknown. */
email: string,
/** Whether their account there was deactivated. */
is_deactivated: boolean,
/** The IDs of its valid personal invitations. */
invitations: Array<string>,
/** Whether it was a guest there. Its invitation then makes an external member, unless anyone can join. */
is_external: boolean,
};

export type InvitationSummary = {
/** What to revoke it by. */
id: string,
/** The nickname of the user who created it. */
creator: string,
/** Whether it leads to a room, and not only to the chat. */
has_room: boolean,
/** The name of that room, unless it is private and the user is outside it. */
room: string | null,
/** When it expires, in unix milliseconds. */
expires_ms: number,
/** How many people it is for. */
people: number,
/** How many have used it. */
used: number,
/** Whether it admits people without an account where guests are not allowed. */
admits_newcomers: boolean,
};

export type LinkAction = { "load": string }
  | { "forward": [ConversationId, string, string] }
  | { "remove_preview": EntryId };

export type LoginRefusal = "code_required" | "factor_required" | "no_account";

export type LoginSummary = {
/** The name to log in with. */
name: string,
/** Whether it has a password. */
has_password: boolean,
/** Whether it has a second factor. */
has_second_factor: boolean,
/** The number of unused recovery codes. */
recovery_codes_left: number,
/** Whether the owner requires a second factor. */
requires_second_factor: boolean,
/** The name of the chat's single sign-on provider, if it has one. */
provider: string | null,
/** Whether the account is linked to it. */
is_linked: boolean,
};

export type ManagedUser = {
/** Their account. */
account: string,
/** Their nickname. */
nick: string,
/** Their full name, which may be empty. */
full_name: string,
/** Their role. */
role: ChatRole,
/** Whether they are online. */
presence: Presence,
/** Whether they have no way to log in on another device. */
is_guest: boolean,
/** Whether the account is an app's. */
is_app: boolean,
/** Whether they use single sign-on. */
is_linked: boolean,
/** Whether a group at the provider makes them an administrator. */
is_provider_admin: boolean,
/** Whether they must log in at the provider again. */
is_login_expired: boolean,
/** Whether they have a second factor. */
has_second_factor: boolean,
/** Whether they are suspended. */
is_suspended: boolean,
/** Set if they are an external member. */
external: ExternalTerms | null,
};

export type Member = {
/** Their account. */
account: string,
/** Their nickname. */
nick: string,
/** Their role in the room. */
role: Role,
/** Whether they are online. */
presence: Presence,
/** See [`Author::tag`](super::Author::tag). */
tag?: string,
};

export type MemberList = {
/** The number of members. */
total: number,
/** How many of them are online. */
online: number,
/** The first 100 members: online, then away, then offline. */
people: Array<Member>,
};

export type MembershipChange = "joined" | "left";

export type MessageStatus = "loading" | "loaded" | "deleted" | "unavailable";

export type NewCredential = {
/** The webhook's room. Absent for an API token. */
room: string | null,
/** Its [`CredentialSummary::id`]. */
id: string,
/** The token, or the webhook's URLs. */
secrets: Array<string>,
/** What to tell the user if each URL depends on one server. */
warning: string | null,
};

export type NewFactor = {
/** The key, in base32. */
key: string,
/** The content of the QR code. */
uri: string,
/** The recovery codes. */
recovery_codes: Array<string>,
};

export type NotificationSettings = {
/** Whether notifications are paused. */
do_not_disturb: DoNotDisturb,
/** The minutes after local midnight at which quiet hours start and end. */
quiet_hours: [number, number] | null,
/** The same for Saturdays and Sundays, if those differ. Equal minutes mean the whole day. */
weekend_quiet_hours: [number, number] | null,
/** When notifications resume, in Unix milliseconds, if they are paused now and not indefinitely. */
quiet_until_ms: number | null,
/** The name of their time zone, which may be empty. */
time_zone: string,
/** Whether do not disturb or quiet hours apply now. */
is_quiet: boolean,
/** Whether only `@name` mentions the user, and their name alone does not. */
requires_at: boolean,
/** Whether urgent messages obey muting, do not disturb and quiet hours. */
silences_urgent: boolean,
/** The words that count as a mention of the user. */
highlight_words: Array<string>,
};

export type NotifiedMessage = {
/** The message's link, as in the notification. */
link: string,
/** Where it was sent. */
conversation: ConversationId,
/** Whether it still waits for an acknowledgement. */
is_waiting: boolean,
/** How many other open alerts its page stands for. If there are none and it no longer waits, remove the notification. */
other_alerts: number,
/** The text to show instead of the notification's, if the message was edited. */
edited_text: string | null,
};

export type NtfyFailure = "refused" | "unreachable" | "turned_off";

export type NtfyStatus = {
/** Its server, or `None` if there is no subscription. */
host: string | null,
/** Whether the user lets it get the text. */
shows_text: boolean,
/** Whether it gets nothing, because its login has ended or the operator no longer allows it. */
has_ended: boolean,
};

export type OfferedIdentity = {
/** Their nickname in the other chat. */
nick: string,
/** Their full name; empty if unknown. */
full_name: string,
/** The number of public rooms they were in. */
public_rooms: number,
/** The number of private rooms and direct conversations they were in. */
private_rooms: number,
};

export type OnCall = {
/** Their nickname. */
nick: string,
/** How a page would reach them. */
reach: Reach,
};

export type PagePreviewCard = {
/** Its URL. */
url: string,
/** The site's name. */
site: string,
/** The page's title. */
title: string,
/** Its description, which may be empty. */
description: string,
/** Whether to offer removing the preview. */
can_remove: boolean,
};

export type PagingAction = "load"
  | { "set_fallback": [string, Fallback | null] }
  | { "revoke": string }
  | { "set_ntfy": {
/** The topic's address. */
url: string,
/** The access token, or empty. */
token: string,
/** Whether ntfy may get the text. */
shows_text: boolean,
/** The user's language. */
language: string, } } | "remove_ntfy" | "test" | "acknowledge_all";

export type PagingProblem = "nobody_reachable" | "paused" | "room_gone" | "group_gone" | "old_keys" | "revoked";

export type PagingState = {
/** The paging webhooks that concern the user, once they are [loaded](PagingAction::Load). */
webhooks: Array<PagingWebhook>,
/** The groups that have a fallback, each with it. They are loaded too. */
fallbacks: Array<[string, Fallback]>,
/** The user's ntfy subscription. */
ntfy: NtfyStatus,
/** Why pages don't get through to it, if they don't. */
ntfy_failure: NtfyFailure | null,
/** The status of the latest change or test. */
status: RequestStatus,
/** What has become of the latest urgent notifications, oldest first. */
notified: Array<NotifiedMessage>,
};

export type PagingWebhook = {
/** What to revoke it by. */
id: string,
/** Its name. */
name: string,
/** Its creator's nickname. */
creator: string,
/** Its room's name, if the user can read that. */
room: string | null,
/** The group that it pages. */
group: string,
/** That group's fallback. */
fallback: Fallback | null,
/** The members of the group. Empty unless the user can read the room. */
members: Array<OnCall>,
/** The same for the fallback group. */
fallback_members: Array<OnCall>,
/** How many of its alerts are open. */
open_alerts: number,
/** What is wrong with it. */
problem: PagingProblem | null,
};

export type PanelTab = "pins" | "files";

export type PendingChange = "reaction" | "edit" | "deletion" | "vote" | "reminder";

export type PeopleAction = { "show": {
/** Their account IDs. Invalid ones are ignored. */
accounts: Array<string>,
/** The nicknames of those whose accounts are unknown. */
nicks: Array<string>, } }
  | { "search": Array<string> }
  | { "search_more": string }
  | { "change": PeopleChange };

export type PeopleChange = { "update_profile": {
/** The full name. */
name: string | null,
/** The title. */
title: string | null,
/** The IANA name of the time zone. */
time_zone: string | null, } }
  | { "set_nick": string }
  | { "set_status": ProfileStatus | null }
  | { "set_photo": Array<number> | null }
  | { "set_blocked": [string, boolean] }
  | { "add_emoji": [string, Array<number>] }
  | { "remove_emoji": string }
  | { "set_highlight_word": [string, boolean] };

export type PeopleSearch = {
/** What was typed. An empty query matches everyone. */
query: string,
/** The matches. Until a server has responded, they are those that this device knows. */
people: Array<Profile>,
/** Whether [`PeopleAction::SearchMore`] can fetch more. */
has_more: boolean,
/** The state of the latest page. */
status: RequestStatus,
};

export type PeopleState = {
/** False if the server is too old for profiles. */
is_supported: boolean,
/** The user's own profile, once it is loaded. */
me: Profile | null,
/** The loaded profiles of the latest [`PeopleAction::Show`]. */
profiles: Array<Profile>,
/** The searches of the latest [`PeopleAction::Search`]. */
searches: Array<PeopleSearch>,
/** The accounts that the user has blocked. */
blocked: Array<string>,
/** The chat's custom emoji. */
emoji: Array<CustomEmoji>,
/** Images are at `/images/TICKET/IMAGE` on every server. */
image_ticket: string | null,
/** The result of the latest [`PeopleChange`]. */
change: RequestStatus,
};

export type PlanAction = "load"
  | { "remind": [string, number | null] }
  | { "send_later": number }
  | { "replace": [string, string, number | null] }
  | { "cancel": string }
  | { "open_thread_draft": [ConversationId, string] };

export type PlansState = {
/** The reminders, earliest first. */
reminders: Array<ReminderItem>,
/** The messages that wait or have failed, earliest first. */
scheduled: Array<ScheduledItem>,
/** The drafts of conversations and threads. */
drafts: Array<DraftItem>,
/** The status of the latest change. */
status: RequestStatus,
/** Whether some server lacks a cancellation, so that the message may still go out. */
may_still_be_sent: boolean,
};

export type PollAction = { "create": [string, Array<string>, boolean] }
  | { "toggle": [EntryId, number] }
  | { "close": EntryId }
  | { "list_voters": EntryId };

export type PollOption = {
/** What it says. */
text: string,
/** How many users chose it. */
count: number,
/** Whether the user did. */
is_mine: boolean,
/** The first ten of them, or more after [`PollAction::ListVoters`]. */
voters: Array<Author>,
/** Its text with links and mentions. */
spans: Array<TextSpan>,
};

export type PollSummary = {
/** The question. */
question: Array<TextSpan>,
/** The options. */
options: Array<PollOption>,
/** How many users have voted. */
voters: number,
/** Whether a user can choose several options. */
is_multiple: boolean,
/** Whether it is closed. */
is_closed: boolean,
/** Whether to offer voting. */
can_vote: boolean,
/** Whether to offer closing it. */
can_close: boolean,
};

export type PreparedFile = {
/** Its name. Paths and unsafe characters are removed from it. */
name: string,
/** Its size in bytes. */
size: number,
/** Its first 64 bytes, or all if it has fewer. They determine its media type. */
head: Array<number>,
/** Its BLAKE3 hash in hexadecimal. */
hash: string,
/** Its width and height in pixels, if it is an image or a video. */
dimensions: [number, number] | null,
/** Its thumbnail's size, at most 512 KiB, and BLAKE3 hash in hexadecimal. */
thumbnail: [number, string] | null,
};

export type Presence = "online"
  | { "away": {
/** Since when, in unix milliseconds. */
since_ms: number,
/** The away message, which may be empty. */
reason: string, } }
  | { "offline": {
/** Since when, in unix milliseconds; 0 if unknown. */
since_ms: number, } };

export type Profile = {
/** Their account. */
account: string,
/** Their current nickname, which is unique. */
nick: string,
/** Their full name. */
name: string,
/** What they do. */
title: string,
/** The IANA name of their time zone. */
time_zone: string,
/** Their status, until it expires. */
status: ProfileStatus | null,
/** The ID of their photo. */
photo: string | null,
/** Whether the name could be taken for another user's. If so, show the nickname beside it. */
is_name_ambiguous: boolean,
/** Whether it is an imported identity, whose nickname a user may also have. */
is_imported: boolean,
/** Whether they are connected. */
is_online: boolean,
/** Whether the account was deleted. Nothing is left of its profile then. */
is_deleted: boolean,
/** Whether do not disturb or their quiet hours apply now. */
has_paused_notifications: boolean,
/** Whether they are an external member. Show it beside their name. */
is_external: boolean,
/** Whether it is an app. Show it beside its name. */
is_app: boolean,
};

export type ProfileStatus = {
/** One standard emoji, or nothing. */
emoji: string,
/** The text, which may be empty. */
text: string,
/** When it ends, in Unix milliseconds. */
expires_ms: number | null,
};

export type PromptAction = "confirm" | "cancel"
  | { "retry": number }
  | { "dismiss": number };

export type PromptsState = {
/** The latest failures, oldest first. */
failures: Array<FailedAction>,
/** What the user must confirm before the draft is submitted. */
question: string | null,
/** Whether a server has yet to confirm an action that a restart would forget. */
has_unconfirmed: boolean,
/** Whether there is a draft or an unsent message, which logging out would delete. */
has_unsent_text: boolean,
};

export type ProviderAccount = "existing" | "current" | "create" | "link_guest";

export type PushState = {
/** The cluster's VAPID public key in hexadecimal, once [`Action::LoadPushKey`](super::Action::LoadPushKey) has
 * loaded it. */
key: string | null,
/** The account that would be notified. When it changes, end the browser's subscription and make a new one. */
account: string | null,
/** Whether the servers have the subscription, or why they refused it or the request for the key. */
status: RequestStatus,
/** Whether the push service has accepted the latest [`Action::TestPush`](super::Action::TestPush). */
test: RequestStatus,
/** The endpoint of a subscription that its push service no longer knows. End it, and make a new one. */
gone_endpoint: string | null,
};

export type Quotation = {
/** Its link. Send [`LinkAction::Load`] when this is shown, and every minute from then on. */
link: string,
/** Its author. Absent while it is not loaded or the user can't read it, and so is the rest. */
author: Author | null,
/** The name of its room, if the user is in that. */
room: string | null,
/** Its group or direct conversation and the other people there, if the user is in that. */
people: [ConversationId, string] | null,
/** When it was sent, in Unix milliseconds. */
time_ms: number,
/** Its text. */
text: Array<TextSpan>,
/** Its file. */
file: FileSummary | null,
/** Whether it is forwarded. The entry's text is then only the comment. */
is_forward: boolean,
/** What to show instead of a forwarded message that is not loaded. */
placeholder: string | null,
/** The URL in a forward without a mark, which may have been pasted from another chat. */
url: string | null,
};

export type Quote = {
/** Whether the message is there. If not, `author` is absent and `text` is a placeholder to show as it is. */
state: MessageStatus,
/** Its author. */
author: Author | null,
/** Its start, on one line and without markup. A longer text is cut at 200 characters and ends with `…`. */
text: string,
/** Its link, for [`Action::OpenMessage`](super::Action::OpenMessage). */
link: string,
};

export type Reach = "ntfy" | "push" | "session" | "nothing" | "failing" | "silenced" | "not_in_room" | "ntfy_ended";

export type ReactionSummary = {
/** The emoji. */
emoji: string,
/** How many users reacted; at least 1. */
count: number,
/** Whether the user is one of them. */
is_mine: boolean,
/** The nicknames of the first 10 with any [tag](Author::tag), earliest first. */
names: Array<string>,
};

export type ReadOnlyStatus = {
/** The room. */
room: string,
/** The member. */
account: string,
/** Whether they are read-only. */
is_read_only: boolean,
};

export type ReminderItem = {
/** When it is due. */
at_ms: number,
/** Whether that time has come. */
is_due: boolean,
/** The message's link. */
link: string,
/** Where it is. */
conversation: ConversationId,
/** That conversation's name. */
name: string,
/** Who sent it. */
author: Author,
/** When. */
time_ms: number,
/** Its start, without markup. */
text: string,
};

export type Renewal = {
/** The provider's name. */
provider: string,
/** When it expires, in unix milliseconds. */
by_ms: number,
/** Whether less than a quarter is left. */
is_urgent: boolean,
};

export type ReportAction = { "prepare": string }
  | { "file": [ReportRecipients, string] }
  | { "delete": string }
  | { "kick": string }
  | { "suspend": string }
  | { "close": string }
  | { "pass_on": string };

export type ReportRecipients = "moderators" | "administrators" | "both";

export type ReportSummary = {
/** Who filed it. */
reporter: Author,
/** When, in Unix milliseconds. */
time_ms: number,
/** Why. */
reason: string,
/** The message's text at that time, as it was typed. */
text: string,
};

export type ReportedMessage = {
/** Its link. */
link: string,
/** Who sent it. */
author: Author,
/** Its room's name, unless it is in a conversation or a room that the user can't read. */
room: string | null,
/** Its reports. */
reports: Array<ReportSummary>,
/** Its file, or that of the message that it forwards, if its reports keep one. */
file: FileSummary | null,
/** Whether there was such a file, but its reports had no space to keep it. */
is_file_left_out: boolean,
/** Whether it is known to be deleted. */
is_deleted: boolean,
/** Whether the user can go to it. */
can_open: boolean,
/** Whether to offer deleting it. */
can_delete: boolean,
/** Whether to offer removing its author from the room. */
can_kick: boolean,
/** Whether to offer suspending its author. */
can_suspend: boolean,
/** Whether it is the user's own report, which nobody else receives any more. */
is_returned: boolean,
/** Whether to offer sending it to the administrators. */
can_pass_on: boolean,
/** Why the latest action on it failed. */
failure: string | null,
};

export type ReportsState = {
/** The reported messages, oldest report first. */
queue: Array<ReportedMessage>,
/** Where the [prepared](ReportAction::Prepare) report can go, with the default first. `None` while that is unknown. */
choices: Array<ReportRecipients> | null,
/** The status of that report. */
filing: RequestStatus,
};

export type Request = { "set_nick": string }
  | { "set_away": string | null }
  | { "ignore": string }
  | { "create_group": Array<string> }
  | { "open_group": Array<string> }
  | { "set_moderator": [string, boolean] }
  | { "set_read_only": [string, boolean] }
  | { "kick": {
/** Their nickname. */
nick: string,
/** The reason, which may be empty. */
reason: string, } }
  | { "ban": {
/** Their nickname. */
nick: string,
/** For how long. Zero means permanently. */
duration_ms: number,
/** The reason, which may be empty. */
reason: string, } }
  | { "set_topic": string } | "list_pins"
  | { "set_notify_all": boolean }
  | { "set_private": boolean }
  | { "set_hidden": boolean }
  | { "set_moderated": boolean }
  | { "rename_room": string }
  | { "delete_room": string }
  | { "claim_ownership": string }
  | { "accept_invitation": string };

export type RequestStatus = "idle" | "pending" | "done"
  | { "failed": string };

export type ResetSummary = {
/** Who made the link: an owner's nickname, or "a server operator". */
by: string,
/** When it was used, in unix milliseconds. */
at_ms: number,
};

export type RestrictionKind = "key" | "limit" | "topic_lock" | "voice" | "ban_mask" | "except_mask" | "invite_mask";

export type Role = "member" | "moderator" | "founder";

export type RoomAction = { "add_people": [string, Array<string>] } | "accept_add_offer" | "dismiss_add_offer"
  | { "set_favourite": [ConversationId, boolean] }
  | { "set_archived": boolean }
  | { "set_default": [string, boolean] }
  | { "open_panel": PanelTab } | "load_more_files" | "close_panel"
  | { "unpin": string }
  | { "preview": [string, string] }
  | { "set_section": string }
  | { "set_retention": RoomRetention };

export type RoomPanel = {
/** What it lists. */
tab: PanelTab,
/** Whether more entries are loading, or could not be loaded. */
status: RequestStatus,
/** The messages, newest first. */
entries: Array<TimelineEntry>,
/** Whether to offer [`RoomAction::LoadMoreFiles`]. */
has_more: boolean,
/** Whether any message is left out because the user has blocked its author. */
has_blocked: boolean,
};

export type RoomRestrictions = {
/** The room. */
room: string,
/** The key that users need to join. Outsiders see `*`. */
key: string | null,
/** The maximum number of members. */
limit: number | null,
/** Whether only moderators can set the topic. */
is_topic_locked: boolean,
/** The members who can post while only moderators can. */
voiced: Array<string>,
/** The `nick!user@host` patterns of users who can't join or post, including those of banned accounts. */
ban_masks: Array<string>,
/** The patterns of users to whom the ban masks don't apply. */
except_masks: Array<string>,
/** The patterns of users who can join although the room is private. */
invite_masks: Array<string>,
};

export type RoomRetention = {
/** The maximum age of a message in milliseconds, or 0 for no limit. */
age_ms: number,
/** How many of the newest messages are retained, or 0 for no limit. */
messages: number,
};

export type RoomSummary = {
/** The room's id. */
id: string,
/** Its name. */
name: string,
/** The number of members. */
members: number,
/** The number of moderators. If there is none, the owner can appoint one. */
moderators: number,
};

export type RoomsState = {
/** The status of the latest `AddPeople`, `SetArchived` or `SetDefault`. A failure has a line for each refusal. */
status: RequestStatus,
/** The default rooms. Newcomers start in the first. */
defaults: Array<string>,
};

export type ScheduledItem = {
/** When it is due. */
at_ms: number,
/** The link that it will have. */
link: string,
/** Where it goes. */
conversation: ConversationId,
/** That conversation's name, which is empty if the user has lost it. */
name: string,
/** Its text, as it was typed. */
text: string,
/** Why it will not be sent. */
failure: string | null,
/** What the user has to do for it to be sent. */
warning?: string | null,
};

export type SearchContext = {
/** The hit's link. */
link: string,
/** Whether the messages have been loaded. */
status: RequestStatus,
/** The message before the hit. */
before: TimelineEntry | null,
/** The message after the hit. */
after: TimelineEntry | null,
};

export type SearchMatch = {
/** Its link, for [`Action::OpenMessage`](super::Action::OpenMessage). No two hits have the same. */
link: string,
/** Where it was sent. */
conversation: ConversationId,
/** The conversation's name, without `#` or `@`. */
name: string,
/** Its author. */
author: Author,
/** The servers' time in unix milliseconds. */
time_ms: number,
/** About 200 characters around the first match, on one line, with `…` where they are cut. The matches are
 * [`TextSpan::Highlight`], and the rest is [`TextSpan::Text`]. */
excerpt: Array<TextSpan>,
/** The whole message, in whose text only the matches are [`TextSpan::Highlight`]. No action accepts its ID.
 * Absent after [`Action::Search`](super::Action::Search), and if the viewport has no entries. */
entry: TimelineEntry | null,
/** The words that matched, to be marked in the code and links of `entry`, which can't contain highlights. */
matched_words: Array<string>,
/** The name of the file of `entry`, with the matches highlighted. */
file_name: Array<TextSpan>,
/** Whether it is a reply in a thread. */
is_reply: boolean,
};

export type SearchQuery = {
/** The query as typed, with its filters and operators. */
query: string,
/** Whether the best matches come first, instead of the newest. */
is_ranked: boolean,
/** Whether to find only messages with a file. */
is_for_files: boolean,
};

export type SearchState = {
/** The query as typed, with its filters. */
query: string,
/** The status of the latest page. A failure says what is wrong, also with the query itself. */
status: RequestStatus,
/** The hits so far, in order. They follow edits, and deleted ones disappear. */
hits: Array<SearchMatch>,
/** Whether [`Action::SearchMore`](super::Action::SearchMore) may find further hits. */
has_more: boolean,
/** Whether hits may be missing, because the server is still indexing or catching up. */
is_incomplete: boolean,
/** Whether the best matches were requested first. */
is_ranked: boolean,
/** Whether only messages with a file were requested. */
is_for_files: boolean,
/** Whether only the newest few hundred matches were ranked, and there may be older ones. */
is_ranking_limited: boolean,
/** Whether the server is too old for word forms and ranking, so that the hits are newest first. */
is_basic: boolean,
/** What surrounds the hit that is expanded. */
context: SearchContext | null,
};

export type SecurityAction = { "log_in": {
/** The registered name. */
name: string,
/** The password. */
password: string,
/** A code of the current second factor, a recovery code, or nothing. */
code: string,
/** What to change. This logs out all other devices. */
change: SecurityChange | null, } }
  | { "provider_log_in": {
/** A server's proof of that. */
proof: string,
/** Which account. */
account: ProviderAccount, } }
  | { "await_approval": string }
  | { "prepare_factor": {
/** The factor's seed. */
seed: string,
/** The account's name in the authenticator app. */
name: string, } }
  | { "find_device": string }
  | { "approve_device": string }
  | { "create_app_password": string } | "forget_secrets";

export type SecurityChange = { "enrol": {
/** The new factor's seed. */
seed: string,
/** Its current code. */
code: string, } } | "remove_factor"
  | { "link_provider": string };

export type SecurityState = {
/** How the account logs in. Loaded with its devices, except from older servers. */
status: LoginSummary | null,
/** What the latest login lacked, if the user can supply that. */
refusal: LoginRefusal | null,
/** The second factor that is being set up. */
new_factor: NewFactor | null,
/** What to enter on another device to approve this one. */
approval_code: string | null,
/** The name of the device that was found by its code. */
waiting_device: string | null,
/** The latest app password. */
app_password: string | null,
};

export type ServerCard = {
/** Its name. */
name: string,
/** Whether it is reachable. */
is_up: boolean,
/** Whether it is unreachable, and that is normal for its site. */
is_away: boolean,
/** Whether a problem names it. */
has_problem: boolean,
/** The release that it runs. */
version: string | null,
/** Roughly how many users are connected to it. */
users: number | null,
/** Roughly how much space it has left. */
free_bytes: number | null,
/** When its certificate for browsers expires, in Unix milliseconds. */
certificate_ends_ms: number | null,
/** Whether it stores messages. */
messages: ServerCheck,
/** Whether it stores files. */
files: ServerCheck,
/** Whether its web app is reachable. */
web: ServerCheck,
};

export type ServerCheck = "unknown" | "off" | "passed" | "failed";

export type ServerProblem = {
/** What is wrong. */
summary: string,
/** What to do. Commands are in backticks. */
action: string,
};

export type ServerStatus = {
/** The server's name. */
name: string,
/** Whether it is running, as far as the current server knows. */
is_up: boolean,
/** Whether this session is connected to it. */
is_current: boolean,
};

export type ServersOverview = {
/** Whether the current server can't reach a majority. */
lacks_quorum: boolean,
/** Sorted by name. */
servers: Array<ServerCard>,
/** The faults that can wait. */
warnings: Array<ServerProblem>,
/** Whether a requested backup is still running. */
is_backing_up: boolean,
/** The backups in the servers' folders. */
backups: BackupState,
/** Their off-site copies. */
copies: BackupState,
/** Whether a server is making an off-site copy, or is about to. */
is_copy_pending: boolean,
};

export type SiteAway = {
/** Its name, or "the main site". */
name: string,
/** Since when, in Unix milliseconds. */
since_ms: number,
};

export type Snapshot = {
/** The user's nickname. */
me: string,
/** The chat's name, and the user's role in it. */
chat: ChatSummary,
/** Whether to suggest setting a password: the user is a guest who has sent a message, or owns the chat. */
offers_password: boolean,
/** The identity that a personal invitation offers to this account. */
identity_offer: OfferedIdentity | null,
/** The single sign-on login to renew, if that is due. */
renewal: Renewal | null,
/** The state of the connection to the cluster. */
connection: ConnectionState,
/** Whether the server has lost contact with the others, and no better one was found. False while disconnected. */
is_cut_off: boolean,
/** The sites that are out of reach, which is normal. */
sites_away: Array<SiteAway>,
/** The cluster's servers, sorted by name. */
servers: Array<ServerStatus>,
/** What is wrong with the servers. Empty unless the user is the owner or an administrator. */
problems: Array<ServerProblem>,
/** Rooms by name, then direct messages, most recent first. */
conversations: Array<ConversationSummary>,
/** The active conversation. Absent only until the first one opens. */
active: ActiveConversation | null,
/** The open search, if any. */
search: SearchState | null,
/** The servers' time in unix milliseconds; 0 until a server has responded. */
clock_ms: number,
/** This device's push notifications. */
push: PushState,
/** The user's unfinished uploads in all conversations, oldest first. */
uploads: Array<Upload>,
/** The results of the latest [`Action::CheckUpload`](super::Action::CheckUpload) for each size. */
upload_checks: Array<UploadCheck>,
/** The user's Activity. If absent, offer no [`AttentionAction`](super::AttentionAction). */
activity: ActivityState | null,
/** The default rooms, and the status of changes to rooms. */
rooms: RoomsState,
/** The calls, if the view has [them](crate::View::with_calls). */
calls: CallsState,
/** The apps, if the view has [them](crate::View::with_apps). */
apps: AppsState,
/** The user's plans, if the view has [them](crate::View::with_plans) and the server supports them. */
plans: PlansState | null,
/** The reports, if the view has [them](crate::View::with_reports) and the server supports them. */
reports: ReportsState | null,
/** The user's email. If absent, the chat sends none, so don't mention it. */
email: EmailState | null,
/** The user groups. */
user_groups: UserGroupsState,
/** The setup of paging. */
paging: PagingState,
/** Failed actions, and the open question. */
prompts: PromptsState,
/** The latest unread messages of each [previewed](super::AttentionAction::PreviewUnread) conversation that is loaded. */
unread: Array<[ConversationId, Array<TimelineEntry>]>,
/** Whether the chat's settings admit nobody without an invitation. */
requires_invitation: boolean,
/** Whether the chat's settings allow no new files, so that none should be offered. */
are_files_off: boolean,
};

export type TextSpan = { "text": string }
  | { "link": string }
  | { "mention": string }
  | { "highlight": string }
  | { "code": string }
  | { "code_block": string }
  | { "bold": Array<TextSpan> }
  | { "italic": Array<TextSpan> }
  | { "strikethrough": Array<TextSpan> }
  | { "labelled_link": {
/** What to show. It contains no links. */
label: Array<TextSpan>,
/** The complete target. It starts with `http://`, `https://` or `mailto:`, or is `#` and a `TimelineEntry::link`. */
url: string, } }
  | { "block_quote": Array<TextSpan> }
  | { "list": {
/** The number of the first item. Absent for bullets. */
start: number | null,
/** The items, without their bullets or numbers. */
items: Array<Array<TextSpan>>, } }
  | { "source_code": {
/** The name after the fence, in lower case. */
language: string,
/** The code. */
code: string, } }
  | { "table": {
/** How each column is aligned. */
columns: Array<Alignment>,
/** The cells of the header and of each row. A row may lack its last cells. */
rows: Array<Array<Array<TextSpan>>>, } };

export type Thread = {
/** The first message, if `root_status` is [`MessageStatus::Loaded`]. */
root: TimelineEntry | null,
/** Whether the first message is there. Its replies stay if it is deleted. */
root_status: MessageStatus,
/** All loaded replies, oldest first, and then the user's unsent ones. Direct replies to the root have no quote. */
replies: Array<TimelineEntry>,
/** What precedes them; never [`HistoryState::Loaded`].
 * [`Action::LoadOlderReplies`](super::Action::LoadOlderReplies) fetches more. */
history: HistoryState,
/** The text of its own composer: see [`Action::InThread`](super::Action::InThread). */
draft: string,
/** Whether that text must be hidden, because it may contain a password. */
draft_has_password: boolean,
/** What that text replies to, if not the root. */
composer_mode: ComposerMode | null,
/** The answers and errors since that composer was last submitted. They are also in the conversation's timeline. */
notes: Array<TimelineEntry>,
/** Whether the user follows it. */
is_following: boolean,
/** Whether the next reply also appears in the conversation's timeline. Sending it turns this off. */
also_sends_to_room: boolean,
/** The reply to scroll to. */
focus: Focus | null,
/** Whether the loaded replies end before the newest. Offer
 * [`AttentionAction::JumpToLatestReply`](super::AttentionAction::JumpToLatestReply) then. */
has_unloaded_newer: boolean,
/** Whether any loaded reply is left out because the user has blocked its author. */
has_blocked: boolean,
};

export type ThreadPreview = {
/** Up to five of those who replied last. Empty until the entry has been [shown](AttentionAction::Shown). */
repliers: Array<Author>,
/** The time of the newest reply in unix milliseconds; 0 if not known yet. */
last_reply_ms: number,
/** The unread replies, if the user follows the thread or they mention the user; 100 means 100 or more. */
new_replies: number,
};

export type TimelineEntry = {
/** The entry's id. */
id: EntryId,
/** What kind of entry it is. */
kind: EntryKind,
/** Its author. Absent for entries that this client generates. */
author: Author | null,
/** The servers' time in unix milliseconds; 0 if not known yet. */
time_ms: number,
/** Its current text, formatted. For a message with a file this is the caption, which may be empty. */
text: Array<TextSpan>,
/** The same with [tables](TextSpan::Table) and [languages](TextSpan::SourceCode), if it has any, for front ends
 * that can draw them. */
rich_text: Array<TextSpan> | null,
/** How far the user's own message has got. It is replicated only once its file is. */
delivery: DeliveryState,
/** The user's change to it that no server has confirmed. Its text and reactions already include it,
 * unless it is an acknowledgement. */
pending: PendingChange | null,
/** Whether it mentions the user or contains one of their highlight words. */
mentions_me: boolean,
/** Whether it is the first unread entry. */
is_first_unread: boolean,
/** The message's ID. Absent for other entries, and until a server has stored the message. */
mid: string | null,
/** The message's permanent link: a URL fragment of the web app without the `#`, which starts with `message/`.
 * Absent for other entries, and until a server has stored the message. */
link: string | null,
/** Whether it was edited. */
is_edited: boolean,
/** The message that it replies to. */
quote: Quote | null,
/** Its reactions, earliest first. */
reactions: Array<ReactionSummary>,
/** The number of replies in the thread that it starts. */
reply_count: number,
/** Whether to offer editing it. */
can_edit: boolean,
/** Whether to offer deleting it. */
can_delete: boolean,
/** Whether to offer reacting to it. */
can_react: boolean,
/** Whether to offer replying to it. */
can_reply: boolean,
/** Its file. */
file: FileSummary | null,
/** The thread that it starts, if it has replies and Activity is on. */
thread: ThreadPreview | null,
/** Whether it stands for a thread's first message that is gone. It has no author, its text says so, and only
 * [`Action::OpenThread`](super::Action::OpenThread) applies to it. */
is_placeholder: boolean,
/** Its state, if it is urgent. */
urgency: Urgency | null,
/** Whether the user has saved it for later. */
is_saved: boolean,
/** Whether it is pinned. */
is_pinned: boolean,
/** Whether it says that its author joined or left. Consecutive ones can be drawn as one line. */
membership: MembershipChange | null,
/** Whom its author removed, banned or gave another role. */
target?: Author,
/** Whom it names with `@`, under the nicknames that its text has. Other names after `@` mean nobody. Absent if that
 * is not recorded. */
mentioned?: Array<Author>,
/** Its buttons, if it has any or is an app's private reply. */
app?: AppEntry,
/** What it says in a few words, unless it is text. */
summary?: string,
/** Its poll. */
poll?: PollSummary,
/** Whether it says that a call has started. Its text then has the link to join. */
is_call?: boolean,
/** How that call has ended, if a server has recorded it. */
call_ending?: CallEnding,
/** The conversation of that call. */
call_in?: ConversationId,
/** Its alert. Its text says the same. */
alert?: AlertCard,
/** The preview of its first link. */
preview?: PagePreviewCard,
/** The message that it forwards or links to, if the view has [quotations](crate::Capability::Quotations). */
quotation?: Quotation,
/** The user groups that it mentions. */
groups?: Array<string>,
/** When the user is reminded of it, in Unix milliseconds. */
reminder_ms?: number,
};

export type Upload = {
/** The upload's id. */
id: UploadId,
/** The file's name. */
name: string,
/** The file's size in bytes. */
size: number,
/** The file's hash in hexadecimal. */
hash: string,
/** The link to its message, once a server has stored that. Save it with the source for
 * [`Action::ResumeUpload`](super::Action::ResumeUpload). Until then the outbox brings the upload back after a
 * restart. */
link: string | null,
/** The ticket to upload with. */
ticket: string | null,
/** The progress that the front end last reported. */
sent_bytes: number,
/** Why it has stopped. [`Action::RetryUpload`](super::Action::RetryUpload) clears it. */
error: string | null,
};

export type UploadCheck = {
/** The size that was asked about. */
size: number,
/** It fails only if a server refuses. Without a response it ends as done, because sending checks the limits again. */
status: RequestStatus,
};

export type UploadId = number;

export type UploadReport = { "progress": number }
  | { "failed": string } | "replicated";

export type Urgency = {
/** The recipients who have acknowledged it. */
acknowledged: Array<Author>,
/** The recipients who have not. Both lists are empty until a server has stored the message. */
waiting: Array<Author>,
/** Whether the user has yet to acknowledge it. Offer [`AttentionAction::Acknowledge`] then. */
needs_my_acknowledgement: boolean,
/** Whether the user has acknowledged it, but no server has confirmed that. Say so instead of offering it again. */
is_acknowledgement_unsent: boolean,
/** For its sender, the sites that don't have it yet. */
missing_sites: Array<string>,
};

export type UserGroupAction = "load"
  | { "set": [string, Array<string>, Array<string> | null] }
  | { "remove": string };

export type UserGroupSummary = {
/** Its name, without `@`. */
name: string,
/** Whom a mention notifies. */
members: Array<Author>,
/** Who can change its members, besides administrators. */
editors: Array<Author>,
};

export type UserGroupsState = {
/** The name of each, with its number of members. */
names: Array<[string, number]>,
/** The groups, once they are [loaded](UserGroupAction::Load). */
groups: Array<UserGroupSummary> | null,
/** The status of the latest change. */
status: RequestStatus,
/** How often `groups` has arrived. It shows when a load has finished, even if nothing has changed. */
loads: number,
};

export type UserSummary = {
/** Their account. */
account: string,
/** Their nickname. */
nick: string,
/** Whether they have a password. */
is_registered: boolean,
/** Whether they are online. */
presence: Presence,
/** The number of rooms they are in. */
rooms: number,
/** Their role in the cluster. */
role: Role,
/** Why they are suspended, if they are. */
suspended: string | null,
};

export type Viewport = {
/** The maximum number of entries. */
count: number,
/** The last entry to include. If absent, the newest. */
last: EntryId | null,
};

export type Visitor = {
/** The nickname to use if there is no account yet. */
name: string,
/** The fragment of the URL that was opened, such as `join/SECRET`. */
link: string,
/** This browser's name in the account's list of devices. */
device: string,
/** Whether to end with `name_taken` instead of making an account under a taken name. */
checks_name: boolean,
};
