# Installs the Debian packages of the programs in packages.txt that are missing. It never removes a package.
set -eu
PATH+=:/usr/sbin:/sbin
missing=()
while read -r program package; do
  command -v "$program" >/dev/null || [[ " ${missing[*]} " == *" $package "* ]] || missing+=("$package")
done <"$(dirname "$0")/packages.txt"
PATH=/usr/lib/cni:/usr/libexec/cni:/opt/cni/bin command -v bridge >/dev/null || missing+=(containernetworking-plugins)
[ "${ENFORCER:-}" != cilium ] || command -v clang-19 >/dev/null || missing+=(clang-19)
[ ${#missing[@]} -gt 0 ] || exit 0

if [ $EUID -ne 0 ] || ! command -v apt-get >/dev/null; then
  echo "note: the local cluster needs these packages; install them as root: ${missing[*]}" >&2
  exit 0
fi
echo "Installing ${missing[*]}" >&2
apt-get update -qq >&2 || echo "note: some package lists are out of date" >&2
DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends --no-remove "${missing[@]}" >/dev/null || {
  echo "error: apt-get failed; install these packages or their equivalents yourself: ${missing[*]}" >&2
  exit 3
}
