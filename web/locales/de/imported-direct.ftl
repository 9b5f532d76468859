# Imported direct messages.

imported-not-joined = { $name } ist noch nicht beigetreten. Danach kannst du dieser Person schreiben.
imported-never-unread = Eine importierte Nachricht lässt sich nicht als ungelesen markieren. Speichere sie stattdessen für später.
imported-older-conversations = Ältere Unterhaltungen
