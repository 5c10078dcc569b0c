#!/usr/bin/env bash
# Usage: run.sh [--continue] GROUP...
#
# Builds and runs groups of tests: unit and cli, which need only Rust and gcc; slow and extra, which are those of their
# tests that take long or need more; lint, cluster, packets, e2e, kernel, interop, schemas, fuzz and oldest.
# Beside cluster, slow also has the long tests on API servers.
# docs/testing.md says what each covers. Prints a line for each step with its time and CPU time, the output of those that
# fail, and at the end the slowest and the skipped tests. The output of all steps is in target/test-logs.
# With --continue, the last run's output stays there, and its tests count in the summary.
#
# `cargo test` runs one test program after the other, although those with servers mostly wait. Here they run side by
# side, and the steps that only compute use the time that is left.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
continues=0
if [[ ${1:-} == --continue ]]; then
  continues=1
  shift
fi
groups=" $* "
logs=$(realpath -m "${CARGO_TARGET_DIR:-target}/test-logs")
# Every call of cargo selects all packages and a test or an example. Other selections enable other features, and compile
# the libraries again.
workspace=(--locked --workspace)
# The same commit gets the same result. Another seed tries other cases.
export PROPTEST_RNG_SEED=${PROPTEST_RNG_SEED:-1}
# The compiler is faster with huge pages.
export MALLOC_CONF=${MALLOC_CONF:-thp:always,metadata_thp:always}

fail() {
  echo "error: $1" >&2
  exit 2
}

has() {
  local group
  for group in "$@"; do [[ $groups != *" $group "* ]] || return 0; done
  return 1
}

