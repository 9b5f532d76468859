### Texts that servers send as a code with arguments: see `text!` in crates/protocol.
### A text without a full stop is a reason, which is shown alone or inside another sentence.

## Access to rooms

ban-permanent = permanently
ban-last-minute = for 1 more minute
ban-minutes-left = for { $count } more minutes
ban-hours-left = for { $count } more hours
ban-days-left = for { $count } more days
no-such-room-name = there is no room “{ $name }”
no-such-room = there is no such room
room-not-synced = { $name } is not available yet; try again in a moment
room-unreachable = { $name } is not available right now; try again later
room-not-allowed = you can't open { $name }; ask a moderator to add you, or choose another name
room-is-private = { $name } is private; ask a moderator to add you
join-first = join { $name } first
# $duration is one of the ban- messages. $reason is empty, or a space and a text in parentheses.
banned-from-room = { $by } banned you from { $name } { $duration }{ $reason }
# $reason is empty, or a space and a text in parentheses. The same goes for the next message.
removed-from-room = { $by } removed you from { $name }{ $reason }; rejoin it first
removed-from-private-room = { $by } removed you from { $name }{ $reason }; only a moderator can add you again
address-banned = someone at your IP address was banned from { $name }; new accounts from that address must wait a day, unless a moderator adds them
founder-only = only the founder of { $name } can do that
moderators-only = only moderators of { $name } can do that
members-only = only members of { $name } can do that
you-are-read-only = you can only read in { $name }; a moderator can change that
cannot-post = you can't post in { $name }
only-members-post = only members can post in { $name }; join it first
only-registered-post = only people with a password can post in { $name }
only-moderators-post = only moderators can post in { $name }
mask-banned = you match a ban in { $name }; a moderator can change that
mask-silenced = you match a ban in { $name }, so you can only read; a moderator can change that
room-needs-key = { $name } needs a key. Enter it under "Browse or create".
wrong-room-key = that is not the key of { $name }; ask a member for it
room-is-full = { $name } is full; try again later, or ask a moderator to add you
stepped-down = you stopped moderating { $name }; make yourself a moderator again first
# Stands in for a room's $name in the messages above.
unnamed-room = the room

## Accounts and logging in

