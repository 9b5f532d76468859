rooms-add-count = 1～{ $max }人を選択してください。
rooms-add-full = ルームが満員です。モデレーターに{ $nick }さんの追加を依頼してください。
rooms-add-key = ルームにキーが設定されています。モデレーターに{ $nick }さんの追加を依頼してください。
rooms-add-must-join = { $nick }さんは自分で参加する必要があります。招待を送ってください。
rooms-add-refused = { $nick }さんはこのルームに追加できません。
rooms-add-syncing = 最近の変更を同期中です。少し待ってからお試しください。
rooms-added = { $nick }さんをルームに追加しました。
rooms-added-you = { $nick }さんがあなたを { $room } に追加しました。

rooms-archive-done = ルームをアーカイブしました。閲覧はできますが、誰も投稿できません。
rooms-unarchive-done = ルームのアーカイブを解除しました。
rooms-archived = このルームはアーカイブされています。モデレーターが解除できます。

rooms-default-limit = 初期ルームは{ $max }件までです。先に1件外してください。
rooms-default-not-public = 初期ルームにできるのは、一覧に表示され、キーがなく、アーカイブされていない公開ルームだけです。
rooms-favourite-failed = お気に入りを変更できませんでした：{ $failure }
rooms-favourites-limit = お気に入りは{ $max }件までです。先に1件外してください。
rooms-panel-offline = オフラインのため、一部が表示されていない可能性があります。
