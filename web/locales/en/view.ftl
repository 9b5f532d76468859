### Notes and errors of the view: see `tr!` in crates/view. Slash commands and their lower-case keywords stay in English.
### $failure, $reason and $cause are texts without a full stop, mostly from server.ftl.

## Accounts, invitations and administration

view-restriction-invalid = That value is not valid for this restriction.
view-all-users =
    People in this chat:
    { $list }
view-you-are-owner = You now own this chat. Invite people to get started.
view-ntfy-refused = ntfy refuses your pages. Run “chatty paging ntfy” with a valid topic and access token, and then “chatty paging test”.
view-ntfy-turned-off = Your pages don't go to ntfy, because the operator has turned off push notifications.
view-ntfy-unreachable = Your pages don't get through to ntfy. Run “chatty paging test”, and tell the operator if that fails.
view-ntfy-ended = Your pages no longer go to ntfy, because the login that set that up has ended or that ntfy server is no longer allowed. Run “chatty paging ntfy” again.
view-ntfy-working = Your pages go to ntfy again.
view-link-needs-number = Enter a number of people, for example /link 4
view-user-suspended = Suspended { $nick }. Their messages remain.
view-new-owner = { $nick } now owns the chat.
view-inviter-added = { $nick } can now invite people.
view-inviter-removed = { $nick } can no longer invite people.
view-link-is-for-owner = This is an owner's link. Use /own LINK.
view-link-is-invitation = This is an invitation. Use /accept LINK.
view-link-is-reset = This link resets a password. Open it in a new tab.
view-link-incomplete = This link is incomplete. Copy all of it.
view-online = here
view-away = away
view-role-owner = owner
view-role-inviter = inviter
view-suspended = suspended
view-marked-away = You are marked as away.
view-marked-back = You are no longer marked as away.
view-room-deleted = Deleted { $name } and all its messages.
view-no-such-room = there is no room { $name }
view-all-rooms-hint = /appoint NICK ROOM makes a member a moderator. /delete ROOM deletes a room.
view-all-rooms =
    All rooms in this chat:
    { $list }
view-moderator-appointed = { $nick } is now a moderator of that room.
view-no-members = no members
view-one-member = 1 member
view-members = { $count } members
view-no-moderator = no moderator
view-token-id-invalid = That is not a token's ID.
view-delete-account-usage = Use /delete-account [NICK] [--messages].
view-deletes-own-account-and-messages = This deletes your account and all its messages
view-deletes-own-account = This deletes your account but keeps its messages
view-deletes-account-and-messages = This deletes the account { $nick } and all its messages
view-deletes-account = This deletes the account { $nick } but keeps its messages
view-deleted-own-account-and-messages = Deleted your account and all its messages.
view-deleted-own-account = Deleted your account.
view-deleted-account-and-messages = Deleted the account { $nick } and all its messages.
view-deleted-account = Deleted the account { $nick }.
view-not-connected = You are not connected yet. Try again in a moment.
view-room-name-empty = Enter a name for the room.
view-room-name-spaces = Room names can't contain spaces. Try { $suggestion }.
view-room-name-taken = The name { $name } is taken. Choose another one.
view-invitations-usage = Type /invitations for the list, then /invitations revoke ID. A link or "all" works too.
view-invitation-links =
    Share one of these invitation links. They expire in a week:
    { $links }
view-invitation-needs-account = If this chat is by invitation only, they need an account already.
view-invitation-revoke-hint = To revoke it: /invitations revoke { $id }
view-no-invitations = You have no active invitations.
view-invitations =
    Active invitations (/invitations revoke ID revokes one):
    { $list }
view-chat-renamed = This chat is now called { $name }.
view-chat-name = This chat is called { $name }.
view-chat-unnamed = This chat has no name. The owner can set one with /chatname NAME.
view-expiry-soon = under an hour
view-expiry-hours = { $count } hours
view-expiry-days = { $count } days
# $left is one of the view-expiry- messages.
view-invitation-line = { $summary }, expires in { $left }
view-reset-links =
    Send one of these links to { $nick } privately. It sets a new password, and works once, for a day:
    { $links }
