#!/usr/bin/env bash
# Fuzzes every parser with libFuzzer: `run.sh fresh|continue OPTIONS`. "fresh" starts from the files of the tests,
# so that a seed gives the same run; "continue" also uses what earlier runs found. The options are those of libFuzzer.
# An input that fails is saved in target/fuzz/failures and named in the output. `run.sh build` only builds the fuzzers.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
tests/require.sh g++
start=$1
shift
# Our crates are compiled again with counters, and optimized, since speed finds more. Libraries are shared with
# the other tests.
export RUSTC_WORKSPACE_WRAPPER=$PWD/fuzz/rustc.sh CARGO_PROFILE_DEV_OPT_LEVEL=1
names=(packets recording logs objects manifests folder selector)
cargo build --locked --quiet --workspace --features netenf-fuzz/fuzzers "${names[@]/#/--example=}"
[[ $start != build ]] || exit 0
target=${CARGO_TARGET_DIR:-target}

# Recordings, objects and folders of the tests are the first inputs.
seeds() {
  case $1 in
    recording) find crates/flows/tests/testdata docs/demo tests/testdata/platforms/logs -name '*.jsonl' -size -64k ;;
    logs) find tests/testdata/platforms/logs -type f ;;
    objects) find crates/objects/tests/testdata docs/demo -name '*.yaml' ;;
    manifests) find docs/demo tests/cluster/derive -name '*.yaml' ;;
    folder) find tests/compat -name '*.yaml' ;;
  selector) echo fuzz/seeds/selector.txt ;;
  esac
}
for name in "${names[@]}"; do
  inputs=$target/fuzz/$start/$name
  if [[ $start == fresh ]]; then rm -rf "$inputs"; fi
  mkdir -p "$inputs" "$target/fuzz/failures"
  while read -r file; do cp "$file" "$inputs/${file//\//_}"; done < <(seeds "$name")
  echo "fuzzing $name" >&2
  "$target/debug/examples/$name" -artifact_prefix="$target/fuzz/failures/$name-" -max_len=65536 -timeout=10 \
    -rss_limit_mb=2048 -verbosity=0 -print_funcs=0 -print_final_stats=1 "$@" "$inputs" 2>&1 |
    { grep -vE '# Uses: |^###### |^WARNING: Failed to find function' || true; }
done
