# Imported direct messages.

imported-not-joined = { $name } n’a pas encore rejoint le chat. Vous pourrez lui écrire dès son arrivée.
imported-never-unread = Un message importé ne peut pas être marqué comme non lu. Enregistrez-le plutôt pour plus tard.
imported-older-conversations = Anciennes conversations