# step NAME COMMAND...
step() {
  local name=$1 status=0 result=ok TIMEFORMAT='%0R %0U %0S' times elapsed user system
  local log=$logs/${name//[ \/]/-}.log
  shift
  touch "$log.running"
  # A server that a test left behind must not hold the locks of this script and of .ci/run.
  times=$({ time "$@" >"$log" 2>&1 8>&- 9>&-; } 2>&1) || status=$?
  read -r elapsed user system <<<"$times"
  rm "$log.running"
  if ((status != 0)); then
    result=FAILED
    echo "$name" >>"$logs/failed"
    grep -vE '^test .* \.\.\. (ok|ignored)|^lock |^ +(Compiling|Checking) ' "$log" || true
  fi
  printf '%-6s %5d s %5d s CPU  %s%s\n' "$result" "$elapsed" $((user + system)) "$name" "$(count_tests "$log" | sed 's/^/: /')"
}

# count_tests [VARIABLE=VALUE]... LOG...
count_tests() {
  awk -f tests/count.awk "$@"
}

# Runs functions side by side. Each gets a process group, which lets `stop` end all of it.
run_lanes() {
  local lane leaders=()
  set -m
  for lane in "$@"; do
    "$lane" </dev/null &
    leaders+=("$!")
  done
  set +m
  for lane in "$@"; do
    wait "${leaders[0]}" || echo "$lane" >>"$logs/failed"
    leaders=("${leaders[@]:1}")
  done
}

# Ends the lanes after an interruption.
stop() {
  local leader
  for leader in $(jobs -p); do
    { kill -- "-$leader" && kill -s CONT -- "-$leader"; } 2>/dev/null || true
  done
}

show_unfinished_steps() {
  local mark
  for mark in "$logs"/*.running; do
    if [[ -e $mark ]]; then tail --verbose --lines=10 "${mark%.running}"; fi
  done
}

# Builds targets, and lists "FOLDER TARGET PROGRAM" for each test program. Cargo's progress goes to the terminal.
build() {
  local pattern='.*"manifest_path":"([^"]*)/Cargo.toml".*"name":"([^"]*)".*"test":true\},"features".*"executable":"([^"]*)".*'
  cargo build "${workspace[@]}" --message-format=json-render-diagnostics "$@" 2>&7 |
    sed -nE "s#$pattern#\1\t\2\t\3#p" | sort >>"$logs/programs"
}

# Prints the group of a test program, by its package and target.
group_of() {
  case $1 in
  cli/it) echo cli ;;
  schemas/schemas) echo schemas ;;
  cli/interop | telemetry/collector) echo interop ;;
  cluster/cluster | cluster/chart) echo cluster ;;
  cluster/kernel) echo kernel ;;
  cluster/e2e) echo e2e ;;
  cluster/conformance) echo conformance ;;
  *) echo unit ;;
  esac
}

# ignored_tests PROGRAM GROUP: prints the tests that are ignored for the reason of the group slow or extra.
ignored_tests() {
  local reason='slow;'
  [[ $2 == slow ]] || reason='needs '
  RUSTC_BOOTSTRAP=1 "$1" -Zunstable-options --list --format=json |
    sed -nE 's/.*"name": "([^"]*)".*"ignore_message": "'"$reason"'.*/\1/p'
}

# run_tests PATTERN LABEL ARGUMENTS...: runs the test programs whose "GROUP PACKAGE/TARGET" matches.
run_tests() {
  local pattern=$1 label=$2 folder target program name names=() count=0
  shift 2
  while IFS=$'\t' read -r -u 3 folder target program; do
    name="$(group_of "${folder##*/}/$target") ${folder##*/}/$target"
    [[ $name =~ $pattern ]] || continue
    if [[ $label == slow || $label == extra ]]; then
      mapfile -t names < <(ignored_tests "$program" "$label")
      ((${#names[@]} > 0)) || continue
    fi
    count=$((count + 1))
    # The test harness of a stable compiler reports times only with RUSTC_BOOTSTRAP. Many Go servers run at once, and
    # need less CPU time with one thread each.
    step "$name${label:+ $label}" env --chdir="$folder" RUSTC_BOOTSTRAP=1 INSTA_WORKSPACE_ROOT="$PWD" \
      GOMAXPROCS=1 GOGC=300 "$program" -Zunstable-options --report-time "$@" "${names[@]}" 7>&-
  done 3<"$logs/programs"
  ((count > 0)) || fail "no test program matches $pattern; see $logs/programs"
}

fetch_peers() {
  local peers=() peer
  if has cluster kernel packets e2e oldest; then peers+=(control-plane kubectl etcd); fi
  if has cluster packets e2e oldest; then peers+=(helm); fi
  if has cluster e2e oldest; then peers+=(hubble otelcol); fi
  if has packets e2e oldest; then peers+=(node addons agnhost servers); fi
  if has cluster oldest; then peers+=(promtool); fi
  if has cluster; then peers+=(flux-apply); fi
  if has e2e; then peers+=(network-policy-api shop); fi
  if has kernel; then peers+=(addons); fi
  if has interop; then peers+=(kubectl otelcol knp-oracle cilium-oracle kube-validate); fi
  for peer in $(printf '%s\n' "${peers[@]}" | awk '!seen[$0]++'); do
    step "peer $peer" tests/peers/build.sh "$peer"
    [[ ! -e $logs/failed ]] || return 0
  done
}

build_tests() {
  local targets=()
  if has unit cli slow extra; then step build build --bins --tests; fi
  if has schemas; then targets+=(--test=schemas); fi
  if has interop; then targets+=(--test={interop,collector}); fi
  if has cluster oldest; then targets+=(--test={cluster,chart}); fi
  if has packets e2e oldest; then targets+=(--test=e2e); fi
  if has e2e; then targets+=(--test=conformance); fi
  if has kernel; then targets+=(--test=kernel); fi
  if ((${#targets[@]} > 0)); then step "build suites" build --bins "${targets[@]}"; fi
}

with_nodes() {
  local packets=(packets:: boundary:: enforcing::)
  if has packets; then run_tests '^e2e ' packets "${packets[@]}"; fi
  if has e2e; then run_tests '^e2e ' '' --test-threads=32 "${packets[@]/#/--skip=}"; fi
  if has oldest; then
    run_tests '^e2e ' workflow --test-threads=8 learning:: roles:: apply:: node_agent:: chart::upgrade
  fi
}

# These mostly compute, and have ample time limits.
beside_nodes() {
  if has unit; then NETENF_TEST_STANDALONE=1 run_tests '^unit ' ''; fi
  # The plugin waits for the disk after each write.
  if has cli; then NETENF_TEST_STANDALONE=1 run_tests '^cli ' '' --test-threads=$((2 * $(nproc))); fi
  if has slow; then NETENF_TEST_STANDALONE=1 run_tests '^(unit|cli) ' slow --ignored --exact; fi
  if has extra; then run_tests '^(unit|cli) ' extra --ignored --exact; fi
  if has schemas; then run_tests '^schemas ' ''; fi
  if has interop; then
    run_tests '/interop$' ''
    run_tests '/collector$' '' --test-threads=4
  fi
  if has cluster oldest; then run_tests '/chart$' '' --test-threads=3; fi
  if has kernel; then run_tests '^kernel ' '' --test-threads=2; fi
  if has e2e; then run_tests '^conformance ' '' --include-ignored --skip the_upstream_suites; fi
}

with_api_servers() {
  has cluster || return 0
  run_tests '/cluster$' '' --test-threads=8
  if has slow; then run_tests '/cluster$' slow --test-threads=4 --ignored --exact; fi
}

# The two largest suites at once are no faster on two cores, and miss their time limits.
test_all() {
  trap stop EXIT
  run_lanes with_nodes beside_nodes
  with_api_servers
}

lint_and_fuzz() {
  # Compilers have no time limit, so they get only the CPU time that the tests leave.
  local idle=(nice -n 19) all=("${workspace[@]}" --features netenf-fuzz/fuzzers)
  if has lint; then
    step "lint rustfmt" cargo fmt --all --check
    step "lint shell" tests/lint.sh shell
    step "lint script" tests/lint.sh script
    step "lint workflows" tests/lint.sh workflows
    step "lint dependencies" tests/lint.sh dependencies
    step "lint go" tests/lint.sh go
    step "lint clippy" "${idle[@]}" cargo clippy "${all[@]}" --all-targets -- -D warnings
    # --all-targets leaves out the suites that `cargo test` does not run.
    step "lint clippy suites" "${idle[@]}" cargo clippy "${all[@]}" --bins --test '*' -- -D warnings
    step "lint doc" "${idle[@]}" env RUSTDOCFLAGS="-D warnings" \
      cargo doc "${all[@]}" --no-deps --lib --bins --example=fuzzer
  fi
  if has fuzz; then
    step "fuzz build" "${idle[@]}" bash fuzz/run.sh build
    step "fuzz run" nice -n 10 bash fuzz/run.sh fresh -runs=5000 -seed=1
  fi
}

summarize() {
  local slowest
  slowest=$(awk '/^(lock|test) .*<[0-9.]+s>$/ && !seen[FILENAME, $2]++ {
    program = FILENAME; sub(/.*\//, "", program); sub(/\.log$/, "", program)
    printf "%8.1f s  %s %s\n", substr($NF, 2), program, $2
  }' "$logs"/*.log | sort -rn | sed -n 1,10p)
  [[ -z $slowest ]] || printf '\nThe ten slowest tests:\n%s\n' "$slowest"
  printf '\nAll steps took %d s.\n' $SECONDS
  [[ ! -e $logs/failed ]] || sed 's/^/failed step: /' "$logs/failed"
  count_tests reasons=1 ran_slow="$(has slow && echo 1)" ran_extra="$(has extra && echo 1)" "$logs"/*.log
}

[[ $groups =~ ^(\ (lint|unit|cli|slow|extra|schemas|fuzz|interop|cluster|kernel|packets|e2e|oldest))+\ $ ]] || fail "unknown group in:$groups"
if has lint interop cluster kernel packets e2e oldest; then tests/require.sh go; fi
if has lint fuzz; then tests/require.sh g++; fi
tests/require.sh flock
mkdir -p "$logs"
exec 7>&2 8>"$logs.lock"
flock --nonblock 8 || fail "another run uses $logs; wait for it"
if ((continues)); then rm -f "$logs"/{failed,programs}; else rm -f "$logs"/*; fi
trap 'stop; show_unfinished_steps' EXIT
run_lanes fetch_peers build_tests
if [[ ! -e $logs/failed ]]; then run_lanes lint_and_fuzz test_all; fi
summarize
[[ ! -e $logs/failed ]]
