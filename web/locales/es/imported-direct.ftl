# Imported direct messages.

imported-not-joined = { $name } aún no se ha unido. Podrás enviarle mensajes cuando lo haga.
imported-never-unread = Un mensaje importado no se puede marcar como no leído. Guárdalo para más tarde.
imported-older-conversations = Conversaciones anteriores
