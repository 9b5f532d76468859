## Second factors

code-required = dieses Konto braucht außerdem einen Code aus seiner Authenticator-App
code-wrong = falscher Code; prüfe ihn und die Uhr deines Geräts
code-used = dieser Code wurde schon verwendet; nimm den nächsten
code-unreadable = deine Authenticator-App funktioniert nicht mehr, seit die Schlüssel des Chats ersetzt wurden; richte sie mit einem Wiederherstellungscode neu ein oder bitte den Inhaber um einen Link zum Zurücksetzen
codes-throttled = zu viele falsche Codes; nimm einen Wiederherstellungscode oder versuche es morgen wieder. Wenn sie nicht von dir waren, ändere dein Passwort
setup-code-wrong = dieser Code passt nicht zum neuen Schlüssel; prüfe die App und die Uhr deines Geräts
second-factor-required = dieser Chat verlangt die Zwei-Faktor-Authentifizierung; melde dich an, um sie einzurichten
second-factor-must-stay = dieser Chat verlangt die Zwei-Faktor-Authentifizierung; du kannst sie neu einrichten, aber nicht ausschalten
second-factor-changed = die Zwei-Faktor-Authentifizierung dieses Kontos wurde geändert; melde dich erneut an
own-second-factor-first = richte die Zwei-Faktor-Authentifizierung zuerst für dein eigenes Konto ein
credentials-not-here = dieser Server hat deine letzte Passwortänderung noch nicht erhalten; versuche es später erneut
chat-setting-require-second-factor = Zwei-Faktor-Authentifizierung verlangen
chat-setting-require-second-factor-description = Ob alle, die ein Passwort haben, auch einen Code aus einer Authenticator-App brauchen.

## Single sign-on

login-expired = dein Single Sign-on ist abgelaufen; melde dich erneut an, dann funktionieren auch deine anderen Geräte wieder
provider-proof-ended = diese Anmeldung ist nicht mehr gültig; beginne von vorn
provider-no-account = du hast hier noch kein Konto; erstelle oder verknüpfe eines
provider-not-linked = dieses Konto nutzt kein Single Sign-on
provider-identity-linked = du hast schon das Konto { $nick } verknüpft; der Inhaber kann die Verknüpfung aufheben
provider-account-linked = dieses Konto ist mit jemand anderem verknüpft; der Inhaber kann die Verknüpfung aufheben
provider-link-changed = das Single Sign-on dieses Kontos wurde geändert; melde dich erneut an
provider-has-no-password = dieses Konto nutzt Single Sign-on statt eines Passworts
password-replaced-by-provider = Single Sign-on hat dieses Passwort ersetzt; bitte den Inhaber um einen Link zum Zurücksetzen
link-needs-password = melde dich mit dem Passwort dieses Kontos an, um es zu verknüpfen
unlink-needs-password = lege zuerst ein Passwort fest, sonst sperrst du dich aus
reset-user-linked = { $nick } nutzt Single Sign-on. Hebe zuerst die Verknüpfung auf, damit das Konto ein Passwort bekommen kann.

## Devices and app passwords

device-revoked = dieses Gerät wurde abgemeldet; melde dich erneut an
devices-need-login = lege zuerst ein Passwort fest, um dein Konto auf anderen Geräten zu nutzen
login-not-recorded = der Chat kennt diese Anmeldung nicht, weil er aus einer Sicherung wiederhergestellt wurde oder ein Server seine Daten verloren hat; melde dich erneut an
login-not-here = dieser Server hat deine Anmeldung noch nicht erhalten; versuche es später oder melde dich erneut an
approval-pending = dieses Gerät wurde noch nicht bestätigt
approval-unknown = kein Gerät wartet mit diesem Code; prüfe ihn und lass das neue Gerät verbunden
limit-approvers = melde zuerst die Geräte ab, die du nicht mehr nutzt
app-password-exists = du hast schon ein App-Passwort mit diesem Namen; widerrufe es oder wähle einen anderen Namen
app-login-restricted = mit einem App-Passwort oder Zertifikat geht das nicht; nutze ein Gerät, auf dem du dich regulär angemeldet hast

## Reasons

why-code-required = ein Code aus deiner Authenticator-App ist nötig
why-wrong-code = dieser Code wurde nicht akzeptiert
why-second-factor-required = richte zuerst die Zwei-Faktor-Authentifizierung ein
why-login-expired = deine Anmeldung ist abgelaufen; melde dich erneut an
why-no-account-yet = erstelle oder verknüpfe zuerst ein Konto
why-approval-pending = das Gerät wurde noch nicht bestätigt
