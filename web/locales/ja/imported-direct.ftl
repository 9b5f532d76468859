# Imported direct messages.

imported-not-joined = { $name } さんはまだ参加していません。参加するとメッセージを送信できます。
imported-never-unread = インポートされたメッセージは未読にできません。代わりに保存してください。
imported-older-conversations = 以前の会話を探す
