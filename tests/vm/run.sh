#!/usr/bin/env bash
# Usage: run.sh API_SERVER PROGRAM [TEST...]
#
# Runs tests of the node agent on Debian's kernel, in a machine that QEMU emulates. The machine sees the files of this one
# without changing them. Its network leads only to API_SERVER. The test `virtual_machine::run` calls this script.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
work=$(realpath -m "${CARGO_TARGET_DIR:-target}/vm")
cache=${XDG_CACHE_HOME:-$HOME/.cache}/netenf/kernels
PATH+=:/usr/sbin:/sbin

# Emulation is slow, so these are the tests whose result can depend on the kernel.
server=$1 program=$2
tests=("${@:3}")
((${#tests[@]} > 0)) || tests=(drops::{ipvs,the_table} enforcing::{kernel_features::,policies::{an_,fragments},open_connections::{a_known,updates},names::only_,new_pods::first_,failure::{a_flood_costs_no_allowed_packet::case_1,rules_that}})

fail() {
  echo "error: $1" >&2
  exit "${2:-3}"
}

install_packages() {
  local pair missing=()
  for pair in qemu-system-x86_64:qemu-system-x86 ipvsadm:ipvsadm socat:socat depmod:kmod cpio:cpio; do
    command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}")
  done
  ((${#missing[@]} == 0)) || DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends "${missing[@]}" >/dev/null ||
    fail "cannot install the programs; run apt-get update && apt-get install ${missing[*]}"
}

# The package is only unpacked, so this machine's kernel stays as it is.
fetch_kernel() {
  local package part
  package=$(apt-cache depends linux-image-amd64 | awk '$1 == "Depends:" {print $2; exit}')
  [[ -n $package ]] || fail "Debian's package linux-image-amd64 is unknown; run apt-get update"
  version=${package#linux-image-} kernel=$cache/$package part=$cache/$package.part
  [[ ! -d $kernel ]] || return 0
  rm -rf "$part"
  mkdir -p "$part"
  (cd "$part" && apt-get download -qq "$package" && dpkg-deb --extract ./*.deb . && rm ./*.deb)
  [[ -d $part/lib ]] || ln -s usr/lib "$part/lib"
  depmod --basedir "$part" "$version"
  mv -T "$part" "$kernel"
}

# The first process mounts this machine's files below a layer in memory, and starts guest.sh.
write_initrd() {
  local root=$work/initrd module
  rm -rf "$root"
  mkdir -p "$root"/{bin,modules,host,layer,root}
  cp "$(command -v busybox)" "$root/bin"
  {
    echo '#!/bin/busybox sh'
    for module in $(modprobe --dirname "$kernel" --set-version "$version" --show-depends --all virtio_pci 9pnet_virtio 9p overlay |
      awk '$1 == "insmod" && !seen[$2]++ {print $2}'); do
      cp "$module" "$root/modules"
      echo "busybox insmod /modules/${module##*/}"
    done
    echo 'busybox mount -t 9p -o trans=virtio,ro,cache=loose,msize=1048576 host /host'
    echo 'busybox mount -t tmpfs layer /layer && busybox mkdir /layer/upper /layer/work'
    echo 'busybox mount -t overlay -o lowerdir=/host,upperdir=/layer/upper,workdir=/layer/work root /root'
    printf 'export NETENF_TEST_VM_KUBECONFIG=%q PATH=%q\n' "$NETENF_TEST_VM_KUBECONFIG" "$PATH"
    echo "exec /bin/busybox switch_root /root /bin/bash$(printf ' %q' "$PWD/tests/vm/guest.sh" "$kernel" "$server" "$program" "${tests[@]}")"
  } >"$root/init"
  chmod +x "$root/init"
  (cd "$root" && find . | cpio --quiet --create --format=newc) >"$work/initrd.cpio"
}

install_packages
fetch_kernel
write_initrd
timeout --foreground 1h qemu-system-x86_64 -accel tcg -cpu max -smp 2 -m 2G -nographic -no-reboot -nic "user,model=virtio-net-pci,restrict=on,guestfwd=tcp:10.0.2.100:443-cmd:busybox nc ${server/:/ }" \
  -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap \
  -kernel "$kernel/boot/vmlinuz-$version" -initrd "$work/initrd.cpio" \
  -append 'console=ttyS0 quiet panic=-1 mitigations=off' </dev/null | tee "$work/log"
grep -qE '^test result: ok\. [1-9]' "$work/log" || fail "tests failed on Linux $version; see $work/log" 1
