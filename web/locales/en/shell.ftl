## The sidebar and a phone's tabs. A tab has space for about 11 letters.

shell-conversations = Conversations
shell-tabs = Main pages
shell-home = Home
shell-activity = Activity
shell-saved = Saved
shell-people = People
shell-jump = Jump to…
shell-favourites = Favourites
shell-rooms = Rooms
shell-direct-messages = Direct messages
shell-browse = Browse or create
shell-new-message = New message
shell-invite = Invite people
# Screen readers say this after the user's name.
shell-own-profile = profile and settings
shell-draft = draft
shell-private = private
# The badge of a room that the user was just added to.
shell-new-room = New
# $shown is the count as it is displayed, such as "99+".
shell-mentions =
    { $count ->
        [one] { $shown } mention
       *[other] { $shown } mentions
    }
shell-unread = { $shown } unread
shell-read-all = Mark everything as read
shell-read-all-question = Mark everything as read?
shell-read-all-confirm = Mark all as read
shell-read-all-effect = This includes all conversations, threads and Activity, on all your devices.

## A conversation's header

shell-loading = Loading…
shell-muted = muted
shell-blocked = blocked
shell-search = Search
shell-pins-and-files = Pins and files
shell-members-online = Members, { $count } online
shell-members-of = Members of { $name }
shell-about = About { $name }
shell-back-count = Conversations, { $shown } unread
shell-back-unread = Conversations, unread messages
shell-back-new-room = Conversations, a new room

## Banners and the connection

shell-connection = Connection details
shell-connected = You are connected. Each dot in the logo is one of this chat's servers.
shell-not-connected = You are not connected to any server.
shell-server-current = Connected
shell-server-up = Running
shell-server-down = Not responding
shell-disconnected = You disconnected.
shell-disconnected-because = Disconnected: { $reason }
shell-reconnect = Reconnect
shell-reload-offer = chatty was updated. Reload to use the new version. Your drafts are kept.
shell-reload-unsaved = This browser can't store your drafts. A reload would lose them, and might log you out.
shell-reload = Reload
shell-offline = You're offline. Messages, reactions, votes and reminders will be sent later.
shell-no-server = No server is available. Messages, reactions, votes and reminders will be sent later.
shell-reconnecting = Reconnecting… No server has responded for { $duration }.
shell-cut-off-problem = Your server has lost contact with the others, or can't store messages.
# $problem is shell-cut-off-problem, in bold.
shell-cut-off = { $problem } You can keep writing; delivery may be delayed until this is fixed.
shell-contact-restored = You are in contact with the other servers again.
# $site is a location, such as a branch office or a ship.
shell-site-away = No connection to { $site } since { $time }. Messages will be exchanged when it returns.
shell-health = The servers need attention.
shell-health-count =
    { $count ->
        [one] Show the problem
       *[other] Show { $count } problems
    }
shell-notify-offer = Do you want notifications for mentions and direct messages?
shell-notify-enable = Enable notifications
shell-notify-lost = Notifications have stopped on this device.
shell-notify-again = Turn on again
shell-notify-home-screen = To get notifications, add chatty to your Home Screen.
shell-notify-how = Show me how
shell-no-thanks = No thanks

## Browsing and creating rooms

shell-active-rooms = Active
shell-archived-rooms = Archived
shell-start-group = Or start a private group…
shell-open = Open
shell-open-room = Open { $name }
shell-join = Join
shell-join-keyed = Enter
shell-keyed-room = Which room
shell-join-with-key = Enter a room that has a key
shell-join-room = Join { $name }
shell-create-heading = Create a room
shell-create-room = Create room
shell-room-name = Room name
shell-room-name-corrected = It will be called { $name }.
shell-visibility = Visibility
shell-visibility-private = Private
shell-visibility-public = Public
shell-private-effect = Only people you invite can find and read it.
shell-public-effect = Anyone in this chat can join it.
shell-search-rooms = Search rooms
shell-more-rooms = Search to see { $count } more.
shell-rooms-failed = The rooms couldn't be loaded: { $reason }
shell-no-rooms = No rooms found.
shell-loading-rooms = Loading rooms…
shell-member-count =
    { $count ->
        [one] { $count } member
       *[other] { $count } members
    }

## A conversation's menu and a room's settings

