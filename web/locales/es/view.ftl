view-restriction-invalid = Ese valor no es válido para esta restricción.
view-all-users =
    Personas de este chat:
    { $list }
view-you-are-owner = Este chat ya es tuyo. Invita a otras personas para empezar.
view-ntfy-refused = ntfy rechaza tus avisos. Ejecuta «chatty paging ntfy» con un tema y un token de acceso válidos, y después «chatty paging test».
view-ntfy-turned-off = Tus avisos no se envían a ntfy, porque el operador ha desactivado las notificaciones push.
view-ntfy-unreachable = Tus avisos no llegan a ntfy. Ejecuta «chatty paging test» y, si falla, informa al operador.
view-ntfy-ended = Tus avisos ya no se envían a ntfy, porque la sesión que lo configuró ha terminado o ese servidor ntfy ya no está permitido. Vuelve a ejecutar «chatty paging ntfy».
view-ntfy-working = Tus avisos vuelven a enviarse a ntfy.
view-link-needs-number = Indica un número de personas, por ejemplo /link 4
view-user-suspended = Suspendiste a { $nick }. Sus mensajes se conservan.
view-new-owner = El chat ahora pertenece a { $nick }.
view-inviter-added = { $nick } ya puede invitar a otras personas.
view-inviter-removed = { $nick } ya no puede invitar a nadie.
view-link-is-for-owner = Este es un enlace de propietario. Usa /own LINK.
view-link-is-invitation = Esta es una invitación. Usa /accept LINK.
view-link-is-reset = Este enlace restablece una contraseña. Ábrelo en una pestaña nueva.
view-link-incomplete = Este enlace está incompleto. Cópialo entero.
view-online = en línea
view-away = ausente
view-role-owner = propietario
view-role-inviter = puede invitar
view-suspended = cuenta suspendida
view-marked-away = Apareces como ausente.
view-marked-back = Ya no apareces como ausente.
view-room-deleted = Se eliminaron { $name } y todos sus mensajes.
view-no-such-room = no existe la sala { $name }
view-all-rooms-hint = /appoint NICK ROOM nombra moderador a un miembro. /delete ROOM elimina una sala.
view-all-rooms =
    Todas las salas de este chat:
    { $list }
view-moderator-appointed = { $nick } ahora modera esa sala.
view-no-members = sin miembros
view-one-member = 1 miembro
view-members = { $count } miembros
view-no-moderator = sin moderador
view-token-id-invalid = Eso no es el ID de un token.
view-delete-account-usage = Usa /delete-account [NICK] [--messages].
view-deletes-own-account-and-messages = Se eliminarán tu cuenta y todos sus mensajes
view-deletes-own-account = Se eliminará tu cuenta, pero se conservarán sus mensajes
view-deletes-account-and-messages = Se eliminarán la cuenta { $nick } y todos sus mensajes
view-deletes-account = Se eliminará la cuenta { $nick }, pero se conservarán sus mensajes
view-deleted-own-account-and-messages = Se eliminaron tu cuenta y todos sus mensajes.
view-deleted-own-account = Se eliminó tu cuenta.
view-deleted-account-and-messages = Se eliminaron la cuenta { $nick } y todos sus mensajes.
view-deleted-account = Se eliminó la cuenta { $nick }.
view-not-connected = Aún no tienes conexión. Inténtalo de nuevo en un momento.
view-room-name-empty = Escribe un nombre para la sala.
view-room-name-spaces = Los nombres de sala no pueden llevar espacios. Prueba con { $suggestion }.
view-room-name-taken = El nombre { $name } ya está en uso. Elige otro.
view-invitations-usage = Escribe /invitations para ver la lista y luego /invitations revoke ID. También sirve un enlace o "all".
view-invitation-links =
    Comparte uno de estos enlaces de invitación. Caducan en una semana:
    { $links }
view-invitation-needs-account = Si este chat es solo por invitación, deben tener ya una cuenta.
view-invitation-revoke-hint = Para revocarla: /invitations revoke { $id }
view-no-invitations = No tienes invitaciones activas.
view-invitations =
    Invitaciones activas (/invitations revoke ID revoca una):
    { $list }
