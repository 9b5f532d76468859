## The administration area

admin-title = Administration
admin-no-access = Only the owner and administrators can open this page.
admin-offline = You're not connected. This page updates when the connection is back.
admin-load-failed = This page could not be loaded. Check your connection, and reload.
admin-invitations = Invitations
admin-settings = Settings
admin-servers = Servers
admin-audit = Audit log
admin-retry = Try again
admin-refresh = Refresh
admin-show-more = Show more

## People

admin-manage-account = Manage account
admin-filter-everyone = Everyone
admin-filter-admins = Administrators
admin-filter-suspended = Suspended
admin-note-admin = administrator
admin-note-linked = single sign-on
admin-note-second-factor = two-factor
admin-note-login-expired = login expired
admin-provider-admin = A group at your single sign-on provider makes them an administrator. You can change that only there.
admin-owner-manages = Only the owner can manage this account.
admin-show-audit = Show in audit log
admin-appoint = Make administrator
admin-appoint-question = Make { $nick } an administrator?
admin-appoint-effect = They can invite and suspend people, moderate public rooms, change most settings and read the audit log. They get no access to private rooms.
admin-dismiss = Remove as administrator
admin-suspend-reason = Reason, which they will see (optional)
admin-unlink = Unlink from single sign-on
admin-unlink-question = Unlink { $nick } from single sign-on?
admin-unlink-effect = They can no longer log in to this account through the provider. Afterwards, send them a reset link so that they can set a password.

## Invitations and rooms

admin-invitations-hint = Anyone with an invitation link can join, until it is used up, is revoked or expires after a week.
admin-note-default = for newcomers
admin-note-archived = archived
admin-note-no-moderator = no moderator
admin-open-room = Open room

## Settings

admin-group-general = General
admin-group-access = Access and security
admin-group-messages = Messages
admin-group-files = Files
admin-erase-audit-question = Erase older entries?
admin-erase-audit = Erase older entries
admin-require-question = Require two-factor authentication?
admin-require = Require it
admin-require-effect = Everyone who logs in with only a password, including you, must set it up before they can continue. It doesn't apply to single sign-on or to accounts without a password.

## Servers

admin-servers-up =
    { $count ->
        [one] The server is reachable
       *[other] { $up } of { $count } servers reachable
    }
admin-no-problems = No problems have been reported.
admin-servers-down = People can keep chatting. A server catches up when it is back.
admin-health-private = Only the owner and administrators see this.

## The audit log

admin-category-all = All actions
admin-category-roles = Roles
admin-category-moderation = Moderation
admin-category-accounts = Accounts
admin-category-integrations = Integrations
admin-category-data = Data
admin-audit-person = Filter by person
admin-audit-only = By or about { $nick }
admin-audit-until = until { $day }, { $time }
admin-audit-partial = Recent entries may be missing until all servers are reachable.
admin-audit-unsupported = The audit log starts once the servers are upgraded.
admin-load-older = Load older entries
