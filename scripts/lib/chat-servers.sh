# Installs, starts and breaks the servers of scripts/bench compare-chat. Source this file after bench.sh.
# shellcheck shell=bash disable=SC2154  # bench.sh and scripts/bench compare-chat set the variables

ejabberd=$target/tools/ejabberd
synapse=$target/tools/synapse
synapse_version=1.163.2

install_servers() {
  need ip iproute2 'a network namespace' && need iptables iptables 'partitions' &&
    RUNLEVEL=1 need pg_ctlcluster postgresql "the other servers' database" || exit 1
  if [[ ! -e $ejabberd/.complete ]]; then
    # shellcheck disable=SC2046  # several packages
    unpack "$ejabberd" $(apt-cache depends --recurse --important ejabberd erlang-p1-pgsql | grep '^erlang\|^ejabberd\|^libyaml') ||
      die 'could not download ejabberd; run apt-get update'
    touch "$ejabberd/.complete"
  fi
  if [[ ! -e $synapse/$synapse_version ]]; then
    say 'installing Synapse'
    # The distribution's Python is optimised, which one that was built locally may not be.
    { /usr/bin/python3 -m venv --clear "$synapse" &&
      "$synapse/bin/pip" install -q "matrix-synapse==$synapse_version" psycopg2-binary; } ||
      die 'could not install Synapse; on Debian: apt-get install python3-venv'
    unpack "$synapse/jemalloc" libjemalloc2
    touch "$synapse/$synapse_version"
  fi
}

postgres_programs() { printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -1; }

versions() {
  local applications=("$ejabberd"/usr/lib/*/ejabberd-*)
  echo "$("$programs/chatty" -V), ejabberd ${applications[0]##*/ejabberd-}, Synapse $synapse_version," \
    "PostgreSQL $("$(postgres_programs)/postgres" --version | cut -d' ' -f3)"
}

is_listening() { (: </dev/tcp/127.0.0.1/"$1"); } # PORT

sql() { "$(postgres_programs)/psql" -qX -h 127.0.0.1 -U chat postgres "$@"; }

# With its default settings, so that each commit is synced.
start_postgres() {
  # It refuses to run as root, which this script is inside its namespace.
  local as_user=(unshare --map-user=65534 --map-group=65534)
  "${as_user[@]}" "$(postgres_programs)/initdb" -D "$work/postgres" -U chat -A trust -E UTF8 --locale C --no-sync >/dev/null
  "${as_user[@]}" "$(postgres_programs)/postgres" -D "$work/postgres" -h 127.0.0.1 -k '' >"$work/postgres.log" 2>&1 &
  pids+=($!)
  await "$work/postgres.log" sql -c 'select 1'
}

# Replaces this process with an Erlang node at 127.0.0.1N. Debian's `erl` and `ejabberdctl` work only when installed.
exec_erlang() { # N OPTION…
  local libraries=("$ejabberd"/usr/lib/*-linux-*) runtime=("$ejabberd"/usr/lib/erlang/erts-*/bin)
  cd "$work" || exit
  # Without `+sbwt`, idle schedulers spin, and take the cores from the other nodes.
  ROOTDIR=$ejabberd/usr/lib/erlang BINDIR=${runtime[0]} EMU=beam PROGNAME=erl HOME=$work \
    ERL_LIBS=${libraries[0]} LD_LIBRARY_PATH=${libraries[0]} \
    exec "${runtime[0]}/erlexec" +sbwt none +sbwtdcpu none +sbwtdio none -noinput -name "ejabberd@127.0.0.1$1" \
    -setcookie benchmark -start_epmd false -erl_epmd_port 5210 \
    -kernel inet_dist_use_interface "{127,0,0,1$1}" inet_dist_connect_options "[{ip,{127,0,0,1$1}}]" "${@:2}"
}

ejabberdctl() (exec_erlang 0 -hidden -s ejabberd_ctl -extra "ejabberd@127.0.0.1$1" --no-timeout "${@:2}") # N COMMAND…