view-role-invalid = The role must be inviter, owner or member: /appoint NICK as inviter
view-user-unsuspended = { $nick } is no longer suspended.
view-name-released = The name { $nick } is available again.
view-no-devices = Your account exists only on this device. Use /register NAME PASS to keep it.
view-devices =
    You are logged in on:
    { $list }
    Use /logout DEVICE to log one out.
view-password-was-reset = Your password was reset on { $at } with a link from { $by }.
view-device-logged-out = Logged out { $name }.
view-enter-current-password = Enter your current password. It is hidden as you type.
view-enter-new-password = Enter a new password.
view-repeat-new-password = Enter the new password again.
view-password-changed = Password changed. Your other devices must log in again. Messages that you have scheduled must be scheduled again. Your invitation links no longer work.
view-passwords-differ = The passwords don't match, so nothing was changed. Type /password to try again.
view-registered = You registered { $name }. Log in with that name on other devices.
view-away-with-reason = away: { $reason }
view-account-id = account { $id }
view-this-device = this device
view-device-today = since today
view-device-one-day = for a day
view-device-days = for { $count } days
view-an-operator = an administrator

## Activity and notifications

view-notifies-everyone = This notifies everyone in { $name }.
view-notifies-online = This notifies everyone in { $name } who is online: { $online } of { $total } members.
view-notifies-members =
    { $count ->
        [one] This notifies the only member of { $name }.
       *[other] This notifies all { $count } members of { $name }.
    }
view-activity-urgent = Urgent
view-activity-mention = Mention
view-activity-saved = Saved
view-activity-thread = Thread
view-quiet-hours-weekend = { $hours }, at weekends { $weekend }
view-has-paused = notifications paused
view-name-unclear = @{ $name } notifies nobody, because it may mean several people. Write one of these instead: { $choices }.
view-mentions-cut = Only the first { $max } people that you mentioned were notified. Mention the others in another message.
view-mentions-missed = Not notified, because a message can mention at most { $max } people: { $names }. Mention them in another message.
view-activity-offline = You're offline. This list loads when you are connected again.
view-activity-one-reply = 1 new reply
view-activity-many-replies = 99+ new replies
view-activity-replies = { $count } new replies
# $kind is one of the view-activity- messages above.
view-activity-in-room = { $kind } in { $name }
view-activity-in-direct = { $kind } in your messages with { $name }
view-urgent-needs-mention = An urgent message must mention the people who should acknowledge it, as in @ann.
view-on = on
view-off = off
view-paused-minutes = on for { $count } min
view-paused-hours = on for { $count } hours
view-notification-settings =
    Do not disturb: { $pause } (/dnd)
    Quiet hours: { $hours } (/quiet-hours)
    Your name without @ notifies you: { $name } (/alerts name)
    Urgent messages always notify you: { $urgent } (/alerts urgent)
view-room-muted = Muted { $name } on all your devices. Only mentions of your name notify you.
view-user-muted = Muted { $name } on all your devices. Their messages no longer notify you.
view-unmuted = Unmuted { $name }.
view-also-muted =
    { $text }
    also muted: { $names }
view-still-muted =
    { $text }
    still muted: { $names }
