#!/usr/bin/env bash
# Installs or builds the test peer NAME and prints the path of its program. If no program has the name of the peer, it
# prints the folder of its programs. README.md describes peers.
#
# The result is cached in ${XDG_CACHE_HOME:-~/.cache}/netenf/peers, and simultaneous calls make it only once.
set -euo pipefail
peers=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/netenf/peers
versions=${NETENF_TEST_VERSIONS:-current}

fail() {
  echo "error: $2" >&2
  exit "$1"
}

# Prints the conda-forge package of the peer, or nothing if it is built from its Go module.
choose_package() {
  [[ $versions != source ]] || return 0
  local list=$peers/packages/$versions.txt package
  [[ -f $list ]] || fail 2 "NETENF_TEST_VERSIONS is $versions; set it to current, oldest or source"
  package=$(awk -v name="$name" '$1 == name {print $2}' "$list")
  if [[ -z $package || -d $cache/${package/=/-} ]] || command -v micromamba >/dev/null; then
    echo "$package"
  elif [[ $versions != current ]]; then
    "$peers/../require.sh" micromamba
  fi
}

# The programs need nothing but the C library, so their dependencies are left out.
install_package() {
  echo "installing $package from conda-forge" >&2
  local create=(micromamba create --yes --no-deps --override-channels --channel conda-forge)
  # The prefix is temporary, so it stays out of the list of the user's environments.
  MAMBA_REGISTER_ENVS=false "${create[@]}" --quiet --prefix "$part/prefix" "$package" >&2 ||
    fail 3 "cannot install $package; see why with: ${create[*]} --dry-run --name netenf $package"
  mv "$part"/prefix/bin/* "$part"
  rm -rf "$part/prefix"
}

# Unpacks the programs in debian.txt and the libraries that this machine lacks. Installing them would start servers.
unpack_debian() {
  "$peers/../require.sh" apt-get
  local wanted plan missing archive program pattern
  mapfile -t wanted < <(cut -d' ' -f2 "$peers/$name/debian.txt" | sort -u)
  ((EUID != 0)) || apt-get update -qq >&2 || echo "note: some package lists are out of date" >&2
  plan=$(apt-get install --simulate --no-install-recommends "${wanted[@]}") ||
    fail 3 "cannot find ${wanted[*]}; run apt-get update"
  mapfile -t missing < <(awk '$1 == "Inst" {print $2}' <<<"$plan")
  mkdir "$part/root" "$part/lib"
  (cd "$part/root" && apt-get download -qq "${wanted[@]}" "${missing[@]}" >&2) ||
    fail 3 "cannot download ${wanted[*]}; run apt-get update"
  for archive in "$part"/root/*.deb; do dpkg-deb --extract "$archive" "$part/root"; done
  while read -r program _; do
    # Wrappers of the same name are in /usr/bin, which sorts first.
    cp "$(find "$part/root/usr" -path "*bin/$program" | LC_ALL=C sort | tail -n 1)" "$part"
  done <"$peers/$name/debian.txt"
  if [[ -f $peers/$name/data.txt ]]; then
    mkdir "$part/data"
    while read -r pattern; do
      (cd "$part/root" && compgen -G "$pattern" | xargs cp --recursive --parents --target-directory="$part/data")
    done <"$peers/$name/data.txt"
  fi
  find "$part/root" -name 'lib*.so.*' -exec cp --dereference {} "$part/lib" \;
  rm -rf "$part/root"
}

# Sets the versions that programs report, as their own builds do.
version_flags() {
  local minor cilium library
  # Clients cannot parse the default, v0.0.0-master. Version 1.X.Y of Kubernetes is version 0.X.Y of its libraries.
  minor=$(sed -nE 's/^\s*k8s\.io\/component-base v0\.([0-9.]+).*/\1/p' go.mod)
  for library in ${minor:+k8s.io/component-base/version k8s.io/client-go/pkg/version}; do
    printf ' %s' "-X $library.gitVersion=v1.$minor -X $library.gitMajor=1 -X $library.gitMinor=${minor%.*}" \
      "-X $library.gitTreeState=clean -X $library.buildDate=1970-01-01T00:00:00Z"
  done
  cilium=$(sed -nE 's/^\s*github\.com\/cilium\/cilium v([0-9.]+)$/\1/p' go.mod)
  [[ -z $cilium ]] || printf ' %s' "-X 'github.com/cilium/cilium/pkg/version.ciliumVersion=$cilium 0000000 1970-01-01T00:00:00Z'"
}

