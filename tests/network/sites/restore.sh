# shellcheck shell=bash disable=SC2154,SC2034
# A ship behind NAT and a slow link, while each side is restarted, lost and restored.
main_site 1
add_site 2 ship
link 2 satellite
post() { as "user$1" "$1" send deck "$2" --level stored --json | jq -r .level; }
has() { as "user$1" "$1" history deck --json | jq -r '.text // empty' | sort | xargs; }
problems() { on "$1" chatty health --json 2>/dev/null | jq -r '[.problems[] | "\(.code):\(.server)"] | sort | join(" ")' || true; }
says() { [[ $(problems "$1") == "$2" ]]; }
lose() { on "$1" 'systemctl stop chatty && rm -r /var/lib/chatty'; }
placement() { on 2 cat /var/lib/chatty/data/placement.json | jq -r '"\(.address) \(.site.name)"'; }
post 1 first >&2
within 60 prints first has 2
for n in 1 2; do on $n mkdir /var/lib/backups; on $n chatty-server backup --with-keys --out /var/lib/backups/backup >&2; done
echo '=== result'

# An upgrade while the ship is away.
link 2 cut
within 90 prints 'away since' as user1 1 status
on 1 chatty-server restart
on 2 chatty-server restart
fails on 1 chatty status --strict >&2
on 1 chatty status --strict --skip-away >&2
on 1 chatty verify --skip-away >&2

# The ship's backup is restored at sea.
lose 2
on 2 chatty-server recover --from /var/lib/backups --site >&2
post 2 resumed
link 2 satellite
within 120 prints resumed has 1
within 60 says 1 ''
placement

# The same without --site splits the chat.
link 2 cut
lose 2
on 2 chatty-server recover --from /var/lib/backups/backup 2>&1 | grep -o 'add --site'
post 2 split >&2
link 2 satellite
within 90 says 2 roster_conflict:s2
within 30 says 1 roster_conflict:s2
fails eval 'on 1 chatty-server invite | on 2 chatty-server join' >&2
on 1 chatty-server invite | on 2 chatty-server join --yes >&2
within 60 says 1 ''
placement

# The main site is restored while the ship is away.
link 2 cut
lose 1
on 1 chatty-server recover --from /var/lib/backups 2>&1 | grep -o 's2 at the site ship'
post 1 ashore >&2
link 2 satellite
within 120 prints roster_conflict:s2 problems 2
problems 2 >&2
within 30 says 1 'roster_conflict:s2 site_left_out:s2'
post 2 stranded
on 1 chatty-server invite | on 2 chatty-server join >&2
for n in 1 2; do within 60 says $n ''; done
placement
within 60 prints stranded has 1
has 1
