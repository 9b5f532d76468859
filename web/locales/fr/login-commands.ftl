approval-timed-out = cet appareil n’a pas été approuvé dans les dix minutes ; réessayez avec un nouveau code
login-other-account = cette connexion appartient à un autre compte
view-verify-without-login = Aucune connexion n’attend de code. Commencez par /login NAME PASS.
view-verify-prompt = Saisissez le code de votre application d’authentification ou un code de récupération.
view-approve-question = Cela donne à « { $name } » un accès complet à votre compte. N’approuvez jamais un code que quelqu’un vous a envoyé. S’il s’agit de votre appareil, saisissez /approve yes.
view-approve-done = { $name } a été approuvé.
