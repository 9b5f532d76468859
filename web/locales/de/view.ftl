view-restriction-invalid = Dieser Wert ist für diese Einschränkung ungültig.
view-all-users =
    Personen in diesem Chat:
    { $list }
view-you-are-owner = Dieser Chat gehört jetzt dir. Lade andere ein, um loszulegen.
view-ntfy-refused = ntfy lehnt deine Alarme ab. Führe „chatty paging ntfy“ mit einem gültigen Thema und Zugriffstoken aus und danach „chatty paging test“.
view-ntfy-turned-off = Deine Alarme gehen nicht an ntfy, weil der Betreiber Push-Benachrichtigungen deaktiviert hat.
view-ntfy-unreachable = Deine Alarme kommen nicht bei ntfy an. Führe „chatty paging test“ aus und sag dem Betreiber Bescheid, wenn das fehlschlägt.
view-ntfy-ended = Deine Alarme gehen nicht mehr an ntfy, weil die Anmeldung, mit der das eingerichtet wurde, beendet ist oder dieser ntfy-Server nicht mehr erlaubt ist. Führe „chatty paging ntfy“ erneut aus.
view-ntfy-working = Deine Alarme gehen wieder an ntfy.
view-link-needs-number = Gib die Anzahl der Personen an, z. B. /link 4
view-user-suspended = { $nick } wurde gesperrt. Die Nachrichten bleiben erhalten.
view-new-owner = Der Chat gehört jetzt { $nick }.
view-inviter-added = { $nick } darf jetzt Personen einladen.
view-inviter-removed = { $nick } darf niemanden mehr einladen.
view-link-is-for-owner = Das ist ein Inhaberlink. Verwende /own LINK.
view-link-is-invitation = Das ist eine Einladung. Verwende /accept LINK.
view-link-is-reset = Dieser Link setzt ein Passwort zurück. Öffne ihn in einem neuen Tab.
view-link-incomplete = Dieser Link ist unvollständig. Kopiere ihn ganz.
view-online = online
view-away = abwesend
view-role-owner = Inhaber
view-role-inviter = darf einladen
view-suspended = gesperrt
view-marked-away = Du wirst als abwesend angezeigt.
view-marked-back = Du wirst nicht mehr als abwesend angezeigt.
view-room-deleted = { $name } wurde mit allen Nachrichten gelöscht.
view-no-such-room = es gibt keinen Raum { $name }
view-all-rooms-hint = /appoint NICK ROOM macht ein Mitglied zum Moderator. /delete ROOM löscht einen Raum.
view-all-rooms =
    Alle Räume in diesem Chat:
    { $list }
view-moderator-appointed = { $nick } moderiert jetzt diesen Raum.
view-no-members = keine Mitglieder
view-one-member = 1 Mitglied
view-members = { $count } Mitglieder
view-no-moderator = kein Moderator
view-token-id-invalid = Das ist keine Token-ID.
view-delete-account-usage = Verwende /delete-account [NICK] [--messages].
view-deletes-own-account-and-messages = Damit löschst du dein Konto mit allen Nachrichten
view-deletes-own-account = Damit löschst du dein Konto, die Nachrichten bleiben aber erhalten
view-deletes-account-and-messages = Damit löschst du das Konto { $nick } mit allen Nachrichten
view-deletes-account = Damit löschst du das Konto { $nick }, die Nachrichten bleiben aber erhalten
view-deleted-own-account-and-messages = Dein Konto wurde mit allen Nachrichten gelöscht.
view-deleted-own-account = Dein Konto wurde gelöscht.
view-deleted-account-and-messages = Das Konto { $nick } wurde mit allen Nachrichten gelöscht.
view-deleted-account = Das Konto { $nick } wurde gelöscht.
view-not-connected = Du bist noch nicht verbunden. Versuche es gleich noch einmal.
view-room-name-empty = Gib einen Namen für den Raum ein.
view-room-name-spaces = Raumnamen dürfen keine Leerzeichen enthalten. Versuche { $suggestion }.
view-room-name-taken = Der Name { $name } ist vergeben. Wähle einen anderen.
view-invitations-usage = Gib /invitations für die Liste ein, dann /invitations revoke ID. Ein Link oder „all“ geht auch.
view-invitation-links =
    Teile einen dieser Einladungslinks. Sie laufen in einer Woche ab:
    { $links }
view-invitation-needs-account = Wenn dieser Chat nur mit Einladung zugänglich ist, müssen die Eingeladenen schon ein Konto haben.
view-invitation-revoke-hint = Zum Widerrufen: /invitations revoke { $id }
view-no-invitations = Du hast keine aktiven Einladungen.
view-invitations =
    Aktive Einladungen (widerrufen mit /invitations revoke ID):
    { $list }
