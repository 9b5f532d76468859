approval-timed-out = this device was not approved within ten minutes; try again with a new code
login-other-account = that login belongs to another account
view-verify-without-login = No login is waiting for a code. Start with /login NAME PASS.
view-verify-prompt = Enter the code from your authenticator app, or a recovery code.
view-approve-question = This gives “{ $name }” full access to your account. Never approve a code that someone sent you. If it is your device, enter /approve yes.
view-approve-done = Approved { $name }.
