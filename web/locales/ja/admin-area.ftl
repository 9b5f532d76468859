## The administration area

admin-title = 管理
admin-no-access = このページを開けるのはオーナーと管理者だけです。
admin-offline = 接続されていません。再接続するとこのページは更新されます。
admin-load-failed = ページを読み込めませんでした。接続を確認して再読み込みしてください。
admin-invitations = 招待
admin-settings = 設定
admin-servers = サーバー
admin-audit = 監査ログ
admin-retry = 再試行
admin-refresh = 更新
admin-show-more = さらに表示

## People

admin-manage-account = アカウントを管理
admin-filter-everyone = 全員
admin-filter-admins = 管理者
admin-filter-suspended = 利用停止中
admin-note-admin = 管理者
admin-note-linked = シングルサインオン
admin-note-second-factor = 2要素認証
admin-note-login-expired = ログイン期限切れ
admin-provider-admin = シングルサインオンのプロバイダーのグループにより管理者になっています。変更はプロバイダー側で行ってください。
admin-owner-manages = このアカウントを管理できるのはオーナーだけです。
admin-show-audit = 監査ログで表示
admin-appoint = 管理者に任命
admin-appoint-question = { $nick }さんを管理者にしますか？
admin-appoint-effect = ユーザーの招待と利用停止、公開ルームのモデレート、ほとんどの設定の変更、監査ログの閲覧ができるようになります。非公開ルームへのアクセス権は付与されません。
admin-dismiss = 管理者から外す
admin-suspend-reason = 理由（任意、本人に表示されます）
admin-unlink = シングルサインオンの連携を解除
admin-unlink-question = { $nick }さんのシングルサインオンの連携を解除しますか？
admin-unlink-effect = プロバイダー経由でこのアカウントにログインできなくなります。解除後、パスワードを設定できるようにリセットリンクを送ってください。

## Invitations and rooms

admin-invitations-hint = 招待リンクがあれば誰でも参加できます。上限に達するか、取り消されるか、1週間が過ぎると無効になります。
admin-note-default = 初期ルーム
admin-note-archived = アーカイブ済み
admin-note-no-moderator = モデレーター不在
admin-open-room = ルームを開く

## Settings

admin-group-general = 全般
admin-group-access = アクセスとセキュリティ
admin-group-messages = メッセージ
admin-group-files = ファイル
admin-erase-audit-question = 古い記録を消去しますか？
admin-erase-audit = 古い記録を消去
admin-require-question = 2要素認証を必須にしますか？
admin-require = 必須にする
admin-require-effect = あなたを含め、パスワードだけでログインしている全員が、設定するまで利用できなくなります。シングルサインオンとパスワード未設定のアカウントは対象外です。

## Servers

admin-servers-up = サーバー{ $count }台中{ $up }台に接続できます
admin-no-problems = 問題は報告されていません。
admin-servers-down = チャットは引き続き利用できます。サーバーは復帰後に同期されます。
admin-health-private = これはオーナーと管理者にだけ表示されます。

## The audit log

admin-category-all = すべての操作
admin-category-roles = 役割
admin-category-moderation = モデレーション
admin-category-accounts = アカウント
admin-category-integrations = 連携
admin-category-data = データ
admin-audit-person = ユーザーで絞り込む
admin-audit-only = { $nick }さんに関する操作
admin-audit-until = { $day } { $time }まで
admin-audit-partial = すべてのサーバーに接続できるまで、最近の記録が表示されない場合があります。
admin-audit-unsupported = 監査ログはサーバーのアップグレード後に記録が始まります。
admin-load-older = 以前の記録を読み込む
