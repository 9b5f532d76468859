#!/usr/bin/env bash
# Follows docs/operate/kubernetes.md while a browser and ten terminals chat. Run it with node.sh.
# CHATTY_BUILT is the folder with the programs.
# shellcheck disable=SC2317  # functions that `eventually` and the trap call
set -euo pipefail
# shellcheck source=tests/kubernetes/lib.sh
source "${BASH_SOURCE[0]%/*}/lib.sh"

step 'wrong values are refused by name'
for wrong in host= host=https://chat replicas=0 replicas=many replica=5 udp.type=Public udp.type=LoadBalancer \
  storage.size=10 ingress.trustedProxies='{0.0.0.0/0}' antiAffinity=yes; do
  ! helm template chat "$chart" --set host=chat.example.org --set "$wrong" &>refusal || fail "$wrong was accepted"
  name=${wrong%%=*}
  grep -q "${name##*.}" refusal || fail "$wrong: $(<refusal)"
done
helm template chat "$chart" --set host=chat.example.org,udp.type=HostPort,antiAffinity=required,backups.existingClaim=all |
  kubectl apply --dry-run=server -f - >/dev/null
helm template chat "$chart" --set host=chat.example.org,serviceMonitor.enabled=true | grep 'kind: ServiceMonitor' >/dev/null

step 'install'
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=chat.example.org \
  -addext 'subjectAltName=DNS:chat.example.org,DNS:*.chat.example.org' -keyout tls.key -out tls.pem 2>/dev/null
trust=$(openssl pkey -in tls.key -pubout -outform der | openssl dgst -sha256 -binary | base64)
kubectl create secret tls chat-tls --cert tls.pem --key tls.key >/dev/null
helm install chat "$chart" --wait --set host=chat.example.org,udp.type=LoadBalancer,udp.domain=udp.example.org \
  --set env.CHATTY_REPLACE_AFTER=20 >notes &
installation=$!
# Stands in for a load balancer and its DNS: each name leads to its Service's own address.
cp /etc/hosts hosts
mount --bind hosts /etc/hosts
publish() { # SERVERS
  local n address
  echo '127.0.0.1 localhost' >new-hosts
  for ((n = 0; n < $1; n++)); do
    eventually kubectl get service "chat-$n-udp" -o jsonpath='{.spec.clusterIP}'
    address=$(<last)
    kubectl patch service "chat-$n-udp" --subresource status -p "status: {loadBalancer: {ingress: [{ip: $address}]}}" >/dev/null
    echo "$address chat-$n.udp.example.org" >>new-hosts
  done
  dd if=new-hosts of=hosts conv=notrunc status=none
  truncate --reference new-hosts hosts
}
publish 3
wait "$installation"
eventually is_settled 3
secret=$(kubectl get secret chat -o jsonpath='{.data.secret}')

step 'the owner follows the notes'
# shellcheck source=tests/browser/drive.sh
source "$repository/tests/browser/drive.sh"
does '["names","10.222.0.1"]'
link=$(grep '^  kubectl' notes | bash -e 2>&1 | grep -o 'https://chat.example.org/#own/[^ ]*')
does "[\"open\",\"ann\",\"$link\"]"
does '["fills",0,"Your name","ann"]'
does '["clicks",0,"Become the owner"]'
does '["fills",0,"Chat name","The Ship"]'
does '["clicks",0,"Save name"]'
does '["taps",0,".composer textarea"]'
posted=()
post() { says "$1" && shows "ann $1\\n" && posted+=("$1"); }
post installed
curl -sf --cacert tls.pem https://chat-1.chat.example.org/cluster.json | grep -q https://chat-2.chat.example.org ||
  fail "browsers don't learn the servers' own names"

CHATTY_CLUSTER=$(on 0 chatty-server url)
export CHATTY_CLUSTER
senders=()
for n in {1..10}; do
  # Ten messages a second, for at most half an hour.
  node -e 'let sent = 0;
    const timer = setInterval(() => {
      if (fs.existsSync("stop") || sent == 18000) clearInterval(timer);
      else console.log(process.argv[1] + "-" + ++sent);
    }, 100);' "$n" | tee "sent-$n" | chatty --nick "sender$n" send load --stdin --json >"receipts-$n" 2>"errors-$n" &
  senders+=($!)
