## The administration area

admin-title = Administración
admin-no-access = Solo el propietario y los administradores pueden abrir esta página.
admin-offline = No tienes conexión. Esta página se actualizará cuando vuelva.
admin-load-failed = No se pudo cargar esta página. Comprueba tu conexión y recárgala.
admin-invitations = Invitaciones
admin-settings = Ajustes
admin-servers = Servidores
admin-audit = Auditoría
admin-retry = Reintentar
admin-refresh = Actualizar
admin-show-more = Mostrar más

## People

admin-manage-account = Gestionar cuenta
admin-filter-everyone = Todos
admin-filter-admins = Administradores
admin-filter-suspended = Cuentas suspendidas
admin-note-admin = administrador
admin-note-linked = inicio de sesión único
admin-note-second-factor = dos factores
admin-note-login-expired = sesión caducada
admin-provider-admin = Es administrador por un grupo del proveedor de inicio de sesión único. Solo se puede cambiar allí.
admin-owner-manages = Solo el propietario puede gestionar esta cuenta.
admin-show-audit = Ver en la auditoría
admin-appoint = Nombrar administrador
admin-appoint-question = ¿Nombrar administrador a { $nick }?
admin-appoint-effect = Podrá invitar y suspender a personas, moderar salas públicas, cambiar la mayoría de los ajustes y leer la auditoría. No obtiene acceso a las salas privadas.
admin-dismiss = Quitar como administrador
admin-suspend-reason = Motivo, que verá esta persona (opcional)
admin-unlink = Desvincular del inicio de sesión único
admin-unlink-question = ¿Desvincular a { $nick } del inicio de sesión único?
admin-unlink-effect = Ya no podrá entrar en esta cuenta mediante el proveedor. Después, envíale un enlace de restablecimiento para que elija una contraseña.

## Invitations and rooms

admin-invitations-hint = Cualquiera con un enlace de invitación puede unirse, hasta que se agote, se revoque o caduque tras una semana.
admin-note-default = sala inicial
admin-note-archived = archivada
admin-note-no-moderator = sin moderador
admin-open-room = Abrir sala

## Settings

admin-group-general = General
admin-group-access = Acceso y seguridad
admin-group-messages = Mensajes
admin-group-files = Archivos
admin-erase-audit-question = ¿Borrar las entradas antiguas?
admin-erase-audit = Borrar las entradas antiguas
admin-require-question = ¿Exigir la autenticación de dos factores?
admin-require = Exigirla
admin-require-effect = Quienes entren solo con contraseña, también tú, deberán configurarla para continuar. No se aplica al inicio de sesión único ni a las cuentas sin contraseña.

## Servers

admin-servers-up = Servidores accesibles: { $up } de { $count }
admin-no-problems = No se ha notificado ningún problema.
admin-servers-down = El chat sigue funcionando. Cada servidor se pone al día cuando vuelve.
admin-health-private = Solo lo ven el propietario y los administradores.

## The audit log

admin-category-all = Todas las acciones
admin-category-roles = Roles
admin-category-moderation = Moderación
admin-category-accounts = Cuentas
admin-category-integrations = Integraciones
admin-category-data = Datos
admin-audit-person = Filtrar por persona
admin-audit-only = De o sobre { $nick }
admin-audit-until = hasta: { $day }, { $time }
admin-audit-partial = Pueden faltar entradas recientes hasta que todos los servidores estén accesibles.
admin-audit-unsupported = La auditoría empezará cuando se actualicen los servidores.
admin-load-older = Cargar entradas anteriores
