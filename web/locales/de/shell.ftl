shell-conversations = Unterhaltungen
shell-tabs = Hauptseiten
shell-home = Start
shell-activity = Aktivität
shell-saved = Gemerkt
shell-people = Personen
shell-jump = Springen zu…
shell-favourites = Favoriten
shell-rooms = Räume
shell-direct-messages = Direktnachrichten
shell-browse = Finden oder erstellen
shell-new-message = Neue Nachricht
shell-invite = Personen einladen
shell-own-profile = Profil und Einstellungen
shell-draft = Entwurf
shell-private = privat
shell-new-room = Neu
shell-mentions =
    { $count ->
        [one] { $shown } Erwähnung
       *[other] { $shown } Erwähnungen
    }
shell-unread = { $shown } ungelesen
shell-read-all = Alles als gelesen markieren
shell-read-all-question = Alles als gelesen markieren?
shell-read-all-confirm = Als gelesen markieren
shell-read-all-effect = Das gilt für alle Unterhaltungen, Threads und „Aktivität“, auf all deinen Geräten.
shell-loading = Wird geladen…
shell-muted = stummgeschaltet
shell-blocked = blockiert
shell-search = Suche
shell-pins-and-files = Pins und Dateien
shell-members-online = Mitglieder, { $count } online
shell-members-of = Mitglieder von { $name }
shell-about = Über { $name }
shell-back-count = Unterhaltungen, { $shown } ungelesen
shell-back-unread = Unterhaltungen, ungelesene Nachrichten
shell-back-new-room = Unterhaltungen, ein neuer Raum
shell-connection = Verbindungsdetails
shell-connected = Du bist verbunden. Jeder Punkt im Logo steht für einen Server dieses Chats.
shell-not-connected = Du bist mit keinem Server verbunden.
shell-server-current = Verbunden
shell-server-up = Läuft
shell-server-down = Antwortet nicht
shell-disconnected = Du hast die Verbindung getrennt.
shell-disconnected-because = Verbindung getrennt: { $reason }
shell-reconnect = Neu verbinden
shell-reload-offer = chatty wurde aktualisiert. Lade die Seite neu, um die neue Version zu verwenden. Deine Entwürfe bleiben erhalten.
shell-reload-unsaved = Dieser Browser kann deine Entwürfe nicht speichern. Beim Neuladen gehen sie verloren, und du wirst möglicherweise abgemeldet.
shell-reload = Neu laden
shell-offline = Du bist offline. Nachrichten, Reaktionen, Stimmen und Erinnerungen werden später gesendet.
shell-no-server = Kein Server ist verfügbar. Nachrichten, Reaktionen, Stimmen und Erinnerungen werden später gesendet.
shell-reconnecting = Wird neu verbunden… Seit { $duration } antwortet kein Server.
shell-cut-off-problem = Dein Server hat den Kontakt zu den anderen verloren oder kann keine Nachrichten speichern.
shell-cut-off = { $problem } Du kannst weiterschreiben. Die Zustellung kann sich verzögern, bis das behoben ist.
shell-contact-restored = Du hast wieder Kontakt zu den anderen Servern.
shell-site-away = { $site }: keine Verbindung seit { $time }. Nachrichten werden ausgetauscht, sobald sie wieder steht.
shell-health = Die Server sollten überprüft werden.
shell-health-count =
    { $count ->
        [one] Problem anzeigen
       *[other] { $count } Probleme anzeigen
    }
