approval-timed-out = este dispositivo no se aprobó en diez minutos; inténtalo con un código nuevo
login-other-account = ese inicio de sesión pertenece a otra cuenta
view-verify-without-login = Ningún inicio de sesión espera un código. Empieza con /login NAME PASS.
view-verify-prompt = Escribe el código de tu aplicación de autenticación o un código de recuperación.
view-approve-question = Esto da a «{ $name }» acceso completo a tu cuenta. Nunca apruebes un código que te haya enviado alguien. Si es tu dispositivo, escribe /approve yes.
view-approve-done = Se aprobó { $name }.