view-chat-renamed = Dieser Chat heißt jetzt { $name }.
view-chat-name = Dieser Chat heißt { $name }.
view-chat-unnamed = Dieser Chat hat keinen Namen. Der Inhaber kann mit /chatname NAME einen festlegen.
view-expiry-soon = weniger als einer Stunde
view-expiry-hours =
    { $count ->
        [one] { $count } Stunde
       *[other] { $count } Stunden
    }
view-expiry-days =
    { $count ->
        [one] { $count } Tag
       *[other] { $count } Tagen
    }
view-invitation-line = { $summary }, läuft in { $left } ab
view-reset-links =
    Sende einen dieser Links privat an { $nick }. Damit lässt sich ein neues Passwort festlegen. Er gilt einen Tag lang und nur einmal:
    { $links }
view-role-invalid = Die Rolle muss inviter, owner oder member sein: /appoint NICK as inviter
view-user-unsuspended = { $nick } ist nicht mehr gesperrt.
view-name-released = Der Name { $nick } ist wieder frei.
view-no-devices = Dein Konto existiert nur auf diesem Gerät. Sichere es mit /register NAME PASS.
view-devices =
    Du bist angemeldet auf:
    { $list }
    Mit /logout DEVICE meldest du ein Gerät ab.
view-password-was-reset = Dein Passwort wurde am { $at } mit einem Link von { $by } zurückgesetzt.
view-device-logged-out = { $name } wurde abgemeldet.
view-enter-current-password = Gib dein aktuelles Passwort ein. Die Eingabe bleibt verborgen.
view-enter-new-password = Gib ein neues Passwort ein.
view-repeat-new-password = Gib das neue Passwort noch einmal ein.
view-password-changed = Passwort geändert. Melde dich auf deinen anderen Geräten neu an. Geplante Nachrichten musst du neu planen. Deine Einladungslinks gelten nicht mehr.
view-passwords-differ = Die Passwörter stimmen nicht überein, daher wurde nichts geändert. Versuche es mit /password erneut.
view-registered = Du hast { $name } registriert. Melde dich auf anderen Geräten mit diesem Namen an.
view-away-with-reason = abwesend: { $reason }
view-account-id = Konto { $id }
view-this-device = dieses Gerät
view-device-today = seit heute
view-device-one-day = seit einem Tag
view-device-days = seit { $count } Tagen
view-an-operator = einem Admin
view-notifies-everyone = Damit benachrichtigst du alle in { $name }.
view-notifies-online = Damit benachrichtigst du alle in { $name }, die online sind: { $online } von { $total } Mitgliedern.
view-notifies-members =
    { $count ->
        [one] Damit benachrichtigst du das einzige Mitglied von { $name }.
       *[other] Damit benachrichtigst du alle { $count } Mitglieder von { $name }.
    }
view-activity-urgent = Dringend
view-activity-mention = Erwähnung
view-activity-saved = Gemerkt
view-activity-thread = Thread
view-quiet-hours-weekend = { $hours }, am Wochenende { $weekend }
view-has-paused = Benachrichtigungen pausiert
view-name-unclear = @{ $name } benachrichtigt niemanden, weil mehrere Personen gemeint sein können. Schreib stattdessen: { $choices }.
view-mentions-cut = Nur die ersten { $max } Personen, die du erwähnt hast, wurden benachrichtigt. Erwähne die übrigen in einer weiteren Nachricht.
view-mentions-missed = Nicht benachrichtigt, weil eine Nachricht höchstens { $max } Personen erwähnen kann: { $names }. Erwähne sie in einer weiteren Nachricht.
view-activity-offline = Du bist offline. Diese Liste wird geladen, sobald du wieder verbunden bist.
view-activity-one-reply = 1 neue Antwort
view-activity-many-replies = 99+ neue Antworten
view-activity-replies = { $count } neue Antworten
view-activity-in-room = { $kind } in { $name }
view-activity-in-direct = { $kind } in deiner Unterhaltung mit { $name }
view-urgent-needs-mention = Eine dringende Nachricht muss die Personen erwähnen, die sie bestätigen sollen, z. B. @anna.
view-on = an
view-off = aus
view-paused-minutes = an für { $count } Min.
view-paused-hours = an für { $count } Std.
view-notification-settings =
    Nicht stören: { $pause } (/dnd)
    Ruhezeit: { $hours } (/quiet-hours)
    Bei deinem Namen ohne @ benachrichtigen: { $name } (/alerts name)
    Bei dringenden Nachrichten immer benachrichtigen: { $urgent } (/alerts urgent)
view-room-muted = { $name } ist auf all deinen Geräten stummgeschaltet. Du wirst nur benachrichtigt, wenn dein Name erwähnt wird.
view-user-muted = { $name } ist auf all deinen Geräten stummgeschaltet. Du wirst nicht mehr benachrichtigt, wenn diese Person schreibt.
view-unmuted = { $name } ist nicht mehr stummgeschaltet.
view-also-muted =
    { $text }
    ebenfalls stummgeschaltet: { $names }
view-still-muted =
    { $text }
    weiterhin stummgeschaltet: { $names }
