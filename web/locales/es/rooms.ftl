rooms-add-count = Elige entre 1 y { $max } personas.
rooms-add-full = La sala está llena. Pide a un moderador que añada a { $nick }.
rooms-add-key = La sala tiene clave. Pide a un moderador que añada a { $nick }.
rooms-add-must-join = { $nick } debe unirse por su cuenta. Envíale una invitación.
rooms-add-refused = No se puede añadir a { $nick } a esta sala.
rooms-add-syncing = Aún están llegando cambios recientes. Inténtalo de nuevo en un momento.
rooms-added = Añadiste a { $nick } a la sala.
rooms-added-you = { $nick } te añadió a { $room }.

rooms-archive-done = La sala está archivada. Se puede leer, pero nadie puede publicar.
rooms-unarchive-done = La sala ya no está archivada.
rooms-archived = Esta sala está archivada. Un moderador puede desarchivarla.

rooms-default-limit = Puedes tener hasta { $max } salas iniciales. Quita una primero.
rooms-default-not-public = Una sala inicial debe ser pública y visible, no tener clave y no estar archivada.
rooms-favourite-failed = No se pudieron cambiar tus favoritos: { $failure }
rooms-favourites-limit = Puedes tener hasta { $max } favoritos. Quita uno primero.
rooms-panel-offline = No tienes conexión, así que esta lista puede estar incompleta.
