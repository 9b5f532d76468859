email-refused-addresses = Le serveur de messagerie a refusé vos e-mails à { $addresses }. Vérifiez l’orthographe.