view-direct-always-notifies = Du wirst bei jeder Direktnachricht benachrichtigt, sofern du die Unterhaltung nicht stummschaltest.
view-notified-muted = { $name } ist stummgeschaltet. Du wirst nur benachrichtigt, wenn dein Name erwähnt wird.
view-notified-all = In { $name } wirst du bei jeder Nachricht benachrichtigt.
view-notified-mentions = In { $name } wirst du bei Erwähnungen und Stichwörtern benachrichtigt.
view-no-highlights = Du hast keine Stichwörter. Füge mit /highlight WORD eines hinzu.
view-highlights = Deine Stichwörter: { $words }
view-user-blocked = { $nick } ist blockiert. Die Nachrichten bleiben ausgeblendet, bis du die Blockierung aufhebst.
view-user-unblocked = { $nick } ist nicht mehr blockiert.
view-nobody-blocked = Du hast niemanden blockiert. Mit /ignore NICK blockierst du jemanden.
view-blocked-users = Blockiert: { $names }. Mit /unignore NICK hebst du eine Blockierung auf.
view-highlight-added = Bei „{ $word }“ wirst du jetzt auf all deinen Geräten benachrichtigt.
view-highlight-removed = Bei „{ $word }“ wirst du nicht mehr benachrichtigt.
view-change-failed = Deine Änderung wurde nicht gespeichert: { $failure }
view-change-unsure = Deine Änderung wurde möglicherweise nicht gespeichert: { $failure }
view-server-too-old = Dafür braucht dieser Chat zuerst ein Update.
view-quiet-hours-invalid = Die Ruhezeit muss zu verschiedenen Uhrzeiten beginnen und enden.
view-no-such-item = Kein Eintrag hat diese Nummer. /activity zeigt die Liste.
view-nothing-to-acknowledge = Keine geladene Nachricht wartet auf deine Bestätigung. /ack all bestätigt auch ältere Alarme.
view-alerts-acknowledged = Die Alarme sind bestätigt.
view-alert-acknowledged = Bestätigt: { $title }
view-alerts-elsewhere = Die offenen Alarme sind in { $rooms }. Wechsle mit /join dorthin und gib dann /ack all ein.
view-acknowledgement-failed = Deine Bestätigung wurde nicht gespeichert: { $failure }
view-acknowledgement-unsure = Deine Bestätigung wurde möglicherweise nicht gespeichert: { $failure }
view-acknowledgement-unsent = Deine Bestätigung ist noch nicht gesendet, weil du offline bist.
view-acknowledgement-unconfirmed = Noch kein Server hat auf deine Bestätigung geantwortet.
view-page-over = Der Alarm, der dich in { $room } erreicht hat, ist nicht mehr offen.
view-open-alerts = Offene Alarme in { $room }: { $count }
view-pages-silenced = Du hast in { $room } Bereitschaft, hast die Alarme aber stummgeschaltet. Um diese Änderung rückgängig zu machen, gib Folgendes ein: { $command }
view-pages-blocked = Du hast in { $room } Bereitschaft, hast aber { $nick } blockiert und bekommst deshalb dessen Alarme nicht. Um die Blockierung aufzuheben, gib Folgendes ein: /unignore { $nick }
view-mute-keeps-pages = Du hast in { $room } Bereitschaft. Das Stummschalten des Raums gilt nicht für seine Alarme.
view-urgent-silences-pages = Du hast in { $room } Bereitschaft. Die Alarme erreichen dich nicht, solange der Raum stummgeschaltet ist oder „Nicht stören“ oder die Ruhezeit gilt. Um sie immer zu erhalten, gib /alerts urgent on ein.
view-unsaved = Aus deinen gemerkten Nachrichten entfernt.
view-saved = Für später gemerkt. /saved zeigt deine gemerkten Nachrichten.
view-thread-followed = Du folgst diesem Thread.
view-thread-unfollowed = Du folgst diesem Thread nicht mehr.
view-room-mentions-moderators = In diesem Raum dürfen nur Moderatoren @channel und @here verwenden.
view-room-mentions-everyone = In diesem Raum dürfen alle @channel und @here verwenden.
view-no-thread = Es ist kein Thread geöffnet.
view-offline = Du bist offline. Versuche es erneut, sobald du verbunden bist.
view-command-waits = { $command } wartet auf eine Verbindung.
view-deletes-room = Damit löschst du { $room } mit allen Nachrichten
view-deletes-message = Damit löschst du die Nachricht für alle
view-transfers-room = Damit gibst du die Raumleitung an { $nick } ab
view-makes-room-public = Damit können alle in diesem Raum mitlesen, auch frühere Nachrichten
view-transfers-chat = Damit überträgst du den Chat an { $nick }
view-releases-name = Damit gibst du den Namen { $nick } für alle frei
view-irreversible = { $effect }. Das lässt sich nicht rückgängig machen.
view-last-member = Du bist das letzte Mitglied von { $room }. Wenn du gehst, kann niemand mehr die Nachrichten lesen oder dich wieder hinzufügen.
view-long-text = Dieser Text ist { $kilobytes } kB groß und wird in { $count } Nachrichten gesendet.
view-deletes-own-last = Damit löschst du deine letzte Nachricht für alle. Das lässt sich nicht rückgängig machen.
view-deletes-own-matching = Damit löschst du deine letzte Nachricht mit diesem Text für alle. Das lässt sich nicht rückgängig machen.
view-deletes-their-last = Damit löschst du die letzte Nachricht von { $nick } für alle. Das lässt sich nicht rückgängig machen.
view-deletes-their-matching = Damit löschst du die letzte Nachricht von { $nick } mit diesem Text für alle. Das lässt sich nicht rückgängig machen.
view-leaves-private-room = { $name } ist privat. Du kannst dort nur wieder mitlesen, wenn dich ein Mitglied erneut hinzufügt.
view-list-more = und { $count } weitere
view-list-empty = (keine)
view-list-more-names = und { $count } weitere: { $names }
view-role-founder = Raumleitung
view-role-moderator = Moderator
view-online-at = online
view-nick-was-taken = Der Name { $taken } ist vergeben. Du heißt jetzt { $nick }.
view-nick-changed = Du heißt jetzt { $nick }.
view-one-person = 1 Person
view-people = { $count } Personen
view-topic = Thema von { $room }: { $topic }
view-ago-minutes = vor weniger als einer Stunde
view-ago-hour = vor einer Stunde
view-ago-hours = vor { $count } Stunden
view-ago-day = vor einem Tag
view-ago-days = vor { $count } Tagen
view-topic-set-by = Thema von { $room }, { $when } von { $nick } festgelegt: { $topic }
view-server-connected = verbunden
view-server-behind =
    { $count ->
        [one] { $count } Ereignis im Rückstand
       *[other] { $count } Ereignisse im Rückstand
    }
