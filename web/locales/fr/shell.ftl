shell-conversations = Conversations
shell-tabs = Pages principales
shell-home = Accueil
shell-activity = Activité
shell-saved = Enregistrés
shell-people = Personnes
shell-jump = Aller à…
shell-favourites = Favoris
shell-rooms = Salons
shell-direct-messages = Messages directs
shell-browse = Parcourir ou créer
shell-new-message = Nouveau message
shell-invite = Inviter des personnes
shell-own-profile = profil et paramètres
shell-draft = brouillon
shell-private = privé
shell-new-room = Nouveau
shell-mentions =
    { $count ->
        [one] { $shown } mention
       *[other] { $shown } mentions
    }
shell-unread = { $shown } à lire
shell-read-all = Tout marquer comme lu
shell-read-all-question = Tout marquer comme lu ?
shell-read-all-confirm = Tout marquer comme lu
shell-read-all-effect = Cela concerne toutes les conversations, les fils et la page Activité, sur tous vos appareils.
shell-loading = Chargement…
shell-muted = en sourdine
shell-blocked = bloqué
shell-search = Rechercher
shell-pins-and-files = Épingles et fichiers
shell-members-online = Membres, { $count } en ligne
shell-members-of = Membres de { $name }
shell-about = À propos de { $name }
shell-back-count = Conversations, { $shown } à lire
shell-back-unread = Conversations, messages non lus
shell-back-new-room = Conversations, un nouveau salon
shell-connection = Détails de la connexion
shell-connected = La connexion est établie. Chaque point du logo représente un serveur de ce chat.
shell-not-connected = Aucune connexion à un serveur.
shell-server-current = Connecté
shell-server-up = En service
shell-server-down = Ne répond pas
shell-disconnected = Vous avez fermé la connexion.
shell-disconnected-because = Connexion fermée : { $reason }
shell-reconnect = Se reconnecter
shell-reload-offer = chatty a été mis à jour. Rechargez pour utiliser la nouvelle version. Vos brouillons sont conservés.
shell-reload-unsaved = Ce navigateur ne peut pas enregistrer vos brouillons. Un rechargement les effacerait, et pourrait vous déconnecter.
shell-reload = Recharger
shell-offline = Vous êtes hors ligne. Les messages, réactions, votes et rappels seront envoyés plus tard.
shell-no-server = Aucun serveur n’est disponible. Les messages, réactions, votes et rappels seront envoyés plus tard.
shell-reconnecting = Reconnexion… Aucun serveur ne répond depuis { $duration }.
shell-cut-off-problem = Votre serveur a perdu le contact avec les autres ou ne peut pas enregistrer de messages.
shell-cut-off = { $problem } Vous pouvez continuer à écrire. La distribution peut être retardée tant que le problème persiste.
shell-contact-restored = Vous êtes de nouveau en contact avec les autres serveurs.
shell-site-away = Pas de connexion avec { $site } depuis { $time }. Les messages seront échangés dès son rétablissement.
shell-health = Les serveurs demandent votre attention.
shell-health-count =
    { $count ->
        [one] Voir le problème
       *[other] Voir les { $count } problèmes
    }
shell-notify-offer = Voulez-vous des notifications pour les mentions et les messages directs ?
shell-notify-enable = Activer les notifications
shell-notify-lost = Les notifications n’arrivent plus sur cet appareil.
shell-notify-again = Réactiver
shell-notify-home-screen = Pour recevoir des notifications, ajoutez chatty à l’écran d’accueil.
shell-notify-how = Voir comment
shell-no-thanks = Non merci
shell-active-rooms = Actifs
shell-archived-rooms = Archivés
shell-start-group = Ou créer un groupe privé…
shell-open = Ouvrir
shell-open-room = Ouvrir { $name }
shell-join = Rejoindre
shell-join-keyed = Entrer
shell-keyed-room = Quel salon
shell-join-with-key = Entrer dans un salon protégé par une clé
shell-join-room = Rejoindre { $name }
shell-create-heading = Créer un salon
shell-create-room = Créer le salon
shell-room-name = Nom du salon
shell-room-name-corrected = Il s’appellera { $name }.
shell-visibility = Visibilité
shell-visibility-private = Privé
shell-visibility-public = Public
shell-private-effect = Seules les personnes que vous invitez peuvent le trouver et le lire.
shell-public-effect = Tous les membres de ce chat peuvent le rejoindre.
shell-search-rooms = Rechercher des salons
shell-more-rooms = Lancez une recherche pour en voir { $count } de plus.
shell-rooms-failed = Impossible de charger les salons : { $reason }
shell-no-rooms = Aucun salon trouvé.
shell-loading-rooms = Chargement des salons…
shell-member-count =
    { $count ->
        [one] { $count } membre
       *[other] { $count } membres
    }