view-direct-always-notifies = Every direct message notifies you, unless you mute the conversation.
view-notified-muted = In { $name }, you are notified of mentions of your name, because it is muted.
view-notified-all = In { $name }, you are notified of all messages.
view-notified-mentions = In { $name }, you are notified of mentions and highlight words.
view-no-highlights = You have no highlight words. Add one with /highlight WORD.
view-highlights = Your highlight words: { $words }
view-user-blocked = Blocked { $nick }. Their messages are hidden until you unblock them.
view-user-unblocked = Unblocked { $nick }.
view-nobody-blocked = You haven't blocked anyone. Use /ignore NICK to block someone.
view-blocked-users = Blocked users: { $names }. Use /unignore NICK to unblock someone.
view-highlight-added = “{ $word }” now notifies you on all your devices.
view-highlight-removed = “{ $word }” no longer notifies you.
view-change-failed = Your change was not saved: { $failure }
view-change-unsure = Your change may not have been saved: { $failure }
view-server-too-old = This chat needs an upgrade before you can do that.
view-quiet-hours-invalid = Quiet hours must start and end at two different times of day.
view-no-such-item = No item has that number. /activity lists them.
view-nothing-to-acknowledge = No loaded message waits for your acknowledgement. /ack all also acknowledges older alerts.
view-alerts-acknowledged = The alerts are acknowledged.
view-alert-acknowledged = Acknowledged: { $title }
view-alerts-elsewhere = The open alerts are in { $rooms }. Go there with /join, and then type /ack all.
view-acknowledgement-failed = Your acknowledgement was not saved: { $failure }
view-acknowledgement-unsure = Your acknowledgement may not have been saved: { $failure }
view-acknowledgement-unsent = Your acknowledgement is not sent yet, because you're offline.
view-acknowledgement-unconfirmed = No server has confirmed your acknowledgement yet.
view-page-over = The alert that paged you in { $room } is no longer open.
view-open-alerts = Open alerts in { $room }: { $count }
view-pages-silenced = You are on call in { $room }, but have silenced its pages. To undo this change, type { $command }
view-pages-blocked = You are on call in { $room }, but have blocked { $nick }, which silences its pages. To unblock it, type /unignore { $nick }
view-mute-keeps-pages = You are on call in { $room }. Muting it doesn't silence its pages.
view-urgent-silences-pages = You are on call in { $room }. Its pages don't reach you while it is muted, or during do not disturb and quiet hours. To get them at all times, type /alerts urgent on.
view-unsaved = Removed from your saved messages.
view-saved = Saved for later. /saved lists your saved messages.
view-thread-followed = You follow this thread.
view-thread-unfollowed = You no longer follow this thread.
view-room-mentions-moderators = Only moderators can use @channel and @here in this room.
view-room-mentions-everyone = Everyone can use @channel and @here in this room.
view-no-thread = No thread is open.
view-offline = You're offline. Try again when you are connected.
view-command-waits = { $command } is waiting for a connection.

## Commands and their results

view-deletes-room = This deletes { $room } and all its messages
view-deletes-message = This deletes the message for everyone
view-transfers-room = This makes { $nick } the founder of this room instead of you
view-makes-room-public = This lets everyone read this room, including its earlier messages
view-transfers-chat = This transfers ownership of the chat to { $nick }
view-releases-name = This lets anyone take the name { $nick }
# $effect is a sentence without its full stop, such as view-deletes-room.
view-irreversible = { $effect }. You can't undo it.
view-last-member = You are the last member of { $room }. If you leave, nobody can read it or add you again.
view-long-text = This text is { $kilobytes } KB and will be sent as { $count } messages.
view-deletes-own-last = This deletes your last message for everyone. You can't undo it.
view-deletes-own-matching = This deletes your last message with that text for everyone. You can't undo it.
view-deletes-their-last = This deletes { $nick }'s last message for everyone. You can't undo it.
view-deletes-their-matching = This deletes { $nick }'s last message with that text for everyone. You can't undo it.
view-leaves-private-room = { $name } is private. Unless a member adds you again, you can never read it again.
view-list-more = and { $count } more
view-list-empty = (none)
view-list-more-names = and { $count } more: { $names }
view-role-founder = founder
view-role-moderator = moderator
view-online-at = online
view-nick-was-taken = The name { $taken } is taken. You are now known as { $nick }.
view-nick-changed = You are now known as { $nick }.
view-one-person = 1 person
view-people = { $count } people
view-topic = Topic of { $room }: { $topic }
view-ago-minutes = less than an hour ago
view-ago-hour = an hour ago
view-ago-hours = { $count } hours ago
view-ago-day = a day ago
view-ago-days = { $count } days ago
# $when is one of the view-ago- messages.
view-topic-set-by = Topic of { $room }, set by { $nick } { $when }: { $topic }
view-server-connected = connected
view-server-behind = { $count } events behind
view-servers =
    Servers:
    { $list }
