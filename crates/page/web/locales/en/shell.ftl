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
shell-rename-chat = Rename the chat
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
shell-search = Search
shell-pins-and-files = Pins and files
shell-members-online = Members, { $count } online
shell-members-of = Members of { $name }
shell-about = About { $name }
shell-back-mentions =
    { $count ->
        [one] Conversations, { $shown } mention
       *[other] Conversations, { $shown } mentions
    }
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
shell-offline = You're offline. Changes will be sent later.
shell-reconnecting = Reconnecting… No server has responded for { $duration }.
# $site is a location, such as a branch office or a ship.
shell-site-away = No connection to { $site } since { $time }. Messages will be exchanged when it returns.
shell-health = The servers need attention.
shell-health-count =
    { $count ->
        [one] Show the problem
       *[other] Show { $count } problems
    }
shell-health-private = Only you see this, as the owner.
shell-notify-offer = Do you want notifications for mentions and direct messages?
shell-notify-enable = Enable notifications
shell-notify-home-screen = To get notifications, add chatty to your Home Screen.
shell-notify-how = Show me how
shell-no-thanks = No thanks