shell-room-is-private = Ce salon est privé. Seuls ses membres peuvent le lire.
shell-added-by = Vous êtes ici à l’invitation de { $name }.
shell-topic = Sujet
shell-view-profile = Voir le profil
shell-add-people = Ajouter des personnes
shell-invite-to-room = Inviter dans ce salon
shell-add-favourite = Ajouter aux favoris
shell-remove-favourite = Retirer des favoris
shell-mark-read = Marquer comme lu
shell-defaults = Salons d’accueil
shell-link-copied = Lien copié
shell-notify-all = M’avertir de tous les messages
shell-mute = Mettre en sourdine
shell-new-message-from = Nouveau message de { $name }
shell-unmute = Désactiver la sourdine
shell-close-conversation = Fermer la conversation
shell-leave = Quitter le salon
shell-leave-question = Quitter { $name } ?
shell-leave-last = Vous en êtes le dernier membre. Si vous partez, personne ne pourra plus le lire ni vous y ajouter.
shell-leave-private = Ce salon est privé. Il vous faudra une nouvelle invitation pour y revenir ou lire ses messages.
shell-room-settings = Paramètres du salon
shell-private-room = Salon privé
shell-make-public = Rendre public
shell-make-public-question = Rendre { $name } public ?
shell-make-public-effect = Tous les membres de ce chat pourront le lire, y compris tous les anciens messages.
shell-make-public-keyed-effect = Tous les membres de ce chat qui ont la clé pourront le rejoindre et lire tous les anciens messages.
shell-hide-room = Masquer dans la liste des salons
shell-moderated = Seuls les modérateurs peuvent écrire
shell-restrict-mentions = Seuls les modérateurs peuvent utiliser @channel et @here
shell-archive = Archiver le salon
shell-archive-question = Archiver { $name } ?
shell-archive-effect = Il disparaîtra de la barre latérale pour tout le monde et personne ne pourra y écrire. Ses messages sont conservés et vous pourrez le désarchiver.
shell-delete = Supprimer le salon
shell-delete-question = Supprimer { $name } ?
shell-delete-effect = Le salon et tous ses messages seront supprimés pour tout le monde. Cette action est irréversible.
shell-archived-notice = Ce salon est archivé. Vous pouvez le lire, mais personne ne peut y écrire.
shell-unarchive = Désarchiver
shell-favourite = Favori
shell-defaults-effect = Les nouveaux membres du chat rejoignent automatiquement ces salons. Seuls les salons publics peuvent être choisis.
shell-defaults-first = Les nouveaux membres arrivent dans { $room }.
shell-add-people-to = Ajouter des personnes à { $room }
shell-add-to-room = Ajouter { $name } à un salon
shell-add-who = Personnes à ajouter
shell-add-room = Salon
shell-add-choose-room = Choisir un salon
shell-add-public = Les personnes ajoutées trouveront le salon dans leur barre latérale.
shell-add-private = Ce salon est privé. Les personnes ajoutées pourront lire ses anciens messages.
shell-add-no-rooms = Vous ne pouvez ajouter des personnes à aucun de vos salons.
shell-add = Ajouter
shell-adding = Ajout…
shell-offer =
    { $count ->
        [one] { $names } n’est pas dans ce salon.
       *[other] { $names } ne sont pas dans ce salon.
    }
shell-offer-accept = Ajouter à ce salon
shell-offer-dismiss = Ne pas ajouter
shell-intro-direct = C’est le début de votre conversation avec { $name }.
shell-intro-start = C’est le début de { $name }.
shell-intro-welcome = Bienvenue dans { $name }
shell-intro-empty = Pas encore de message. Dites bonjour, ou commencez par l’une de ces étapes.
shell-intro-name = Nommer l’espace de chat
shell-intro-invite = Inviter votre équipe
shell-intro-add = Ajouter des personnes au salon
shell-intro-defaults = Choisir les salons d’accueil
shell-intro-browse = Trouver d’autres salons
shell-intro-profile = Compléter votre profil
shell-pins = Épingles
shell-files = Fichiers
shell-no-pins = Rien n’est encore épinglé. Les messages épinglés restent ici, à la portée de tous les membres du salon.
shell-blocked-hidden = Les messages des personnes que vous avez bloquées sont masqués.
shell-no-files = Aucun fichier n’a encore été partagé ici.
shell-older-files = Voir les fichiers précédents
shell-show-message = Voir dans la conversation
shell-unpin = Désépingler
shell-retry = Réessayer
unread-title = Non lus
unread-more = Autres non lus
unread-conversations =
    { $count ->
        [one] { $count } conversation
       *[other] { $count } conversations
    }
unread-none = Vous avez tout lu.
unread-open = Ouvrir la conversation (non lus : { $shown })
section-rooms =
    { $count ->
        [one] { $count } salon
       *[other] { $count } salons
    }
offline-page = Aucune connexion. Ceci peut être incomplet, et certains boutons nécessitent une connexion.
welcome-title = Bienvenue sur { $chat }, { $name }
welcome-trial = Ce chat d’essai vous appartient. Voici trois choses à faire d’abord.
welcome-owner = Ce chat vous appartient. Voici deux choses à faire d’abord.
welcome-close = Masquer ces étapes
welcome-done = (fait)
welcome-invite = Envoyez à votre équipe un lien pour vous rejoindre.
welcome-password = D’ici là, seul ce navigateur peut vous connecter.
welcome-failure = Le voir survivre à une panne
welcome-stop = Ce chat tourne sur { $count } serveurs. Arrêtez-en un depuis votre terminal, puis envoyez un message : le chat continue.
welcome-start = Un serveur est arrêté. Redémarrez-le, et il rattrapera son retard.
welcome-notified = Si un problème dure cinq minutes, vous recevez une notification.
welcome-servers = Voir les serveurs
