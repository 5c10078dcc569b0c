#!/usr/bin/env bash
# Usage: build-release.sh COMMIT
#
# Builds the plugin and the agent of a release from the history, and prints the folder for NETENF_TEST_RELEASE.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
commit=$1
folder=${XDG_CACHE_HOME:-$HOME/.cache}/netenf/releases/$commit

if [[ ! -d $folder ]]; then
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "error: this clone lacks the commit $commit; fetch it with: git fetch --unshallow" >&2
    exit 3
  fi
  mkdir -p "${folder%/*}"
  part=$(mktemp -d "$folder.XXXXXX")
  trap 'rm -rf "$part"' EXIT
  git archive "$commit" | tar -x -C "$part"
  mv -T "$part" "$folder"
fi
cd "$folder"
cargo build --locked --target-dir target -p kubectl-netenf -p netenf-agent >&2
pwd
