view-restriction-invalid = Cette valeur n’est pas valide pour cette restriction.
view-all-users =
    Personnes dans ce chat :
    { $list }
view-you-are-owner = Vous êtes désormais propriétaire de ce chat. Invitez des personnes pour commencer.
view-ntfy-refused = ntfy refuse vos alertes. Lancez « chatty paging ntfy » avec un sujet et un jeton d’accès valides, puis « chatty paging test ».
view-ntfy-turned-off = Vos alertes ne sont pas envoyées à ntfy, car l’opérateur a désactivé les notifications push.
view-ntfy-unreachable = Vos alertes ne parviennent pas à ntfy. Lancez « chatty paging test », et prévenez l’opérateur si cela échoue.
view-ntfy-ended = Vos alertes ne sont plus envoyées à ntfy, car la connexion qui l’a configuré a pris fin ou ce serveur ntfy n’est plus autorisé. Relancez « chatty paging ntfy ».
view-ntfy-working = Vos alertes sont de nouveau envoyées à ntfy.
view-link-needs-number = Indiquez un nombre de personnes, par exemple /link 4
view-user-suspended = Le compte { $nick } est suspendu. Ses messages sont conservés.
view-new-owner = { $nick } est désormais propriétaire du chat.
view-inviter-added = { $nick } peut désormais inviter des personnes.
view-inviter-removed = { $nick } ne peut plus inviter personne.
view-link-is-for-owner = C’est un lien de propriétaire. Utilisez /own LINK.
view-link-is-invitation = C’est une invitation. Utilisez /accept LINK.
view-link-is-reset = Ce lien réinitialise un mot de passe. Ouvrez-le dans un nouvel onglet.
view-link-incomplete = Ce lien est incomplet. Copiez-le en entier.
view-online = en ligne
view-away = indisponible
view-role-owner = propriétaire
view-role-inviter = peut inviter
view-suspended = compte suspendu
view-marked-away = Vous apparaissez comme indisponible.
view-marked-back = Vous n’apparaissez plus comme indisponible.
view-room-deleted = { $name } et tous ses messages ont été supprimés.
view-no-such-room = le salon { $name } n’existe pas
view-all-rooms-hint = /appoint NICK ROOM nomme un membre modérateur. /delete ROOM supprime un salon.
view-all-rooms =
    Tous les salons de ce chat :
    { $list }
view-moderator-appointed = { $nick } modère désormais ce salon.
view-no-members = aucun membre
view-one-member = 1 membre
view-members =
    { $count ->
        [one] { $count } membre
       *[other] { $count } membres
    }
view-no-moderator = aucun modérateur
view-token-id-invalid = Ce n’est pas un ID de jeton.
view-delete-account-usage = Utilisez /delete-account [NICK] [--messages].
view-deletes-own-account-and-messages = Vous allez supprimer votre compte et tous ses messages
view-deletes-own-account = Vous allez supprimer votre compte, mais pas ses messages
view-deletes-account-and-messages = Vous allez supprimer le compte { $nick } et tous ses messages
view-deletes-account = Vous allez supprimer le compte { $nick }, mais pas ses messages
view-deleted-own-account-and-messages = Votre compte et tous ses messages ont été supprimés.
view-deleted-own-account = Votre compte a été supprimé.
view-deleted-account-and-messages = Le compte { $nick } et tous ses messages ont été supprimés.
view-deleted-account = Le compte { $nick } a été supprimé.
view-not-connected = La connexion n’est pas encore établie. Réessayez dans un instant.
view-room-name-empty = Saisissez un nom pour le salon.
view-room-name-spaces = Un nom de salon ne peut pas contenir d’espaces. Essayez { $suggestion }.
view-room-name-taken = Le nom { $name } est déjà pris. Choisissez-en un autre.
view-invitations-usage = Tapez /invitations pour voir la liste, puis /invitations revoke ID. Un lien ou « all » fonctionne aussi.
view-invitation-links =
    Partagez l’un de ces liens d’invitation. Ils expirent dans une semaine :
    { $links }
view-invitation-needs-account = Si ce chat n’est accessible que sur invitation, les destinataires doivent déjà avoir un compte.
view-invitation-revoke-hint = Pour révoquer l’invitation : /invitations revoke { $id }
view-no-invitations = Vous n’avez aucune invitation active.
view-invitations =
    Invitations actives (/invitations revoke ID pour en révoquer une) :
    { $list }