done
# Each line has how many servers are linked to a majority, and the largest number of voters that one of them knows.
while [[ ! -e stop ]]; do
  find /var/lib/cni/networks/pods -name '10.*' -printf 'http://%f:9740/metrics\n' |
    { xargs curl -s --parallel --connect-timeout 0.5 --max-time 5 2>/dev/null || true; } |
    awk '/^chatty_quorum[{]/ { linked += $2 } /^chatty_voters[{]/ && $2 > voters { voters = $2 } END { print linked + 0, voters + 0 }'
  sleep 0.5
done >>samples &
senders+=($!)

# Posts in the browser until a command succeeds.
chat_until() {
  local until=$((SECONDS + 300))
  until "$@" &>last; do
    ((SECONDS < until)) || fail "never: $*: $(<last)"
    post "at-$SECONDS"
    sleep 2
  done
}

step 'rollout'
upgrade --set env.CHATTY_LOG_LEVEL=info
chat_until kubectl rollout status statefulset/chat --timeout 1s
chat_until is_settled 3
[[ $(kubectl get secret chat -o jsonpath='{.data.secret}') == "$secret" ]] || fail 'the secret has changed'

step 'a pod is deleted, and its volume is opened to its group'
volume=$(kubectl get pvc data-chat-1 -o jsonpath='{.spec.volumeName}')
data=volumes/${volume#volume-}/server/data
chmod g-s "volumes/${volume#volume-}"
kubectl delete pod chat-1 >/dev/null
chat_until is_settled 3
[[ $(stat -c %a "$data" "$data/authority.key" | xargs) == '700 600' ]] || fail "$(ls -la "$data")"

step 'from three to five'
ids=$(pod_ids)
upgrade --set replicas=5
publish 5
chat_until is_settled 5

step 'a volume is deleted'
renew pvc/data-chat-0 pod/chat-0
chat_until has_logged 0 'Joined the cluster'
chat_until is_settled 5
[[ $(pod_ids) == *"${ids#* }" ]] || fail 'scaling restarted a pod'

step 'to three'
upgrade --set replicas=3
chat_until is_settled 3

step 'to five again, with the retained volumes'
upgrade --set replicas=5
publish 5
chat_until is_settled 5

step 'a rollback to three'
helm rollback chat >/dev/null
chat_until is_settled 3
post finished

step 'nothing is lost or doubled'
touch stop
for sender in "${senders[@]}"; do wait "$sender" || fail "a sender failed: $(cat errors-*)"; done
eventually chatty verify
texts() { chatty --server "chat-$1" --nick reader history "$2" --last 200000 --json | jq -r 'select(.text).text'; }
for n in 0 1 2; do
  diff <(sort sent-*) <(texts "$n" load | sort) >differences || fail "chat-$n: $(head differences)"
  [[ $(texts "$n" lobby | xargs) == "${posted[*]}" ]] || fail "chat-$n: $(texts "$n" lobby | xargs)"
done
awk '/ s  / { step = $0; next } { count++ } $1 * 2 <= $2 || !$2 { print step ": " $0; bad = 1 } END { exit bad || count < 100 }' samples ||
  fail 'no majority was linked'
echo "$(cat sent-* | wc -l) messages from terminals, ${#posted[@]} from the browser, $(grep -vc ' s  ' samples) samples of the links"

step 'a site joins from outside'
chatty-server join --dir site --site ship --address 127.0.0.1:7500 "$(on 0 chatty-server invite 2>/dev/null)" &>last || fail "$(<last)"
chatty --cluster site --nick bob send ship ahoy >/dev/null
has_arrived() { [[ $(texts 1 ship) == ahoy ]]; }
eventually has_arrived
on 0 chatty-server remove "$(chatty-server status --dir site | cut -d ' ' -f 1 | head -n 1)" &>last || fail "$(<last)"

step 'all volumes are lost'
recipe backup
eventually has_logged 0 'saved .* in /backups/'
renew pvc/{data,backups}-chat-{0,1,2} pod/chat-{0,1,2}
# Once they have found each other, they would be able to create a chat.
are_all_empty() { has_logged "$1" 'If all servers have lost their data' && on "$1" chatty-server scale-down --limit 0 "chat-$1.chat-peers.default.svc" 2>&1 | grep -c 'it is empty' | grep -x 2; }
set +o pipefail
for n in 0 1 2; do eventually are_all_empty "$n"; done
set -o pipefail
upgrade
for n in 0 1 2; do ! on "$n" chatty-server status &>/dev/null || fail "chat-$n has created a chat"; done

step 'restore'
says waiting
recipe restore
eventually is_settled 3
shows 'ann waiting\n'
[[ $(texts 2 lobby | xargs) == "${posted[*]} waiting" ]] || fail "$(texts 2 lobby | xargs)"
step 'passed'