view-chat-renamed = Este chat ahora se llama { $name }.
view-chat-name = Este chat se llama { $name }.
view-chat-unnamed = Este chat no tiene nombre. El propietario puede ponerle uno con /chatname NAME.
view-expiry-soon = menos de una hora
view-expiry-hours =
    { $count ->
        [one] { $count } hora
       *[other] { $count } horas
    }
view-expiry-days =
    { $count ->
        [one] { $count } día
       *[other] { $count } días
    }
view-invitation-line = { $summary }, caduca en { $left }
view-reset-links =
    Envía uno de estos enlaces a { $nick } en privado. Permite crear una nueva contraseña, sirve una sola vez y caduca en un día:
    { $links }
view-role-invalid = El rol debe ser inviter, owner o member: /appoint NICK as inviter
view-user-unsuspended = Se levantó la suspensión de { $nick }.
view-name-released = El nombre { $nick } vuelve a estar disponible.
view-no-devices = Tu cuenta solo existe en este dispositivo. Usa /register NAME PASS para conservarla.
view-devices =
    Tienes sesión iniciada en:
    { $list }
    Usa /logout DEVICE para cerrar una.
view-password-was-reset = Tu contraseña se restableció el { $at } con un enlace de { $by }.
view-device-logged-out = Se cerró la sesión en { $name }.
view-enter-current-password = Escribe tu contraseña actual. Se oculta mientras escribes.
view-enter-new-password = Escribe una nueva contraseña.
view-repeat-new-password = Repite la nueva contraseña.
view-password-changed = Contraseña cambiada. Vuelve a iniciar sesión en tus otros dispositivos. Tendrás que volver a programar tus mensajes programados. Tus enlaces de invitación ya no funcionan.
view-passwords-differ = Las contraseñas no coinciden, así que no se cambió nada. Escribe /password para intentarlo de nuevo.
view-registered = Te registraste como { $name }. Inicia sesión con ese nombre en otros dispositivos.
view-away-with-reason = ausente: { $reason }
view-account-id = cuenta { $id }
view-this-device = este dispositivo
view-device-today = desde hoy
view-device-one-day = desde hace un día
view-device-days = desde hace { $count } días
view-an-operator = un administrador

view-notifies-everyone = Se notificará a todos en { $name }.
view-notifies-online = Se notificará a quienes estén en línea en { $name }: { $online } de { $total } miembros.
view-notifies-members =
    { $count ->
        [one] Se notificará al único miembro de { $name }.
       *[other] Se notificará a los { $count } miembros de { $name }.
    }
view-activity-urgent = Urgente
view-activity-mention = Mención
view-activity-saved = Guardado
view-activity-thread = Hilo
view-quiet-hours-weekend = { $hours }, los fines de semana { $weekend }
view-has-paused = notificaciones en pausa
view-name-unclear = @{ $name } no avisa a nadie, porque puede referirse a varias personas. Escribe una de estas opciones: { $choices }.
view-mentions-cut = Solo se avisó a las primeras { $max } personas que mencionaste. Menciona a las demás en otro mensaje.
view-mentions-missed = Un mensaje puede mencionar como máximo a { $max } personas, así que no se avisó a { $names }. Envía otro mensaje con esas menciones.
view-activity-offline = Estás sin conexión. Esta lista se cargará cuando vuelvas a conectarte.
view-activity-one-reply = 1 respuesta nueva
view-activity-many-replies = 99+ respuestas nuevas
view-activity-replies = { $count } respuestas nuevas
view-activity-in-room = { $kind } en { $name }
view-activity-in-direct = { $kind } en tus mensajes con { $name }
view-urgent-needs-mention = Un mensaje urgente debe mencionar a quienes deban confirmarlo, por ejemplo @ana.
view-on = activado
view-off = desactivado
view-paused-minutes = activado durante { $count } min
view-paused-hours =
    { $count ->
        [one] activado durante { $count } hora
       *[other] activado durante { $count } horas
    }
view-notification-settings =
    No molestar: { $pause } (/dnd)
    Horario de silencio: { $hours } (/quiet-hours)
    Notificar tu nombre sin @: { $name } (/alerts name)
    Notificar siempre los mensajes urgentes: { $urgent } (/alerts urgent)