view-chat-renamed = Cet espace de chat s’appelle désormais { $name }.
view-chat-name = Cet espace de chat s’appelle { $name }.
view-chat-unnamed = Cet espace de chat n’a pas de nom. Le propriétaire peut en définir un avec /chatname NAME.
view-expiry-soon = moins d’une heure
view-expiry-hours =
    { $count ->
        [one] { $count } heure
       *[other] { $count } heures
    }
view-expiry-days =
    { $count ->
        [one] { $count } jour
       *[other] { $count } jours
    }
view-invitation-line = { $summary }, expire dans { $left }
view-reset-links =
    Envoyez l’un de ces liens à { $nick } en privé. À usage unique et valable un jour, il permet de définir un nouveau mot de passe :
    { $links }
view-role-invalid = Le rôle doit être inviter, owner ou member : /appoint NICK as inviter
view-user-unsuspended = Le compte { $nick } n’est plus suspendu.
view-name-released = Le nom { $nick } est de nouveau disponible.
view-no-devices = Votre compte n’existe que sur cet appareil. Utilisez /register NAME PASS pour le garder.
view-devices =
    Vos appareils connectés :
    { $list }
    Utilisez /logout DEVICE pour en déconnecter un.
view-password-was-reset = Votre mot de passe a été réinitialisé le { $at } avec un lien créé par { $by }.
view-device-logged-out = L’appareil { $name } a été déconnecté.
view-enter-current-password = Saisissez votre mot de passe actuel. Il reste masqué pendant la saisie.
view-enter-new-password = Saisissez un nouveau mot de passe.
view-repeat-new-password = Confirmez le nouveau mot de passe.
view-password-changed = Mot de passe modifié. Reconnectez-vous sur vos autres appareils. Vous devrez reprogrammer vos messages programmés. Vos liens d’invitation ne fonctionnent plus.
view-passwords-differ = Les mots de passe ne correspondent pas, rien n’a donc été modifié. Tapez /password pour réessayer.
view-registered = Vous avez enregistré le nom { $name }. Utilisez-le pour vous connecter sur d’autres appareils.
view-away-with-reason = indisponible : { $reason }
view-account-id = compte { $id }
view-this-device = cet appareil
view-device-today = depuis aujourd’hui
view-device-one-day = depuis un jour
view-device-days = depuis { $count } jours
view-an-operator = un administrateur
view-notifies-everyone = Vous allez avertir tous les membres de { $name }.
view-notifies-online = Vous allez avertir tous les membres de { $name } qui sont en ligne : { $online } sur { $total }.
view-notifies-members =
    { $count ->
        [one] Vous allez avertir le seul membre de { $name }.
       *[other] Vous allez avertir les { $count } membres de { $name }.
    }
view-activity-urgent = Urgent
view-activity-mention = Mention
view-activity-saved = Enregistré
view-activity-thread = Fil
view-quiet-hours-weekend = { $hours }, le week-end { $weekend }
view-has-paused = notifications suspendues
view-name-unclear = @{ $name } ne notifie personne, car ce nom peut désigner plusieurs personnes. Écrivez plutôt : { $choices }.
view-mentions-cut = Seules les { $max } premières personnes mentionnées ont été notifiées. Mentionnez les autres dans un autre message.
view-mentions-missed = Un message peut mentionner au plus { $max } personnes. Aucune notification n’a été envoyée à { $names }. Envoyez un autre message avec ces mentions.
view-activity-offline = Vous êtes hors ligne. Cette liste se chargera à la reconnexion.
view-activity-one-reply = 1 nouvelle réponse
view-activity-many-replies = 99+ nouvelles réponses
view-activity-replies = { $count } nouvelles réponses
view-activity-in-room = { $kind } dans { $name }
view-activity-in-direct = { $kind } dans vos messages avec { $name }
view-urgent-needs-mention = Un message urgent doit mentionner les personnes qui doivent en confirmer la lecture, par exemple @anne.
view-on = oui
view-off = non
view-paused-minutes = pendant { $count } min
view-paused-hours = pendant { $count } h
view-notification-settings =
    Ne pas déranger : { $pause } (/dnd)
    Heures calmes : { $hours } (/quiet-hours)
    Notification pour votre nom sans @ : { $name } (/alerts name)
    Notification pour tout message urgent : { $urgent } (/alerts urgent)
view-room-muted = { $name } est en sourdine sur tous vos appareils. Seules les mentions de votre nom déclenchent une notification.
view-user-muted = { $name } est en sourdine sur tous vos appareils. Ses messages ne déclenchent plus de notification.
view-unmuted = { $name } n’est plus en sourdine.
view-also-muted =
    { $text }
    aussi en sourdine : { $names }
