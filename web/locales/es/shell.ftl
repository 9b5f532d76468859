shell-conversations = Conversaciones
shell-tabs = Páginas principales
shell-home = Inicio
shell-activity = Actividad
shell-saved = Guardados
shell-people = Personas
shell-jump = Ir a…
shell-favourites = Favoritos
shell-rooms = Salas
shell-direct-messages = Mensajes directos
shell-browse = Explorar o crear
shell-new-message = Nuevo mensaje
shell-invite = Invitar a personas
shell-own-profile = perfil y ajustes
shell-draft = borrador
shell-private = privada
shell-new-room = Nueva
shell-mentions =
    { $count ->
        [one] { $shown } mención
       *[other] { $shown } menciones
    }
shell-unread = { $shown } sin leer
shell-read-all = Marcar todo como leído
shell-read-all-question = ¿Marcar todo como leído?
shell-read-all-confirm = Marcar todo como leído
shell-read-all-effect = Incluye todas las conversaciones, los hilos y Actividad, en todos tus dispositivos.

shell-loading = Cargando…
shell-muted = silenciada
shell-blocked = bloqueado
shell-search = Buscar
shell-pins-and-files = Fijados y archivos
shell-members-online = Miembros, { $count } en línea
shell-members-of = Miembros de { $name }
shell-about = Acerca de { $name }
shell-back-count = Conversaciones, { $shown } sin leer
shell-back-unread = Conversaciones, mensajes sin leer
shell-back-new-room = Conversaciones, una sala nueva

shell-connection = Detalles de la conexión
shell-connected = Tienes conexión. Cada punto del logo es uno de los servidores de este chat.
shell-not-connected = No tienes conexión con ningún servidor.
shell-server-current = Conectado
shell-server-up = En funcionamiento
shell-server-down = No responde
shell-disconnected = Te desconectaste.
shell-disconnected-because = Sin conexión: { $reason }
shell-reconnect = Reconectar
shell-reload-offer = chatty se ha actualizado. Recarga para usar la nueva versión. Tus borradores se conservan.
shell-reload-unsaved = Este navegador no puede guardar tus borradores. Si recargas, se perderán y puede que se cierre tu sesión.
shell-reload = Recargar
shell-offline = No tienes conexión. Los mensajes, reacciones, votos y recordatorios se enviarán más tarde.
shell-no-server = No hay ningún servidor disponible. Los mensajes, reacciones, votos y recordatorios se enviarán más tarde.
shell-reconnecting = Reconectando… Ningún servidor responde desde hace { $duration }.
shell-cut-off-problem = Tu servidor ha perdido el contacto con los demás o no puede guardar mensajes.
shell-cut-off = { $problem } Puedes seguir escribiendo; la entrega puede retrasarse hasta que se solucione.
shell-contact-restored = Vuelves a estar en contacto con los demás servidores.
shell-site-away = Sin conexión con { $site } desde el { $time }. Los mensajes se intercambiarán cuando se recupere.
shell-health = Los servidores requieren atención.
shell-health-count =
    { $count ->
        [one] Ver el problema
       *[other] Ver { $count } problemas
    }
shell-notify-offer = ¿Quieres recibir notificaciones de menciones y mensajes directos?
shell-notify-enable = Activar notificaciones
shell-notify-lost = Las notificaciones han dejado de llegar a este dispositivo.
shell-notify-again = Volver a activar
shell-notify-home-screen = Para recibir notificaciones, añade chatty a tu pantalla de inicio.
shell-notify-how = Ver cómo
shell-no-thanks = No, gracias

shell-active-rooms = Activas
shell-archived-rooms = Archivadas
shell-start-group = O crea un grupo privado…
shell-open = Abrir
shell-open-room = Abrir { $name }
shell-join = Unirme
shell-join-keyed = Entrar
shell-keyed-room = Qué sala
shell-join-with-key = Entrar en una sala con clave
shell-join-room = Unirme a { $name }
shell-create-heading = Crear una sala
shell-create-room = Crear sala
shell-room-name = Nombre de la sala
shell-room-name-corrected = Se llamará { $name }.
shell-visibility = Visibilidad
shell-visibility-private = Privada
shell-visibility-public = Pública
shell-private-effect = Solo las personas que invites podrán encontrarla y leerla.
shell-public-effect = Cualquiera en este chat puede unirse.
shell-search-rooms = Buscar salas
shell-more-rooms = Busca para ver { $count } más.
shell-rooms-failed = No se pudieron cargar las salas: { $reason }
shell-no-rooms = No se encontraron salas.
shell-loading-rooms = Cargando salas…
shell-member-count =
    { $count ->
        [one] { $count } miembro
       *[other] { $count } miembros
    }

