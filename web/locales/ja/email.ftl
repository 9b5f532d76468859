email-refused-addresses = メールサーバーが { $addresses } へのメールを拒否しました。つづりを確認してください。