view-still-muted =
    { $text }
    toujours en sourdine : { $names }
view-direct-always-notifies = Chaque message direct déclenche une notification, sauf si vous mettez la conversation en sourdine.
view-notified-muted = { $name } est en sourdine : seules les mentions de votre nom déclenchent une notification.
view-notified-all = Dans { $name }, tous les messages déclenchent une notification.
view-notified-mentions = Dans { $name }, les mentions et les mots-clés déclenchent une notification.
view-no-highlights = Vous n’avez aucun mot-clé. Ajoutez-en un avec /highlight WORD.
view-highlights = Vos mots-clés : { $words }
view-user-blocked = Vous avez bloqué { $nick }. Ses messages sont masqués jusqu’au déblocage.
view-user-unblocked = Vous avez débloqué { $nick }.
view-nobody-blocked = Vous n’avez bloqué personne. Utilisez /ignore NICK pour bloquer quelqu’un.
view-blocked-users = Personnes bloquées : { $names }. Utilisez /unignore NICK pour en débloquer une.
view-highlight-added = « { $word } » déclenche désormais une notification sur tous vos appareils.
view-highlight-removed = « { $word } » ne déclenche plus de notification.
view-change-failed = Votre modification n’a pas été enregistrée : { $failure }
view-change-unsure = Votre modification n’a peut-être pas été enregistrée : { $failure }
view-server-too-old = Cette action nécessite une mise à jour du chat.
view-quiet-hours-invalid = Le début et la fin des heures calmes doivent être différents.
view-no-such-item = Aucun élément ne porte ce numéro. /activity en donne la liste.
view-nothing-to-acknowledge = Aucun message chargé n’attend votre confirmation de lecture. /ack all prend aussi en compte les alertes plus anciennes.
view-alerts-acknowledged = Les alertes sont prises en compte.
view-alert-acknowledged = Prise en compte : { $title }
view-alerts-elsewhere = Les alertes ouvertes sont dans { $rooms }. Allez-y avec /join, puis tapez /ack all.
view-acknowledgement-failed = Votre confirmation n’a pas été enregistrée : { $failure }
view-acknowledgement-unsure = Votre confirmation n’a peut-être pas été enregistrée : { $failure }
view-acknowledgement-unsent = Votre confirmation n’est pas encore envoyée, car vous êtes hors ligne.
view-acknowledgement-unconfirmed = Aucun serveur n’a encore répondu à votre confirmation.
view-page-over = L’alerte que vous avez reçue dans { $room } n’est plus ouverte.
view-open-alerts = Alertes ouvertes dans { $room } : { $count }
view-pages-silenced = Vous êtes d’astreinte dans { $room }, mais vous avez mis ses alertes en sourdine. Pour annuler ce changement, tapez { $command }
view-pages-blocked = Vous êtes d’astreinte dans { $room }, mais vous avez bloqué { $nick }, ce qui met ses alertes en sourdine. Pour le débloquer, tapez /unignore { $nick }
view-mute-keeps-pages = Vous êtes d’astreinte dans { $room }. La sourdine ne s’applique pas à ses alertes.
view-urgent-silences-pages = Vous êtes d’astreinte dans { $room }. Ses alertes ne vous parviennent pas tant qu’il est en sourdine, ni en mode « Ne pas déranger » ou pendant les heures calmes. Pour toujours les recevoir, tapez /alerts urgent on.
view-unsaved = Retiré de vos messages enregistrés.
view-saved = Enregistré pour plus tard. /saved affiche vos messages enregistrés.
view-thread-followed = Vous suivez ce fil.
view-thread-unfollowed = Vous ne suivez plus ce fil.
view-room-mentions-moderators = Seuls les modérateurs peuvent utiliser @channel et @here dans ce salon.
view-room-mentions-everyone = Tout le monde peut utiliser @channel et @here dans ce salon.
view-no-thread = Aucun fil n’est ouvert.
view-offline = Vous êtes hors ligne. Réessayez une fois la connexion rétablie.
view-command-waits = { $command } attend une connexion.
view-deletes-room = Vous allez supprimer { $room } et tous ses messages
view-deletes-message = Vous allez supprimer le message pour tout le monde
view-transfers-room = { $nick } deviendra responsable de ce salon à votre place
view-makes-room-public = Tout le monde pourra lire ce salon, y compris ses anciens messages
view-transfers-chat = Vous allez transférer la propriété du chat à { $nick }
view-releases-name = N’importe qui pourra prendre le nom { $nick }
view-irreversible = { $effect }. Cette action est irréversible.
view-last-member = Vous êtes le dernier membre de { $room }. Si vous partez, personne ne pourra plus le lire ni vous y ajouter.
view-long-text = Ce texte fait { $kilobytes } ko et sera envoyé en { $count } messages.
view-deletes-own-last = Vous allez supprimer votre dernier message pour tout le monde. Cette action est irréversible.
view-deletes-own-matching = Vous allez supprimer pour tout le monde votre dernier message contenant ce texte. Cette action est irréversible.
view-deletes-their-last = Vous allez supprimer le dernier message de { $nick } pour tout le monde. Cette action est irréversible.
view-deletes-their-matching = Vous allez supprimer pour tout le monde le dernier message de { $nick } contenant ce texte. Cette action est irréversible.
view-leaves-private-room = { $name } est privé. Vous ne pourrez plus le lire, sauf si un membre vous y ajoute à nouveau.
view-list-more =
    { $count ->
        [one] et { $count } autre
       *[other] et { $count } autres
    }