view-room-muted = Silenciaste { $name } en todos tus dispositivos. Solo se te notificarán las menciones de tu nombre.
view-user-muted = Silenciaste a { $name } en todos tus dispositivos. Ya no se te notificarán sus mensajes.
view-unmuted = { $name } ya no está en silencio.
view-also-muted =
    { $text }
    también en silencio: { $names }
view-still-muted =
    { $text }
    aún en silencio: { $names }
view-direct-always-notifies = Se te notifican todos los mensajes directos, salvo que silencies la conversación.
view-notified-muted = En { $name } se te notifican las menciones de tu nombre, porque está silenciada.
view-notified-all = En { $name } se te notifican todos los mensajes.
view-notified-mentions = En { $name } se te notifican las menciones y las palabras clave.
view-no-highlights = No tienes palabras clave. Añade una con /highlight WORD.
view-highlights = Tus palabras clave: { $words }
view-user-blocked = Bloqueaste a { $nick }. Sus mensajes se ocultarán hasta que quites el bloqueo.
view-user-unblocked = Desbloqueaste a { $nick }.
view-nobody-blocked = No has bloqueado a nadie. Usa /ignore NICK para bloquear a alguien.
view-blocked-users = Personas bloqueadas: { $names }. Usa /unignore NICK para desbloquear a alguien.
view-highlight-added = Recibirás notificaciones de “{ $word }” en todos tus dispositivos.
view-highlight-removed = Ya no recibirás notificaciones de “{ $word }”.
view-change-failed = No se guardó tu cambio: { $failure }
view-change-unsure = Puede que no se haya guardado tu cambio: { $failure }
view-server-too-old = Hay que actualizar este chat para poder hacer eso.
view-quiet-hours-invalid = El horario de silencio debe empezar y terminar a horas distintas.
view-no-such-item = Ningún elemento tiene ese número. /activity muestra la lista.
view-nothing-to-acknowledge = Ningún mensaje cargado espera tu confirmación. /ack all también confirma las alertas anteriores.
view-alerts-acknowledged = Las alertas están confirmadas.
view-alert-acknowledged = Confirmada: { $title }
view-alerts-elsewhere = Las alertas abiertas están en { $rooms }. Ve allí con /join y escribe /ack all.
view-acknowledgement-failed = No se guardó tu confirmación: { $failure }
view-acknowledgement-unsure = Puede que no se haya guardado tu confirmación: { $failure }
view-acknowledgement-unsent = Tu confirmación aún no se ha enviado porque no tienes conexión.
view-acknowledgement-unconfirmed = Ningún servidor ha respondido aún a tu confirmación.
view-page-over = La alerta por la que se te avisó en { $room } ya no está abierta.
view-open-alerts = Alertas abiertas en { $room }: { $count }
view-pages-silenced = Estás de guardia en { $room }, pero has silenciado sus avisos. Para deshacer este cambio, escribe { $command }
view-pages-blocked = Estás de guardia en { $room }, pero has bloqueado a { $nick }, lo que silencia sus avisos. Para desbloquearlo, escribe /unignore { $nick }
view-mute-keeps-pages = Estás de guardia en { $room }. Silenciar la sala no silencia sus avisos.
view-urgent-silences-pages = Estás de guardia en { $room }. Sus avisos no te llegan mientras la sala esté silenciada, ni durante «No molestar» o las horas de silencio. Para recibirlos siempre, escribe /alerts urgent on.
view-unsaved = Se quitó de tus mensajes guardados.
view-saved = Guardado para después. /saved muestra tus mensajes guardados.
view-thread-followed = Sigues este hilo.
view-thread-unfollowed = Ya no sigues este hilo.
view-room-mentions-moderators = Solo los moderadores pueden usar @channel y @here en esta sala.
view-room-mentions-everyone = Cualquiera puede usar @channel y @here en esta sala.
view-no-thread = No hay ningún hilo abierto.
view-offline = No tienes conexión. Inténtalo de nuevo cuando la recuperes.
view-command-waits = { $command } está esperando una conexión.