shell-notify-offer = Möchtest du bei Erwähnungen und Direktnachrichten benachrichtigt werden?
shell-notify-enable = Benachrichtigungen aktivieren
shell-notify-lost = Auf diesem Gerät kommen keine Benachrichtigungen mehr an.
shell-notify-again = Wieder aktivieren
shell-notify-home-screen = Füge chatty zum Home-Bildschirm hinzu, um Benachrichtigungen zu erhalten.
shell-notify-how = So geht’s
shell-no-thanks = Nein, danke
shell-active-rooms = Aktiv
shell-archived-rooms = Archiviert
shell-start-group = Oder private Gruppe starten…
shell-open = Öffnen
shell-open-room = { $name } öffnen
shell-join = Beitreten
shell-join-keyed = Betreten
shell-keyed-room = Welcher Raum
shell-join-with-key = Einen Raum mit Schlüssel betreten
shell-join-room = { $name } beitreten
shell-create-heading = Raum erstellen
shell-create-room = Raum erstellen
shell-room-name = Raumname
shell-room-name-corrected = Er wird { $name } heißen.
shell-visibility = Sichtbarkeit
shell-visibility-private = Privat
shell-visibility-public = Öffentlich
shell-private-effect = Nur wer eingeladen ist, kann ihn finden und mitlesen.
shell-public-effect = Alle in diesem Chat können beitreten.
shell-search-rooms = Räume suchen
shell-more-rooms =
    { $count ->
        [one] { $count } weiteren findest du über die Suche.
       *[other] { $count } weitere findest du über die Suche.
    }
shell-rooms-failed = Die Räume konnten nicht geladen werden: { $reason }
shell-no-rooms = Keine Räume gefunden.
shell-loading-rooms = Räume werden geladen…
shell-member-count =
    { $count ->
        [one] { $count } Mitglied
       *[other] { $count } Mitglieder
    }
shell-room-is-private = Dieser Raum ist privat. Nur Mitglieder können mitlesen.
shell-added-by = { $name } hat dich hinzugefügt.
shell-topic = Thema
shell-view-profile = Profil ansehen
shell-add-people = Personen hinzufügen
shell-invite-to-room = In diesen Raum einladen
shell-add-favourite = Zu Favoriten hinzufügen
shell-remove-favourite = Aus Favoriten entfernen
shell-mark-read = Als gelesen markieren
shell-defaults = Räume für Neue
shell-link-copied = Link kopiert
shell-notify-all = Bei jeder Nachricht benachrichtigen
shell-mute = Stummschalten
shell-new-message-from = Neue Nachricht von { $name }
shell-unmute = Stummschaltung aufheben
shell-close-conversation = Unterhaltung schließen
shell-leave = Raum verlassen
shell-leave-question = { $name } verlassen?
shell-leave-last = Du bist das letzte Mitglied. Wenn du gehst, kann niemand mehr die Nachrichten lesen oder dich wieder hinzufügen.
shell-leave-private = Dieser Raum ist privat. Um wieder beizutreten oder seine Nachrichten zu lesen, brauchst du eine neue Einladung.
shell-room-settings = Raumeinstellungen
shell-private-room = Privater Raum
shell-make-public = Öffentlich machen
shell-make-public-question = { $name } öffentlich machen?
shell-make-public-effect = Alle in diesem Chat können dann mitlesen, auch alle früheren Nachrichten.
shell-make-public-keyed-effect = Alle in diesem Chat, die den Schlüssel haben, können dann beitreten und alle früheren Nachrichten lesen.
shell-hide-room = Im Raumverzeichnis ausblenden
shell-moderated = Nur Moderatoren dürfen schreiben
shell-restrict-mentions = Nur Moderatoren dürfen @channel und @here verwenden
shell-archive = Raum archivieren
shell-archive-question = { $name } archivieren?
shell-archive-effect = Der Raum verschwindet bei allen aus der Seitenleiste und niemand kann mehr darin schreiben. Die Nachrichten bleiben erhalten und du kannst ihn später reaktivieren.
shell-delete = Raum löschen
shell-delete-question = { $name } löschen?
shell-delete-effect = Der Raum wird samt Nachrichten für alle gelöscht. Das lässt sich nicht rückgängig machen.
shell-archived-notice = Dieser Raum ist archiviert. Du kannst darin lesen, aber niemand kann schreiben.
shell-unarchive = Reaktivieren
shell-favourite = Favorit
shell-defaults-effect = Wer neu im Chat ist, tritt diesen Räumen automatisch bei. Zur Wahl stehen nur öffentliche Räume.
shell-defaults-first = Neue starten in { $room }.
shell-add-people-to = Personen zu { $room } hinzufügen
shell-add-to-room = { $name } zu einem Raum hinzufügen
shell-add-who = Wen möchtest du hinzufügen?
shell-add-room = Raum
shell-add-choose-room = Raum auswählen
shell-add-public = Wer hinzugefügt wird, findet den Raum in der Seitenleiste.
shell-add-private = Dieser Raum ist privat. Wer hinzugefügt wird, kann auch frühere Nachrichten lesen.
shell-add-no-rooms = Du bist in keinem Raum, zu dem du Personen hinzufügen kannst.
shell-add = Hinzufügen
shell-adding = Wird hinzugefügt…
shell-offer =
    { $count ->
        [one] { $names } ist nicht in diesem Raum.
       *[other] { $names } sind nicht in diesem Raum.
    }
