# Usage: sandbox.sh CLUSTERS [NAME]
#
# Removes the clusters in the folder CLUSTERS that no longer run. With NAME, it then creates the folder, cgroups and
# namespaces of a cluster and prints "ready". It removes them when standard input closes or their first process is killed.
# The folder of a cluster is locked for as long as it runs.
set -eu
shopt -s nullglob
clusters=$1

remove() {
  if [ -e "$1/cgroups" ]; then
    while read -r _ cgroup; do
      # A cgroup is busy for a moment after its last process ended.
      for _ in {1..100}; do
        [ -d "$cgroup" ] || break
        find "$cgroup" -depth -type d -delete 2>/dev/null || sleep 0.1
      done
      [ ! -d "$cgroup" ] || { echo "$cgroup is busy; end its processes and try again" >&2; return 1; }
    done <"$1/cgroups"
  fi
  rm -rf --one-file-system -- "$1"
}

# With cgroup v1 the cluster stays below the caller's cgroups. With v2 it cannot, since they have processes.
create_cgroups() {
  while IFS=: read -r _ controllers path; do
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
      [ -z "$controllers" ] || continue
      controllers=v2 parent=/sys/fs/cgroup
    else
      controllers=${controllers:-unified}
      parent=/sys/fs/cgroup/${controllers#name=}
      [ ! -d "$parent$path" ] || parent+=${path%/}
      [ -d "$parent" ] || continue
    fi
    echo "$controllers $parent/$1" >>cgroups
    mkdir "$parent/$1"
    case $controllers in
    v2) sed -E 's/\w+/+&/g' "$parent/$1/cgroup.controllers" >"$parent/$1/cgroup.subtree_control" ;;
    cpuset)
      cp "$parent"/cpuset.{cpus,mems} "$parent/$1"
      echo 1 >"$parent/$1/cgroup.clone_children"
      ;;
    esac
  done </proc/self/cgroup
}

init() {
  # Until /proc is mounted again, it has the process ids of the machine.
  read -r pid _ </proc/self/stat
  echo "$pid" >pid
  mount -t proc proc /proc
  ip link set lo up
  ip link add nodes address 02:00:00:00:00:fe up type bridge
  echo ready
  read -r _
}

mkdir -p "$clusters"
exec 8<"$clusters"
flock 8
for folder in "$clusters"/*; do
  # The folder may be gone by now.
  { command exec 9<"$folder"; } 2>/dev/null || continue
  if flock --nonblock --shared 9; then remove "$folder"; fi
done
[ $# -eq 2 ] || exit 0

folder=$clusters/$2
if [ -e "$folder" ]; then
  echo "another process is starting or removing it; wait, or run \`make cluster-down CLUSTER=$2\`" >&2
  exit 1
fi
mkdir -m 700 "$folder"
# The reader of the output may have exited, so writing could end this script.
trap 'exec &>/dev/null; remove "$folder"' EXIT
exec 9<"$folder"
flock 9
exec 8<&-
cd "$folder"
mkdir bin log pki daemons
create_cgroups "netenf-$2-$$"
export -f init
setpriv --pdeathsig KILL unshare --mount --net --pid --kill-child bash -ec init "$folder"
