# shellcheck shell=bash disable=SC2154,SC2029
# Functions for machines behind NAT and an emulated link. It runs on the home computer of tests/machines.sh, with $repository set.

on() { ssh "root@10.0.0.$1" "${@:2}"; }

within() { # SECONDS COMMAND…
  local until=$((SECONDS + $1))
  until "${@:2}"; do
    ((SECONDS < until)) || { echo "never: ${*:2}" >&2 && return 1; }
    sleep 0.2
  done
}

# Gives a machine's link a profile of tests/slow-link.py.
link() { echo "$2" >"link$1.profile"; }
bytes() { cat "link$1.bytes"; }

# Moves machine N, or home as 9, to 192.168.N.2. A router takes its address, and lets only replies in.
behind_nat() {
  local n=$1 machine=10.0.0.$1 router=nat-$1
  ((n != 9)) || machine=home
  ip netns add "$router"
  ip -n "$machine" link set eth0 netns "$router"
  ip -n "$router" address add "10.0.0.$n/24" dev eth0
  ip -n "$router" link set eth0 up
  link "$n" fast
  ip netns exec "$router" "$repository/tests/slow-link.py" "link$n" &
  within 20 test -s "link$n.bytes"
  ip -n "$router" link set "link$n-b" netns "$machine"
  ip -n "$router" address add "192.168.$n.1/24" dev "link$n-a"
  ip -n "$router" link set "link$n-a" up
  ip -n "$machine" address add "192.168.$n.2/24" dev "link$n-b"
  ip -n "$machine" link set "link$n-b" up
  ip -n "$machine" route add default via "192.168.$n.1"
  ip netns exec "$router" bash -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
  ip netns exec "$router" nft -f - <<'RULES'
table ip router {
  chain out { type nat hook postrouting priority 100; oif eth0 masquerade random; }
  chain in { type filter hook input priority 0; policy drop; }
}
RULES
}

# Installs the programs everywhere, and starts the main site on the first machines.
main_site() { # COUNT [OPTION…]
  local machine n
  for machine in "$work"/10.0.0.?; do
    on "${machine##*.}" nft flush ruleset
    scp target/release/chatty{,-server} "root@${machine##*/}:/usr/local/bin/"
  done
  on 1 chatty-server new 10.0.0.1 --guests yes "${@:2}" >links
  for ((n = 2; n <= $1; n++)); do on "$n" chatty-server join <links; done
  for n in {1..9}; do urls[n]=$(on 1 chatty-server url); done
}

add_site() { # NUMBER NAME
  behind_nat "$1"
  on 1 chatty-server invite | on "$1" chatty-server join --site "$2" --name "s$1"
  urls[$1]=$(on "$1" chatty-server url)
}

# Runs the client on a machine, with its site's URL.
as() { # NICK NUMBER ARGUMENT…
  local arguments=(--cluster "${urls[$2]}" --nick "$1" "${@:3}")
  on "$2" chatty "${arguments[@]@Q}"
}

prints() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; } # TEXT COMMAND…
fails() { ! "$@"; }