view-no-pins = No pinned messages.
view-pins =
    pinned:
    { $list }
view-escape-hint = { $reason } To send it as a message, start with two slashes: //{ $typed }
view-name-spaces = Names can't contain spaces. Try { $suggestion }
view-room-not-user = { $name } is a room, not a user.
view-usage = Usage: { $usage }
view-perhaps-password = Not sent, because it may contain a password. To send it as a message, start with two slashes.
view-hint-server = chatty connects to an available server automatically. /status lists the servers
view-hint-login = Use /login NAME PASS to log in
view-hint-voice = /room voice NICK lets a member post in a moderated room, and /room no voice NICK undoes that
view-hint-archive = /room archive archives this room, and /room unarchive undoes that
view-unknown-command-hint = Unknown command /{ $typed }. { $hint }.
view-unknown-command-near = Unknown command /{ $typed }. Did you mean /{ $near }?
view-unknown-command = Unknown command /{ $typed }. See /help.
view-command-example = Example: { $example }
view-command-aliases = Aliases: { $aliases }
view-no-matching-message = No loaded message fits. Scroll up to it, find it with /search, or wait until it is sent.
view-rule-public = public
view-rule-private = private
view-rule-listed = listed
view-rule-hidden = hidden
view-writers-all = anyone in it can post
view-writers-members = only members can post
view-writers-registered = only people with a password can post
view-writers-moderators = only moderators can post
# The parts are the view-rule- and view-writers- messages.
view-room-rules = { $name } is { $visibility } and { $listing }; { $writers }
view-user-banned = Banned { $nick }.
view-user-unbanned = Unbanned { $nick }.
view-user-read-only = { $nick } is now read-only.
view-user-can-post = { $nick } can post again.
view-room-now-public = Everyone can now read this room, including its earlier messages.
# Can be the $target of view-looking-for and view-typed-not-sent-to.
view-the-new-room = the new room
view-room-rules-hint = To change it: /room public, private, listed, hidden, all, members, registered or moderated
view-invited = { $by } invited you to #{ $name }.
view-no-restrictions = No other restrictions. To add one: { $usage }
view-restrictions =
    Restrictions (to remove one: /room no …):
    ```
    { $list }
    ```
view-conversation-unlisted = That conversation is not in your list. Open it first.
view-enter-name-and-password = Type your name, then your password. The password is hidden as you type.
view-pin-no-match = No loaded message contains that text. Scroll up to it first.
view-unpinned = Message unpinned.
view-not-listed = { $name } is not in your conversation list.
view-close-hint = /q closes a direct message. Use /leave to leave this room, or /quit to exit chatty.
view-not-listed-join = { $name } is not in your conversation list. Join it first.
view-read-only-not-sent = { $reason }. Your message was not sent.
view-nothing-to-edit = There is no message of yours here that you can edit, or it is still being sent.
view-no-more-results = There are no more results. /search WORDS starts a new search.
view-no-such-result = No search result has that number.
view-terminal-only = That command only works in the terminal. In a browser, use the buttons.
view-no-transfer = There is no transfer to cancel.
view-upload-cancelled = Cancelled the upload of { $name }.

## Conversations

view-event-joined = { $name } joined
view-event-left = { $name } left
view-event-banned = { $name } banned { $target }
view-event-removed = { $name } removed { $target }
view-event-demoted = { $name } changed a role: { $target } is no longer a moderator
view-event-founder = { $name } changed a role: { $target } is now the founder
view-event-promoted = { $name } changed a role: { $target } is now a moderator
view-event-topic-cleared = { $name } cleared the topic
view-event-topic = { $name } set the topic: { $topic }
# $limit is one of the view-retention- messages.
view-event-retention = { $name } set message retention: { $limit }
view-event-nick = { $name } is now known as { $nick }
view-retention-day = a day
view-retention-days = { $count } days
view-retention-messages =
    { $count ->
        [one] the last message
       *[other] the last { $count } messages
    }
