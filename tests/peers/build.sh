#!/usr/bin/env bash
# Builds the test peer tests/peers/NAME and prints the path of its program. If no program has the name of the peer, it
# prints the folder of its programs. The result is cached, and simultaneous calls build only once.
#
# A peer is a Go module. Its commands and the tools in its go.mod are built. Its data.txt may list files to copy from
# other modules to the folder "data" beside the program, one "MODULE PATH" per line.
# The cache is ${XDG_CACHE_HOME:-~/.cache}/netenf/peers/<sha256 of the sources and build flags>/.
set -euo pipefail

if [ $# -ne 1 ]; then
  echo "usage: ${0##*/} NAME   (a folder of $(dirname "$0"))" >&2
  exit 2
fi
name=$1
source=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)/$name
if [ ! -f "$source/go.mod" ]; then
  echo "error: there is no test peer $source" >&2
  exit 2
fi
cd "$source"

# Set the version of Kubernetes programs, as the build of Kubernetes does. The default, v0.0.0-master, cannot be parsed by
# clients. Version 1.X.Y of Kubernetes is version 0.X.Y of its libraries.
stamp=
minor=$(sed -nE 's/^\s*k8s\.io\/component-base v0\.([0-9.]+).*/\1/p' go.mod)
if [ -n "$minor" ]; then
  for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
    stamp+=" -X $package.gitVersion=v1.$minor -X $package.gitMajor=1 -X $package.gitMinor=${minor%.*}"
    stamp+=" -X $package.gitTreeState=clean -X $package.buildDate=1970-01-01T00:00:00Z"
  done
fi
# Hubble reports the version of Cilium to its clients.
cilium=$(sed -nE 's/^\s*github\.com\/cilium\/cilium v([0-9.]+)$/\1/p' go.mod)
[ -z "$cilium" ] || stamp+=" -X 'github.com/cilium/cilium/pkg/version.ciliumVersion=$cilium 0000000 1970-01-01T00:00:00Z'"
flags=(-trimpath -buildvcs=false -ldflags="-s -w$stamp")

key=$({
  find . -type f \( -name '*.go' -o -name go.mod -o -name go.sum -o -name data.txt \) -print0 |
    LC_ALL=C sort -z | xargs -0 sha256sum
  echo "${flags[@]}"
} | sha256sum | cut -d' ' -f1)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/netenf/peers
built=$cache/$key

# Prints the cached result, if there is one. A result is moved here only when it is complete.
found() {
  [ -d "$built" ] || return
  if [ -x "$built/$name" ]; then echo "$built/$name"; else echo "$built"; fi
}
if found; then exit 0; fi

command -v go >/dev/null || {
  echo "error: the test peer $name is built with Go, and there is no go; install it and try again" >&2
  exit 3
}
mkdir -p "$cache"
exec 9>"$cache/$key.lock"
if ! flock --nonblock 9; then
  echo "the test peer $name is being built by another process: waiting for it" >&2
  flock 9
fi
if found; then exit 0; fi # built while this call waited

# The compiler is faster if it collects garbage less often.
export GOFLAGS=-mod=readonly CGO_ENABLED=0 GOWORK=off GOGC=400
part=$(mktemp -d "$cache/.$name.XXXXXX")
trap 'rm -rf "$part"; [ -z "$(jobs -p)" ] || kill $(jobs -p)' EXIT
packages=()
[ -z "$(find . -name '*.go' -print -quit)" ] || packages+=(./...)
! grep -q '^tool' go.mod || packages+=(tool)
echo "building the test peer $name once (minutes on a cold cache); fetching its modules" >&2
SECONDS=0
mapfile -t programs < <(go list -f '{{if eq .Name "main"}}{{.ImportPath}}{{end}}' "${packages[@]}" | grep .)
for number in "${!programs[@]}"; do
  echo "  $SECONDS s: go build ${programs[number]} ($((number + 1)) of ${#programs[@]})" >&2
  go build "${flags[@]}" -o "$part/" "${programs[number]}" >&2 &
  # The loop ends with the build, also if nothing reads the output any more.
  while kill -0 $! 2>/dev/null; do
    timeout 30 tail --pid=$! -f /dev/null >/dev/null || echo "  $SECONDS s: still building $name" >&2
  done
  wait $!
done
if [ -f data.txt ]; then
  mkdir "$part/data"
  while read -r module path; do
    go mod download "$module" >&2
    cp "$(go list -m -f '{{.Dir}}' "$module")/$path" "$part/data/"
  done <data.txt
  chmod -R u+w "$part/data"
fi
if [ -z "$(find "$part" -maxdepth 1 -type f -print -quit)" ]; then
  echo "error: building $source gave no program" >&2
  exit 3
fi
trap - EXIT
chmod 755 "$part"
mv -T "$part" "$built"
echo "built the test peer $name in $SECONDS s: $built" >&2
found
