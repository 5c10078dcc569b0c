#!/usr/bin/env bash
# Usage: build-release.sh COMMIT [PROGRAM]
#
# Builds the plugin and the agent of a release from the history, and prints the folder for NETENF_TEST_RELEASE. The
# programs are in its folder `bin`. They are optimized as that release was, so benchmarks can compare with them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
if ! commit=$(git rev-parse --quiet --verify "$1^{commit}"); then
  echo "error: this clone lacks the commit $1; fetch it with: git fetch --unshallow" >&2
  exit 3
fi
folder=${XDG_CACHE_HOME:-$HOME/.cache}/netenf/releases/${commit:0:8}

if [[ ! -d $folder ]]; then
  mkdir -p "${folder%/*}"
  part=$(mktemp -d "$folder.XXXXXX")
  trap 'rm -rf "$part"' EXIT
  git archive "$commit" | tar -x -C "$part"
  mv -T "$part" "$folder"
fi
cd "$folder"
for program in ${2:-kubectl-netenf netenf-agent}; do
  [[ ! -x bin/$program ]] || continue
  cargo build --locked --release --target-dir target -p "$program" >&2
  mkdir -p bin
  mv "target/release/$program" bin
done
rm -rf target
pwd
