## Second factors

code-required = このアカウントには認証アプリのコードも必要です
code-wrong = コードが正しくありません。コードとデバイスの時刻を確認してください
code-used = そのコードは使用済みです。次のコードを使ってください
code-unreadable = チャットの鍵が交換されたため、認証アプリが使えなくなりました。リカバリーコードを使って再設定するか、オーナーに再設定リンクを依頼してください
codes-throttled = コードの誤りが多すぎます。リカバリーコードを使うか、明日もう一度お試しください。心当たりがない場合はパスワードを変更してください
setup-code-wrong = コードが新しいキーと一致しません。アプリとデバイスの時刻を確認してください
second-factor-required = このチャットでは2要素認証が必須です。ログインして設定してください
second-factor-must-stay = このチャットでは2要素認証が必須です。再設定はできますが、オフにはできません
second-factor-changed = 2要素認証の設定が変更されました。もう一度ログインしてください
own-second-factor-first = 先にご自身のアカウントで2要素認証を設定してください
credentials-not-here = このサーバーには最新のパスワード変更がまだ届いていません。しばらくしてからお試しください
chat-setting-require-second-factor = 2要素認証を必須にする
chat-setting-require-second-factor-description = パスワードを持つ全員に、認証アプリのコードも求めるかどうか。

## Single sign-on

login-expired = シングルサインオンの有効期限が切れました。もう一度ログインすると、他のデバイスも再び使えるようになります
provider-proof-ended = そのログインは無効になりました。最初からやり直してください
provider-no-account = まだアカウントがありません。作成するか、既存のアカウントを連携してください
provider-not-linked = そのアカウントはシングルサインオンを使用していません
provider-identity-linked = すでにアカウント{ $nick }を連携しています。連携はオーナーが解除できます
provider-account-linked = そのアカウントは別の人と連携されています。連携はオーナーが解除できます
provider-link-changed = シングルサインオンの設定が変更されました。もう一度ログインしてください
provider-has-no-password = このアカウントはパスワードの代わりにシングルサインオンを使用します
password-replaced-by-provider = このパスワードはシングルサインオンに置き換えられました。オーナーに再設定リンクを依頼してください
link-needs-password = 連携するには、そのアカウントのパスワードでログインしてください
unlink-needs-password = ログインできなくなるため、先にパスワードを設定してください
reset-user-linked = { $nick }さんはシングルサインオンを使用しています。パスワードを設定するには、先に連携を解除してください。

## Devices and app passwords

device-revoked = このデバイスはログアウトされました。もう一度ログインしてください
devices-need-login = 他のデバイスでアカウントを使うには、先にパスワードを設定してください
login-not-recorded = バックアップからの復元またはサーバーのデータ消失により、このログインの記録がありません。もう一度ログインしてください
login-not-here = このサーバーにはまだログイン情報が届いていません。しばらくしてから試すか、もう一度ログインしてください
approval-pending = このデバイスはまだ承認されていません
approval-unknown = そのコードで待機中のデバイスはありません。コードを確認し、新しいデバイスは接続したままにしてください
limit-approvers = 先に、使っていないデバイスをログアウトしてください
app-password-exists = 同じ名前のアプリパスワードがすでにあります。無効化するか、別の名前にしてください
app-login-restricted = アプリパスワードや証明書ではこの操作はできません。通常の方法でログインしたデバイスを使ってください

## Reasons

why-code-required = 認証アプリのコードが必要です
why-wrong-code = そのコードは使用できません
why-second-factor-required = 先に2要素認証を設定してください
why-login-expired = ログインの有効期限が切れました。もう一度ログインしてください
why-no-account-yet = 先にアカウントを作成または連携してください
why-approval-pending = デバイスはまだ承認されていません