password-not-in-backup = the chat was restored from a backup that lacks this password; log in with the earlier one, or ask the owner for a reset link
password-now-required = this account has a password now; log in with it
password-was-changed = this account's password was changed; log in with the new one
device-logged-out = this device was logged out; log in with the password
device-name-exhausted = too many devices with that name were logged out; choose another device name
token-revoked = this API token was revoked; create a new one
token-ended = this API token ended when the account's password was changed, or the device that created it was logged out; create a new one
token-name-invalid = a token's name can't be empty or contain control characters
token-already-revoked = that token was already revoked
limit-tokens = you have reached the limit of { $max } API tokens; revoke one
no-such-token = your account has no such API token; check the list of tokens
certificate-revoked = that certificate was revoked; create a new one
certificate-needs-login = log in with your password to add another certificate
name-in-use = That name is taken. If it is yours, log in.
account-erased = this account and its messages were deleted
account-deleted = this account was deleted
no-such-account = there is no such account
delete-owner = the owner's account can't be deleted; transfer ownership first
limit-deleted-accounts = this chat has reached the limit of { $max } deleted accounts
delete-former-owner = a former owner's account can't be deleted while part of the chat is unreachable; try again later
device-in-use = you are using that device; log it out from another one
no-such-device = your account has no such device; check the device list
quiet-hours-invalid = quiet hours need two different times from 00:00 to 23:59
time-zone-invalid = a time zone needs a name like Europe/Paris
time-zone-offsets = a time zone can have up to { $max } offsets, oldest first
time-zone-too-far = a time zone can be at most { $max } hours from UTC
no-password-yet = you have no password yet; set one first
limit-device-names = you have too many device names; use an earlier one
limit-read-markers = you have read markers in too many conversations
# The text of a notification. $caption may be empty.
push-turned-off = push notifications are turned off in this chat
push-service-refused = this chat does not allow your browser's push service; ask an administrator to allow it
push-not-subscribed = this browser is not subscribed; turn notifications off and on
push-test-running = another test is in progress; try again
limit-notify-all = all messages of { $max } rooms notify you, which is the limit
device-name-invalid = the device name can't be empty or contain control characters
password-reset-by-user = Your password was reset on { $at } with a link from { $by }.
password-reset-by-operator = Your password was reset on { $at } with a link from an administrator.
wrong-codes-warning = On { $at }, someone gave your password with a wrong code. If that wasn't you, change your password.
reset-no-such-account = There is no such account.
reset-user-suspended = { $nick } is suspended. End the suspension first.
limit-resets = { $nick } has reached the limit of { $max } password resets.
reset-account-deleted = This password reset link is for an account that was deleted.
reset-link-outdated = This password reset link was already used, or the password has changed since it was made.
reset-link-revoked = This password reset link was revoked.
reset-link-expired = This password reset link has expired.
reset-link-former-owner = This password reset link was made before the chat changed owner.
reset-link-logged-out = This password reset link was made on a device that has been logged out.
reset-link-ended = { $problem } Ask the owner for a new one.
reset-link-replaced = A newer reset link has replaced this one.
reset-own-password = You can't create a reset link for yourself. Ask whoever runs this chat for one.
reset-needs-majority = passwords can't be reset right now; try again later
reset-link-unknown = This password reset link is unknown, or a newer link has replaced it.
reset-link-incomplete = This password reset link is incomplete. Copy all of it.
reset-link-used = This password reset link was already used.
reset-pending = the new password is still being saved
password-reset-log-in = { $notice } Log in with the new password. If you did not ask for this, someone else may have your account.
no-such-reset-link = That user has no reset link. Check the list.
highlight-invalid = a highlight word can't be empty or contain control characters
limit-settings = you have reached the limit of { $max } active settings; remove one first
author-renamed = no user is named “{ $name }”; its last author is now { $nick }
author-ambiguous = several authors have that name; use an account ID instead: { $ids }
password-throttled-for = too many wrong passwords; try again in { $seconds } s
wrong-password = wrong password
password-checks-busy = too many passwords are being checked right now
password-check-pending = your last password is still being checked
password-throttled = too many wrong passwords; wait a moment
logins-busy = too many users are logging in right now
password-checks-unavailable = passwords can't be checked right now
limit-devices = your account has reached the limit of { $max } devices; log one out
call-full = a call can have up to { $max } people
limit-calls = { $max } people are in calls on this server; try again later
calls-disabled = calls are turned off in this chat
wrong-name-or-password = wrong name or password
nick-taken = “{ $name }” is taken; choose another name
nick-awaited = someone else is waiting for your name “{ $own }” and would get it if you changed it to “{ $name }”; set a password first
invitation-required = you need an invitation to join: log in, or ask the chat's owner for an invitation
server-full = too many people are connected
limit-session-rooms = a session can have at most { $max } rooms open
limit-accounts = this chat has reached its account limit; log in with an existing account
newcomers-busy = too many people are joining at once
foreign-token = the account saved in this browser belongs to another chat
server-catching-up = the chat is still starting up
server-stopping = the chat is restarting
password-too-short = a password must have at least { $min } characters
password-too-long = a password can have at most { $max } bytes

## Invitations

invitation-expired = this invitation has expired; ask for a new one
invitation-used-up = this invitation has been used up; ask for a new one
invitation-needs-account = this invitation is for existing accounts only; ask the chat's owner for one that allows new users
invitation-unknown = there is no record of that invitation; copy the whole link, or ask for a new one
invitation-unreachable = that invitation can't be checked right now; try again later
invitation-people-range = an invitation is for 1 to { $max } people
invitation-expiry-past = this invitation has already expired; check your computer's clock, or choose a later expiry
invitation-expiry-far = an invitation can be valid for at most a year
inviters-only = only the owner and inviters can invite people to the chat; moderators can invite people to their rooms
limit-active-invitations = you have reached the limit of { $max } active invitations; wait for one to expire, or use one for several people
limit-invitations = you have reached the limit of { $max } invitations; ask someone else to create this one
limit-room-invitations = the limit of { $max } room invitations has been reached; people can still join by room name
invitation-banned = you are banned from the room this link is for; ask a moderator to lift the ban
invitation-address-banned = someone at your IP address was banned from this link's room; new accounts from that address must wait a day, unless a moderator adds them
invitation-by = by { $creator }
invitation-to-room = by { $creator } to { $room }
invitation-to-private-room = by { $creator } to a private room
# $origin is one of the three messages above.
invitation-summary = { $origin }, { $used } of { $people } used
invitation-summary-accounts = { $origin }, { $used } of { $people } used, needs an account
invitation-revoked-done = Invitation revoked. People who have already joined stay.
invitations-revoked-done = All invitations in your list are revoked. People who have already joined stay.
revoke-owner-link = This is an owner's link. To cancel it, open a newer one.
revoke-not-an-invitation = That is not an invitation. Use an ID from the list, or paste the whole link.
no-such-invitation = There is no invitation { $id } that you can revoke. Check the list.
revoke-not-allowed = Only the invitation's creator, a moderator of its room or the owner can revoke it.
invitation-revoked = this invitation was revoked; ask for a new one
invitation-invalid = this invitation is no longer valid; ask for a new one

