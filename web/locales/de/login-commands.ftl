approval-timed-out = dieses Gerät wurde nicht innerhalb von zehn Minuten bestätigt; versuche es mit einem neuen Code
login-other-account = diese Anmeldung gehört zu einem anderen Konto
view-verify-without-login = Keine Anmeldung wartet auf einen Code. Beginne mit /login NAME PASS.
view-verify-prompt = Gib den Code aus deiner Authenticator-App oder einen Wiederherstellungscode ein.
view-approve-question = Damit erhält „{ $name }“ vollen Zugriff auf dein Konto. Bestätige nie einen Code, den dir jemand geschickt hat. Wenn es dein Gerät ist, gib /approve yes ein.
view-approve-done = { $name } wurde bestätigt.