view-deletes-room = Se eliminarán { $room } y todos sus mensajes
view-deletes-message = El mensaje se eliminará para todos
view-transfers-room = { $nick } será responsable de esta sala en tu lugar
view-makes-room-public = Cualquiera podrá leer esta sala, incluidos sus mensajes anteriores
view-transfers-chat = La propiedad del chat se transferirá a { $nick }
view-releases-name = Cualquiera podrá usar el nombre { $nick }
view-irreversible = { $effect }. No se puede deshacer.
view-last-member = Eres el último miembro de { $room }. Si sales, nadie podrá leerla ni volver a añadirte.
view-long-text = Este texto ocupa { $kilobytes } KB y se enviará en { $count } mensajes.
view-deletes-own-last = Tu último mensaje se eliminará para todos. No se puede deshacer.
view-deletes-own-matching = Tu último mensaje con ese texto se eliminará para todos. No se puede deshacer.
view-deletes-their-last = El último mensaje de { $nick } se eliminará para todos. No se puede deshacer.
view-deletes-their-matching = El último mensaje de { $nick } con ese texto se eliminará para todos. No se puede deshacer.
view-leaves-private-room = { $name } es privada. No podrás volver a leerla a menos que un miembro te añada de nuevo.
view-list-more = y { $count } más
view-list-empty = (nada)
view-list-more-names = y { $count } más: { $names }
view-role-founder = responsable
view-role-moderator = moderador
view-online-at = en línea
view-nick-was-taken = El nombre { $taken } ya está en uso. Ahora te llamas { $nick }.
view-nick-changed = Ahora te llamas { $nick }.
view-one-person = 1 persona
view-people = { $count } personas
view-topic = Tema de { $room }: { $topic }
view-ago-minutes = hace menos de una hora
view-ago-hour = hace una hora
view-ago-hours = hace { $count } horas
view-ago-day = hace un día
view-ago-days = hace { $count } días
view-topic-set-by = Tema de { $room }, definido por { $nick } { $when }: { $topic }
view-server-connected = conectado
view-server-behind =
    { $count ->
        [one] { $count } evento de retraso
       *[other] { $count } eventos de retraso
    }
view-servers =
    Servidores:
    { $list }
view-no-pins = No hay mensajes fijados.
view-pins =
    fijados:
    { $list }
view-escape-hint = { $reason } Para enviarlo como mensaje, empieza con dos barras: //{ $typed }
view-name-spaces = Los nombres no pueden llevar espacios. Prueba con { $suggestion }
view-room-not-user = { $name } es una sala, no una persona.
view-usage = Uso: { $usage }
view-perhaps-password = No se envió porque podría contener una contraseña. Para enviarlo como mensaje, empieza con dos barras.
view-hint-server = chatty se conecta automáticamente a un servidor disponible. /status muestra los servidores
view-hint-login = Usa /login NAME PASS para iniciar sesión
view-hint-voice = /room voice NICK permite a un miembro publicar en una sala moderada, y /room no voice NICK lo deshace
view-hint-archive = /room archive archiva esta sala, y /room unarchive lo deshace
view-unknown-command-hint = Comando desconocido: /{ $typed }. { $hint }.
view-unknown-command-near = Comando desconocido: /{ $typed }. ¿Quisiste decir /{ $near }?
view-unknown-command = Comando desconocido: /{ $typed }. Consulta /help.
view-command-example = Ejemplo: { $example }
view-command-aliases = Alias: { $aliases }
view-no-matching-message = Ningún mensaje cargado coincide. Desplázate hasta él, búscalo con /search o espera a que se envíe.
view-rule-public = pública
view-rule-private = privada
view-rule-listed = aparece en la lista de salas
view-rule-hidden = no aparece en la lista de salas
view-writers-all = cualquiera que esté en ella puede publicar
view-writers-members = solo los miembros pueden publicar
view-writers-registered = solo quienes tienen contraseña pueden publicar
view-writers-moderators = solo los moderadores pueden publicar
view-room-rules = { $name } es { $visibility } y { $listing }; { $writers }
view-user-banned = Vetaste a { $nick }.
view-user-unbanned = Levantaste el veto a { $nick }.
view-user-read-only = { $nick } ahora solo puede leer.
view-user-can-post = { $nick } puede publicar de nuevo.
view-room-now-public = Ahora cualquiera puede leer esta sala, incluidos sus mensajes anteriores.
view-the-new-room = la sala nueva
view-room-rules-hint = Para cambiarlo: /room public, private, listed, hidden, all, members, registered o moderated
view-invited = { $by } te invitó a #{ $name }.
view-no-restrictions = No hay más restricciones. Para añadir una: { $usage }
view-restrictions =
    Restricciones (para quitar una: /room no …):
    ```
    { $list }
    ```
