# shellcheck shell=bash disable=SC2154,SC2034
# The ship is cut off. Both sides write, restart, ban and revoke, and it returns with its clock 10 minutes ahead.
main_site 3
add_site 4 ship
add_site 5 branch
for n in 1 4; do echo 'a long enough password' >"$work/10.0.0.$n/tmp/password"; done

# Each side has an owner of a private room, whose other member and whose phone are on the other side.
sides=('ann 1 eve 4' 'bob 4 mal 1')
for side in "${sides[@]}"; do
  read -r owner here member there <<<"$side"
  as "$owner" "$here" register --password-file /tmp/password
  as "$member" "$there" send lobby hello
  as "pal$here" "$here" send lobby hello
  within 20 as "$owner" "$here" group "$member" --name "room-$owner"
  within 20 as "$owner" "$there" login "$owner" --password-file /tmp/password
  as "$owner" "$here" send "room-$owner" before
done

link 4 cut
for n in 1 4; do
  seq --format "$n-%g" 20000 | as "pal$n" "$n" send load --stdin --level stored --json >"receipts$n" &
  writers+=($!)
done
wait "${writers[0]}"
wait "${writers[1]}"
for side in "${sides[@]}"; do
  read -r owner here member _ <<<"$side"
  as "$owner" "$here" ban "room-$owner" "$member"
  as "$owner" "$here" devices --revoke "$(as "$owner" "$here" devices --json | jq -r 'select(.this | not).id')"
done
for n in 1 2 3; do on $n 'systemctl restart chatty' && within 60 on $n chatty-server status --ready; done
ahead="LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME=+600 FAKETIME_DONT_FAKE_MONOTONIC=1"
sed -i "s|^ExecStart=|&/usr/bin/env $ahead |" "$work/10.0.0.4/etc/systemd/system/chatty.service"
on 4 'mount -t tmpfs none /dev/shm && systemctl restart chatty'

# These are in new logs, so they can arrive before the bans, which follow the 20,000 messages.
for side in "${sides[@]}"; do
  read -r owner here member there <<<"$side"
  as "$owner" "$here" send "room-$owner" "secret of $owner" --level stored
  as "pal$here" "$here" send "@$owner" "secret for $owner" --level stored
  for reader in "$member" "$owner"; do
    as "$reader" "$there" tail "room-$owner" --last 5 >"read-by-$reader" 2>&1 &
    within 60 grep -q before "read-by-$reader"
  done
done
as bob 4 send lobby question --level stored

# On each side, one user stays connected and another connects again and again.
for n in 1 4 5; do
  until [[ -e enough ]]; do echo tick && sleep 0.5; done |
    as "stays$n" "$n" send talk --stdin --level stored --json >"ticks$n" 2>"notes$n" &
  users+=($!)
  until [[ -e enough ]]; do as "visits$n" "$n" send lobby tock --level stored >/dev/null 2>>"notes$n"; sleep 2; done &
  users+=($!)
  within 60 test -s "ticks$n"
done
link 4 satellite
began=$SECONDS before=$(bytes 4)
has_all() { [[ $(as "visits$1" "$1" rooms --json | jq 'select(.room == "load").messages') == 40000 ]] || { sleep 2 && false; }; }
for n in 1 4 5; do within 400 has_all $n; done
echo "merged after $((SECONDS - began)) s and $(($(bytes 4) - before)) bytes"
as ann 1 send lobby reply
touch enough
for user in "${users[@]}"; do wait "$user"; done
as ann 1 verify
as ann 1 status
cat notes?

echo '=== result'
echo "refused: $(jq -s 'map(select(.level == null)) | length' receipts? ticks?)"
echo "disconnected: $(cat notes? | grep -c 'switching\|connect\|refus\|reject' || true)"
echo "leaked: $(cat read-by-* | grep -c secret || true)"
for side in "${sides[@]}"; do
  read -r owner here member there <<<"$side"
  prints "secret of $owner" as "$owner" "$here" history "room-$owner"
  for reader in "$member" "$owner"; do fails as "$reader" "$there" history "room-$owner" >&2; done
done
as bob 4 history lobby --last 10000 --json | jq -r '.text | select(. == "question" or . == "reply")' | xargs
as ann 1 status --json | jq '.network.clock_offset_ms / 60000 | round + 0' | xargs
on 1 chatty-server purge >&2
on 5 chatty-server drain >&2
