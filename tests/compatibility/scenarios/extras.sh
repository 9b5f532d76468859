# shellcheck shell=bash disable=SC2034,SC2154  # the parts of tests/compatibility/record.sh share their variables
# The scenario `extras`: everything that a release can store and the other scenarios leave out.

lobby=/rooms/lobby/messages

# A private message needs a checkpoint if a server lacks access changes from over 16 logs. Each run has its own log.
store_checkpoint() {
  local id
  stop 3
  for _ in {1..18}; do
    stop 1
    start 1
    eventually curl -sf http://127.0.0.1:7900/ready # or the client would use s2
    id=$(as bob token create brief | jq -r .id)
    as bob token revoke "$id"
  done
  as ann dm bob 'after many restarts'
  start 3
  wait_converged
}

store_messages() {
  local root poll
  root=$(mid_of ann lobby 'tea at five?')
  as ann edit lobby "$root" 'tea at five, @bob?'
  api PUT "$lobby/$root/reactions/%F0%9F%8D%B5"
  api DELETE "$lobby/$root/reactions/%F0%9F%8D%B5"
  api POST "$lobby/$root/forward" '{"to":"@bob","comment":"see this"}'
  as bob delete-message lobby "$(as bob send lobby 'not me' --reply-to "$root" | jq -r .mid)"
  api PUT "$lobby/$(as bob send lobby 'count me in' --reply-to "$root" | jq -r .mid)/read"
  as bob send lobby '/me boils water'
  as bob send lobby '/notice the kettle is on'
  as bob upload lobby "$photo" 'the captain'
  # The name and the first bytes make a file a voice message.
  printf 'OggS\0\2%22sOpusHead' '' | as ann upload lobby - --name voice-message-2s.ogg

  poll=$(api POST /rooms/lobby/polls '{"question":"With?","options":["Milk","Lemon","Sugar"],"multiple":true}' | jq -r .mid)
  for options in '[2]' '[]' '[1,3]'; do api PUT "$lobby/$poll/votes" "{\"options\":$options}"; done
  api PUT "$lobby/$poll/closed"
}

store_plans() {
  local message
  api DELETE "/scheduled/$(as ann send lobby 'never mind' --at 30d | jq -r .mid)"
  message=$(mid_of bob lobby 'water the plants')
  api PUT "$lobby/$message/reminder" "{\"at\":\"$(date -d '30 days' -Iseconds)\"}"
  api DELETE "$lobby/$message/reminder"
  as ann join shed
  as bob join shed
  as bob send shed 'too late' --at 3s
  as ann ban shed bob
  eventually prints refused as bob scheduled
  as ann unban shed bob
}

store_previews() {
  local site=9.9.9.9 message
  ip address add "$site/32" dev lo
  mkdir "$work/site"
  echo '<head><title>Tides</title><meta name="description" content="High at noon"></head>' >"$work/site/index.html"
  python3 -m http.server --bind "$site" --directory "$work/site" 80 2>>"$work/log" &
  pids[0]=$!
  eventually curl -sf "http://$site/"
  server config set link_previews yes --dir cluster
  for page in shown removed; do
    message=$(mid_of ann lobby "http://$site/?$page")
    eventually prints Tides api GET "$lobby/$message"
  done
  api DELETE "$lobby/$message/preview"
  # The tests start these servers outside the namespace, where they must fetch nothing.
  server config set link_previews no --dir cluster
  stop 0 || true
}

slack() { # TOKEN METHOD BODY
  token=$1 http POST "/api/$2" "$3" | jq '.response.body | fromjson | if .ok then . else error end'
}