view-conversation-unlisted = Esa conversación no está en tu lista. Ábrela primero.
view-enter-name-and-password = Escribe tu nombre y luego tu contraseña. La contraseña se oculta mientras escribes.
view-pin-no-match = Ningún mensaje cargado contiene ese texto. Primero desplázate hasta él.
view-unpinned = Mensaje desfijado.
view-not-listed = { $name } no está en tu lista de conversaciones.
view-close-hint = /q cierra un mensaje directo. Usa /leave para salir de esta sala o /quit para salir de chatty.
view-not-listed-join = { $name } no está en tu lista de conversaciones. Únete primero.
view-read-only-not-sent = { $reason }. Tu mensaje no se envió.
view-nothing-to-edit = Aquí no hay ningún mensaje tuyo que puedas editar, o aún se está enviando.
view-no-more-results = No hay más resultados. /search WORDS inicia otra búsqueda.
view-no-such-result = Ningún resultado tiene ese número.
view-terminal-only = Ese comando solo funciona en la terminal. En el navegador, usa los botones.
view-no-transfer = No hay ninguna transferencia que cancelar.
view-upload-cancelled = Se canceló la subida de { $name }.

view-event-joined = { $name } se unió
view-event-left = { $name } salió
view-event-banned = { $name } vetó a { $target }
view-event-removed = { $name } expulsó a { $target }
view-event-demoted = { $name } quitó el rol de moderador a { $target }
view-event-founder = { $name } nombró responsable de la sala a { $target }
view-event-promoted = { $name } dio el rol de moderador a { $target }
view-event-topic-cleared = { $name } borró el tema
view-event-topic = { $name } cambió el tema: { $topic }
view-event-retention = { $name } cambió la conservación de mensajes: { $limit }
view-event-nick = { $name } ahora se llama { $nick }
view-retention-day = un día
view-retention-days = { $count } días
view-retention-messages =
    { $count ->
        [one] el último mensaje
       *[other] los últimos { $count } mensajes
    }
view-retention-forever = para siempre
view-retention-default = el valor predeterminado del chat
view-retention-both = { $days } y { $messages }
view-unnamed-room = sala
view-needs-room = Eso solo funciona en una sala. Abre una primero.
view-room-renamed = { $before } ahora se llama { $name }.
view-room-name-here = { $before } se llama { $name } en este servidor.
view-thread-root-unavailable = Este mensaje no está disponible.
view-thread-root-deleted = Este mensaje se eliminó.
view-room-was-deleted = se eliminó la sala
view-room-deleted-by = { $by } eliminó la sala
view-recreate-hint = Puedes crear otra sala con ese nombre.
view-you-were-banned = { $by } te vetó en { $name }
view-you-were-removed = { $by } te expulsó de { $name }
view-left-elsewhere = Saliste desde otro dispositivo
view-no-longer-in-room = Ya no estás en esta sala
view-closed = { $cause }.
view-closed-with-advice = { $cause }. { $advice }
view-rejoin-hint = Puedes volver a unirte desde la lista de salas.
view-rejoin-needs-moderator = Para volver, pide a un moderador que te añada.
view-send-failed = { $failure }. Este mensaje no se envió a { $name }
view-send-unsure = { $failure }. Puede que este mensaje no se haya enviado a { $name }
view-reply-failed = Tu respuesta no se envió: { $failure }. Abre su hilo para reintentarlo.
view-reply-unsure = Puede que tu respuesta no se haya enviado: { $failure }. Abre su hilo para reintentarlo.
view-jump-bad-link = Eso no es un enlace a un mensaje. Comprueba que lo copiaste entero.
view-jump-missing = Ese mensaje caducó o no existe.
view-jump-not-synced = Ese mensaje caducó o aún no ha llegado.
view-jump-failed = No se pudo abrir ese mensaje: { $failure }
view-jump-forbidden = Ese mensaje está en una conversación que no puedes leer o que se eliminó.
view-jump-blocked = Ese mensaje es de una persona que bloqueaste.
view-jump-deleted = Ese mensaje se eliminó.
view-close-with-draft = Esa conversación tiene un borrador. Envíalo o bórralo y luego cierra la conversación.
view-leave-unlisted = No puedes salir de una conversación que no está en tu lista.
view-leave-only-conversation = Esta es tu única conversación. Primero únete a otra sala.
view-you-left = Saliste de esta sala
view-you-left-room = Saliste de { $name }. { $advice }

