## The administration area

admin-title = Verwaltung
admin-no-access = Nur der Inhaber und Administratoren können diese Seite öffnen.
admin-offline = Du bist nicht verbunden. Die Seite wird aktualisiert, sobald die Verbindung wieder steht.
admin-load-failed = Die Seite konnte nicht geladen werden. Prüfe deine Verbindung und lade neu.
admin-invitations = Einladungen
admin-settings = Einstellungen
admin-servers = Server
admin-audit = Audit-Log
admin-retry = Erneut versuchen
admin-refresh = Aktualisieren
admin-show-more = Mehr anzeigen

## People

admin-manage-account = Konto verwalten
admin-filter-everyone = Alle
admin-filter-admins = Administratoren
admin-filter-suspended = Gesperrt
admin-note-admin = Administrator
admin-note-linked = Single Sign-on
admin-note-second-factor = Zwei-Faktor
admin-note-login-expired = Anmeldung abgelaufen
admin-provider-admin = Die Person ist durch eine Gruppe beim Single-Sign-on-Anbieter Administrator. Das lässt sich nur dort ändern.
admin-owner-manages = Nur der Inhaber kann dieses Konto verwalten.
admin-show-audit = Im Audit-Log anzeigen
admin-appoint = Zum Administrator machen
admin-appoint-question = { $nick } zum Administrator machen?
admin-appoint-effect = Die Person kann andere einladen und sperren, öffentliche Räume moderieren, die meisten Einstellungen ändern und das Audit-Log lesen. Zugang zu privaten Räumen erhält sie nicht.
admin-dismiss = Administratorrolle entziehen
admin-suspend-reason = Grund, den die Person sieht (optional)
admin-unlink = Von Single Sign-on trennen
admin-unlink-question = { $nick } von Single Sign-on trennen?
admin-unlink-effect = Die Person kann sich bei diesem Konto nicht mehr über den Anbieter anmelden. Schicke ihr danach einen Link zum Zurücksetzen, damit sie ein Passwort festlegen kann.

## Invitations and rooms

admin-invitations-hint = Wer einen Einladungslink hat, kann beitreten, bis er aufgebraucht ist, widerrufen wird oder nach einer Woche abläuft.
admin-note-default = für Neue
admin-note-archived = archiviert
admin-note-no-moderator = kein Moderator
admin-open-room = Raum öffnen

## Settings

admin-group-general = Allgemein
admin-group-access = Zugang und Sicherheit
admin-group-messages = Nachrichten
admin-group-files = Dateien
admin-erase-audit-question = Ältere Einträge löschen?
admin-erase-audit = Ältere Einträge löschen
admin-require-question = Zwei-Faktor-Authentifizierung vorschreiben?
admin-require = Vorschreiben
admin-require-effect = Alle, die sich nur mit Passwort anmelden, auch du, müssen sie einrichten, bevor sie weitermachen können. Für Single Sign-on und Konten ohne Passwort gilt das nicht.

## Servers

admin-servers-up = Erreichbare Server: { $up } von { $count }
admin-no-problems = Es wurden keine Probleme gemeldet.
admin-servers-down = Der Chat läuft weiter. Ein Server holt alles nach, sobald er zurück ist.
admin-health-private = Das sehen nur der Inhaber und Administratoren.

## The audit log

admin-category-all = Alle Aktionen
admin-category-roles = Rollen
admin-category-moderation = Moderation
admin-category-accounts = Konten
admin-category-integrations = Integrationen
admin-category-data = Daten
admin-audit-person = Nach Person filtern
admin-audit-only = Von oder über { $nick }
admin-audit-until = bis { $day }, { $time }
admin-audit-partial = Neuere Einträge können fehlen, bis alle Server erreichbar sind.
admin-audit-unsupported = Das Audit-Log beginnt, sobald die Server aktualisiert sind.
admin-load-older = Ältere Einträge laden
