email-refused-addresses = The mail server refused your emails to { $addresses }. Check the spelling.