view-list-empty = (liste vide)
view-list-more-names =
    { $count ->
        [one] et { $count } autre : { $names }
       *[other] et { $count } autres : { $names }
    }
view-role-founder = responsable
view-role-moderator = modérateur
view-online-at = en ligne
view-nick-was-taken = Le nom { $taken } est déjà pris. Vous vous appelez désormais { $nick }.
view-nick-changed = Vous vous appelez désormais { $nick }.
view-one-person = 1 personne
view-people =
    { $count ->
        [one] { $count } personne
       *[other] { $count } personnes
    }
view-topic = Sujet de { $room } : { $topic }
view-ago-minutes = il y a moins d’une heure
view-ago-hour = il y a une heure
view-ago-hours = il y a { $count } heures
view-ago-day = il y a un jour
view-ago-days = il y a { $count } jours
view-topic-set-by = Sujet de { $room }, défini par { $nick } { $when } : { $topic }
view-server-connected = connecté
view-server-behind =
    { $count ->
        [one] { $count } événement de retard
       *[other] { $count } événements de retard
    }
view-servers =
    Serveurs :
    { $list }
view-no-pins = Aucun message épinglé.
view-pins =
    messages épinglés :
    { $list }
view-escape-hint = { $reason } Pour l’envoyer comme message, commencez par deux barres obliques : //{ $typed }
view-name-spaces = Un nom ne peut pas contenir d’espaces. Essayez { $suggestion }
view-room-not-user = { $name } est un salon, pas une personne.
view-usage = Syntaxe : { $usage }
view-perhaps-password = Non envoyé, car ce texte contient peut-être un mot de passe. Pour l’envoyer comme message, commencez par deux barres obliques.
view-hint-server = chatty se connecte automatiquement à un serveur disponible. /status affiche les serveurs
view-hint-login = Utilisez /login NAME PASS pour vous connecter
view-hint-voice = /room voice NICK permet à un membre d’écrire dans un salon modéré, et /room no voice NICK lui retire ce droit
view-hint-archive = /room archive archive ce salon, et /room unarchive le désarchive
view-unknown-command-hint = Commande /{ $typed } inconnue. { $hint }.
view-unknown-command-near = Commande /{ $typed } inconnue. Vouliez-vous dire /{ $near } ?
view-unknown-command = Commande /{ $typed } inconnue. Consultez /help.
view-command-example = Exemple : { $example }
view-command-aliases = Alias : { $aliases }
view-no-matching-message = Aucun message chargé ne correspond. Remontez jusqu’au message, trouvez-le avec /search, ou attendez qu’il soit envoyé.
view-rule-public = public
view-rule-private = privé
view-rule-listed = répertorié
view-rule-hidden = masqué
view-writers-all = toute personne présente peut écrire
view-writers-members = seuls les membres peuvent écrire
view-writers-registered = seules les personnes ayant un mot de passe peuvent écrire
view-writers-moderators = seuls les modérateurs peuvent écrire
view-room-rules = { $name } est { $visibility } et { $listing } ; { $writers }
view-user-banned = Vous avez banni { $nick }.
view-user-unbanned = Le bannissement de { $nick } est levé.
view-user-read-only = { $nick } est désormais en lecture seule.
view-user-can-post = { $nick } peut de nouveau écrire.
view-room-now-public = Tout le monde peut désormais lire ce salon, y compris ses anciens messages.
view-the-new-room = le nouveau salon
view-room-rules-hint = Pour modifier : /room public, private, listed, hidden, all, members, registered ou moderated
view-invited = { $by } vous invite dans #{ $name }.
view-no-restrictions = Aucune autre restriction. Pour en ajouter une : { $usage }
view-restrictions =
    Restrictions (pour en retirer une : /room no …) :
    ```
    { $list }
    ```
