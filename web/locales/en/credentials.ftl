## Second factors

code-required = this account also needs a code from its authenticator app
code-wrong = wrong code; check it and your device's clock
code-used = that code was already used; use the next one
code-unreadable = your authenticator app stopped working when the chat's keys were replaced; use a recovery code and set it up again, or ask the owner for a reset link
codes-throttled = too many wrong codes; use a recovery code, or try again tomorrow. If they weren't yours, change your password
setup-code-wrong = that code doesn't match the new key; check the app and your device's clock
second-factor-required = this chat requires two-factor authentication; log in to set it up
second-factor-must-stay = this chat requires two-factor authentication; you can set it up again, but not turn it off
second-factor-changed = this account's two-factor authentication was changed; log in again
own-second-factor-first = set up two-factor authentication for your own account first
credentials-not-here = this server has not received your last password change; try again later
chat-setting-require-second-factor = Require two-factor authentication
chat-setting-require-second-factor-description = Whether everyone who has a password also needs a code from an authenticator app.

## Single sign-on

login-expired = your single sign-on has expired; log in again, which also resumes your other devices
provider-proof-ended = that login is no longer valid; start again
provider-no-account = you have no account here yet; create or link one
provider-not-linked = that account doesn't use single sign-on
provider-identity-linked = you have already linked the account { $nick }; the owner can unlink it
provider-account-linked = that account is linked to someone else; the owner can unlink it
provider-link-changed = this account's single sign-on was changed; log in again
provider-has-no-password = this account uses single sign-on instead of a password
password-replaced-by-provider = single sign-on replaced this password; ask the owner for a reset link
link-needs-password = log in with that account's password to link it
unlink-needs-password = set a password first, or you would be locked out
reset-user-linked = { $nick } uses single sign-on. To give them a password, unlink their account first.

## Devices and app passwords

device-revoked = this device was logged out; log in again
devices-need-login = set a password first, to use your account on other devices
login-not-recorded = the chat has no record of this login, because it was restored from a backup or a server lost its data; log in again
login-not-here = this server has not received your login yet; try again later, or log in again
approval-pending = this device has not been approved yet
approval-unknown = no device is waiting with that code; check it, and keep the new device connected
limit-approvers = log out the devices that you no longer use first
app-password-exists = you already have an app password with that name; revoke it, or choose another name
app-login-restricted = an app password or a certificate can't do that; use a device on which you logged in

## Reasons

why-code-required = a code from your authenticator app is required
why-wrong-code = that code was not accepted
why-second-factor-required = set up two-factor authentication first
why-login-expired = your login has expired; log in again
why-no-account-yet = create or link an account first
why-approval-pending = the device has not been approved yet