view-servers =
    Server:
    { $list }
view-no-pins = Keine angepinnten Nachrichten.
view-pins =
    angepinnt:
    { $list }
view-escape-hint = { $reason } Um das als Nachricht zu senden, beginne mit zwei Schrägstrichen: //{ $typed }
view-name-spaces = Namen dürfen keine Leerzeichen enthalten. Versuche { $suggestion }
view-room-not-user = { $name } ist ein Raum, keine Person.
view-usage = Verwendung: { $usage }
view-perhaps-password = Nicht gesendet, weil der Text ein Passwort enthalten könnte. Um ihn als Nachricht zu senden, beginne mit zwei Schrägstrichen.
view-hint-server = chatty verbindet sich automatisch mit einem verfügbaren Server. /status zeigt die Server
view-hint-login = Melde dich mit /login NAME PASS an
view-hint-voice = /room voice NICK lässt ein Mitglied in einem moderierten Raum schreiben, /room no voice NICK macht das rückgängig
view-hint-archive = /room archive archiviert diesen Raum, /room unarchive macht das rückgängig
view-unknown-command-hint = Unbekannter Befehl /{ $typed }. { $hint }.
view-unknown-command-near = Unbekannter Befehl /{ $typed }. Meintest du /{ $near }?
view-unknown-command = Unbekannter Befehl /{ $typed }. Siehe /help.
view-command-example = Beispiel: { $example }
view-command-aliases = Aliasse: { $aliases }
view-no-matching-message = Keine geladene Nachricht passt. Scrolle zu ihr hoch, suche sie mit /search oder warte, bis sie gesendet ist.
view-rule-public = öffentlich
view-rule-private = privat
view-rule-listed = gelistet
view-rule-hidden = ausgeblendet
view-writers-all = alle im Raum dürfen schreiben
view-writers-members = nur Mitglieder dürfen schreiben
view-writers-registered = nur Personen mit Passwort dürfen schreiben
view-writers-moderators = nur Moderatoren dürfen schreiben
view-room-rules = { $name } ist { $visibility } und { $listing }; { $writers }
view-user-banned = { $nick } wurde gebannt.
view-user-unbanned = { $nick } ist nicht mehr gebannt.
view-user-read-only = { $nick } kann jetzt nur noch lesen.
view-user-can-post = { $nick } darf wieder schreiben.
view-room-now-public = Jetzt können alle in diesem Raum mitlesen, auch frühere Nachrichten.
view-the-new-room = den neuen Raum
view-room-rules-hint = Zum Ändern: /room public, private, listed, hidden, all, members, registered oder moderated
view-invited = { $by } hat dich zu #{ $name } eingeladen.
view-no-restrictions = Keine weiteren Einschränkungen. Zum Hinzufügen: { $usage }
view-restrictions =
    Einschränkungen (entfernen mit /room no …):
    ```
    { $list }
    ```
