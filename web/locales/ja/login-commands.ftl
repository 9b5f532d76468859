approval-timed-out = このデバイスは10分以内に承認されませんでした。新しいコードでもう一度お試しください
login-other-account = そのログインは別のアカウントのものです
view-verify-without-login = コードを待っているログインはありません。/login NAME PASS から始めてください。
view-verify-prompt = 認証アプリのコードまたはリカバリーコードを入力してください。
view-approve-question = 「{ $name }」にアカウントへの完全なアクセスを許可します。他の人から送られたコードは絶対に承認しないでください。ご自分のデバイスであれば、/approve yes と入力してください。
view-approve-done = { $name } を承認しました。