hash_sources() {
  {
    find . -type f \( -name '*.go' -o -name go.mod -o -name go.sum -o -name data.txt \) -print0 |
      LC_ALL=C sort -z | xargs -0 sha256sum
    echo "${flags[@]}"
  } | sha256sum | cut -d' ' -f1
}

build_module() {
  "$peers/../require.sh" go
  # The compiler is faster if it collects garbage less often.
  export GOFLAGS=-mod=readonly CGO_ENABLED=0 GOWORK=off GOGC=400
  local packages=() module path
  [[ -z $(find . -name '*.go' -print -quit) ]] || packages+=(./...)
  ! grep -q '^tool' go.mod || packages+=(tool)
  echo "building the test peer $name once (minutes on a cold cache)" >&2
  go build "${flags[@]}" -o "$part/" "${packages[@]}" >&2 &
  # The loop ends with the build, also if nothing reads the output any more.
  while kill -0 $! 2>/dev/null; do
    timeout 60 tail --pid=$! -f /dev/null >/dev/null || echo "  $SECONDS s: still building $name" >&2
  done
  wait $!

  [[ -f data.txt ]] || return 0
  mkdir "$part/data"
  while read -r module path; do
    [[ $(go list -deps -f '{{with .Module}}<{{.Path}}>{{end}}' "${packages[@]}") == *"<$module>"* ]] ||
      fail 2 "data.txt of $name names $module, which its programs do not import"
    cp --recursive --no-preserve=mode "$(go list -m -f '{{.Dir}}' "$module")/$path" "$part/data/"
  done <data.txt
}

exit_if_cached() {
  [[ -d $result ]] || return 0
  if [[ -x $result/$name ]]; then echo "$result/$name"; else echo "$result"; fi
  exit 0
}

clean_up() {
  jobs -p | xargs -r kill 2>/dev/null || true
  rm -rf "$part"
}

[[ $# -eq 1 ]] || fail 2 "name one folder of $peers"
name=$1
package=$(choose_package)
if [[ -n $package ]]; then
  result=$cache/${package/=/-}
elif [[ -f $peers/$name/debian.txt ]]; then
  result=$cache/$(cat "$peers/$name"/*.txt /etc/os-release | sha256sum | cut -d' ' -f1)
else
  [[ -f $peers/$name/go.mod ]] || fail 2 "there is no test peer $peers/$name"
  cd "$peers/$name"
  flags=(-trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags="-s -w$(version_flags)")
  [[ ! -f tags.txt ]] || flags+=("-tags=$(<tags.txt)")
  result=$cache/$(hash_sources)
fi
exit_if_cached

mkdir -p "$cache"
exec 9>"$result.lock"
if ! flock --nonblock 9; then
  echo "waiting for another process that makes the test peer $name" >&2
  flock 9
fi
exit_if_cached

# The result gets its name only when it is complete. A run that was killed may have left a part.
part=$result.part
rm -rf "$part"
mkdir "$part"
trap clean_up EXIT
if [[ -n $package ]]; then
  install_package
elif [[ -f $peers/$name/debian.txt ]]; then
  unpack_debian
else
  build_module
fi
[[ -n $(find "$part" -maxdepth 1 -type f -print -quit) ]] || fail 3 "the test peer $name has no program"
mv -T "$part" "$result"
echo "the test peer $name took $SECONDS s" >&2
exit_if_cached