view-looking-for = Buscando { $target }
view-logging-in = Iniciando sesión como { $name }
view-unfinished-draft = Borrador sin terminar: { $text }
view-not-sent = No enviado: { $text }
view-typed-not-sent-to = No se envió lo que escribiste para { $target }: { $typed }
view-typed-not-sent-login = No se envió lo que escribiste mientras iniciabas sesión: { $typed }
view-server-silent = no responde
view-messages-queued = Ahora no se pueden enviar mensajes, así que los tuyos quedan en espera.
view-upload-failed = Error al subir { $name }: { $reason }
view-cannot-edit = No puedes editar ese mensaje: { $text }
view-edit-empty = Un mensaje no puede quedar vacío. Si quieres quitarlo, elimínalo.
view-edit-too-long = Una edición puede ocupar hasta { $kilobytes } KB.
view-reaction-invalid = Una reacción debe ser un solo emoji, como 👍. Escribe : y un nombre para buscarlo.
view-permalink =
    Para abrir ese mensaje, añade esto a la dirección de la app web:
    #{ $link }
view-changes-waiting = Hay { $count } cambios en espera. Inténtalo de nuevo cuando tengas conexión.
view-pinned = Mensaje fijado.
view-edited-message-deleted = Se eliminó el mensaje que estabas editando.
view-thread-too-long = Este hilo es demasiado largo para mostrarlo entero. Desplázate hacia arriba en la conversación para leer las respuestas anteriores.
view-user-admitted = { $nick } ya puede unirse y recibirá un aviso si está en línea.
view-search-date-invalid = Escribe la fecha como { $filter }:AAAA-MM-DD.
view-search-date-nonexistent = La fecha { $date } no existe.
view-search-dates-reversed = La fecha de before: debe ser posterior a la de after:.
view-search-language = es
view-search-malformed = Revisa tu búsqueda: { $reason }.
view-search-misused-filter = No puedes usar - ni OR con in:, from:, before: o after:.
view-search-name-missing = Escribe un nombre justo después de { $filter }:, sin espacio.
view-search-repeated-filter = Solo puedes usar { $filter }: una vez en cada búsqueda.
view-search-server-too-old = Tu servidor necesita una actualización para buscar archivos o con -, OR, has: o is:.
view-search-too-long = Esa búsqueda es demasiado larga. Usa menos palabras.
view-main-site = la sede principal
view-call-bad-offer = Las llamadas no funcionan en este navegador. Usa Chrome, Edge o Firefox.
view-call-no-address = Este servidor no tiene dirección para llamadas. Avisa a la administración.
view-call-disabled = Se han desactivado las llamadas.
view-call-removed = Ya no tienes acceso a esta llamada.
view-call-moved = Te has unido a la llamada en otro dispositivo.
view-language = es
view-change-replicated = Tus cambios ya están guardados de forma segura.
view-room-not-private-here = Este servidor no conoce { $name } como sala privada. Puede que cualquiera lea lo que envíes allí ahora.
view-change-stored = Tu cambio aún no está guardado de forma segura porque parte del chat está inaccesible.
view-lost-in-restore = se perdió al restaurar el chat desde una copia de seguridad
view-messages-lost-in-restore = El chat se restauró desde una copia de seguridad. Los mensajes enviados aquí después de esa copia se han perdido.
view-room-created-by-joining = Creaste la sala { $name }.
view-thread-failed = No se pudo cargar el hilo: { $reason }
view-quote-loading = Cargando…
view-quote-deleted = Mensaje eliminado
view-quote-unavailable = Mensaje no disponible
view-room-created = Creaste la sala { $name }.
view-edit-text-failed = No se guardó tu edición ({ $failure }): { $text }
view-edit-text-unsure = Puede que no se haya guardado tu edición ({ $failure }): { $text }
view-edit-failed = No se guardó tu edición: { $failure }
view-edit-unsure = Puede que no se haya guardado tu edición: { $failure }
view-delete-failed = No se eliminó el mensaje: { $failure }
view-delete-unsure = Puede que no se haya eliminado el mensaje: { $failure }
view-reaction-failed = No se guardó tu reacción: { $failure }
view-reaction-unsure = Puede que no se haya guardado tu reacción: { $failure }
view-room-created-unopened = Creaste la sala { $name }.
view-room-joined = Te uniste a { $name }. Está en tu lista de conversaciones.
view-invitation-accepted = Invitación aceptada.
view-room-members =
    Miembros de { $name }:
    { $list }
