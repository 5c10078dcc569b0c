#!/usr/bin/env bash
# Usage: NETENF_TEST_RELEASE=FOLDER record-files.sh
#
# Records the folders and the files that the plugin of a release writes, and its chart. It needs helm and jq.
set -euo pipefail
release=$(realpath "$NETENF_TEST_RELEASE")
cd "$(dirname "${BASH_SOURCE[0]}")"
inputs=$PWD/937b6311
mkdir -p "${release##*/}/cluster"
cd "${release##*/}"
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT

netenf() { env -i HOME="$home" NETENF_TEST_NOW=2026-09-02T12:30:00Z "$release/bin/kubectl-netenf" "$@"; }
in_shop() { netenf "$@" -n shop --cluster-state state.yaml; }
learn() { netenf learn --input-file "$1" --cluster-state state.yaml --dir "$2"; }

# Keeps all connections blocked about which the preflight of a folder asks.
acknowledge_all() {
  local id
  for id in $(in_shop promote namespace/shop --protect --dry-run -o json --dir "$1" | jq -r '.connections[].id'); do
    in_shop ack "$id" --reason unwanted --dir "$1"
  done
}

cp "$inputs"/{expect,migrate,unlabeled}.yaml "$inputs/later.jsonl.gz" "$release/docs/demo/state.yaml" .
cp "$inputs/cluster/expect.yaml" cluster
flows=$release/docs/demo/flows.jsonl

learn "$flows" policies
netenf promote deployment-web-egress deployment-web-ingress deployment-api-ingress statefulset-db-ingress -n shop --dir policies
in_shop promote deployment-api-ingress statefulset-db-ingress --protect --deny-uncovered all --dir policies
netenf demote --suspend statefulset-db-ingress -n shop --dir policies
learn later.jsonl.gz policies

# The first review exits with 1, since it leaves its decision pending. The second one writes it.
mkdir -p review
cp -r policies "$home"
review() { printf '%s\n' "$@" | netenf review --plain -A --dir "$home/policies"; }
review refuse 'done' no || true
cp "$home"/.local/state/netenf/decisions-*.json review/decisions.json
review 'done' yes
netenf get -A -o json --dir "$home/policies" >review/written.json

learn "$flows" protected
in_shop promote namespace/shop --scope workload --dir protected
in_shop allow --from deployment/web --to api.example.com:443 --dir protected
acknowledge_all protected
in_shop promote namespace/shop --protect --dir protected
in_shop export namespace/shop --form compact --output-dir compact --dir protected
mkdir -p helm
echo '{apiVersion: v2, name: shop, version: 1.0.0}' >helm/Chart.yaml
in_shop export namespace/shop --form helm --release shop --output-dir helm --dir protected
learn later.jsonl.gz protected

learn "$flows" boundary
in_shop promote namespace/shop --scope namespace --dir boundary
in_shop allow --from 198.51.100.1 --to deployment/api:8080 --dir boundary
acknowledge_all boundary
in_shop promote namespace/shop --protect --dir boundary

rm -rf ./*/.netenf/{local,lock}
chart=$release/charts/network-enforcer
helm package "$chart" --destination "$home"
mv "$home"/*.tgz chart.tgz
helm template network-enforcer "$chart" --set controller.image.repository=example.com/netenf \
  --show-only templates/user-roles.yaml >cluster/user-roles.yaml