## Administration

user-is-suspended = { $nick } is suspended; lift the suspension first
refused-by-provider = refused by the sign-on provider
suspend-yourself = you can't suspend yourself
user-inactive = the account of { $nick } is not active
appoint-moderator-only = in a room without moderators you can only appoint a moderator
room-has-moderator = { $name } still has a moderator, who can appoint others; if they lost their account, suspend it first
appoint-non-member = { $nick } is not a member of { $name }; only members can become moderators
chat-name-too-long = The chat's name can have at most { $max } characters.
chat-name-invisible = The chat's name can't contain control or invisible characters.
setting-operator-only = only whoever runs this chat can change { $key }
# $expected is one of the expected- messages.
setting-invalid = { $label }: “{ $value }” is not valid; use { $expected }
release-registered-name = { $nick } has a password, so the name can't be released
release-online-name = { $nick } is online, so the name can't be released
presence-unknown = it is not known who is online right now; try again later
no-such-identity = there is no such imported identity
limit-identities = { $nick } has reached the limit of { $max } imported identities
owner-only = only the owner of this chat can do that
no-owner-yet = this chat has no owner yet; ask whoever set it up for the owner's link
limit-owners = this chat has reached the limit of { $max } owners
link-foreign = this link is incomplete or belongs to another chat; copy all of it
owner-link-needs-majority = this link can't be checked right now; try again later
owner-link-expired = this link expired after a day; ask whoever set up the chat for a new one
owner-link-beaten = someone else opened a link first and owns this chat; ask for an invitation
owner-link-beaten-by = { $owner } opened a link first and owns this chat; ask { $owner } for an invitation
change-pending = the change is still being saved
# $duration is one of the duration- messages. $reason is empty, or a colon and a text, as in the next message.
account-suspended-for = your account is suspended for { $duration }{ $reason }
account-suspended = your account is suspended{ $reason }
duration-hour = an hour
duration-hours = { $count } hours
duration-days = { $count } days
suspend-owner = the owner can't be suspended; transfer ownership first
limit-suspensions = the limit of { $max } suspended accounts has been reached
# The user must type these two words in English.
expected-switch = yes or no
expected-number = a whole number from { $min } to { $max }
expected-size = a size such as 500MB or 20GiB
expected-size-up-to = a size such as 500MB, of at most { $max }

## Moderation

user-is-banned = { $nick } is banned; lift the ban first
user-already-in-room = { $nick } is already in { $name }
limit-invited-users = this room has reached the limit of { $max } invited users
limit-bans = { $name } has reached the limit of { $max } banned users
syncing-changes = recent changes are still arriving; try again
user-not-banned = { $nick } is not banned from { $name }
user-not-in-room = { $nick } is not in { $name }
kick-yourself = you can't kick yourself; leave the room instead
kick-founder = the founder of a room can't be removed from it
quiet-founder = the founder of a room can't be made read-only
unquiet-yourself = only another moderator can let you post again
limit-read-only-users = this room has reached the limit of { $max } read-only users
founder-role-fixed = the founder's role can't be changed
transfer-non-member = { $nick } is not a member of { $name }; they must join it first

## Rooms

