#!/usr/bin/env bash
# Usage: lint.sh go|shell|script
#
# Checks the Go files with gofmt and go vet, the shell scripts with shellcheck, or the map's script with Biome.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Prints the files that match a pattern, also uncommitted ones, except those in unlinted.txt.
files() {
  find . \( -name target -o -name .git \) -prune -o -type f -path "$1" -printf '%P\n' | grep -vxFf tests/unlinted.txt
}

lint_go() {
  tests/require.sh go gofmt
  local files unformatted folder
  files=$(files '*.go')
  unformatted=$(xargs gofmt -l <<<"$files")
  if [[ -n $unformatted ]]; then
    echo "error: some Go files are not formatted; run: gofmt -w ${unformatted//$'\n'/ }" >&2
    exit 1
  fi
  for folder in $(xargs dirname <<<"$files" | sort -u); do
    # With the flags of peers/build.sh, the libraries are not compiled again.
    CGO_ENABLED=0 GOWORK=off go -C "$folder" vet -trimpath -gcflags=all=-dwarf=false .
  done
}

lint_shell() {
  local program=shellcheck
  if command -v micromamba >/dev/null; then
    program=$(NETENF_TEST_VERSIONS=current tests/peers/build.sh shellcheck)
  fi
  tests/require.sh "$program"
  files '*.sh' | xargs "$program" .ci/run
}

lint_script() {
  local program=biome
  if command -v micromamba >/dev/null; then
    program=$(NETENF_TEST_VERSIONS=current tests/peers/build.sh biome)
  fi
  tests/require.sh "$program"
  env --chdir=crates/map "$program" lint --error-on-warnings src/page/script.js
}

"lint_$1"