view-retention-forever = forever
view-retention-default = the chat's default
view-retention-both = { $days }, and { $messages }
view-unnamed-room = room
view-needs-room = That only works in a room. Open one first.
view-room-renamed = { $before } was renamed to { $name }.
view-room-name-here = { $before } is called { $name } on this server.
view-thread-root-unavailable = This message is unavailable.
view-thread-root-deleted = This message was deleted.
view-room-was-deleted = the room was deleted
view-room-deleted-by = { $by } deleted the room
view-recreate-hint = You can create a new room with that name.
view-you-were-banned = { $by } banned you from { $name }
view-you-were-removed = { $by } removed you from { $name }
view-left-elsewhere = You left on another device
view-no-longer-in-room = You are no longer in this room
view-closed = { $cause }.
view-closed-with-advice = { $cause }. { $advice }
view-rejoin-hint = You can rejoin it from the list of rooms.
view-rejoin-needs-moderator = To return, ask a moderator to add you.
view-send-failed = { $failure }. This message was not sent to { $name }
view-send-unsure = { $failure }. This message may not have been sent to { $name }
view-reply-failed = Your reply was not sent: { $failure }. Open its thread to retry.
view-reply-unsure = Your reply may not have been sent: { $failure }. Open its thread to retry.
view-jump-bad-link = That is not a link to a message. Check that you copied all of it.
view-jump-missing = That message has expired, or does not exist.
view-jump-not-synced = That message has expired, or has not arrived yet.
view-jump-failed = That message could not be opened: { $failure }
view-jump-forbidden = That message is in a conversation that you can't read, or that was deleted.
view-jump-blocked = That message is from a user you blocked.
view-jump-deleted = That message was deleted.
view-close-with-draft = That conversation has a draft. Send or clear it, and then close the conversation.
view-leave-unlisted = You can't leave a conversation that is not in your list.
view-leave-only-conversation = This is your only conversation. Join another room first.
view-you-left = You left this room
view-you-left-room = You left { $name }. { $advice }

## Messages, files and the connection

view-looking-for = Looking for { $target }
view-logging-in = Logging in as { $name }
view-unfinished-draft = Unfinished draft: { $text }
view-not-sent = Not sent: { $text }
view-typed-not-sent-to = What you typed to { $target } was not sent: { $typed }
view-typed-not-sent-login = What you typed while logging in was not sent: { $typed }
view-server-silent = not responding
view-messages-queued = Messages can't be sent right now, so yours are queued.
view-upload-failed = The upload of { $name } failed: { $reason }
view-cannot-edit = You can't edit that message: { $text }
view-edit-empty = A message can't be empty. To remove it, delete it instead.
view-edit-too-long = An edit can have at most { $kilobytes } KB.
view-reaction-invalid = A reaction must be one emoji, such as 👍. Type : and a name to find one.
view-permalink =
    To open that message, add this to the web app's address:
    #{ $link }
