## Messages outside the timeline. Emails use these too, so they can have only arguments, and no other syntax.

push-file = [file: { $name }, { $size }] { $caption }
push-call = Started a call
push-author-bot = { $name } (bot)
push-author-app = { $name } (app)
push-author-imported = { $name } (imported)
push-author-external = { $name } (external)
push-poll = Poll: { $poll }
push-forward = Forwarded a message
push-forward-comment = Forwarded a message: { $comment }
push-group = a group conversation
push-alert-firing = Firing: { $title }
push-alert-resolved = Resolved: { $title }
push-alerts = { $count } alerts are firing. The newest: { $title }
push-alerts-hidden = Open alerts: { $count }