not-in-room = you are not in { $name }
group-size = a group needs you and 1 to { $max } other users
name-ambiguous = several people are named { $name }; use one of their nicknames: { $nicks }
conversation-has-no-moderators = nobody can do that in a group conversation; start a new one, or create a private room
conversation-size = a group conversation needs you and 2 to { $max } other people
group-name-unavailable = { $name } can't be created; choose another name
group-user-unavailable = { $nick } can't be added to a new group; ask them first, then invite them
group-needs-name = you already have many groups with these users; give this one a name
room-key-invalid = a key must be one word without commas, and can't be * or start with a colon
member-limit-zero = the member limit must be at least 1
founder-role-own = only the founder can give up their own role
limit-voiced-users = this room has reached the limit of { $max } voiced users
mask-invalid = a mask must be one word of at most { $max } bytes without commas, such as spam*!*@*
limit-mask-list = this list has reached the limit of { $max } masks; remove one first
limit-masks = this room has reached the limit of { $max } different masks
room-exists = a room named { $name } already exists; choose another name
limit-room-names = { $name } has reached the limit of { $max } names; reuse one of its earlier names
delete-needs-all-servers = a room can't be deleted while part of the chat is unreachable; try again later
delete-has-members = { $name } still has members; you can delete it once they have left
retention-too-large = a room keeps at most { $max } messages, or all of them
webhook-name-invalid = a webhook's name follows the rules for nicknames: { $error }
webhook-needs-address = webhooks need a web address, and this chat has none; ask an administrator to set one
no-such-webhook = this room has no webhook with that ID; check its list of webhooks
limit-room-webhooks = this room has reached the limit of { $max } webhooks; revoke one
limit-own-webhooks = you have reached the limit of { $max } active or recent webhooks; ask another moderator to create this one
limit-webhooks = this chat has reached the limit of { $max } webhooks; only its owner can create more
room-name-was-private = { $name } was a private room; to reuse its name, create a new room
room-name-taken = the name { $name } is taken; choose another name
room-ambiguous = { $name } is ambiguous: a private room you have been in has or had that name
room-ambiguous-private = { $reason }; use { $name } for that room
room-ambiguous-other = { $reason }; use { $name } for the other room
user-has-no-account = { $nick } has no account; ask them to register first
limit-rooms = can't create { $name }: this chat has reached the limit of { $max } rooms; its owner can raise the limit
limit-own-rooms = can't create { $name }: you have reached the limit of { $max } rooms; ask someone else to create it
limit-open-rooms = you have { $max } rooms open; close one first
target-room-deleted = the room this was meant for has been deleted
target-room-replaced = the room this was meant for has been deleted; this is a new room with the same name
room-just-deleted = { $name } was just deleted; its name can be reused in { $seconds } s

## Messages, files and notifications

edit-own-only = you can only edit your own messages
delete-own-only = in a direct conversation, you can only delete your own messages
limit-reaction-emoji = this message has reached the limit of { $max } different emoji; use one of those
limit-own-reactions = you have { $count } reactions on this message; remove one first
limit-reactions = this message has reached the limit of { $max } reactions
message-was-deleted = that message was deleted
no-such-message = that message does not exist, or has expired
syncing-messages = recent messages are still arriving; try again
files-turned-off = attachments are turned off in this chat
file-too-large = the file is { $size }, but the limit is { $limit }; the chat's owner can raise the limit
file-account-full = the file is { $size }, but your account has { $left } of { $limit } left; delete some of your files first
file-storage-full = the file is { $size }, but this chat has { $left } of { $limit } left; its owner can raise the limit
limit-files = this chat has reached the limit of { $max } files; delete some first
limit-own-files = your account has reached the limit of { $max } files; delete some first
file-disk-full = the file is { $size }, but this chat's storage is nearly full; ask an administrator to free some space
limit-pins = { $name } has reached the limit of { $max } pins; unpin a message first
pin-no-such-message = that message is not in { $name }, or has expired; pin one from its history
push-gone = the push service no longer knows this browser; turn notifications off and on
push-busy = the push service is busy; try again later
push-unreachable = the push service can't be reached; tell an administrator
push-rejected = the push service rejected it; tell an administrator
room-busy = this room is receiving too many messages
urgent-unavailable = urgent messages are not available yet: { $error }
urgent-to-yourself = you can't send an urgent message to yourself
urgent-needs-mention = an urgent message must mention someone else in the room, as in @name
limit-urgent-mentions = an urgent message can mention at most { $max } people; send several
urgent-too-long = with the names of its recipients, this urgent message is { $excess } bytes too long; shorten it
message-too-old = the message is older than this room's retention limit
no-such-user = no user is named “{ $nick }”
recipient-deleted = that account was deleted
urgent-throttled = you have sent too many urgent messages; wait { $seconds } s, or send it as an ordinary one
limit-conversations = this chat has reached the limit of { $max } conversations; its owner can raise the limit
limit-own-conversations = you have reached the limit of { $max } new conversations; the chat's owner can raise the limit

