email-refused-addresses = El servidor de correo rechazó tus correos a { $addresses }. Revisa cómo están escritas.
