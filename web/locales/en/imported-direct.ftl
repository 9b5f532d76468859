# Imported direct messages.

imported-not-joined = { $name } hasn't joined yet. You can send them messages once they have.
imported-never-unread = An imported message can't be marked as unread. Save it for later instead.
imported-older-conversations = Older conversations