view-conversation-unlisted = Diese Unterhaltung ist nicht in deiner Liste. Öffne sie zuerst.
view-enter-name-and-password = Gib deinen Namen und dann dein Passwort ein. Das Passwort bleibt dabei verborgen.
view-pin-no-match = Keine geladene Nachricht enthält diesen Text. Scrolle zuerst zu ihr hoch.
view-unpinned = Pin entfernt.
view-not-listed = { $name } ist nicht in deinen Unterhaltungen.
view-close-hint = /q schließt eine Direktunterhaltung. Mit /leave verlässt du diesen Raum, mit /quit beendest du chatty.
view-not-listed-join = { $name } ist nicht in deinen Unterhaltungen. Tritt zuerst bei.
view-read-only-not-sent = { $reason }. Deine Nachricht wurde nicht gesendet.
view-nothing-to-edit = Hier gibt es keine Nachricht von dir, die du bearbeiten kannst, oder sie wird noch gesendet.
view-no-more-results = Keine weiteren Ergebnisse. /search WORDS startet eine neue Suche.
view-no-such-result = Kein Suchergebnis hat diese Nummer.
view-terminal-only = Dieser Befehl funktioniert nur im Terminal. Nutze im Browser die Schaltflächen.
view-no-transfer = Es läuft keine Übertragung, die sich abbrechen ließe.
view-upload-cancelled = Der Upload von { $name } wurde abgebrochen.
view-event-joined = { $name } ist beigetreten
view-event-left = { $name } hat den Raum verlassen
view-event-banned = { $name } hat { $target } gebannt
view-event-removed = { $name } hat { $target } entfernt
view-event-demoted = { $name } hat { $target } die Moderatorrolle entzogen
view-event-founder = { $name } hat { $target } die Raumleitung übertragen
view-event-promoted = { $name } hat { $target } die Moderatorrolle gegeben
view-event-topic-cleared = { $name } hat das Thema entfernt
view-event-topic = { $name } hat das Thema festgelegt: { $topic }
view-event-retention = { $name } hat die Aufbewahrung von Nachrichten festgelegt: { $limit }
view-event-nick = { $name } heißt jetzt { $nick }
view-retention-day = ein Tag
view-retention-days = { $count } Tage
view-retention-messages =
    { $count ->
        [one] die letzte Nachricht
       *[other] die letzten { $count } Nachrichten
    }
view-retention-forever = unbegrenzt
view-retention-default = Standard des Chats
view-retention-both = { $days } und { $messages }
view-unnamed-room = Raum
view-needs-room = Das geht nur in einem Raum. Öffne zuerst einen.
view-room-renamed = { $before } wurde in { $name } umbenannt.
view-room-name-here = { $before } heißt auf diesem Server { $name }.
view-thread-root-unavailable = Diese Nachricht ist nicht verfügbar.
view-thread-root-deleted = Diese Nachricht wurde gelöscht.
view-room-was-deleted = der Raum wurde gelöscht
view-room-deleted-by = { $by } hat den Raum gelöscht
view-recreate-hint = Du kannst einen neuen Raum mit diesem Namen erstellen.
view-you-were-banned = { $by } hat dich aus { $name } gebannt
view-you-were-removed = { $by } hat dich aus { $name } entfernt
view-left-elsewhere = Du hast den Raum auf einem anderen Gerät verlassen
view-no-longer-in-room = Du bist nicht mehr in diesem Raum
view-closed = { $cause }.
view-closed-with-advice = { $cause }. { $advice }
view-rejoin-hint = Über die Raumliste kannst du wieder beitreten.
view-rejoin-needs-moderator = Um zurückzukehren, bitte einen Moderator, dich hinzuzufügen.
view-send-failed = { $failure }. Diese Nachricht wurde nicht an { $name } gesendet
view-send-unsure = { $failure }. Diese Nachricht wurde möglicherweise nicht an { $name } gesendet
view-reply-failed = Deine Antwort wurde nicht gesendet: { $failure }. Öffne den Thread, um es erneut zu versuchen.
view-reply-unsure = Deine Antwort wurde möglicherweise nicht gesendet: { $failure }. Öffne den Thread, um es erneut zu versuchen.
view-jump-bad-link = Das ist kein Link zu einer Nachricht. Prüfe, ob du ihn ganz kopiert hast.
view-jump-missing = Diese Nachricht ist abgelaufen oder existiert nicht.
view-jump-not-synced = Diese Nachricht ist abgelaufen oder noch nicht angekommen.
view-jump-failed = Diese Nachricht konnte nicht geöffnet werden: { $failure }
view-jump-forbidden = Diese Nachricht gehört zu einer Unterhaltung, die du nicht lesen kannst oder die gelöscht wurde.
view-jump-blocked = Diese Nachricht stammt von einer Person, die du blockiert hast.
view-jump-deleted = Diese Nachricht wurde gelöscht.
view-close-with-draft = Diese Unterhaltung hat einen Entwurf. Sende oder lösche ihn, und schließe sie dann.
view-leave-unlisted = Du kannst nur Unterhaltungen verlassen, die in deiner Liste sind.
view-leave-only-conversation = Das ist deine einzige Unterhaltung. Tritt zuerst einem anderen Raum bei.
view-you-left = Du hast diesen Raum verlassen
view-you-left-room = Du hast { $name } verlassen. { $advice }
view-looking-for = Suche { $target }
view-logging-in = Anmeldung als { $name }
view-unfinished-draft = Angefangener Entwurf: { $text }
view-not-sent = Nicht gesendet: { $text }
view-typed-not-sent-to = Dein Text an { $target } wurde nicht gesendet: { $typed }
view-typed-not-sent-login = Was du während der Anmeldung eingegeben hast, wurde nicht gesendet: { $typed }
view-server-silent = antwortet nicht
view-messages-queued = Nachrichten können gerade nicht gesendet werden. Deine sind in der Warteschlange.
view-upload-failed = Der Upload von { $name } ist fehlgeschlagen: { $reason }
view-cannot-edit = Du kannst diese Nachricht nicht bearbeiten: { $text }
view-edit-empty = Eine Nachricht darf nicht leer sein. Du kannst sie stattdessen löschen.
view-edit-too-long = Eine bearbeitete Nachricht darf höchstens { $kilobytes } kB groß sein.
view-reaction-invalid = Eine Reaktion muss ein einzelnes Emoji sein, z. B. 👍. Gib : und einen Namen ein, um eines zu finden.
view-permalink =
    Um die Nachricht zu öffnen, hänge dies an die Adresse der Web-App an:
    #{ $link }