view-conversation-unlisted = Cette conversation n’est pas dans votre liste. Ouvrez-la d’abord.
view-enter-name-and-password = Saisissez votre nom, puis votre mot de passe. Celui-ci reste masqué pendant la saisie.
view-pin-no-match = Aucun message chargé ne contient ce texte. Remontez d’abord jusqu’au message.
view-unpinned = Message désépinglé.
view-not-listed = { $name } n’est pas dans votre liste de conversations.
view-close-hint = /q ferme une conversation directe. Utilisez /leave pour quitter ce salon, ou /quit pour quitter chatty.
view-not-listed-join = { $name } n’est pas dans votre liste de conversations. Rejoignez-le d’abord.
view-read-only-not-sent = { $reason }. Votre message n’a pas été envoyé.
view-nothing-to-edit = Vous n’avez aucun message modifiable ici, ou il est encore en cours d’envoi.
view-no-more-results = Il n’y a pas d’autres résultats. /search WORDS lance une nouvelle recherche.
view-no-such-result = Aucun résultat ne porte ce numéro.
view-terminal-only = Cette commande ne fonctionne que dans le terminal. Dans un navigateur, utilisez les boutons.
view-no-transfer = Aucun transfert à annuler.
view-upload-cancelled = L’envoi de { $name } a été annulé.
view-event-joined = { $name } a rejoint le salon
view-event-left = { $name } a quitté le salon
view-event-banned = { $name } a banni { $target }
view-event-removed = { $name } a exclu { $target }
view-event-demoted = { $name } a retiré le rôle de modérateur à { $target }
view-event-founder = { $name } a nommé { $target } responsable du salon
view-event-promoted = { $name } a donné le rôle de modérateur à { $target }
view-event-topic-cleared = { $name } a effacé le sujet
view-event-topic = { $name } a défini le sujet : { $topic }
view-event-retention = { $name } a défini la conservation des messages : { $limit }
view-event-nick = { $name } s’appelle désormais { $nick }
view-retention-day = un jour
view-retention-days = { $count } jours
view-retention-messages =
    { $count ->
        [one] le dernier message
       *[other] les { $count } derniers messages
    }
view-retention-forever = sans limite
view-retention-default = la valeur par défaut du chat
view-retention-both = { $days } et { $messages }
view-unnamed-room = salon
view-needs-room = Cela ne fonctionne que dans un salon. Ouvrez-en d’abord un.
view-room-renamed = { $before } s’appelle désormais { $name }.
view-room-name-here = { $before } s’appelle { $name } sur ce serveur.
view-thread-root-unavailable = Ce message est indisponible.
view-thread-root-deleted = Ce message a été supprimé.
view-room-was-deleted = le salon a été supprimé
view-room-deleted-by = { $by } a supprimé le salon
view-recreate-hint = Vous pouvez créer un nouveau salon de ce nom.
view-you-were-banned = { $by } a banni votre compte de { $name }
view-you-were-removed = { $by } a exclu votre compte de { $name }
view-left-elsewhere = Vous avez quitté le salon sur un autre appareil
view-no-longer-in-room = Vous n’êtes plus dans ce salon
view-closed = { $cause }.
view-closed-with-advice = { $cause }. { $advice }
view-rejoin-hint = Vous pouvez y revenir depuis la liste des salons.
view-rejoin-needs-moderator = Pour y revenir, demandez à un modérateur de vous ajouter.
view-send-failed = { $failure }. Ce message n’a pas été envoyé à { $name }
view-send-unsure = { $failure }. Ce message n’a peut-être pas été envoyé à { $name }
view-reply-failed = Votre réponse n’a pas été envoyée : { $failure }. Ouvrez le fil pour réessayer.
view-reply-unsure = Votre réponse n’a peut-être pas été envoyée : { $failure }. Ouvrez le fil pour réessayer.
view-jump-bad-link = Ce n’est pas un lien vers un message. Vérifiez que vous l’avez copié en entier.
view-jump-missing = Ce message a expiré ou n’existe pas.
view-jump-not-synced = Ce message a expiré ou n’est pas encore arrivé.
view-jump-failed = Impossible d’ouvrir ce message : { $failure }
view-jump-forbidden = Ce message est dans une conversation que vous ne pouvez pas lire ou qui a été supprimée.
view-jump-blocked = Ce message vient d’une personne que vous avez bloquée.
view-jump-deleted = Ce message a été supprimé.
view-close-with-draft = Cette conversation contient un brouillon. Envoyez-le ou effacez-le, puis fermez la conversation.
view-leave-unlisted = Vous ne pouvez pas quitter une conversation qui n’est pas dans votre liste.
view-leave-only-conversation = C’est votre seule conversation. Rejoignez d’abord un autre salon.
view-you-left = Vous avez quitté ce salon
view-you-left-room = Vous avez quitté { $name }. { $advice }
view-looking-for = Recherche en cours : { $target }
view-logging-in = Connexion au compte { $name }
view-unfinished-draft = Brouillon inachevé : { $text }
view-not-sent = Non envoyé : { $text }
view-typed-not-sent-to = Votre texte pour { $target } n’a pas été envoyé : { $typed }
view-typed-not-sent-login = Le texte saisi pendant la connexion n’a pas été envoyé : { $typed }
view-server-silent = ne répond pas
view-messages-queued = L’envoi est impossible pour le moment. Vos messages sont mis en attente.
view-upload-failed = L’envoi de { $name } a échoué : { $reason }
view-cannot-edit = Vous ne pouvez pas modifier ce message : { $text }
view-edit-empty = Un message ne peut pas être vide. Pour le retirer, supprimez-le.
view-edit-too-long = Un message modifié est limité à { $kilobytes } ko.
view-reaction-invalid = Une réaction doit être un seul émoji, comme 👍. Tapez « : » suivi d’un nom pour en trouver un.
view-permalink =
    Pour ouvrir ce message, ajoutez ceci à l’adresse de l’application web :
    #{ $link }
