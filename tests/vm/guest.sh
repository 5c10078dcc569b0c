#!/usr/bin/env bash
# Usage: guest.sh KERNEL API_SERVER PROGRAM TEST...
#
# The first process of the machine that run.sh starts. KERNEL is the folder of the kernel's package.
set -eu
kernel=$1 server=$2 program=$3
shift 3
trap 'echo o >/proc/sysrq-trigger; sleep 60' EXIT
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs dev /dev
ln -s /proc/self/fd /dev/fd
mkdir -p /dev/shm /lib/modules
mount -t tmpfs shm /dev/shm
ln -sfn "$kernel/lib/modules/$(uname -r)" "/lib/modules/$(uname -r)"
modprobe --all br_netfilter virtio_net
ip link set lo up
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
socat "TCP-LISTEN:${server#*:},bind=${server%:*},fork,nodelay" TCP:10.0.2.100:443,nodelay &
echo "Linux $(uname -r)"
cd "$(dirname "$0")/../cluster"
CI=1 TMPDIR=/dev/shm "$program" --include-ignored --test-threads=1 --color=never "$@"
