shell-conversations = 会話
shell-tabs = メインページ
shell-home = ホーム
shell-activity = アクティビティ
shell-saved = 保存済み
shell-people = ユーザー
shell-jump = 移動…
shell-favourites = お気に入り
shell-rooms = ルーム
shell-direct-messages = ダイレクトメッセージ
shell-browse = ルームの検索・作成
shell-new-message = 新規メッセージ
shell-invite = ユーザーを招待
shell-own-profile = プロフィールと設定
shell-draft = 下書き
shell-private = 非公開
shell-new-room = 新規
shell-mentions =
    { $count ->
       *[other] メンション{ $shown }件
    }
shell-unread = 未読{ $shown }件
shell-read-all = すべて既読にする
shell-read-all-question = すべて既読にしますか？
shell-read-all-confirm = すべて既読にする
shell-read-all-effect = すべてのデバイスで、会話、スレッド、アクティビティがすべて既読になります。

shell-loading = 読み込み中…
shell-muted = ミュート中
shell-search = 検索
shell-pins-and-files = ピン留めとファイル
shell-members-online = メンバー、{ $count }人がオンライン
shell-members-of = { $name } のメンバー
shell-about = { $name } の詳細
shell-back-mentions =
    { $count ->
       *[other] 会話、メンション{ $shown }件
    }
shell-back-unread = 会話、未読あり
shell-back-new-room = 会話、新しいルームあり

shell-connection = 接続の詳細
shell-connected = 接続されています。ロゴの点は、それぞれこのチャットのサーバーを表します。
shell-not-connected = どのサーバーにも接続されていません。
shell-server-current = 接続済み
shell-server-up = 稼働中
shell-server-down = 応答なし
shell-disconnected = 切断しました。
shell-disconnected-because = 切断されました：{ $reason }
shell-reconnect = 再接続
shell-offline = オフラインです。変更は後で送信されます。
shell-reconnecting = 再接続中… { $duration }前からサーバーの応答がありません。
shell-site-away = { $time }から{ $site }に接続できません。メッセージは復旧後に送受信されます。
shell-health = サーバーの確認が必要です。
shell-health-count = { $count }件の問題を表示
shell-notify-offer = メンションとダイレクトメッセージの通知を受け取りますか？
shell-notify-enable = 通知を有効化
shell-notify-home-screen = 通知を受け取るには、chattyをホーム画面に追加してください。
shell-notify-how = 手順を表示
shell-no-thanks = 不要

shell-active-rooms = 利用中
shell-archived-rooms = アーカイブ済み
shell-start-group = または非公開グループを作成…
shell-open = 開く
shell-open-room = { $name } を開く
shell-join = 参加
shell-join-keyed = 入る
shell-keyed-room = ルーム
shell-join-with-key = キーのあるルームに入る
shell-join-room = { $name } に参加
shell-create-heading = ルームの作成
shell-create-room = ルームを作成
shell-room-name = ルーム名
shell-room-name-corrected = 名前は{ $name }になります。
shell-visibility = 公開範囲
shell-visibility-private = 非公開
shell-visibility-public = 公開
shell-private-effect = 招待した人だけが検索・閲覧できます。
shell-public-effect = このチャットの誰でも参加できます。
shell-search-rooms = ルームを検索
shell-more-rooms = 残りの{ $count }件は検索すると表示されます。
shell-rooms-failed = ルームを読み込めませんでした：{ $reason }
shell-no-rooms = ルームが見つかりません。
shell-loading-rooms = ルームを読み込み中…
shell-member-count = メンバー{ $count }人

