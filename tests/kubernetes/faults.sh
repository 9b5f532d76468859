#!/usr/bin/env bash
# Makes an operator's mistakes with the chart, and upgrades from the last release. Run it with node.sh.
# CHATTY_BUILT is the folder with the programs, and CHATTY_PREVIOUS the one with those of 0.5.0.
# shellcheck disable=SC2317  # functions that `eventually` calls
set -euo pipefail
# shellcheck source=tests/kubernetes/lib.sh
source "${BASH_SOURCE[0]%/*}/lib.sh"

values=(--set 'host=chat.example.org,minReadySeconds=10,env.CHATTY_REPLACE_AFTER=5')
prints() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; }
has_message() { prints 'ann: kept' on "$1" chatty --nick "reader$RANDOM" history lobby; }
are_calls() { [[ $(on 1 chatty-server config get calls) == "$1" ]]; }
is_past() { ((SECONDS > $1)); }
rolls_out() { kubectl rollout status statefulset/chat --timeout 300s >/dev/null && eventually is_settled 3; }

step 'a wrong image, and its cure'
helm install chat "$chart" "${values[@]}" --set image.tag=wrong,image.pullPolicy=Never >/dev/null
eventually prints ErrImageNeverPull kubectl get pod chat-0
helm uninstall chat >/dev/null
cat >more.yaml <<TEXT
enabled: true
createSeconds: 90
podLabels: { team: ops, app.kubernetes.io/name: other }
priorityClassName: chat
topologySpreadConstraints: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { team: ops } } }]
podSecurityContext: { runAsNonRoot: true, runAsUser: 9000, fsGroup: 9000, seccompProfile: { type: RuntimeDefault } }
TEXT
kubectl create priorityclass chat --value 5 >/dev/null
helm install chat "$chart" "${values[@]}" --values more.yaml >/dev/null
deadline=$((SECONDS + 90))
eventually is_settled 3
prints '5 9000 zone' kubectl get pods -l team=ops,app.kubernetes.io/component=server \
  -o jsonpath='{.items[0].spec.priority} {.items[0].spec.securityContext.runAsUser} {.items[0].spec.topologySpreadConstraints[0].topologyKey}' ||
  fail "the pods lack their values"
eventually prints '5 GB' on 1 chatty-server config get limits.cluster_files_size
eventually are_calls no
on 0 chatty --nick ann send lobby kept >/dev/null
on 0 chatty-server backup --out - >chatty.backup

step 'an upgrade while a pod is down'
kubectl cordon node >/dev/null
kubectl delete pod chat-0 >/dev/null
eventually prints Pending kubectl get pod chat-0
prints 'only 2 of 3 servers are ready' upgrade --set env.CHATTY_LOG_LEVEL=info || fail 'the upgrade was not refused'
kubectl uncordon node >/dev/null
eventually is_settled 3

step 'a rollout with a wrong value, and its cure'
upgrade --set env.CHATTY_DRAIN=never
eventually has_logged 2 CHATTY_DRAIN
upgrade --set env.CHATTY_DRAIN=20
rolls_out

step 'a rollback to the first revision after losing all volumes'
renew pvc/data-chat-{0,1,2} pod/chat-{0,1,2}
eventually is_past "$deadline"
helm rollback chat 1 >/dev/null
eventually prints 'has passed' kubectl logs job/chat-create

step 'a restore without keys'
kubectl exec -i chat-0 -- chatty-server recover --new-keys --keep-secret --from - <chatty.backup &>last || fail "$(<last)"
eventually is_settled 3
eventually has_message 2

step 'a theft'
url=$(on 2 chatty-server url)
recipe theft
eventually is_settled 3
eventually has_message 2
[[ $(on 2 chatty-server url) != *"#${url#*#}" ]] || fail 'the keys are the same'

step 'helm template and kubectl apply'
helm uninstall chat --wait --cascade foreground >/dev/null
kubectl create secret generic own --from-literal "secret=$(openssl rand -hex 32)" >/dev/null
apply() { helm template chat "$chart" "${values[@]}" --set create=false,existingSecret=own "$@" | tee applied | kubectl apply -f - >/dev/null; }
apply --set replicas=4
eventually is_settled 4
recipe scale-down
apply
eventually is_settled 3
kubectl delete -f applied >/dev/null
kubectl delete pvc --all >/dev/null

step 'the chart and the image of 0.5.0'
git -C "$repository" archive 24a32642 deploy/helm/chatty | tar --extract
"$repository/scripts/lib/image-root" "$CHATTY_PREVIOUS" old/image
sed -n '/^FROM scratch/,$ { s/--from=build //; p }' "$repository/Dockerfile" >old/Dockerfile
buildah --root "$PWD/images" --runroot /run/old-images --storage-driver vfs build --quiet --format docker \
  --tag "docker-archive:$PWD/old.tar:localhost/chatty:0.5.0" old >/dev/null
ctr --namespace k8s.io images import old.tar >/dev/null
helm install chat deploy/helm/chatty "${values[@]}" --set image.tag=0.5.0 >/dev/null
eventually is_settled 3
on 0 chatty --nick ann send lobby kept >/dev/null
# The chart turns calls off in a new chat. An upgrade must not do that again.
eventually are_calls no
on 0 chatty-server config set calls yes >/dev/null

step 'the new chart with --reuse-values, which keeps the image'
upgrade
rolls_out
prints 0.5.0 on 0 chatty-server -V || fail 'the image has changed'

step 'the new chart without it'
helm upgrade chat "$chart" "${values[@]}" >/dev/null
rolls_out
! prints 0.5.0 on 0 chatty-server status || fail 'an old server is left'
has_message 0 || fail 'the message is lost'
are_calls yes || fail "an existing chat's settings have changed"
kubectl get pods chat-{0,1,2} -o json | jq -e '[.items[].metadata.creationTimestamp | fromdate] | .[0] - .[1] >= 10 and .[1] - .[2] >= 10' >/dev/null ||
  fail "the rollout didn't wait after each pod"
step 'passed'
