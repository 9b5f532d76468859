## Adding people

rooms-add-count = Choose between 1 and { $max } people.
rooms-add-full = The room is full. Ask a moderator to add { $nick }.
rooms-add-key = The room has a key. Ask a moderator to add { $nick }.
rooms-add-must-join = { $nick } has to join by themselves. Invite them instead.
rooms-add-refused = { $nick } can't be added to this room.
rooms-add-syncing = Recent changes are still arriving. Try again in a moment.
rooms-added = Added { $nick } to the room.
rooms-added-you = { $nick } added you to { $room }.

## Archiving

rooms-archive-done = The room is archived. It can be read, but nobody can post.
rooms-unarchive-done = The room is no longer archived.
rooms-archived = This room is archived. A moderator can unarchive it.

## Default rooms, favourites, pins and files

rooms-default-limit = You can have up to { $max } default rooms. Remove one first.
rooms-default-not-public = A default room must be public and listed, without a key, and not archived.
rooms-favourite-failed = Your favourites could not be changed: { $failure }
rooms-favourites-limit = You can have up to { $max } favourites. Remove one first.
rooms-panel-offline = You are offline, so this list may be incomplete.