view-rooms =
    Salas (/join NAME para unirte a una):
    { $list }
view-no-topic = { $name } no tiene tema
view-no-such-room-spaces = No existe la sala { $name }. Los nombres no pueden llevar espacios: para crearla, prueba con /join { $name }-{ $key }
view-send-disconnected = No se envió porque estás sin conexión. Se ha guardado como borrador.
view-still-logging-in = No se envió porque aún estás iniciando sesión. Inténtalo de nuevo en un momento.
view-message-too-long = Ese mensaje es demasiado largo (el límite es 1 MB). Se guardó como borrador.
view-no-conversation = Aún no hay ninguna conversación abierta
view-file-hash-invalid = El archivo no se envió porque su hash no es válido.
view-caption-is-command = El archivo no se envió porque su comentario empieza con una barra. Empieza con dos para enviarlo como texto.
view-because-logging-in = aún estás iniciando sesión
view-because-closed = su conversación se cerró
view-because-no-mention = un mensaje urgente debe mencionar a alguien con @
view-because-many-uploads = hay demasiadas subidas sin terminar
view-file-not-sent = No se envió porque { $problem }: { $text }
view-reply-target-gone = El mensaje al que respondiste ya no existe. No enviado: { $text }
view-confirm-with-enter = { $warning } Presiona Intro otra vez para confirmar o borra el texto para cancelar.
view-read-only-draft = { $reason }. Tu mensaje no se envió y se guardó como borrador.
view-edit-looks-like-password = No se guardó porque parece una contraseña. Cancela la edición para usar un comando.
view-unsent-too-long = Un mensaje debe tener un texto de hasta { $kilobytes } KB.
view-unsent-being-sent = Ese mensaje se está enviando. Guarda tu edición cuando haya llegado.
view-unsent-gone = Ese mensaje ya no está aquí. Copia tu texto y cancela la edición.

view-help-me = enviar una acción o un aviso
view-help-msg = enviar un mensaje directo
view-help-group = escribir a varias personas
view-help-text = enviar texto que empieza con barra
view-help-join = unirse a una sala o crearla
view-help-leave = salir de una sala
view-help-rooms = ver las salas o crear una
view-help-who = ver miembros; buscar a alguien
view-help-topic = ver o cambiar el tema; ver fijados
view-help-edit = editar tu último mensaje
view-help-delete-message = eliminar el último mensaje con TEXT
view-help-reply = responder al último mensaje
view-help-react = reaccionar al último con TEXT
view-help-vote = votar en la última encuesta abierta
view-help-thread = abrir o cerrar un hilo
view-help-permalink = ver el enlace a un mensaje
view-help-search = buscar mensajes
view-help-goto = ir a un enlace, al resultado N o al final
view-help-upload = enviar una foto o un archivo
view-help-save = guardar archivo; cancelar transferencia
view-help-notify = elegir qué se te notifica
view-help-activity = ver menciones, hilos o guardados
view-help-later = guardar un mensaje para después
view-help-markread = marcar como leído o no leído
view-help-follow = en un hilo: seguir; enviar a la sala
view-help-urgent = enviar como urgente; confirmar
view-help-dnd = pausar tus notificaciones
view-help-quiet-hours = pausarlas todos los días
view-help-alerts = ver o cambiar qué se te notifica
view-help-pin = fijar el último mensaje con TEXT
view-help-kick = expulsar a alguien de la sala
view-help-ban = vetar a alguien en la sala
view-help-quiet = limitar a alguien a solo lectura
view-help-invite = añadir a alguien a la sala
view-help-room = public, private, key KEY, limit N…
view-help-op = nombrar o quitar a un moderador
view-help-transfer = transferir la sala a un miembro
view-help-rename = renombrar la sala
view-help-delete = eliminar una sala a tu cargo
view-help-nick = cambiar tu apodo
view-help-register = registrarte o iniciar sesión
view-help-password = cambiar contraseña; gestionar dispositivos
view-help-away = poner o quitar el estado ausente
view-help-mute = silenciar una sala
view-help-ignore = bloquear los mensajes de alguien
view-help-highlight = recibir notificaciones de una palabra
view-help-link = crear un enlace de invitación
view-help-invitations = ver o revocar invitaciones
view-help-chatname = ver o cambiar el nombre del chat
view-help-approve = iniciar sesión en tu nuevo dispositivo
view-help-verify = completar un inicio de sesión con el segundo factor
view-help-accept = aceptar un enlace de invitación
view-help-own = asumir la propiedad del chat
view-help-people = ver todas las personas o salas
view-help-suspend = suspender o reactivar una cuenta
view-help-reset-password = crear un enlace de restablecimiento
view-help-appoint = nombrar moderador donde no hay
view-help-appoint-as-inviter = asignar rol: inviter, owner, member
view-help-delete-account = eliminar tu cuenta o la de alguien
view-help-free = liberar el nombre de una cuenta perdida
view-help-win = ir a la conversación N, como Alt-N
view-help-clear = limpiar la pantalla, no el historial
view-help-say = enviar TEXT tal cual
view-help-shrug = añadir ¯\_(ツ)_/¯ a un mensaje
view-help-status = ver estado de servidores; salir de chatty
view-help-help = ver los comandos o explicar uno
view-help-help-messages = subir, editar, responder y buscar
view-help-help-ops = comandos para moderadores
view-help-help-owner = invitaciones y comandos del propietario
view-help-help-also = comandos de irssi, WeeChat y Slack