store_apps() {
  local app bot message socket webhook
  local button='{"type":"button","text":{"type":"plain_text","text":"Approve"},"action_id":"go","value":"web","style":"primary"}'
  local blocks="[{\"type\":\"actions\",\"elements\":[$button]}]"
  app=$(as ann app create deploy --command /deploy)
  bot=$(jq -r .bot_token <<<"$app")
  as ann app add deploy lobby
  for text in 'Deploy web?' 'Deploy dosc?'; do
    message=$(slack "$bot" chat.postMessage "{\"channel\":\"#lobby\",\"text\":\"$text\",\"blocks\":$blocks}")
  done
  slack "$bot" chat.update "$(jq -c "{channel, ts, text: \"Deploy docs?\", blocks: $blocks}" <<<"$message")"
  message=$(slack "$bot" chat.startStream '{"channel":"#lobby","markdown_text":"Deploying"}')
  slack "$bot" chat.appendStream "$(jq -c '{channel, ts, markdown_text: " web"}' <<<"$message")"
  slack "$bot" chat.stopStream "$(jq -c '{channel, ts, markdown_text: ": done"}' <<<"$message")"
  slack "$bot" conversations.create '{"name":"incident"}'
  # The servers store an app's last refusal, and how far its socket has got.
  token=$bot http POST /api/views.open '{}'
  socket=$(slack "$(jq -r .app_token <<<"$app")" apps.connections.open '{}' | jq -r .url)
  prints hello curl -s --max-time 2 -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' \
    -H 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==' "http${socket#ws}"

  webhook=$(as ann webhook create lobby --name kettle)
  http POST "$(grep -o '/hooks/[^"]*' <<<"$webhook" | sed -n 1p)" '{"text":"boiling","attachments":[{"color":"good","text":"100 °C"}]}'
  as ann webhook revoke lobby "$(jq -r .id <<<"$webhook")"
}

store_import() {
  # An import makes a thumbnail for a wide JPEG, which `upload` doesn't.
  cp -r "$tests/fixtures/mattermost-export" "$work/export"
  cp "$tests/compatibility/scenarios/fog.jpg" "$work/export/data"
  sed -i 's|"[^"]*/winds.txt"|"fog.jpg"|' "$work/export/import.jsonl"
  server import mattermost "$work/export" --config cluster/servers/s1/server.toml
  as bob accept --yes "$(as ann identity invite bob | grep -o 'chatty://[^"]*')"
  as bob send "$(as bob search Farewell | jq -r .room)" 'fair winds'
}

store_rooms() {
  as ann group bob carl
  as ann join cellar
  as bob join cellar
  as ann op cellar bob
  as ann room cellar --hidden --except-mask 'bo*' --invite-mask 'ca*'
  as ann keep cellar --messages 1
  for i in 1 2 3; do as ann send cellar "barrel $i"; done
  as eve join lobby
  as eve leave lobby
}

# A server remembers the last scheduled backup that its command has copied.
store_offsite_copy() {
  local config=cluster/servers/s1/server.toml
  printf '\n[backup]\ncommand = ["sha256sum"]\n' >>"$config"
  server config set backup.offsite yes --dir cluster
  mkdir "$work/backups"
  server config set backup.folder "$work/backups" --dir cluster
  eventually test -s cluster/servers/s1/data/offsite-copy.json
  # The servers of a test must write nothing outside its folder.
  server config unset backup.folder --dir cluster
  server config set backup.offsite no --dir cluster
  cp "$work/server.toml" "$config"
}

scenario_extras() {
  local photo=$tests/fixtures/mattermost-export/data/users/u1/profile.png config=cluster/servers/s1/server.toml
  at=(--server s1)
  {
    "$work/programs/chatty-server" owner --dir cluster | as ann own
    for nick in ann bob carl; do
      on desk "$nick" register <<<'correct horse'
      as "$nick" join lobby
    done
    as ann admin add bob
    token=$(as ann token create 'tea bot' | jq -r .token)
    # These settings take effect with the next restart, and stay out of the sample.
    cp "$config" "$work/server.toml"
    sed -i 's/^\[retention\]/&\ncheck_seconds = 1/' "$config"
    printf '\n[irc]\nlisten = ["127.0.0.1:7910"]\n' >>"$config"
    store_checkpoint
    cp "$work/server.toml" "$config"

    store_rooms
    store_messages
    store_plans
    store_previews
    store_apps
    store_import
    store_offsite_copy
    python3 "$tests/compatibility/scenarios/other_clients.py" "$work" "$photo" "$(as ann history lobby --last 1000 | grep 'count me in')"
    eventually prints '(no answer)' as ann history lobby --last 1000
    # Cursors and read times are saved when a server stops.
    stop 1
    start 1
  } >/dev/null
  wait_converged
  back_up
  {
    query ann history lobby --last 1000
    query ann history @bob
    query ann history cellar
    query bob history town-square
    query ann room cellar
    query ann identity list
    query ann webhook list lobby
    query ann app list
    query bob scheduled
  } >"$work/queries.jsonl"
  for path in "$lobby" /users/ann /users/dora /reminders '/activity?filter=threads'; do
    http GET "/api/v1$path"
  done >"$work/extras-http.jsonl"
  stop_all
}
