# shellcheck shell=bash disable=SC2034,SC2154  # the parts of tests/compatibility/record.sh share their variables
# Requests to the HTTP API.

varying= # the keys whose values differ each time
# Sends a request to s1, and prints it with its response.
http() { # METHOD PATH [BODY [HEADER]]
  local headers=("Authorization: Bearer $token" "${@:4}") options=(-X "$1") header
  [[ ${3-} != '{'* ]] || headers+=('Content-Type: application/json')
  [[ -z ${3-} ]] || options+=(--data-binary "$3")
  for header in "${headers[@]}"; do options+=(-H "$header"); done
  : >"$work/body"
  curl -sS --noproxy '*' "${options[@]}" -o "$work/body" -w '{"status":%{http_code},"headers":%{header_json}}' \
    "http://127.0.0.1:7900$2" >"$work/head"
  jq -c --arg method "$1" --arg path "$2" --arg body "${3-}" --rawfile received "$work/body" --arg varying "$varying" '
    (.headers | with_entries(select(.key | test("^(allow|content-(type|range|disposition))$")) | .value |= first)) as $headers
    | {$method, $path, headers: $ARGS.positional, $body, varying: ($varying | split(" ")),
       response: {status, $headers, body: $received}}' --args "${headers[@]}" <"$work/head"
}

# Sends a request that must succeed, and prints the body of its response.
api() { # METHOD ROUTE [BODY [HEADER]]
  http "$1" "/api/v1$2" "${@:3}" | jq -r 'if .response.status < 300 then .response.body else error end'
}

# Uses every route, on the data of the scenario `roster`. The tests repeat these requests in order.
http_requests() {
  local api=/api/v1 path next
  local messages=$api/rooms/lobby/messages
  for path in me rooms dms rooms/lobby/members rooms/%40bob/messages 'search?q=tea&room=lobby&from=ann'; do
    http GET "$api/$path"
  done
  next=$(http GET "$messages?limit=2" | jq -r '.response.body | fromjson.next | @uri')
  for path in '' '?limit=2' "?before=$next" "?after=$next" "/$root" "/$root/replies" "/$file/file"; do
    http GET "$messages$path"
  done
  http GET "$messages/$file/file" '' 'Range: bytes=4-7'
  for path in users 'users?q=oka' users/bob activity 'activity?filter=threads'; do http GET "$api/$path"; done
  http GET "$api/events?duration=0" '' "Last-Event-ID: $event_id"

  varying=reason
  token=wrong http GET "$api/me"
  http GET "$api/nothing"
  http GET "$api/rooms/nowhere/messages"
  http GET "$messages?limit=many"
  http GET "$messages/$root/file"
  http GET "$api/users/bob/photo"
  http PUT "$api/me/photo" 'not an image' 'Content-Type: image/png'
  http DELETE "$api/openapi.json"
  http POST "$messages" hello 'Content-Type: text/plain'
  http PATCH "$messages/$reply" '{"text":"not mine"}'

  varying='reason mid key time edited level replicas'
  http PATCH "$api/me/profile" '{"name":"Ann Lee","status":{"emoji":"📟","text":"On call"}}'
  http DELETE "$api/me/photo"
  http PUT "$api/rooms/attic/messages/$mention/read"
  http PUT "$api/activity/read"
  http GET "$api/activity?filter=unread"
  http PUT "$api/rooms/tips/membership"
  http DELETE "$api/rooms/tips/membership"
  for _ in 1 2; do http POST "$messages" "{\"text\":\"once\",\"reply_to\":\"$root\"}" 'Idempotency-Key: one'; done
  http POST "$messages" '{"text":"another"}' 'Idempotency-Key: one'
  http PATCH "$messages/$root" '{"text":"tea at six?"}'
  http PUT "$messages/$reply/reactions/%F0%9F%8D%B5"
  http GET "$messages/$reply"
  http DELETE "$messages/$reply/reactions/%F0%9F%8D%B5"
  http DELETE "$messages/$file"
  http POST "$api/rooms/lobby/files?name=menu.txt&caption=menu" scones 'Content-Type: text/plain'
  http POST "$messages" "{\"text\":\"in the thread\",\"reply_to\":\"$root\",\"thread_only\":true}"
  http POST "$messages" '{"text":"@bob the pump","urgent":true}'
  http POST "$webhook" '{"text":"boiling"}'
  http GET "$messages"
  http GET "$messages?skip_thread_only=true"

  local attic=$api/rooms/attic later
  later=$(date -d '20 days' -Iseconds)
  http POST "$attic/polls" '{"question":"With?","options":["Bread","Salt"],"multiple":true}'
  http PUT "$attic/messages/$poll/votes" '{"options":[2]}'
  http PUT "$attic/messages/$poll/closed"
  http PUT "$attic/messages/$poll/votes" '{"options":[1]}'
  http GET "$attic/messages/$poll/votes"
  http DELETE "$messages/$root/preview"
  http POST "$attic/scheduled" "{\"text\":\"air the room\",\"at\":\"$later\"}"
  http GET "$api/scheduled"
  varying="$varying confirmed" http DELETE "$api/scheduled/$scheduled"
  http PUT "$attic/messages/$mention/reminder" "{\"at\":\"$later\"}"
  http GET "$api/reminders"
  http DELETE "$attic/messages/$mention/reminder"
  http PUT "$api/user-groups/on-call/members" '{"members":["ann","bob"]}'
  http GET "$api/user-groups"
  # The text of a forward contains the server's port.
  varying="$varying text" http POST "$messages/$root/forward" '{"to":"attic","comment":"see this"}'
}