view-changes-waiting = { $count } Änderungen stehen noch aus. Versuche es erneut, sobald du verbunden bist.
view-pinned = Nachricht angepinnt.
view-edited-message-deleted = Die Nachricht, die du gerade bearbeitet hast, wurde gelöscht.
view-thread-too-long = Dieser Thread ist zu lang, um ihn ganz anzuzeigen. Scrolle in der Unterhaltung nach oben, um ältere Antworten zu lesen.
view-user-admitted = { $nick } kann jetzt beitreten und wird benachrichtigt, falls online.
view-search-date-invalid = Schreibe das Datum als { $filter }:JJJJ-MM-TT.
view-search-date-nonexistent = Das Datum { $date } gibt es nicht.
view-search-dates-reversed = Das Datum bei before: muss später sein als das bei after:.
view-search-language = de
view-search-malformed = Prüfe deine Suche: { $reason }.
view-search-misused-filter = Mit in:, from:, before: und after: sind - und OR nicht möglich.
view-search-name-missing = Schreibe direkt hinter { $filter }: einen Namen, ohne Leerzeichen.
view-search-repeated-filter = Du kannst { $filter }: in einer Suche nur einmal verwenden.
view-search-server-too-old = Dein Server braucht ein Upgrade, um nach Dateien oder mit -, OR, has: oder is: zu suchen.
view-search-too-long = Diese Suchanfrage ist zu lang. Verwende weniger Wörter.
view-main-site = Hauptstandort
view-call-bad-offer = Anrufe funktionieren in diesem Browser nicht. Verwende Chrome, Edge oder Firefox.
view-call-no-address = Dieser Server hat keine Adresse für Anrufe. Informiere die Administration.
view-call-disabled = Anrufe wurden ausgeschaltet.
view-call-removed = Du hast keinen Zugriff mehr auf diesen Anruf.
view-call-moved = Du nimmst auf einem anderen Gerät am Anruf teil.
view-language = de
view-change-replicated = Deine Änderungen sind jetzt sicher gespeichert.
view-room-not-private-here = Dieser Server kennt { $name } nicht als privaten Raum. Was du jetzt dort sendest, können möglicherweise alle lesen.
view-change-stored = Deine Änderung ist noch nicht sicher gespeichert, weil ein Teil des Chats nicht erreichbar ist.
view-lost-in-restore = bei der Wiederherstellung des Chats aus einer Sicherung verloren gegangen
view-messages-lost-in-restore = Der Chat wurde aus einer Sicherung wiederhergestellt. Nachrichten, die hier nach dieser Sicherung gesendet wurden, sind verloren.
view-room-created-by-joining = Der Raum { $name } wurde erstellt.
view-thread-failed = Der Thread konnte nicht geladen werden: { $reason }
view-quote-loading = Wird geladen…
view-quote-deleted = Nachricht gelöscht
view-quote-unavailable = Nachricht nicht verfügbar
view-room-created = Der Raum { $name } wurde erstellt.
view-edit-text-failed = Deine Änderung wurde nicht gespeichert ({ $failure }): { $text }
view-edit-text-unsure = Deine Änderung wurde möglicherweise nicht gespeichert ({ $failure }): { $text }
view-edit-failed = Deine Änderung wurde nicht gespeichert: { $failure }
view-edit-unsure = Deine Änderung wurde möglicherweise nicht gespeichert: { $failure }
view-delete-failed = Die Nachricht wurde nicht gelöscht: { $failure }
view-delete-unsure = Die Nachricht wurde möglicherweise nicht gelöscht: { $failure }
view-reaction-failed = Deine Reaktion wurde nicht gespeichert: { $failure }
view-reaction-unsure = Deine Reaktion wurde möglicherweise nicht gespeichert: { $failure }
view-room-created-unopened = Der Raum { $name } wurde erstellt.
view-room-joined = Du bist { $name } beigetreten. Du findest den Raum in deinen Unterhaltungen.
view-invitation-accepted = Einladung angenommen.
view-room-members =
    Mitglieder von { $name }:
    { $list }
