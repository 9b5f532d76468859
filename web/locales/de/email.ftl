email-refused-addresses = Der Mailserver hat deine E-Mails an { $addresses } abgelehnt. Prüfe die Schreibweise.
