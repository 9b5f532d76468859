later-send = 後で送信
later-write-first = 先にメッセージを入力してから、ここで日時を選んでください。
later-in-20-minutes = 20分後
later-in-1-hour = 1時間後
later-tomorrow = 明日
later-monday = 月曜日
later-pick = 日時を指定…
later-time = 日時
later-past = その日時は過ぎています。後の日時を選んでください。
later-today-at = 今日 { $time }
later-tomorrow-at = 明日 { $time }

reminder-set = リマインドする
reminder-at = リマインダー：{ $when }
reminder-remove = リマインダーを削除
reminder-done = 完了：{ $text }

saved-reminders = リマインダー
saved-scheduled = 送信予約
saved-drafts = 下書き
saved-no-reminders = リマインダーはありません。メッセージのメニューで「リマインドする」を選ぶと設定できます。
saved-no-scheduled = 送信予約はありません。メッセージを入力し、「送信」の横の矢印から予約できます。
saved-no-drafts = このデバイスに下書きはありません。
saved-lost-conversation = 参加していない会話

scheduled-note = { $count }件の送信予約（次回：{ $when }）
scheduled-note-failed = { $count }件の予約メッセージが送信されませんでした
scheduled-view = 表示
scheduled-failed = 未送信：{ $reason }
scheduled-edit = 予約メッセージを編集
scheduled-text = メッセージ
scheduled-send-now = 今すぐ送信
scheduled-cancel = 送信予約を取り消す
scheduled-delete = 未送信のメッセージを削除
scheduled-cancel-effect = 本文は削除されます。取り消しが確認されるまでは、送信される可能性があります。
scheduled-pending = 確認を待っています。それまでは、取り消したメッセージが送信される可能性があります。
scheduled-unconfirmed = 取り消しを確認していないサーバーがあるため、メッセージが送信される可能性があります。その場合は、サーバーの復帰後に削除されます。

poll-title = 投票
poll-question = 質問
poll-option = 選択肢{ $number }
poll-multiple = 複数選択を許可
poll-hint = 投票は匿名ではありません。投票を見られる人には、誰が何を選んだかが表示されます。送信後は編集できません。
poll-incomplete = 質問と、重複しない2つ以上の選択肢が必要です。
poll-send = 投票を送信
poll-votes = { $count }票
poll-choose-one = 1つ選択
poll-choose-any = 複数選択可
poll-is-closed = 終了
poll-not-anonymous = 記名式
poll-voters = 投票者
poll-more-voters = 他{ $count }人
poll-close = 投票を終了
poll-close-effect = 終了後は、投票も投票の変更もできません。

preview-remove = プレビューを削除

forward-action = 転送
forward-title = メッセージを転送
forward-to = 転送先
forward-choose = 会話を選択
forward-comment = コメント（任意）
forward-private = このメッセージは非公開です。元の会話（{ $name }）に参加していない人には、コメントと開けないリンクだけが表示されます。
forward-from = { $room }から転送
forward-original = 転送されたメッセージ

groups-title = ユーザーグループ
groups-hint = @on-callのようにグループをメンションすると、メンバーに通知されます。グループでルームへのアクセス権は付与されません。
groups-create = グループを作成
groups-name = 名前（例：on-call）
groups-taken = この名前のグループはすでにあります。
groups-members = メンバー
groups-no-members = メンバーなし
groups-editors = 管理者以外でメンバーを変更できる人
groups-edit-named = @{ $name }を編集
groups-remove = グループを削除
groups-remove-effect = メンションしても誰にも通知されなくなります。過去のメッセージは変わりません。
