#!/usr/bin/env bash
# Gives each library one version in the Go modules that `make test-all` builds: the highest that any of them needs. Go then
# compiles it once for all of them. Run this after you change one of these modules.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
modules=(addons agnhost cilium-oracle etcd flux-apply hubble knp-oracle kube-validate otelcol)

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
GOWORK=$folder/go.work go work init "${modules[@]/#/$PWD/}"
GOWORK=$folder/go.work go work sync
for module in "${modules[@]}"; do
  # Tests of some dependencies import modules that cannot be resolved; they are not built.
  go -C "$module" mod tidy -e
done
