## Second factors

code-required = esta cuenta también necesita un código de su app de autenticación
code-wrong = código incorrecto; revisa el código y la hora de tu dispositivo
code-used = ese código ya se usó; usa el siguiente
code-unreadable = tu app de autenticación dejó de funcionar al cambiarse las claves del chat; usa un código de recuperación y configúrala de nuevo, o pide al propietario un enlace de restablecimiento
codes-throttled = demasiados códigos incorrectos; usa un código de recuperación o inténtalo mañana. Si no fuiste tú, cambia tu contraseña
setup-code-wrong = ese código no corresponde a la clave nueva; revisa la app y la hora de tu dispositivo
second-factor-required = este chat exige la autenticación de dos factores; inicia sesión para configurarla
second-factor-must-stay = este chat exige la autenticación de dos factores; puedes configurarla de nuevo, pero no desactivarla
second-factor-changed = se cambió la autenticación de dos factores de esta cuenta; vuelve a iniciar sesión
own-second-factor-first = configura primero la autenticación de dos factores en tu propia cuenta
credentials-not-here = este servidor aún no recibió tu último cambio de contraseña; inténtalo más tarde
chat-setting-require-second-factor = Exigir la autenticación de dos factores
chat-setting-require-second-factor-description = Si quienes tienen contraseña necesitan también un código de una app de autenticación.

## Single sign-on

login-expired = tu inicio de sesión único caducó; vuelve a iniciar sesión y se reactivarán también tus otros dispositivos
provider-proof-ended = ese inicio de sesión ya no es válido; empieza de nuevo
provider-no-account = aún no tienes cuenta aquí; crea o vincula una
provider-not-linked = esa cuenta no usa el inicio de sesión único
provider-identity-linked = ya vinculaste la cuenta { $nick }; el propietario puede desvincularla
provider-account-linked = esa cuenta está vinculada a otra persona; el propietario puede desvincularla
provider-link-changed = se cambió el inicio de sesión único de esta cuenta; vuelve a iniciar sesión
provider-has-no-password = esta cuenta usa el inicio de sesión único en lugar de una contraseña
password-replaced-by-provider = el inicio de sesión único sustituyó esta contraseña; pide al propietario un enlace de restablecimiento
link-needs-password = inicia sesión con la contraseña de esa cuenta para vincularla
unlink-needs-password = crea primero una contraseña o perderás el acceso
reset-user-linked = { $nick } usa el inicio de sesión único. Para darle una contraseña, desvincula primero su cuenta.

## Devices and app passwords

device-revoked = se cerró la sesión en este dispositivo; vuelve a iniciar sesión
devices-need-login = crea primero una contraseña para usar tu cuenta en otros dispositivos
login-not-recorded = el chat no tiene constancia de este inicio de sesión, porque se restauró desde una copia de seguridad o un servidor perdió sus datos; vuelve a iniciar sesión
login-not-here = este servidor aún no ha recibido tu inicio de sesión; inténtalo más tarde o vuelve a iniciar sesión
approval-pending = este dispositivo aún no se ha aprobado
approval-unknown = ningún dispositivo espera con ese código; revísalo y mantén conectado el dispositivo nuevo
limit-approvers = cierra primero la sesión en los dispositivos que ya no usas
app-password-exists = ya tienes una contraseña de aplicación con ese nombre; revócala o elige otro nombre
app-login-restricted = eso no es posible con una contraseña de aplicación ni con un certificado; usa un dispositivo con una sesión normal

## Reasons

why-code-required = se necesita un código de tu app de autenticación
why-wrong-code = no se aceptó ese código
why-second-factor-required = configura primero la autenticación de dos factores
why-login-expired = tu sesión caducó; vuelve a iniciar sesión
why-no-account-yet = primero crea o vincula una cuenta
why-approval-pending = el dispositivo aún no se ha aprobado