shell-room-is-private = Esta sala es privada. Solo sus miembros pueden leerla.
shell-added-by = { $name } te añadió.
shell-topic = Tema
shell-view-profile = Ver perfil
shell-add-people = Añadir personas
shell-invite-to-room = Invitar a esta sala
shell-add-favourite = Añadir a Favoritos
shell-remove-favourite = Quitar de Favoritos
shell-mark-read = Marcar como leída
shell-defaults = Salas iniciales
shell-link-copied = Enlace copiado
shell-notify-all = Notificarme todos los mensajes
shell-mute = Silenciar
shell-new-message-from = Mensaje nuevo de { $name }
shell-unmute = Dejar de silenciar
shell-close-conversation = Cerrar conversación
shell-leave = Salir de la sala
shell-leave-question = ¿Salir de { $name }?
shell-leave-last = Eres su último miembro. Si sales, nadie podrá leerla ni volver a añadirte.
shell-leave-private = Esta sala es privada. Necesitarás otra invitación para volver a unirte o leer sus mensajes.
shell-room-settings = Ajustes de la sala
shell-private-room = Sala privada
shell-make-public = Hacer pública
shell-make-public-question = ¿Hacer pública { $name }?
shell-make-public-effect = Cualquiera en este chat podrá leerla, incluidos todos los mensajes anteriores.
shell-make-public-keyed-effect = Cualquiera en este chat que tenga la clave podrá unirse y leer todos los mensajes anteriores.
shell-hide-room = Ocultar de la lista de salas
shell-moderated = Solo los moderadores pueden publicar
shell-restrict-mentions = Solo los moderadores pueden usar @channel y @here
shell-archive = Archivar sala
shell-archive-question = ¿Archivar { $name }?
shell-archive-effect = Desaparecerá de la barra lateral de todos y nadie podrá publicar en ella. Sus mensajes se conservan y podrás desarchivarla después.
shell-delete = Eliminar sala
shell-delete-question = ¿Eliminar { $name }?
shell-delete-effect = La sala y todos sus mensajes se eliminarán para todos. No se puede deshacer.
shell-archived-notice = Esta sala está archivada. Puedes leerla, pero nadie puede publicar.
shell-unarchive = Desarchivar
shell-favourite = Favorito
shell-defaults-effect = Las personas nuevas en el chat se unen automáticamente a estas salas. Solo se pueden elegir salas públicas.
shell-defaults-first = Las personas nuevas empiezan en { $room }.

shell-add-people-to = Añadir personas a { $room }
shell-add-to-room = Añadir a { $name } a una sala
shell-add-who = Personas que quieres añadir
shell-add-room = Sala
shell-add-choose-room = Elige una sala
shell-add-public = Las personas que añadas verán la sala en su barra lateral.
shell-add-private = Esta sala es privada. Las personas que añadas podrán leer sus mensajes anteriores.
shell-add-no-rooms = No estás en ninguna sala a la que puedas añadir personas.
shell-add = Añadir
shell-adding = Añadiendo…
shell-offer =
    { $count ->
        [one] { $names } no está en esta sala.
       *[other] { $names } no están en esta sala.
    }
shell-offer-accept = Añadir a esta sala
shell-offer-dismiss = No añadir

shell-intro-direct = Aquí empieza tu conversación con { $name }.
shell-intro-start = Aquí empieza { $name }.
shell-intro-welcome = Te damos la bienvenida a { $name }
shell-intro-empty = Aún no hay mensajes. Saluda o empieza con una de estas opciones.
shell-intro-name = Ponle nombre al chat
shell-intro-invite = Invita a tu equipo
shell-intro-add = Añade personas a esta sala
shell-intro-defaults = Elige las salas iniciales
shell-intro-browse = Descubre más salas
shell-intro-profile = Completa tu perfil

shell-pins = Fijados
shell-files = Archivos
shell-no-pins = Aún no hay nada fijado. Los mensajes fijados quedan aquí, a mano para toda la sala.
shell-blocked-hidden = Los mensajes de las personas que bloqueaste están ocultos.
shell-no-files = Aún no se han compartido archivos aquí.
shell-older-files = Ver archivos anteriores
shell-show-message = Ver en la conversación
shell-unpin = Desfijar
shell-retry = Reintentar
unread-title = Sin leer
unread-more = Más sin leer
unread-conversations =
    { $count ->
        [one] { $count } conversación
       *[other] { $count } conversaciones
    }
unread-none = Lo has leído todo.
unread-open = Abrir la conversación ({ $shown } sin leer)
section-rooms =
    { $count ->
        [one] { $count } sala
       *[other] { $count } salas
    }
offline-page = No tienes conexión. Puede faltar contenido, y algunos botones necesitan conexión.
welcome-title = Te damos la bienvenida a { $chat }, { $name }
welcome-trial = Este chat de prueba es tuyo. Empieza por estas tres cosas.
welcome-owner = Este chat es tuyo. Empieza por estas dos cosas.
welcome-close = Ocultar estos pasos
welcome-done = (hecho)
welcome-invite = Envía a tu equipo un enlace para unirse.
welcome-password = Hasta entonces, solo puedes entrar con este navegador.
welcome-failure = Mira cómo resiste un fallo
welcome-stop = Este chat funciona en { $count } servidores. Detén uno desde tu terminal y envía un mensaje: el chat sigue funcionando.
welcome-start = Un servidor está caído. Inícialo de nuevo y se pondrá al día.
welcome-notified = Si un problema dura cinco minutos, recibes una notificación.
welcome-servers = Ver los servidores
