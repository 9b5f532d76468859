# Prepares the node of node.sh, and defines what its scripts share.
# shellcheck shell=bash disable=SC2034,SC2317  # variables for those scripts, and functions that `eventually` and the trap call
repository=$(cd -- "${BASH_SOURCE[0]%/*}/../.." && pwd)
chart=$repository/deploy/helm/chatty driver=$repository/tests/browser/driver.js
PATH=$CHATTY_BUILT:$PATH

step() { printf '%4d s  %s\n' "$SECONDS" "$1" | tee -a samples; }
fail() { echo "failed: $*" >&2 && exit 1; }
eventually() {
  local until=$((SECONDS + 120))
  until "$@" &>last; do
    ((SECONDS < until)) || fail "never: $*: $(<last)"
    sleep 1
  done
}
show_state() {
  kubectl get pods,jobs,pvc
  for pod in $(kubectl get pods -o name); do echo "── $pod" && kubectl logs --tail 12 "$pod"; done
}
trap '(($? == 0)) || show_state >&2' EXIT

on() { kubectl exec "chat-$1" -- "${@:2}"; }
has_logged() { kubectl logs "chat-$1" >log && grep -q "$2" log; }
pod_ids() { kubectl get pods chat-{0,1,2} -o jsonpath='{.items[*].metadata.uid}'; }
upgrade() { helm upgrade chat "$chart" --reuse-values "$@" >/dev/null; }
# shellcheck disable=SC1090  # a block of the manual
recipe() { source <(sed -n "/^\`\`\`sh recipe=$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$repository/docs/operate/kubernetes.md") >/dev/null; }
is_settled() { # SERVERS
  local members
  members=$(on 0 chatty-server status | sed -n 's/^Servers: //p' | tr -d , | xargs -n 1 | sort | xargs)
  [[ $members == "$(seq -f chat-%g 0 $(($1 - 1)) | xargs)" ]] && on 0 chatty health &&
    [[ $(kubectl get statefulset chat -o jsonpath='{.status.replicas} {.status.readyReplicas}') == "$1 $1" ]]
}

kubectl label namespace default pod-security.kubernetes.io/enforce=restricted >/dev/null
for n in {1..40}; do
  mkdir -p "volumes/$n"
  cat <<TEXT
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-$n }
spec:
  capacity: { storage: 10Gi }
  accessModes: [ReadWriteOnce]
  local: { path: $PWD/volumes/$n }
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }] } }
TEXT
done | kubectl apply -f - >/dev/null

# Deletes objects that their StatefulSet creates again. kubectl's own wait can hang if one of them is back at once.
renew() { # OBJECT…
  local old
  old=$(kubectl get "$@" -o json | jq -r '.items[].metadata.uid')
  kubectl delete --wait=false "$@" >/dev/null
  eventually are_gone "$old"
}

are_gone() { # UIDS
  local objects
  objects=$(kubectl get pods,pvc -o json) && ! grep -qF "$1" <<<"$objects"
}
