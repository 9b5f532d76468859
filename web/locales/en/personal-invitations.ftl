# Invitations that carry an imported identity.

claim-title = Get your rooms and history
claim-for = This invitation is for { $name }.
claim-effect = The account { $account } will take their place in { $rooms }, including direct messages. Only the chat's owner can undo this.
claim-confirm = Use this account
claim-later = You can open the link again later, also with another account.
claim-admitted = This link has already created an account. Open it on that device, log in, or ask for a new link.
claim-needs-majority = this invitation can't be accepted right now; try again later
claim-pending = this has not been confirmed yet
invitees-too-many = invite at most { $max } people at once
view-identity-offered = You opened a personal invitation.
view-identity-claimed = You now have the rooms and messages of { $name }.
view-no-identity-offer = There is nothing to confirm. Open your invitation first.
imported-deactivated = deactivated
imported-invited = invited
imported-invite-hint = To get a personal invitation link for everyone, run { $command }.
imported-revoke = Revoke invitation
imported-revoke-question = Revoke the invitation for { $name }?
imported-revoke-effect = Their link stops working. You can create a new one.
audit-personal-invitation-created = { $actor } created a personal invitation for the imported identity { $target }
audit-identity-claimed = { $actor } claimed the imported identity { $target } with a personal invitation