shell-room-is-private = このルームは非公開です。メンバーだけが閲覧できます。
shell-added-by = { $name }さんがあなたを追加しました。
shell-topic = トピック
shell-save-topic = トピックを保存
shell-view-profile = プロフィールを表示
shell-add-people = ユーザーを追加
shell-invite-to-room = このルームに招待
shell-add-favourite = お気に入りに追加
shell-remove-favourite = お気に入りから削除
shell-mark-read = 既読にする
shell-restrictions = キー・定員・参加禁止
shell-defaults = 新規ユーザーの初期ルーム
shell-copy-link = ルームのリンクをコピー
shell-link-copied = リンクをコピーしました
shell-notify-all = すべてのメッセージを通知
shell-mute = ミュート
shell-new-message-from = { $name }からの新着メッセージ
shell-unmute = ミュートを解除
shell-close-conversation = 会話を閉じる
shell-leave = ルームから退出
shell-leave-question = { $name } から退出しますか？
shell-leave-last = あなたが最後のメンバーです。退出すると、誰も閲覧できず、あなたを再追加することもできなくなります。
shell-leave-private = このルームは非公開です。再参加やメッセージの閲覧には、新しい招待が必要になります。
shell-room-settings = ルームの設定
shell-private-room = 非公開ルーム
shell-make-public = 公開に変更
shell-make-public-question = { $name } を公開しますか？
shell-make-public-effect = 過去のすべてのメッセージを含め、このチャットの全員が閲覧できるようになります。
shell-hide-room = ルーム一覧で非表示
shell-moderated = モデレーターのみ投稿可能
shell-restrict-mentions = モデレーターのみ @channel と @here を使用可能
shell-webhooks = Webhook
shell-rename-room = ルーム名を変更
shell-archive = ルームをアーカイブ
shell-archive-question = { $name } をアーカイブしますか？
shell-archive-effect = 全員のサイドバーから消え、誰も投稿できなくなります。メッセージは残り、アーカイブは後から解除できます。
shell-delete = ルームを削除
shell-delete-question = { $name } を削除しますか？
shell-delete-effect = ルームとすべてのメッセージが全員の画面から削除されます。この操作は元に戻せません。
shell-archived-notice = このルームはアーカイブされています。閲覧はできますが、誰も投稿できません。
shell-unarchive = アーカイブを解除
shell-favourite = お気に入り
shell-defaults-effect = 新規ユーザーはこれらのルームに自動で参加します。選択できるのは公開ルームだけです。
shell-defaults-first = 新規ユーザーには最初に { $room } が表示されます。

shell-add-people-to = { $room } にユーザーを追加
shell-add-to-room = { $name }さんをルームに追加
shell-add-who = 追加するユーザー
shell-add-room = ルーム
shell-add-choose-room = ルームを選択
shell-add-public = 追加したユーザーのサイドバーに、このルームが表示されます。
shell-add-private = このルームは非公開です。追加したユーザーは過去のメッセージも閲覧できます。
shell-add-no-rooms = ユーザーを追加できるルームに参加していません。
shell-add = 追加
shell-adding = 追加中…
shell-offer =
    { $count ->
       *[other] { $names } はこのルームに参加していません。
    }
shell-offer-accept = このルームに追加
shell-offer-dismiss = 追加しない

shell-intro-direct = { $name }さんとの会話はここから始まります。
shell-intro-start = { $name } はここから始まります。
shell-intro-welcome = { $name } へようこそ
shell-intro-empty = メッセージはまだありません。あいさつをするか、次のいずれかから始めましょう。
shell-intro-name = チャット名を設定
shell-intro-invite = チームを招待
shell-intro-add = このルームにユーザーを追加
shell-intro-defaults = 初期ルームを選択
shell-intro-browse = 他のルームを検索
shell-intro-profile = プロフィールを入力

shell-pins = ピン留め
shell-files = ファイル
shell-no-pins = ピン留めはまだありません。ピン留めしたメッセージはここに表示され、ルームの全員が確認できます。
shell-no-files = 共有されたファイルはまだありません。
shell-older-files = 以前のファイルを表示
shell-show-message = 会話内で表示
shell-unpin = ピン留めを解除
shell-retry = 再試行
