#!/usr/bin/env bash
# Usage: lint.sh go|shell|script|workflows|dependencies
#
# Checks the Go files with gofmt and go vet, the shell scripts with shellcheck, the map's script with Biome, the
# workflows with actionlint, or the licences and sources of dependencies with cargo-deny.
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

# Prints the path of a linter: the pinned version if micromamba can install it, or else the one on the PATH.
linter() {
  if command -v micromamba >/dev/null; then
    NETENF_TEST_VERSIONS=current tests/peers/build.sh "$1"
  else
    tests/require.sh "$1" && command -v "$1"
  fi
}

lint_shell() {
  local shellcheck
  shellcheck=$(linter shellcheck)
  files '*.sh' | xargs "$shellcheck" .ci/run
}

lint_script() {
  local biome
  biome=$(linter biome)
  env --chdir=crates/map "$biome" lint --error-on-warnings src/page/script.js
}

lint_workflows() {
  local actionlint shellcheck
  actionlint=$(linter actionlint)
  shellcheck=$(linter shellcheck)
  "$actionlint" -shellcheck "$shellcheck" .github/workflows/*.yaml
}

lint_dependencies() {
  local deny
  deny=$(linter cargo-deny)
  "$deny" --locked check licenses sources
}

"lint_$1"
