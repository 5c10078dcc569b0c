# Usage: node.sh NAME ADDRESSES
#
# Runs a node inside the namespaces of its cluster: containerd, kubelet and kube-proxy, in namespaces of their own. The
# node ends with this process. Its files stay in the folder NAME, so starting it again is like a reboot.
set -eu
export name=$1 addresses=$2

mount_cgroups() {
  mount -t sysfs sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r controllers _; do
    case $controllers in
    v2)
      mount -t cgroup2 cgroup2 /sys/fs/cgroup
      mkdir /sys/fs/cgroup/init
      # Only a cgroup without processes can pass its controllers on.
      echo 0 >/sys/fs/cgroup/init/cgroup.procs
      ;;
    unified) mount -t cgroup2 -o X-mount.mkdir cgroup2 /sys/fs/cgroup/unified ;;
    name=*) mount -t cgroup -o "X-mount.mkdir,none,$controllers" cgroup "/sys/fs/cgroup/${controllers#name=}" ;;
    *) mount -t cgroup -o "X-mount.mkdir,$controllers" cgroup "/sys/fs/cgroup/$controllers" ;;
    esac
  done <../cgroups
}

# The kubelet changes these settings of the whole machine unless it reads these values.
hide_machine_settings() {
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" >"/run/${setting//\//.}"
    mount --bind "/run/${setting//\//.}" "/proc/sys/${setting%=*}"
  done
}

connect() {
  sysctl -qew net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0 \
    net.bridge.bridge-nf-call-ip{,6}tables=1
  # The same MAC address after a reboot keeps the caches of the neighbors valid.
  nsenter --net=/proc/1/ns/net ip link add "$name" up master nodes type veth \
    peer eth0 address "02:00:00:00:00:${name#node-}" netns 1
  ip link set lo up
  ip link set eth0 up
  ip -batch network
  bash -eu overlay.sh
  bash -eu dns-cache.sh
}

# Runs as the first process of the node, while /proc is still that of the cluster.
enter() {
  read -r pid _ </proc/self/stat
  echo "$pid" >pid
  while read -r _ cgroup; do
    mkdir "$cgroup/$name-$pid"
    echo 0 >"$cgroup/$name-$pid/cgroup.procs"
  done <../cgroups
  connect
  exec unshare --cgroup bash -euc boot
}

boot() {
  mount -t proc proc /proc
  echo "$name" >/proc/sys/kernel/hostname
  mount_cgroups
  [ ! -e cilium ] || mount -t bpf bpf /sys/fs/bpf
  mount -t tmpfs tmpfs /run
  mkdir -p lib log /run/node
  mount --bind . /run/node
  mount --bind lib /var/lib
  mount --bind log /var/log
  hide_machine_settings
  mount --make-rshared /

  containerd --config=containerd.toml &
  until [ -S /run/containerd/containerd.sock ]; do kill -0 $!; sleep 0.05; done
  kubelet --config=kubelet.yaml --kubeconfig=kubelet.kubeconfig --node-ip="$addresses" &
  kube-proxy --config=kube-proxy.yaml &
  wait -n
}

cd "$name"
export -f mount_cgroups hide_machine_settings connect enter boot
exec unshare --mount --net --pid --uts --ipc --kill-child bash -euc enter