view-changes-waiting = { $count } changes are waiting. Try again once you are connected.
view-pinned = Message pinned.
view-edited-message-deleted = The message that you were editing was deleted.
view-thread-too-long = This thread is too long to show in full. Scroll up in the conversation to read its older replies.
view-user-admitted = { $nick } can now join, and is notified if online.
view-search-date-invalid = Write the date as { $filter }:YYYY-MM-DD.
view-search-date-nonexistent = The date { $date } doesn't exist.
view-search-dates-reversed = The date in before: must be later than the date in after:.
# The code of this language, whose word forms a search matches.
view-search-language = en
view-search-malformed = Check your search: { $reason }.
view-search-misused-filter = You can't use - or OR with in:, from:, before: or after:.
view-search-name-missing = Write a name right after { $filter }:, without a space.
view-search-repeated-filter = You can use { $filter }: only once in a search.
view-search-server-too-old = Your server needs an upgrade before it can search for files, or with -, OR, has: or is:.
view-search-too-long = That search is too long. Use fewer words.
view-main-site = the main site
view-call-bad-offer = Calls don't work in this browser. Use Chrome, Edge or Firefox.
view-call-no-address = This server has no address for calls. Tell your administrator.
view-call-disabled = Calls have been turned off.
view-call-removed = You no longer have access to this call.
view-call-moved = You have joined the call on another device.
# The code of this language, such as de. In any other language than en, the why- and health- messages replace English
# details that have no translation.
view-language = en
view-change-replicated = Your changes are now safely saved.
view-room-not-private-here = This server doesn’t know { $name } as a private room. Anyone may be able to read what you send there now.
view-change-stored = Your change is not safely saved yet, because part of the chat is unreachable.
view-lost-in-restore = lost when the chat was restored from a backup
view-messages-lost-in-restore = The chat was restored from a backup. Messages sent here after that backup are lost.
view-room-created-by-joining = Created the room { $name }.
view-thread-failed = The thread could not be loaded: { $reason }
view-quote-loading = Loading…
view-quote-deleted = Message deleted
view-quote-unavailable = Message unavailable
view-room-created = Created the room { $name }.
view-edit-text-failed = Your edit was not saved ({ $failure }): { $text }
view-edit-text-unsure = Your edit may not have been saved ({ $failure }): { $text }
view-edit-failed = Your edit was not saved: { $failure }
view-edit-unsure = Your edit may not have been saved: { $failure }
view-delete-failed = The message was not deleted: { $failure }
view-delete-unsure = The message may not have been deleted: { $failure }
view-reaction-failed = Your reaction was not saved: { $failure }
view-reaction-unsure = Your reaction may not have been saved: { $failure }
view-room-created-unopened = Created the room { $name }.
view-room-joined = You joined { $name }. It is in your conversation list.
view-invitation-accepted = Invitation accepted.
view-room-members =
    Members of { $name }:
    { $list }
view-rooms =
    Rooms (/join NAME to join one):
    { $list }
view-no-topic = { $name } has no topic
view-no-such-room-spaces = There is no room { $name }. Names can't contain spaces: to create one, try /join { $name }-{ $key }
view-send-disconnected = Not sent, because you are disconnected. It is saved as a draft.
view-still-logging-in = Not sent, because you are still logging in. Try again in a moment.
view-message-too-long = That message is too long (the limit is 1 MB). It is saved as a draft.
view-no-conversation = No conversation is open yet
view-file-hash-invalid = The file was not sent, because its hash is malformed.
view-caption-is-command = The file was not sent, because its caption starts with a slash. Start it with two slashes to send it as text.
view-because-logging-in = you are still logging in
view-because-closed = its conversation was closed
view-because-no-mention = an urgent message must mention someone with @
view-because-many-uploads = too many uploads are unfinished
# $problem is one of the view-because- messages.
view-file-not-sent = Not sent, because { $problem }: { $text }
view-reply-target-gone = The message that you replied to is gone. Not sent: { $text }
view-confirm-with-enter = { $warning } Press Enter again to confirm, or clear the text to cancel.
view-read-only-draft = { $reason }. Your message was not sent and is saved as a draft.
view-edit-looks-like-password = Not saved, because that looks like a password. Cancel the edit to use a command.
view-unsent-too-long = A message must have a text of at most { $kilobytes } KB.
view-unsent-being-sent = That message is being sent. Save your edit once it has arrived.
view-unsent-gone = That message is no longer here. Copy your text, and cancel the edit.

## What each slash command does. Words in capitals name its arguments, and stay as they are.

