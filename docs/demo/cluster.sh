#!/usr/bin/env bash
# Learns from the traffic of pods and protects one workload, in the namespace shop of a local cluster with the chart.
# Called by `make demo-cluster`.
set -euo pipefail
cd "$(dirname "$0")"
if [ ! -e "$(dirname "${KUBECONFIG:-/}")/options.json" ]; then
  echo "error: KUBECONFIG is not that of a local cluster; run \`make cluster demo-cluster\`" >&2
  exit 2
fi
if ! kubectl get daemonset/kube-router -n kube-system &>/dev/null; then
  echo "error: nothing enforces policies in this cluster; start one with ENFORCER=kube-router" >&2
  exit 2
fi

step() { printf '\n# %s\n' "$1"; }
run() {
  printf '$ kubectl -n shop'
  for word; do
    if [[ $word == *[\ {\[]* ]]; then printf " '%s'" "$word"; else printf ' %s' "$word"; fi
  done
  echo
  kubectl -n shop "$@" 2>&1
}
await() { kubectl -n shop wait --timeout=2m "$@" >/dev/null; }
name=deployment-db-ingress
connect=(-- /agnhost connect --timeout=5s db:5432)

step "1. Start three workloads: web calls db, and guest calls nobody"
kubectl delete namespace shop --ignore-not-found >/dev/null
kubectl create namespace shop >/dev/null
run apply -f shop.yaml
await --for=condition=Available deployment --all

step "2. The agent learns proposals from their traffic"
await --for=create wnpp/$name
await --for=jsonpath='{.status.rules[0].port}' wnpp/$name
run get wnpp

step "3. Promote db's proposal to monitor: nothing is blocked"
run label wnpp/$name networkenforcer.kubewarden.io/promote=monitor
await --for=create wnp/$name
await --for=jsonpath='{.status.conditions[?(@.type=="Ready")].status}=True' wnp/$name

step "4. guest connects to db. That works, and is reported as a violation"
run exec deployment/guest "${connect[@]}"
await --for=jsonpath='{.status.violations[0].id}' wnp/$name
run get wnp

step "5. Acknowledge that this connection will be denied, and protect db"
id=$(kubectl -n shop get wnp/$name -o jsonpath='{.status.violations[0].id}')
run annotate wnp/$name "networkenforcer.kubewarden.io/acknowledge-$id=guest has no business here"
await --for=condition=WouldDeny=False wnp/$name
run patch wnp/$name --type=merge -p '{"spec":{"mode":"protect"}}'
await --for=condition=Enforced wnp/$name
run get wnp,networkpolicy

step "6. web still reaches db, and guest does not"
# The nodes need a moment to apply the NetworkPolicy.
SECONDS=0
while ((SECONDS < 60)) && kubectl -n shop exec deployment/guest "${connect[@]}" &>/dev/null; do :; done
run exec deployment/web "${connect[@]}"
if run exec deployment/guest "${connect[@]}"; then
  echo "error: guest still reaches db; see \`kubectl -n kube-system logs daemonset/kube-router\`" >&2
  exit 1
fi
printf '\ndb is protected.\n'