view-changes-waiting = { $count } modifications sont en attente. Réessayez une fois la connexion rétablie.
view-pinned = Message épinglé.
view-edited-message-deleted = Le message que vous modifiiez a été supprimé.
view-thread-too-long = Ce fil est trop long pour être affiché en entier. Remontez dans la conversation pour lire les réponses précédentes.
view-user-admitted = { $nick } peut désormais rejoindre le salon. Si cette personne est en ligne, elle en est avertie.
view-search-date-invalid = Écrivez la date sous la forme { $filter }:AAAA-MM-JJ.
view-search-date-nonexistent = La date { $date } n’existe pas.
view-search-dates-reversed = La date de before: doit être postérieure à celle de after:.
view-search-language = fr
view-search-malformed = Vérifiez votre recherche : { $reason }.
view-search-misused-filter = Vous ne pouvez pas utiliser - ou OR avec in:, from:, before: ou after:.
view-search-name-missing = Écrivez un nom juste après { $filter }:, sans espace.
view-search-repeated-filter = Vous ne pouvez utiliser { $filter }: qu’une fois par recherche.
view-search-server-too-old = Votre serveur doit être mis à jour pour rechercher des fichiers, ou avec -, OR, has: ou is:.
view-search-too-long = Cette recherche est trop longue. Utilisez moins de mots.
view-main-site = le site principal
view-call-bad-offer = Les appels ne fonctionnent pas dans ce navigateur. Utilisez Chrome, Edge ou Firefox.
view-call-no-address = Ce serveur n’a pas d’adresse pour les appels. Prévenez votre administrateur.
view-call-disabled = Les appels ont été désactivés.
view-call-removed = Vous n’avez plus accès à cet appel.
view-call-moved = Vous avez rejoint l’appel sur un autre appareil.
view-language = fr
view-change-replicated = Vos modifications sont maintenant bien enregistrées.
view-room-not-private-here = Ce serveur ne connaît pas { $name } comme salon privé. Tout le monde pourrait lire ce que vous y envoyez maintenant.
view-change-stored = Votre modification n’est pas encore enregistrée de façon sûre, car une partie du chat est injoignable.
view-lost-in-restore = perdu lors de la restauration du chat à partir d’une sauvegarde
view-messages-lost-in-restore = Le chat a été restauré à partir d’une sauvegarde. Les messages envoyés ici après cette sauvegarde sont perdus.
view-room-created-by-joining = Le salon { $name } a été créé.
view-thread-failed = Impossible de charger le fil : { $reason }
view-quote-loading = Chargement…
view-quote-deleted = Message supprimé
view-quote-unavailable = Message indisponible
view-room-created = Le salon { $name } a été créé.
view-edit-text-failed = Votre modification n’a pas été enregistrée ({ $failure }) : { $text }
view-edit-text-unsure = Votre modification n’a peut-être pas été enregistrée ({ $failure }) : { $text }
view-edit-failed = Votre modification n’a pas été enregistrée : { $failure }
view-edit-unsure = Votre modification n’a peut-être pas été enregistrée : { $failure }
view-delete-failed = Le message n’a pas été supprimé : { $failure }
view-delete-unsure = Le message n’a peut-être pas été supprimé : { $failure }
view-reaction-failed = Votre réaction n’a pas été enregistrée : { $failure }
view-reaction-unsure = Votre réaction n’a peut-être pas été enregistrée : { $failure }
view-room-created-unopened = Le salon { $name } a été créé.
view-room-joined = Vous avez rejoint { $name }. Il figure dans votre liste de conversations.
view-invitation-accepted = Invitation acceptée.
view-room-members =
    Membres de { $name } :
    { $list }