view-rooms =
    Räume (beitreten mit /join NAME):
    { $list }
view-no-topic = { $name } hat kein Thema
view-no-such-room-spaces = Es gibt keinen Raum { $name }. Namen dürfen keine Leerzeichen enthalten. Erstellen kannst du ihn mit /join { $name }-{ $key }
view-send-disconnected = Nicht gesendet, weil die Verbindung getrennt ist. Der Text ist als Entwurf gespeichert.
view-still-logging-in = Nicht gesendet, weil deine Anmeldung noch läuft. Versuche es gleich noch einmal.
view-message-too-long = Diese Nachricht ist zu lang (höchstens 1 MB). Sie ist als Entwurf gespeichert.
view-no-conversation = Noch keine Unterhaltung geöffnet
view-file-hash-invalid = Die Datei wurde nicht gesendet, weil ihre Prüfsumme fehlerhaft ist.
view-caption-is-command = Die Datei wurde nicht gesendet, weil ihre Beschriftung mit einem Schrägstrich beginnt. Beginne mit zwei Schrägstrichen, um sie als Text zu senden.
view-because-logging-in = deine Anmeldung noch läuft
view-because-closed = die Unterhaltung geschlossen wurde
view-because-no-mention = eine dringende Nachricht jemanden mit @ erwähnen muss
view-because-many-uploads = zu viele Uploads nicht abgeschlossen sind
view-file-not-sent = Nicht gesendet, weil { $problem }: { $text }
view-reply-target-gone = Die Nachricht, auf die du geantwortet hast, gibt es nicht mehr. Nicht gesendet: { $text }
view-confirm-with-enter = { $warning } Drücke zum Bestätigen erneut Enter oder lösche zum Abbrechen den Text.
view-read-only-draft = { $reason }. Deine Nachricht wurde nicht gesendet und ist als Entwurf gespeichert.
view-edit-looks-like-password = Nicht gespeichert, weil das wie ein Passwort aussieht. Brich die Bearbeitung ab, um einen Befehl zu verwenden.
view-unsent-too-long = Eine Nachricht braucht einen Text von höchstens { $kilobytes } kB.
view-unsent-being-sent = Diese Nachricht wird gerade gesendet. Speichere deine Änderung, sobald sie angekommen ist.
view-unsent-gone = Diese Nachricht ist nicht mehr da. Kopiere deinen Text und brich die Bearbeitung ab.
view-help-me = Aktion oder Hinweis senden
view-help-msg = Direktnachricht senden
view-help-group = mehreren Personen schreiben
view-help-text = Text mit / am Anfang senden
view-help-join = Raum beitreten oder erstellen
view-help-leave = Raum verlassen
view-help-rooms = Räume auflisten oder erstellen
view-help-who = Mitglieder oder Person anzeigen
view-help-topic = Thema anzeigen oder ändern; Pins
view-help-edit = deine letzte Nachricht bearbeiten
view-help-delete-message = letzte Nachricht mit TEXT löschen
view-help-reply = auf die letzte Nachricht antworten
view-help-react = auf die letzte mit TEXT reagieren
view-help-vote = in der letzten offenen Umfrage abstimmen
view-help-thread = Thread öffnen oder schließen
view-help-permalink = Link zu einer Nachricht anzeigen
view-help-search = Nachrichten suchen
view-help-goto = Link, Treffer N oder Neuestes öffnen
view-help-upload = Foto oder Datei senden
view-help-save = Datei speichern; Übertragung stoppen
view-help-notify = Benachrichtigungen auswählen
view-help-activity = Erwähnungen, Threads oder Gemerktes
view-help-later = Nachricht für später merken
view-help-markread = als gelesen oder ungelesen markieren
view-help-follow = im Thread: folgen; an Raum senden
view-help-urgent = als dringend senden; bestätigen
view-help-dnd = Benachrichtigungen pausieren
view-help-quiet-hours = tägliche Ruhezeit festlegen
view-help-alerts = Benachrichtigungen prüfen, ändern
view-help-pin = letzte Nachricht mit TEXT anpinnen
view-help-kick = Person aus dem Raum entfernen
view-help-ban = Person aus dem Raum bannen
view-help-quiet = Schreibrecht entziehen
view-help-invite = Person zum Raum hinzufügen
view-help-room = public, private, key KEY, limit N…
view-help-op = Moderatorrolle geben oder entziehen
view-help-transfer = Raum an ein Mitglied übertragen
view-help-rename = Raum umbenennen
view-help-delete = Raum löschen, den du leitest
view-help-nick = deinen Nicknamen ändern
view-help-register = registrieren oder anmelden
view-help-password = Passwort ändern; Geräte verwalten
view-help-away = Abwesenheit ein- oder ausschalten
view-help-mute = Raum stummschalten
view-help-ignore = Person blockieren
view-help-highlight = bei einem Stichwort benachrichtigen
view-help-link = Einladungslink erstellen
view-help-invitations = Einladungen auflisten, widerrufen
view-help-chatname = Chatnamen anzeigen oder ändern
view-help-approve = dein neues Gerät anmelden
view-help-verify = eine Anmeldung mit dem zweiten Faktor abschließen
view-help-accept = Einladung per Link annehmen
view-help-own = Inhaber des Chats werden
view-help-people = alle Personen oder Räume auflisten
view-help-suspend = Konto sperren oder entsperren
view-help-reset-password = Passwort per Link zurücksetzen
view-help-appoint = fehlenden Moderator ernennen
view-help-appoint-as-inviter = Rolle: inviter, owner, member
view-help-delete-account = eigenes oder anderes Konto löschen
view-help-free = Namen verlorener Konten freigeben
view-help-win = zu Unterhaltung N, wie Alt-N
view-help-clear = Anzeige leeren, Verlauf behalten
view-help-say = TEXT unverändert senden
view-help-shrug = ¯\_(ツ)_/¯ an eine Nachricht anhängen
view-help-status = Serverstatus zeigen; chatty beenden
view-help-help = Befehle auflisten oder erklären
view-help-help-messages = Upload, Bearbeiten, Antwort, Suche
view-help-help-ops = Befehle für Moderatoren
view-help-help-owner = Einladungen und Inhaberbefehle
view-help-help-also = Befehle aus irssi, WeeChat, Slack