# Three nodes with one database, because ejabberd advises against Mnesia for archives. There are no shapers.
start_ejabberd() {
  local n
  start_postgres
  sql -f "$ejabberd/usr/share/ejabberd/sql/pg.sql"
  for n in 1 2 3; do
    cat >"$work/s$n.yml" <<CONFIG
hosts: [localhost]
loglevel: warning
acme: {auto: false}
listen: [{ip: 127.0.0.1, port: $((7449 + n)), module: ejabberd_c2s}]
default_db: sql
auth_method: sql
sql_type: pgsql
sql_server: 127.0.0.1
sql_database: postgres
sql_username: chat
registration_timeout: infinity
modules:
  mod_register: {}
  mod_mam: {default: always, assume_mam_usage: true}
  mod_muc: {default_room_options: {mam: true, persistent: true}}
CONFIG
    EJABBERD_CONFIG_PATH=$work/s$n.yml EJABBERD_LOG_PATH=$work/s$n/ejabberd.log \
      exec_erlang "$n" -mnesia dir "\"s$n\"" -s ejabberd >"$work/s$n.log" 2>&1 &
    pids+=($!)
    await "$work/s$n.log" is_listening $((7449 + n))
    await "$work/s$n.log" ejabberdctl "$n" status
    ((n == 1)) || ejabberdctl "$n" join_cluster ejabberd@127.0.0.11 >/dev/null
    await "$work/s$n.log" has_nodes "$n"
    await "$work/s$n.log" ejabberdctl "$n" status
  done
}

has_nodes() { (($(ejabberdctl 1 list_cluster | wc -l) == $1)); } # COUNT

run_synapse() {
  local allocator=("$synapse"/jemalloc/usr/lib/*/libjemalloc.so.2)
  (cd "$work" && LD_PRELOAD=${allocator[0]} exec "$synapse/bin/python" -m synapse.app.homeserver -c synapse.yaml) \
    >>"$work/synapse.log" 2>&1 &
  pids+=($!)
}

# One process, as its manual recommends for small installations, with jemalloc.
start_synapse() {
  start_postgres
  echo '{version: 1, root: {level: WARNING}, disable_existing_loggers: false}' >"$work/log.yaml"
  cat >"$work/synapse.yaml" <<'CONFIG'
server_name: localhost
report_stats: false
trusted_key_servers: []
log_config: log.yaml
macaroon_secret_key: benchmark
listeners: [{port: 7450, bind_addresses: [127.0.0.1], type: http, resources: [{names: [client]}]}]
database: {name: psycopg2, args: {host: 127.0.0.1, user: chat, dbname: postgres, cp_min: 5, cp_max: 10}}
enable_registration: true
enable_registration_without_verification: true
bcrypt_rounds: 4
presence: {enabled: false}
filter_timeline_limit: -1
background_updates: {sleep_enabled: false}
rc_message: &unlimited {per_second: 1000000, burst_count: 1000000}
rc_registration: *unlimited
rc_room_creation: *unlimited
rc_joins_per_room: *unlimited
rc_joins: {local: *unlimited}
rc_login: {address: *unlimited, account: *unlimited}
CONFIG
  run_synapse
  await "$work/synapse.log" is_listening 7450
  # A new database is not at full speed before these have run.
  await "$work/synapse.log" has_no_background_updates
}

has_no_background_updates() { [[ $(sql -Atc 'select count(*) from background_updates') == 0 ]]; }

# Kills the last server. Synapse has no other, so it is restarted at once, as a service manager would.
kill_server() {
  { kill -KILL "${pids[-1]}" && wait "${pids[-1]}"; } 2>/dev/null || true
  unset 'pids[-1]'
  [[ $system != synapse ]] || run_synapse
}

# Cuts off the third server and its clients. ejabberd's database stays reachable from both sides.
partition() {
  iptables-restore --noflush <<'RULES'
*filter
-A INPUT -s 127.0.0.13 -j DROP
-A INPUT -d 127.0.0.13 -j DROP
-A INPUT -p udp --sport 7440:7441 --dport 7442 -j DROP
-A INPUT -p udp --sport 7442 --dport 7440:7441 -j DROP
-A INPUT -p udp --dport 7440:7441 -m conntrack --ctstate NEW -j DROP
-A INPUT -p tcp --dport 7440:7441 -j DROP
COMMIT
RULES
}
