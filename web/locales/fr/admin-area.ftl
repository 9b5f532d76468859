## The administration area

admin-title = Administration
admin-no-access = Seuls le propriétaire et les administrateurs peuvent ouvrir cette page.
admin-offline = Vous êtes hors ligne. Cette page sera actualisée au retour de la connexion.
admin-load-failed = Impossible de charger cette page. Vérifiez votre connexion et rechargez-la.
admin-invitations = Invitations
admin-settings = Paramètres
admin-servers = Serveurs
admin-audit = Journal d’audit
admin-retry = Réessayer
admin-refresh = Actualiser
admin-show-more = Afficher plus

## People

admin-manage-account = Gérer le compte
admin-filter-everyone = Tout le monde
admin-filter-admins = Administrateurs
admin-filter-suspended = Comptes suspendus
admin-note-admin = administrateur
admin-note-linked = authentification unique
admin-note-second-factor = deux facteurs
admin-note-login-expired = connexion expirée
admin-provider-admin = Ce rôle d’administrateur vient d’un groupe du fournisseur d’authentification unique. Il ne peut être modifié que là.
admin-owner-manages = Seul le propriétaire peut gérer ce compte.
admin-show-audit = Voir dans le journal d’audit
admin-appoint = Nommer administrateur
admin-appoint-question = Nommer { $nick } administrateur ?
admin-appoint-effect = Cette personne pourra inviter et suspendre des membres, modérer les salons publics, modifier la plupart des paramètres et lire le journal d’audit. Elle n’obtient aucun accès aux salons privés.
admin-dismiss = Retirer le rôle d’administrateur
admin-suspend-reason = Motif, visible par cette personne (facultatif)
admin-unlink = Dissocier de l’authentification unique
admin-unlink-question = Dissocier { $nick } de l’authentification unique ?
admin-unlink-effect = Cette personne ne pourra plus se connecter à ce compte via le fournisseur. Envoyez-lui ensuite un lien de réinitialisation pour qu’elle choisisse un mot de passe.

## Invitations and rooms

admin-invitations-hint = Un lien d’invitation permet de rejoindre le chat jusqu’à ce qu’il soit épuisé, révoqué ou qu’il expire après une semaine.
admin-note-default = salon d’accueil
admin-note-archived = archivé
admin-note-no-moderator = sans modérateur
admin-open-room = Ouvrir le salon

## Settings

admin-group-general = Général
admin-group-access = Accès et sécurité
admin-group-messages = Messages
admin-group-files = Fichiers
admin-erase-audit-question = Effacer les anciennes entrées ?
admin-erase-audit = Effacer les anciennes entrées
admin-require-question = Exiger l’authentification à deux facteurs ?
admin-require = L’exiger
admin-require-effect = Toute personne qui se connecte avec un simple mot de passe, vous y compris, devra la configurer pour continuer. Cela ne concerne ni l’authentification unique ni les comptes sans mot de passe.

## Servers

admin-servers-up = Serveurs joignables : { $up } sur { $count }
admin-no-problems = Aucun problème n’a été signalé.
admin-servers-down = Le chat reste disponible. Un serveur rattrape son retard à son retour.
admin-health-private = Seuls le propriétaire et les administrateurs voient ceci.

## The audit log

admin-category-all = Toutes les actions
admin-category-roles = Rôles
admin-category-moderation = Modération
admin-category-accounts = Comptes
admin-category-integrations = Intégrations
admin-category-data = Données
admin-audit-person = Filtrer par personne
admin-audit-only = Par ou concernant { $nick }
admin-audit-until = fin : { $day }, { $time }
admin-audit-partial = Des entrées récentes peuvent manquer tant que tous les serveurs ne sont pas joignables.
admin-audit-unsupported = Le journal d’audit commencera après la mise à niveau des serveurs.
admin-load-older = Charger les entrées précédentes