shell-room-is-private = This room is private. Only its members can read it.
shell-added-by = { $name } added you.
shell-topic = Topic
shell-view-profile = View profile
shell-add-people = Add people
shell-invite-to-room = Invite to this room
shell-add-favourite = Add to favourites
shell-remove-favourite = Remove from favourites
shell-mark-read = Mark as read
shell-defaults = Rooms for newcomers
shell-link-copied = Link copied
shell-notify-all = Notify me of all messages
shell-mute = Mute
shell-new-message-from = New message from { $name }
shell-unmute = Unmute
shell-close-conversation = Close conversation
shell-leave = Leave room
shell-leave-question = Leave { $name }?
shell-leave-last = You are its last member. If you leave, nobody can read it or add you again.
shell-leave-private = This room is private. You need a new invitation to rejoin it or read its messages.
shell-room-settings = Room settings
shell-private-room = Private room
shell-make-public = Make public
shell-make-public-question = Make { $name } public?
shell-make-public-effect = Everyone in this chat will be able to read it, including all earlier messages.
shell-make-public-keyed-effect = Anyone in this chat who has its key will be able to join it and read all earlier messages.
shell-hide-room = Hide from the room directory
shell-moderated = Only moderators can post
shell-restrict-mentions = Only moderators can use @channel and @here
shell-archive = Archive room
shell-archive-question = Archive { $name }?
shell-archive-effect = It leaves everyone's sidebar, and nobody can post in it. Its messages stay, and you can unarchive it later.
shell-delete = Delete room
shell-delete-question = Delete { $name }?
shell-delete-effect = The room and all its messages are deleted for everyone. This can't be undone.
shell-archived-notice = This room is archived. You can read it, but nobody can post.
shell-unarchive = Unarchive
# The name of the star button, which is on or off.
shell-favourite = Favourite
shell-defaults-effect = People who are new to the chat join these rooms automatically. Only public rooms can be chosen.
shell-defaults-first = Newcomers start in { $room }.

## Adding people to a room

shell-add-people-to = Add people to { $room }
shell-add-to-room = Add { $name } to a room
shell-add-who = People to add
shell-add-room = Room
shell-add-choose-room = Choose a room
shell-add-public = Anyone you add finds the room in their sidebar.
shell-add-private = This room is private. Anyone you add can read its earlier messages.
shell-add-no-rooms = You aren't in any room that you can add people to.
shell-add = Add
shell-adding = Adding…
# Shown after the user has mentioned these people.
shell-offer =
    { $count ->
        [one] { $names } isn't in this room.
       *[other] { $names } aren't in this room.
    }
shell-offer-accept = Add to this room
shell-offer-dismiss = Don't add

## The start of a conversation

shell-intro-direct = This is the beginning of your conversation with { $name }.
shell-intro-start = This is the beginning of { $name }.
shell-intro-welcome = Welcome to { $name }
shell-intro-empty = No messages yet. Say hello, or start with one of these.
shell-intro-name = Give the chat a name
shell-intro-invite = Invite your team
shell-intro-add = Add people to this room
shell-intro-defaults = Choose rooms for newcomers
shell-intro-browse = Find more rooms
shell-intro-profile = Complete your profile

## Pinned messages and files

shell-pins = Pins
shell-files = Files
shell-no-pins = Nothing is pinned yet. Pinned messages stay here, where everyone in the room can find them.
shell-blocked-hidden = Messages from people you blocked are hidden.
shell-no-files = No files have been shared here yet.
shell-older-files = Show older files
shell-show-message = Show in conversation
shell-unpin = Unpin
shell-retry = Try again
unread-title = Unread
unread-more = More unread
unread-conversations =
    { $count ->
        [one] { $count } conversation
       *[other] { $count } conversations
    }
unread-none = You've read everything.
unread-open = Open the conversation ({ $shown } unread)
section-rooms =
    { $count ->
        [one] { $count } room
       *[other] { $count } rooms
    }
offline-page = You're not connected. This may be incomplete, and some buttons need a connection.
welcome-title = Welcome to { $chat }, { $name }
welcome-trial = You own this trial chat. Here are three things to do first.
welcome-owner = You own this chat. Here are two things to do first.
welcome-close = Hide these steps
welcome-done = (done)
welcome-invite = Send your team a link to join.
welcome-password = Until you do, only this browser can sign you in.
welcome-failure = See it survive a failure
welcome-stop = This chat runs on { $count } servers. Stop one from your terminal, then send a message: the chat carries on.
welcome-start = One server is down. Start it again, and it catches up.
welcome-notified = If a problem lasts five minutes, you get a notification.
welcome-servers = Show the servers