view-rooms =
    Salons (/join NAME pour en rejoindre un) :
    { $list }
view-no-topic = { $name } n’a pas de sujet
view-no-such-room-spaces = Le salon { $name } n’existe pas. Un nom ne peut pas contenir d’espaces : pour créer le salon, essayez /join { $name }-{ $key }
view-send-disconnected = Non envoyé, car la connexion est coupée. Le texte est enregistré comme brouillon.
view-still-logging-in = Non envoyé, car la connexion est en cours. Réessayez dans un instant.
view-message-too-long = Ce message est trop long (1 Mo au maximum). Il est conservé comme brouillon.
view-no-conversation = Aucune conversation n’est encore ouverte
view-file-hash-invalid = Le fichier n’a pas été envoyé, car son empreinte est mal formée.
view-caption-is-command = Le fichier n’a pas été envoyé, car sa légende commence par une barre oblique. Mettez-en deux pour l’envoyer comme texte.
view-because-logging-in = la connexion est en cours
view-because-closed = la conversation a été fermée
view-because-no-mention = un message urgent doit mentionner quelqu’un avec @
view-because-many-uploads = trop d’envois sont inachevés
view-file-not-sent = Non envoyé, car { $problem } : { $text }
view-reply-target-gone = Le message auquel vous répondiez n’existe plus. Non envoyé : { $text }
view-confirm-with-enter = { $warning } Appuyez à nouveau sur Entrée pour confirmer, ou effacez le texte pour annuler.
view-read-only-draft = { $reason }. Votre message n’a pas été envoyé et est conservé comme brouillon.
view-edit-looks-like-password = Non enregistré, car cela ressemble à un mot de passe. Annulez la modification pour utiliser une commande.
view-unsent-too-long = Un message doit contenir un texte de { $kilobytes } ko au maximum.
view-unsent-being-sent = Ce message est en cours d’envoi. Enregistrez votre modification une fois qu’il sera arrivé.
view-unsent-gone = Ce message n’est plus là. Copiez votre texte et annulez la modification.
view-help-me = envoyer une action ou un avis
view-help-msg = envoyer un message direct
view-help-group = écrire à plusieurs personnes
view-help-text = envoyer un texte commençant par /
view-help-join = rejoindre ou créer un salon
view-help-leave = quitter un salon
view-help-rooms = lister les salons ou en créer un
view-help-who = voir les membres ou une personne
view-help-topic = voir ou définir le sujet ; épingles
view-help-edit = modifier votre dernier message
view-help-delete-message = supprimer le dernier message avec TEXT
view-help-reply = répondre au dernier message
view-help-react = réagir au dernier contenant TEXT
view-help-vote = voter dans le dernier sondage ouvert
view-help-thread = ouvrir ou fermer un fil
view-help-permalink = afficher le lien d’un message
view-help-search = rechercher des messages
view-help-goto = aller au lien, au résultat N, à la fin
view-help-upload = envoyer une photo ou un fichier
view-help-save = télécharger ; annuler un transfert
view-help-notify = choisir vos notifications
view-help-activity = voir mentions, fils ou enregistrés
view-help-later = enregistrer pour plus tard
view-help-markread = marquer comme lu ou non lu
view-help-follow = dans un fil : suivre ; envoyer au salon
view-help-urgent = envoi urgent ; confirmer la lecture
view-help-dnd = mettre les notifications en pause
view-help-quiet-hours = définir les heures calmes
view-help-alerts = voir ou régler vos notifications
view-help-pin = épingler le dernier message avec TEXT
view-help-kick = exclure une personne du salon
view-help-ban = bannir une personne du salon
view-help-quiet = mettre quelqu’un en lecture seule
view-help-invite = ajouter une personne au salon
view-help-room = public, private, key KEY, limit N…
view-help-op = nommer ou retirer un modérateur
view-help-transfer = transférer le salon à un membre
view-help-rename = renommer le salon
view-help-delete = supprimer l’un de vos salons
view-help-nick = changer de pseudo
view-help-register = s’inscrire ou se connecter
view-help-password = gérer mot de passe et appareils
view-help-away = s’afficher indisponible ou non
view-help-mute = mettre un salon en sourdine
view-help-ignore = bloquer une personne
view-help-highlight = ajouter un mot-clé de notification
view-help-link = créer un lien d’invitation
view-help-invitations = lister ou révoquer les invitations
view-help-chatname = voir ou définir le nom du chat
view-help-approve = connecter votre nouvel appareil
view-help-verify = terminer une connexion avec le second facteur
view-help-accept = accepter un lien d’invitation
view-help-own = devenir propriétaire du chat
view-help-people = lister tous les comptes ou salons
view-help-suspend = suspendre ou rétablir un compte
view-help-reset-password = créer un lien de réinitialisation
view-help-appoint = nommer un modérateur s’il en manque
view-help-appoint-as-inviter = rôle : inviter, owner, member
view-help-delete-account = supprimer votre compte ou un autre
view-help-free = libérer le nom d’un compte perdu
view-help-win = aller à la conversation N (Alt-N)
view-help-clear = vider l’écran, garder l’historique
view-help-say = envoyer TEXT tel quel
view-help-shrug = ajouter ¯\_(ツ)_/¯ à un message
view-help-status = état des serveurs ; quitter chatty
view-help-help = lister ou expliquer les commandes
view-help-help-messages = joindre, modifier, répondre, chercher
view-help-help-ops = commandes des modérateurs
view-help-help-owner = invitations, commandes du propriétaire
view-help-help-also = commandes irssi, WeeChat, Slack