## User groups, reminders, scheduled messages and polls

user-group-forbidden = only administrators can create a group or choose its editors; an app or an API token must be an editor's
external-needs-shared-room = external members can only exchange messages with the people in their rooms
external-members-exist = this chat has external members, so people can only join by invitation; make them full members or delete their accounts first
external-needs-closed-chat = external members need a chat that strangers can't join; turn off "Anyone can join" first
external-not-possible = you can't make yourself or an app an external member
external-forbidden = external members can't do that; ask an administrator
external-has-no-role = an external member can't have a role
external-ended = your access has ended; ask an administrator to extend it
user-group-visitor = { $nick } must register before they can be in a group
no-such-user-group = no group is named “{ $name }”
limit-user-group = choose at most { $max } people
limit-user-groups = this chat has reached the limit of { $max } groups; remove one
limit-group-mentions = the groups in one message can have at most { $max } people; send several
time-in-the-past = that time has passed; choose a later one
time-too-far = choose a time within { $days } days
report-own-message = you can't report your own message
report-needs-reason = give a reason for the report
report-recipients-changed = the report can't go to those people; check who will receive it
limit-reports = this chat has too many open reports; tell an administrator
limit-own-reports = you have { $max } open reports; wait until one has been handled
limit-reminders = you have { $max } reminders; mark some as done first
limit-scheduled = you have too many scheduled messages; cancel some first
scheduled-already-sent = that message has been sent; you can delete it
not-sent-refused = you could no longer post there
not-sent-mentions = it mentions too many people
not-sent-logged-out = the device that scheduled it was logged out, or your account was not active
not-sent-late = it could not be sent within an hour
push-reminder = Reminder
push-not-sent = Your scheduled message was not sent
poll-invalid = a poll needs a question and 2 to { $max } different options
poll-not-editable = a poll can't be edited; delete it and make another
not-a-poll = that message is not a poll
poll-closed = this poll is closed
poll-choice-invalid = this poll has no such option, or allows only one
limit-voters = this poll has reached the limit of { $max } voters

## Errors that the app finds itself

server-outdated-for = this chat needs an upgrade before you can do that
server-outdated = this chat needs an upgrade before you can do that
outbox-of-another-account = the unsent messages from last time belong to another account
lost-closed = connection lost: { $cause }
lost-silent = not responding
lost-dead = its process has exited
lost-leaving = shutting down
lost-read-only = not accepting messages
failure-unsure = { $reason } (it may have worked anyway)
failure-timed-out = there was no answer in time
failure-ended = the connection was closed before the answer arrived
login-outbox-pending = your last message is still being saved; try again in a moment
a-direct-conversation = a direct conversation
messages-missed = You missed more messages than are shown here. Scroll up to load them.
reload-failed = some messages in { $conversation } could not be reloaded: { $reason }
resend-refused = one of your messages may not have reached everyone ({ $reason })

## Invalid names and texts

name-mixed-directions = “{ $name }” mixes text directions; a right-to-left name must start with a letter, end with a letter or digit, and not mix scripts or kinds of digits
text-empty = the text is empty
text-too-long = the text is { $length } bytes long; the limit is { $max }
request-too-large = that is too long to send; shorten it
room-name-empty = the room name is empty
room-name-too-long = the room name has { $length } characters; the limit is { $max }
room-name-is-user = a room name can't start with @
room-name-bad-start = a room name can't start with '{ $mark }'; try “{ $rest }”
nick-empty = the name is empty
nick-too-long = the name has { $length } characters; the limit is { $max }
nick-has-tilde = a name can't contain ~
nick-bad-start = a name can't start with # @ / or -
name-invisible = that name can't contain spaces, control characters or invisible characters (found { $found })

## Other requests

