#!/usr/bin/env bash
# Fuzzes every parser with libFuzzer: `run.sh fresh|continue OPTIONS`. "fresh" starts from the files in seeds.txt,
# so that a seed gives the same run; "continue" also uses what earlier runs found. The options are those of libFuzzer.
# An input that fails is saved in target/fuzz/failures and named in the output. `run.sh build` only builds the fuzzer.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
tests/require.sh g++
start=$1
shift
# Our crates are compiled again with counters, and optimized, since speed finds more. Libraries are shared with
# the other tests.
export RUSTC_WORKSPACE_WRAPPER=$PWD/fuzz/rustc.sh CARGO_PROFILE_DEV_OPT_LEVEL=1
cargo build --locked --quiet --workspace --features netenf-fuzz/fuzzers --example=fuzzer
[[ $start != build ]] || exit 0
target=${CARGO_TARGET_DIR:-target}

shopt -s globstar dotglob
while read -r -u 3 name patterns; do
  inputs=$target/fuzz/$start/$name
  if [[ $start == fresh ]]; then rm -rf "$inputs"; fi
  mkdir -p "$inputs" "$target/fuzz/failures"
  for file in $patterns; do cp "$file" "$inputs/${file//\//_}"; done
  echo "fuzzing $name" >&2
  NETENF_FUZZ=$name "$target/debug/examples/fuzzer" -artifact_prefix="$target/fuzz/failures/$name-" -max_len=65536 \
    -timeout=10 -rss_limit_mb=2048 -verbosity=0 -print_funcs=0 -print_final_stats=1 "$@" "$inputs" 2>&1 |
    { grep -vE '# Uses: |^###### |^WARNING: Failed to find function' || true; }
done 3<fuzz/seeds.txt