view-no-such-button = Aucun message ici n’a ce bouton. Tapez /click et son libellé.
view-app-command-usage = Indiquez l’application et l’une de ses commandes : /app NOM COMMANDE.
view-button-changed = Ce message a changé. Relisez-le avant de cliquer.
view-button-confirm = { $question } Recommencez pour confirmer.
view-app-offline = Vous n’êtes pas connecté, rien n’a donc été envoyé.
view-app-timeout = { $name } n’a pas répondu à temps. L’action a peut-être déjà eu lieu, ou peut encore avoir lieu. Vérifiez avant de réessayer.

## Reminders, scheduled messages and polls

view-reminder = Rappel : { $text }
view-scheduled-not-sent = Votre message programmé n’a pas été envoyé.
view-schedule-ordinary = Seul un message ordinaire peut être envoyé plus tard.
view-scheduled-gone = Ce message a été envoyé, modifié ou annulé entre-temps.
view-scheduled-no-conversation = Ouvrez d’abord cette conversation, ou copiez le texte.
view-not-scheduled = Non programmé : { $failure }. Le message est enregistré comme brouillon.
view-no-open-poll = Il n’y a aucun sondage ouvert ici.
view-forward-blocked = A transféré un message d’une personne que vous avez bloquée
view-forward-unavailable = A transféré un message privé ou qui n’existe plus
view-scheduled-twice = La nouvelle version est programmée, mais l’originale n’a pas pu être annulée et a peut-être été envoyée. Vérifiez vos messages programmés.
view-vote-failed = Impossible d’enregistrer votre vote : { $failure }
view-reminder-failed = Impossible de modifier votre rappel : { $failure }
view-remind-hint = Pour créer un rappel, ouvrez le menu d’un message. Vous pouvez aussi programmer un message à vous-même.
view-status-cleared = Votre statut est effacé.
view-status-set = Votre statut est défini. /status clear l’efface.
view-search-unknown-filter = Le filtre { $filter }: n’existe pas. Utilisez in:, from:, before: ou after:, ou mettez le texte entre guillemets.
view-control-needs-web = (un champ qui demande l’application web)
view-app-unreadable = { $name } a répondu, mais sa réponse ne peut pas être affichée.
view-form-unreadable = { $name } a reçu le formulaire, mais sa réponse ne peut pas être affichée.
view-home-missing = { $name } n’a pas envoyé sa page. Réessayez plus tard.
view-form-needs-web = { $name } a ouvert un formulaire, qui demande l’application web.
view-form-changed = Ce formulaire vient de changer. Vérifiez-le et réessayez.
view-button-ambiguous = Plusieurs boutons portent ce nom. Tapez /click et l’un de ceux-ci : { $labels }
