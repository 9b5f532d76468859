## Second factors

code-required = ce compte demande aussi un code de son application d’authentification
code-wrong = code incorrect ; vérifiez-le, ainsi que l’heure de votre appareil
code-used = ce code a déjà été utilisé ; utilisez le suivant
code-unreadable = votre application d’authentification ne fonctionne plus depuis le remplacement des clés du chat ; reconfigurez-la avec un code de récupération, ou demandez un lien de réinitialisation au propriétaire
codes-throttled = trop de codes incorrects ; utilisez un code de récupération ou réessayez demain. S’ils ne venaient pas de vous, changez votre mot de passe
setup-code-wrong = ce code ne correspond pas à la nouvelle clé ; vérifiez l’application et l’heure de votre appareil
second-factor-required = ce chat exige l’authentification à deux facteurs ; connectez-vous pour la configurer
second-factor-must-stay = ce chat exige l’authentification à deux facteurs ; vous pouvez la reconfigurer, mais pas la désactiver
second-factor-changed = l’authentification à deux facteurs de ce compte a changé ; reconnectez-vous
own-second-factor-first = configurez d’abord l’authentification à deux facteurs pour votre propre compte
credentials-not-here = ce serveur n’a pas encore reçu votre dernier changement de mot de passe ; réessayez plus tard
chat-setting-require-second-factor = Exiger l’authentification à deux facteurs
chat-setting-require-second-factor-description = Indique si toute personne ayant un mot de passe doit aussi saisir un code d’une application d’authentification.

## Single sign-on

login-expired = votre authentification unique a expiré ; reconnectez-vous, ce qui réactivera aussi vos autres appareils
provider-proof-ended = cette connexion n’est plus valide ; recommencez
provider-no-account = vous n’avez pas encore de compte ici ; créez-en un ou associez-en un
provider-not-linked = ce compte n’utilise pas l’authentification unique
provider-identity-linked = vous avez déjà associé le compte { $nick } ; le propriétaire peut le dissocier
provider-account-linked = ce compte est associé à quelqu’un d’autre ; le propriétaire peut le dissocier
provider-link-changed = l’authentification unique de ce compte a changé ; reconnectez-vous
provider-has-no-password = ce compte utilise l’authentification unique au lieu d’un mot de passe
password-replaced-by-provider = l’authentification unique a remplacé ce mot de passe ; demandez un lien de réinitialisation au propriétaire
link-needs-password = connectez-vous avec le mot de passe de ce compte pour l’associer
unlink-needs-password = définissez d’abord un mot de passe, sinon vous perdriez l’accès
reset-user-linked = { $nick } utilise l’authentification unique. Pour lui donner un mot de passe, dissociez d’abord son compte.

## Devices and app passwords

device-revoked = cet appareil a été déconnecté ; reconnectez-vous
devices-need-login = définissez d’abord un mot de passe pour utiliser votre compte sur d’autres appareils
login-not-recorded = le chat n’a aucune trace de cette connexion, car il a été restauré à partir d’une sauvegarde ou un serveur a perdu ses données ; reconnectez-vous
login-not-here = ce serveur n’a pas encore reçu votre connexion ; réessayez plus tard ou reconnectez-vous
approval-pending = cet appareil n’a pas encore été approuvé
approval-unknown = aucun appareil n’attend avec ce code ; vérifiez-le et laissez le nouvel appareil en ligne
limit-approvers = déconnectez d’abord les appareils que vous n’utilisez plus
app-password-exists = vous avez déjà un mot de passe d’application de ce nom ; révoquez-le ou choisissez un autre nom
app-login-restricted = un mot de passe d’application ou un certificat ne le permet pas ; utilisez un appareil connecté normalement

## Reasons

why-code-required = un code de votre application d’authentification est requis
why-wrong-code = ce code n’a pas été accepté
why-second-factor-required = configurez d’abord l’authentification à deux facteurs
why-login-expired = votre connexion a expiré ; reconnectez-vous
why-no-account-yet = créez ou associez d’abord un compte
why-approval-pending = l’appareil n’a pas encore été approuvé