view-no-such-button = Ningún mensaje de aquí tiene ese botón. Escribe /click y su texto.
view-app-command-usage = Indica la app y uno de sus comandos: /app NOMBRE COMANDO.
view-button-changed = Ese mensaje ha cambiado. Vuelve a leerlo antes de hacer clic.
view-button-confirm = { $question } Repítelo para confirmar.
view-app-offline = No tienes conexión, así que no se envió nada.
view-app-timeout = { $name } no respondió a tiempo. Puede que ya lo haya hecho o que aún lo haga. Compruébalo antes de volver a intentarlo.

## Reminders, scheduled messages and polls

view-reminder = Recordatorio: { $text }
view-scheduled-not-sent = Tu mensaje programado no se envió.
view-schedule-ordinary = Solo se puede enviar más tarde un mensaje normal.
view-scheduled-gone = Ese mensaje ya se envió, se cambió o se canceló.
view-scheduled-no-conversation = Abre primero esa conversación o copia el texto.
view-not-scheduled = No se programó: { $failure }. Se guardó como borrador.
view-no-open-poll = Aquí no hay ninguna encuesta abierta.
view-forward-blocked = Reenvió un mensaje de alguien a quien bloqueaste
view-forward-unavailable = Reenvió un mensaje que es privado o ya no existe
view-scheduled-twice = La nueva versión está programada, pero la original no se pudo cancelar y quizá se envió. Revisa tus mensajes programados.
view-vote-failed = No se pudo guardar tu voto: { $failure }
view-reminder-failed = No se pudo cambiar tu recordatorio: { $failure }
view-remind-hint = Para crear un recordatorio, abre el menú de un mensaje. También puedes programar un mensaje para ti.
view-status-cleared = Se borró tu estado.
view-status-set = Se guardó tu estado. /status clear lo borra.
view-search-unknown-filter = No existe el filtro { $filter }:. Usa in:, from:, before: o after:, o pon el texto entre comillas.
view-control-needs-web = (un campo que necesita la aplicación web)
view-app-unreadable = { $name } ha respondido, pero su respuesta no se puede mostrar.
view-form-unreadable = { $name } ha recibido el formulario, pero su respuesta no se puede mostrar.
view-home-missing = { $name } no ha enviado su página. Inténtalo más tarde.
view-form-needs-web = { $name } ha abierto un formulario, que necesita la aplicación web.
view-form-changed = Este formulario acaba de cambiar. Revísalo e inténtalo de nuevo.
view-button-ambiguous = Varios botones dicen eso. Escribe /click y uno de estos: { $labels }
