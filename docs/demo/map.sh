#!/usr/bin/env bash
# Usage: map.sh PLUGIN FORMAT
#
# Prints the map of the demo's namespace shop: the API is protected, and web is monitored and has begun to use a cache.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
plugin=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$here"/flows.jsonl "$here"/later.jsonl "$here"/state.yaml "$work"
cd "$work"
export NETENF_DIR=policies

step() {
  "$plugin" "$@" </dev/null >log 2>&1 || { cat log >&2; exit 1; }
}

step learn --input-file flows.jsonl --cluster-state state.yaml
step promote deployment/api -n shop --protect --accept monitor --cluster-state state.yaml --yes
step allow ujr958z
step promote deployment/web -n shop --direction egress
step learn --input-file later.jsonl --cluster-state state.yaml
"$plugin" map -n shop --cluster-state state.yaml -o "$2"