limit-recent-changes = { $max } of these were added and removed within 30 days; try again later
closed-by-mask = you are no longer allowed to read the room
closed-needs-key = the room now needs a key
closed-now-private = the room is now private
closed-identity-lost = the imported identity that made you a member is no longer yours
closed-not-owner = the room is private, and you no longer own the chat
closed-not-moderator = you left the room and are no longer its moderator
closed-created-twice = the room is private, and someone else created it first
webhook-no-failover = Each of these URLs may be unavailable at times. Ask an administrator for one address that always works.
away-reason-invalid = the reason can't contain line breaks or control characters
search-busy = search is busy; try again
disk-unreadable = that could not be loaded; try again later
request-unsupported = this chat needs an upgrade before you can do that
too-fast = too many requests; slow down
search-needs-word = enter a word to search for; punctuation is ignored
field-too-long = that text is { $length } bytes long; the limit is { $max }
request-too-long = the request is { $length } bytes long; the limit is { $max }
changed-meanwhile = someone else changed that in the meantime; try again if you still want to
server-clock-off = nothing can be saved right now, because the chat's clock is off
server-cloned = nothing can be saved right now; tell an administrator
server-leaving = nothing can be saved right now, because of maintenance
server-disk-unwritable = nothing can be saved right now, because the chat's storage is full or failing
value-from-future = that can't be changed right now; try again later
upgrade-needed = this chat's upgrade is not finished; try again later, or ask an administrator
event-too-long = it is { $length } bytes long in total; the limit is { $max }
erasure-none = Nothing is erased now, but messages will be erased permanently as they pass the limit.
erasure-one-message = 1 message
erasure-messages = { $count } messages
erasure-one-conversation = 1 conversation
erasure-conversations = { $count } conversations
erasure-at-least = This permanently erases at least { $messages } in { $conversations }.
erasure-about = This permanently erases about { $messages } in { $conversations }.

## The owner's settings

chat-setting-guests = Anyone can join
chat-setting-guests-description = Whether people can join without an invitation.
chat-setting-retention-days = Days to keep messages
chat-setting-retention-days-description = Older messages are erased, unless their room has its own limit. 0 means no limit.
chat-setting-retention-messages = Messages to keep per room
chat-setting-retention-messages-description = The oldest beyond this number are erased, unless their room has its own limit. 0 means no limit.
chat-setting-push-include-text = Text in notifications
chat-setting-push-include-text-description = Whether push notifications show the message, or only its author and room.
chat-setting-offline-days = Days of offline history
chat-setting-offline-days-description = How long browsers keep recent messages for reading without a network. 0 turns this off.
chat-setting-calls = Calls
chat-setting-calls-description = Whether people can call each other and share their screens.
chat-setting-link-previews = Link previews
chat-setting-link-previews-description = Whether servers fetch the pages that messages link to, and show their titles.
chat-setting-limits-file-size = Largest file
chat-setting-limits-file-size-description = The maximum size of one file. 0 turns files off.
chat-setting-limits-account-files-size = File storage per person
chat-setting-limits-account-files-size-description = The maximum size of all files of one account.
chat-setting-limits-cluster-files-size = Total file storage
chat-setting-limits-cluster-files-size-description = The maximum size of all files in the chat.
chat-setting-limits-files = Number of files
chat-setting-limits-files-description = The maximum number of files, of which one account can have a fifth. Each takes about 500 bytes of every server's memory.
chat-setting-limits-password-length = Shortest password
chat-setting-limits-password-length-description = The minimum number of characters in a new password.
chat-setting-limits-accounts = Accounts
chat-setting-limits-accounts-description = The maximum number of accounts.
chat-setting-limits-rooms = Rooms
chat-setting-limits-rooms-description = The maximum number of rooms.
chat-setting-limits-rooms-founded = Rooms per person
chat-setting-limits-rooms-founded-description = How many rooms one account can create.
chat-setting-limits-conversations = Direct conversations
chat-setting-limits-conversations-description = The maximum number of direct conversations.
chat-setting-limits-conversations-each = Direct conversations per person
chat-setting-limits-conversations-each-description = How many one account can start on a server between its restarts.
chat-setting-limits-session-rate = Message rate per person
chat-setting-limits-session-rate-description = Messages per second from one account. Other requests count as several messages.
chat-setting-limits-room-rate = Message rate per room
chat-setting-limits-room-rate-description = Messages per second to one room through one server.
chat-setting-limits-guest-rate = Rate of new accounts
chat-setting-limits-guest-rate-description = New accounts per second on one server.
chat-setting-limits-guest-burst = Burst of new accounts
chat-setting-limits-guest-burst-description = How many accounts can be created at once on one server.
chat-setting-limits-list-rate = Rate of list entries
chat-setting-limits-list-rate-description = Entries of room and member lists that one server scans per second.

