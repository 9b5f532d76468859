#!/usr/bin/env bash
# Runs a script on one real Kubernetes node with an Ingress controller, in namespaces that end with it. Needs root.
#
# usage: tests/kubernetes/node.sh IMAGE SCRIPT
#
# IMAGE is the archive from scripts/package. The script starts in an empty folder. Its network has no route out.
set -euo pipefail

if [[ -z ${CHATTY_NODE_FOLDER-} ]]; then
  (($# == 2)) || { sed -n '2,6s/^# \{0,1\}//p' "$0" >&2; exit 2; }
  missing=()
  for program in helm kubectl kubelet kube-{apiserver,controller-manager,scheduler,proxy} etcd coredns traefik \
    containerd ctr runc /usr/lib/cni/bridge iptables buildah busybox openssl jq curl; do
    command -v "$program" >/dev/null || missing+=("$program")
  done
  if ((${#missing[@]} > 0)); then
    cat >&2 <<TEXT
These programs are missing: ${missing[*]}
conda-forge has kubernetes-helm, kubernetes-server, kubernetes-node, kubernetes-client, etcd, coredns and traefik.
Debian has containerd, runc, containernetworking-plugins, iptables, buildah, busybox-static, openssl, jq and curl.
TEXT
    exit 77
  fi
  CHATTY_NODE_FOLDER=$(mktemp -d)
  export CHATTY_NODE_FOLDER
  trap 'rm -rf --one-file-system "$CHATTY_NODE_FOLDER"' EXIT
  unshare --net --mount --pid --uts --ipc --fork --kill-child --mount-proc "$0" "$(realpath "$1")" "$(realpath "$2")"
  exit
fi

node=$CHATTY_NODE_FOLDER
cd "$node"
export KUBECONFIG=$node/kubeconfig HOME=$node/home
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
hostname node
mount --make-rshared /
for folder in /run /var/lib /var/log; do mount -t tmpfs none "$folder"; done
[[ ! -d /opt ]] || mount -t tmpfs none /opt

# The kubelet must not change this machine, so control groups are read-only, and its global settings are plain files.
while read -r folder; do mount -o remount,bind,ro "$folder"; done < <(findmnt -n -l -o TARGET -t cgroup,cgroup2)
for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
  [[ -e /proc/sys/$setting ]] || continue
  echo 0 >"/run/${setting//\//-}"
  mount --bind "/run/${setting//\//-}" "/proc/sys/$setting"
done

# Pods are in 10.222.0.0/24, and Services in 10.223.0.0/24.
address=10.222.0.1
ip link set lo up
ip link add cni0 type bridge
ip address add "$address/24" dev cni0
ip link set cni0 up
ip route add 10.223.0.0/24 dev cni0
mkdir cni home
cat >cni/pods.conflist <<TEXT
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.222.0.0/24"}}]}
TEXT
# shellcheck disable=SC2016  # for the new script
printf '#!/bin/sh\nexec runc --rootless=true "$@"\n' | install /dev/stdin runc-without-cgroups
cat >containerd.toml <<TEXT
version = 2
root = "$node/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_cgroup = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$node/cni" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = { BinaryName = "$node/runc-without-cgroups" }
TEXT
cat >kubelet.yaml <<TEXT
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 1Mi }
oomScoreAdj: 0
resolvConf: ""
clusterDNS: [$address]
clusterDomain: cluster.local
volumePluginDir: /run/volume-plugins
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
TEXT
# As in kubeadm's clusters, answers are cached for 30 seconds.
cat >Corefile <<TEXT
cluster.local {
  bind $address
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG node
    ttl 30
  }
  cache 30
}
TEXT
openssl genrsa -out accounts.key 2048 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,1,system:masters" >tokens
{
  kubectl config set-cluster node --server https://127.0.0.1:6443 --insecure-skip-tls-verify
  kubectl config set-credentials admin --token "$token"
  kubectl config set-context node --cluster node --user admin
  kubectl config use-context node
} >/dev/null

start() { "$@" &>"$1.log" & }
await() { # LOG COMMAND…
  local until=$((SECONDS + 300))
  until "${@:2}" &>/dev/null; do
    ((SECONDS < until)) || { tail "$1.log" >&2; exit 1; }
    sleep 1
  done
}
start containerd --config containerd.toml
start etcd --data-dir /run/etcd
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir pki --advertise-address "$address" \
  --token-auth-file tokens --authorization-mode RBAC --service-cluster-ip-range 10.223.0.0/24 \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
  --service-account-issuer https://kubernetes.default.svc --kubelet-preferred-address-types InternalIP

# No image can be pulled, so make the one that holds a pod's namespaces.
buildah=(buildah --root "$node/images" --runroot /run/images --storage-driver vfs)
pause=$("${buildah[@]}" from scratch)
"${buildah[@]}" copy --quiet "$pause" "$(command -v busybox)" /sleep
"${buildah[@]}" config --entrypoint '["/sleep", "1000000"]' "$pause"
"${buildah[@]}" commit --quiet "$pause" docker-archive:pause.tar:localhost/pause:1 >/dev/null
await containerd ctr version
for image in pause.tar "$1"; do ctr --namespace k8s.io images import "$image" >/dev/null; done

await kube-apiserver kubectl get --raw /readyz
start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
  --service-account-private-key-file accounts.key --root-ca-file pki/apiserver.crt --flex-volume-plugin-dir /run/volume-plugins
start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip "$address"
start kube-proxy --kubeconfig kubeconfig --conntrack-max-per-core 0 --oom-score-adj 0 --cluster-cidr 10.222.0.0/24
start coredns
start traefik --providers.kubernetesingress --entrypoints.https.address=:443 --entrypoints.https.http.tls \
  --global.checknewversion=false
await kubelet kubectl wait --for condition=Ready node/node
await kube-controller-manager kubectl get serviceaccount default

cd home
"$2"
