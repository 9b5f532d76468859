# shellcheck shell=bash disable=SC2154,SC2034
# One server, and a ship that nobody can dial.
main_site 1 --public chat.example.org
echo '10.0.0.1 chat.example.org' | tee "$work"/10.0.0.{1,2}/etc/hosts
head -c 600000 /dev/urandom >"$work/10.0.0.1/tmp/chart"
chart=$(as ann 1 upload deck /tmp/chart --json | jq -r .mid)
add_site 2 ship
echo '=== result'
echo "joined without the file: $(($(bytes 2) < 300000))"
as bob 2 download deck "$chart" -o /tmp/chart >&2
cmp "$work"/10.0.0.{1,2}/tmp/chart
statuses() { as ann 1 status --json | jq -r '"\(.server) \(.state) \(.network.site) \(.network.links[0].sent_bytes > 0)"'; }
# Servers count their traffic periodically.
is_counted() { [[ $(statuses | grep -c 'ready .* true$') == 2 ]]; }
within 60 is_counted
statuses

link 2 cut
on 2 systemctl restart chatty
as bob 2 send deck 'at sea' --level stored --json | jq -r .level
as bob 2 upload deck /tmp/chart --json >uploaded
jq -r .level uploaded
as ann 1 send deck 'ashore' --json | jq -r .level

# The main site moves meanwhile, and only its public name leads there.
on 1 ip address add 10.0.0.7/24 dev eth0
on 1 chatty-server set-address s1 10.0.0.7 >&2
on 1 'ip address flush dev eth0 && ip address add 10.0.0.7/24 dev eth0 && systemctl restart chatty'
echo '10.0.0.7 chat.example.org' | tee "$work"/10.0.0.{1,2}/etc/hosts >&2
within 60 prints 'away since' as ann 1 status
within 60 as ann 1 health >&2
link 2 fast
within 90 prints 'at sea' as ann 1 history deck
within 60 as ann 1 download deck "$(jq -r .mid uploaded)" -o /tmp/returned >&2
cmp "$work"/10.0.0.1/tmp/{chart,returned}
as ann 1 verify >&2
on 1 chatty-server remove s2 >&2
within 60 on 2 test ! -e /var/lib/chatty/data/token.key