## General reasons, for a refusal that has no code of its own

why-invalid = that is not valid
why-unknown = that does not exist
why-forbidden = you don't have permission to do that
why-kicked = you were removed from the room
why-busy = the chat is busy; try again later
why-clock-off = the chat's clock is off; try again later
why-not-ready = the chat is not ready; try again later
why-bad-token = you were logged out; log in again
why-conflict = that conflicts with another change
why-bad-mid = your device's clock is ahead
why-protocol = something went wrong; reload the page
why-storage = the chat's storage is failing; try again later
why-expired = the message is older than the room's retention limit
why-unknown-request = this chat needs an upgrade before you can do that
why-no-such-room = that room does not exist, or is hidden from you
why-no-such-person = nobody has that name
why-not-in = you are not in that room
why-join-first = join that room first
why-person-not-in = that person is not in the room
why-person-in = that person is already in the room
why-cannot-write = you can't post in this room
why-by-invitation = that room is private
why-banned = you are banned from the room
why-address-banned = someone at your IP address is banned from the room
why-bad-link = that link is invalid, expired or used up
why-ops-only = only moderators can do that
why-full = a limit has been reached
why-name-taken = that name is taken
why-wrong-password = wrong name or password
why-not-here = that room is not available right now; try again later
why-wrong-key = the room's key is missing or wrong
why-room-full = the room is full
why-other = that did not work

## Problems with the servers, which only the owner sees

health-action = For details and what to do, run `chatty health`.
health-no-quorum = { $server } can't reach a majority of the servers.
health-server-unreachable = { $server } is unreachable.
health-site-away = The site of { $server } has been disconnected for too long.
health-disk-nearly-full = The disk of { $server } is nearly full.
health-disk-full = The disk of { $server } is full.
health-no-space-for-files = { $server } has no space for more files.
health-files-behind = { $server } lacks files that other servers have.
health-file-limit-near = File storage is close to its limit.
health-disk-failing = The disk of { $server } is failing.
health-disk-damaged = Damaged data on { $server } is not repaired yet.
health-disk-rolled-back = The data of { $server } was replaced by an older copy.
health-second-cluster = { $server } has found a server that belongs to another chat.
health-log-forked = { $server } reports that a running server was cloned.
health-clock-wrong = The clock of { $server } is wrong.
health-date-unconfirmed = The date on { $server } has jumped far ahead.
health-certificate-expiring = The certificate of { $server } expires soon, or has expired.
health-web-certificate-expiring = The web certificate of { $server } expires soon, or has expired.
health-push-rejected = A push service rejects the notifications of { $server }.
health-backup-overdue = A scheduled backup of { $server } is overdue.
health-acme-failing = { $server } can't get a web certificate.
health-join-stuck = { $server } has not finished joining.
health-change-stuck = A change of the servers has not finished.
health-roster-conflict = The servers have split into two groups.
health-settings-differ = The settings of { $server } differ from those of the other servers.
health-upgrade-needed = { $server } needs an upgrade.
health-search-index-behind = The search index of { $server } is behind.

app-has-no-role = an app can't have a role
app-paused = this app is paused, because the account of its responsible user is not active
no-such-app = there is no such app
no-such-app-command = that app has no such command
app-commands-invalid = an app can have up to { $max } commands, made of a to z, digits, - and _
app-url-invalid = a request URL starts with https:// and has no spaces
app-responsible-only = only { $nick } can do that; to take the app over, remove it and create it again
app-needs-address = apps need a web address, and no server has one; the operator can set one in the [web] section of server.toml
limit-apps = this chat has reached the limit of { $max } apps; remove one
app-interrupted = the connection was interrupted; check whether it has run before you try again
app-not-connected = { $name } is not connected, so nothing was sent to it
app-not-in-room = that app is no longer in this room
button-changed = that message has changed; read it again before you click
call-not-editable = the start of a call can't be edited
urgent-empty-group = nobody else in @{ $name } is in this room with an active account; add them, or mention someone else
external-extend-first = the end date of { $nick } has passed; first change it under People, in the web app's administration