view-help-me = send an action or a notice
view-help-msg = send a direct message
view-help-group = write to several people
view-help-text = send text starting with a slash
view-help-join = join or create a room
view-help-leave = leave a room
view-help-rooms = list rooms, or create one
view-help-who = list members; look up a user
view-help-topic = show or set the topic; list pins
view-help-edit = edit your last message
view-help-delete-message = delete the last message with TEXT
view-help-reply = reply to the last message
view-help-react = react to the last one with TEXT
view-help-vote = vote in the last open poll
view-help-thread = open or close a thread
view-help-permalink = show the link to a message
view-help-search = search messages
view-help-goto = open a link, hit N, or the newest
view-help-upload = send a photo or a file
view-help-save = save a file; cancel a transfer
view-help-notify = choose what notifies you
view-help-activity = list mentions, threads or saved
view-help-later = save a message for later
view-help-markread = mark as read, or as unread
view-help-follow = in a thread: follow; send to room
view-help-urgent = send as urgent; acknowledge
view-help-dnd = pause your notifications
view-help-quiet-hours = pause them every day
view-help-alerts = show or change what notifies you
view-help-pin = pin the last message with TEXT
view-help-kick = remove a user from the room
view-help-ban = ban a user from the room
view-help-quiet = make a user read-only
view-help-invite = add a user to the room
view-help-room = public, private, key KEY, limit N…
view-help-op = add or remove a moderator
view-help-transfer = transfer the room to a member
view-help-rename = rename the room
view-help-delete = delete a room you founded
view-help-nick = change your name
view-help-register = register your account, or log in
view-help-password = change password; manage devices
view-help-away = set or clear your away status
view-help-mute = mute a room's notifications
view-help-ignore = block a user's messages
view-help-highlight = get notified about a word
view-help-link = create an invitation link
view-help-invitations = list invitations, or revoke them
view-help-chatname = show or set the chat's name
view-help-approve = log in a new device of yours
view-help-verify = finish a login with a code
view-help-accept = accept an invitation link
view-help-own = claim ownership of the chat
view-help-people = list all users, or all rooms
view-help-suspend = suspend or restore an account
view-help-reset-password = create a password reset link
view-help-appoint = appoint a missing moderator
view-help-appoint-as-inviter = set role: inviter, owner, member
view-help-delete-account = delete your or a user's account
view-help-free = release the name of a lost account
view-help-win = go to conversation N, like Alt-N
view-help-clear = clear the screen, keep history
view-help-say = send TEXT exactly as typed
view-help-shrug = append ¯\_(ツ)_/¯ to a message
view-help-status = show server status; exit chatty
view-help-help = list commands, or explain one
view-help-help-messages = upload, edit, reply and search
view-help-help-ops = commands for room moderators
view-help-help-owner = invitations and owner commands
view-help-help-also = irssi, WeeChat, Slack commands

view-no-such-button = No message here has that button. Type /click and its label.
view-app-command-usage = Name the app and one of its commands: /app NAME COMMAND.
view-button-changed = That message has changed. Read it again before you click.
view-button-confirm = { $question } Do it again to confirm.
view-app-offline = You are not connected, so nothing was sent.
view-app-timeout = { $name } didn't answer in time. It may have done it already, or may still do it. Check before you try again.

## Reminders, scheduled messages and polls

view-reminder = Reminder: { $text }
view-scheduled-not-sent = Your scheduled message was not sent.
view-schedule-ordinary = Only an ordinary message can be sent later.
view-scheduled-gone = That message no longer waits. It was sent, changed or cancelled meanwhile.
view-scheduled-no-conversation = Open that conversation first, or copy the text.
view-not-scheduled = Not scheduled: { $failure }. It is saved as a draft.
view-no-open-poll = There is no open poll here.
view-forward-blocked = Forwarded a message from a user you blocked
view-forward-unavailable = Forwarded a message that is private or no longer exists
view-scheduled-twice = The new version is scheduled, but the original could not be cancelled, and may have been sent. Check your scheduled messages.
view-vote-failed = Couldn't save your vote: { $failure }
view-reminder-failed = Couldn't change your reminder: { $failure }
view-remind-hint = To set a reminder, open a message's menu and choose Remind me. You can also schedule a message to yourself.
view-status-cleared = Your status is cleared.
view-status-set = Your status is set. /status clear removes it.
view-search-unknown-filter = There is no filter { $filter }:. Use in:, from:, before: or after:, or put the text in quotation marks.
view-control-needs-web = (a field that needs the web app)
view-app-unreadable = { $name } has answered, but its answer can't be shown.
view-form-unreadable = { $name } has received the form, but its answer can't be shown.
view-home-missing = { $name } has not sent its page. Try again later.
view-form-needs-web = { $name } has opened a form, which needs the web app.
view-form-changed = This form has just changed. Check it, and try again.
view-button-ambiguous = Several buttons say that. Type /click and one of these: { $labels }
