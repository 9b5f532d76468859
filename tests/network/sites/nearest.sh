# shellcheck shell=bash disable=SC2154,SC2034
# A branch office's user moves to the main site while their server is down, and returns.
main_site 1
add_site 2 branch
link 2 ocean
while echo tick; do sleep 0.2; done | as bob 2 send desk --stdin --level stored --json >receipts &
is_at() { [[ $(tail -n 1 receipts | jq -r .server) == "$1" ]] && echo "$1"; }
echo '=== result'
within 60 is_at s2
on 2 systemctl stop chatty
within 60 is_at s1
on 2 systemctl start chatty
within 90 is_at s2