view-no-such-button = Keine Nachricht hier hat diese Schaltfläche. Gib /click und ihre Beschriftung ein.
view-app-command-usage = Nenne die App und einen ihrer Befehle: /app NAME BEFEHL.
view-button-changed = Diese Nachricht hat sich geändert. Lies sie noch einmal, bevor du klickst.
view-button-confirm = { $question } Wiederhole es zur Bestätigung.
view-app-offline = Du bist nicht verbunden, daher wurde nichts gesendet.
view-app-timeout = { $name } hat nicht rechtzeitig geantwortet. Die App hat es vielleicht schon ausgeführt oder führt es noch aus. Prüfe das, bevor du es erneut versuchst.

## Reminders, scheduled messages and polls

view-reminder = Erinnerung: { $text }
view-scheduled-not-sent = Deine geplante Nachricht wurde nicht gesendet.
view-schedule-ordinary = Nur eine normale Nachricht kann später gesendet werden.
view-scheduled-gone = Diese Nachricht wurde inzwischen gesendet, geändert oder zurückgezogen.
view-scheduled-no-conversation = Öffne zuerst diese Unterhaltung oder kopiere den Text.
view-not-scheduled = Nicht geplant: { $failure }. Die Nachricht ist als Entwurf gespeichert.
view-no-open-poll = Hier gibt es keine offene Umfrage.
view-forward-blocked = Hat eine Nachricht von jemandem weitergeleitet, den du blockiert hast
view-forward-unavailable = Hat eine Nachricht weitergeleitet, die privat ist oder nicht mehr existiert
view-scheduled-twice = Die neue Fassung ist geplant, aber die alte ließ sich nicht zurückziehen und wurde vielleicht gesendet. Bitte die geplanten Nachrichten prüfen.
view-vote-failed = Die Stimme wurde nicht gespeichert: { $failure }
view-reminder-failed = Die Erinnerung wurde nicht geändert: { $failure }
view-remind-hint = Erinnerungen gibt es im Menü jeder Nachricht. Auch eine geplante Nachricht an das eigene Konto ist möglich.
view-status-cleared = Der Status ist gelöscht.
view-status-set = Der Status ist gesetzt. /status clear löscht ihn.
view-search-unknown-filter = Den Filter { $filter }: gibt es nicht. Möglich sind in:, from:, before:, after: und Text in Anführungszeichen.
view-control-needs-web = (ein Feld, das die Web-App braucht)
view-app-unreadable = { $name } hat geantwortet, aber die Antwort kann nicht angezeigt werden.
view-form-unreadable = { $name } hat das Formular erhalten, aber die Antwort kann nicht angezeigt werden.
view-home-missing = { $name } hat keine Seite gesendet. Versuche es später noch einmal.
view-form-needs-web = { $name } hat ein Formular geöffnet, das die Web-App braucht.
view-form-changed = Dieses Formular hat sich gerade geändert. Prüfe es und versuche es noch einmal.
view-button-ambiguous = Mehrere Schaltflächen heißen so. Tippe /click und eine davon: { $labels }