shell-offer-accept = Zum Raum hinzufügen
shell-offer-dismiss = Nicht hinzufügen
shell-intro-direct = Hier beginnt deine Unterhaltung mit { $name }.
shell-intro-start = Das ist der Anfang von { $name }.
shell-intro-welcome = Willkommen bei { $name }
shell-intro-empty = Noch keine Nachrichten. Sag Hallo oder fang mit einem dieser Schritte an.
shell-intro-name = Chat benennen
shell-intro-invite = Dein Team einladen
shell-intro-add = Personen zum Raum hinzufügen
shell-intro-defaults = Räume für Neue auswählen
shell-intro-browse = Weitere Räume finden
shell-intro-profile = Profil vervollständigen
shell-pins = Pins
shell-files = Dateien
shell-no-pins = Noch nichts angepinnt. Angepinnte Nachrichten bleiben hier, wo alle im Raum sie finden.
shell-blocked-hidden = Nachrichten von Personen, die du blockiert hast, sind ausgeblendet.
shell-no-files = Hier wurden noch keine Dateien geteilt.
shell-older-files = Ältere Dateien anzeigen
shell-show-message = In Unterhaltung anzeigen
shell-unpin = Pin entfernen
shell-retry = Erneut versuchen
unread-title = Ungelesen
unread-more = Weitere ungelesene
unread-conversations =
    { $count ->
        [one] { $count } Unterhaltung
       *[other] { $count } Unterhaltungen
    }
unread-none = Du hast alles gelesen.
unread-open = Unterhaltung öffnen ({ $shown } ungelesen)
section-rooms =
    { $count ->
        [one] { $count } Raum
       *[other] { $count } Räume
    }
offline-page = Du bist nicht verbunden. Hier fehlt vielleicht etwas, und manche Schaltflächen brauchen eine Verbindung.
welcome-title = Willkommen bei { $chat }, { $name }
welcome-trial = Dieser Test-Chat gehört dir. Fang mit diesen drei Dingen an.
welcome-owner = Dieser Chat gehört dir. Fang mit diesen zwei Dingen an.
welcome-close = Diese Schritte ausblenden
welcome-done = (erledigt)
welcome-invite = Schick deinem Team einen Link zum Beitreten.
welcome-password = Bis dahin kann dich nur dieser Browser anmelden.
welcome-failure = Einen Ausfall ausprobieren
welcome-stop = Dieser Chat läuft auf { $count } Servern. Stoppe einen im Terminal und sende dann eine Nachricht: Der Chat läuft weiter.
welcome-start = Ein Server ist ausgefallen. Starte ihn wieder, und er holt alles nach.
welcome-notified = Dauert ein Problem fünf Minuten, bekommst du eine Benachrichtigung.
welcome-servers = Server anzeigen
