#!/usr/bin/env bash
# A node with Kubernetes or Docker, in namespaces and cgroups of its own. It needs no registry, and no link leads out of its network.
#   node.sh up kubernetes|docker    starts it
#   node.sh load ARCHIVE            gives it an image
#   node.sh run COMMAND...          runs a command in it, with its kubeconfig and its Docker engine
#   node.sh down                    ends it; programs and images stay in $CLUSTER for the next start
set -euo pipefail
self=$(realpath "$0")
CLUSTER=$(realpath -m "${CLUSTER:-${self%/*}/../../target/cluster}")
state=$CLUSTER/state
node=10.244.0.1
export CLUSTER PATH=$CLUSTER/conda/bin:$CLUSTER/dns/bin:$CLUSTER/compose/bin:$PATH:/usr/sbin:/sbin
export KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/cache HELM_CACHE_HOME=$state/cache
export DOCKER_HOST=unix:///run/docker.sock DOCKER_CONFIG=$state/docker-client

# retry SECONDS COMMAND...
retry() {
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        if [ $SECONDS -ge $end ]; then echo "no success of: $*; see $state/log" >&2 && return 1; fi
        sleep 1
    done
}

need() {
    local program
    for program; do
        if ! command -v "$program" >/dev/null; then echo "$program is missing; docs/internals/cluster.md lists the packages" >&2 && exit 1; fi
    done
}

run() {
    nsenter --target "$(cat "$state/pid")" --net --mount --pid --uts --ipc --wd="$PWD" "$@"
}

start() {
    "$@" >"$state/log/$1" 2>&1 &
}

# use KIND: defines prepare, start_daemons, await_daemons and load.
use() {
    # shellcheck source=/dev/null
    . "${self%/*}/$1.sh"
}

# Runs as process 1 of the node, so its end is that of all daemons and containers.
inside() {
    hostname node
    mount -t sysfs sysfs /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    # In the cgroup namespace, these mounts show only the subtree of the cluster.
    while IFS=: read -r _ controllers _; do
        folder=/sys/fs/cgroup/${controllers#name=}
        case $controllers in
            "") ;;
            name=*) mkdir "$folder" && mount -t cgroup -o "none,$controllers" cgroup "$folder" ;;
            *) mkdir "$folder" && mount -t cgroup -o "$controllers" cgroup "$folder" ;;
        esac
    done </proc/self/cgroup
    mount -t tmpfs tmpfs /run
    for folder in /var/lib /var/log; do mkdir -p "$state/root$folder" && mount --bind "$state/root$folder" $folder; done
    # The kubelet sets these for the whole machine. It gets files with the values that it wants, and no way to write the real ones.
    for folder in vm kernel fs; do mount --bind -o ro /proc/sys/$folder /proc/sys/$folder; done
    for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        file=$(mktemp -p /run) && echo "${pair#*=}" >"$file" && mount --bind "$file" "/proc/sys/${pair%=*}"
    done
    echo "nameserver $node" >/run/resolv.conf && mount --bind /run/resolv.conf /etc/resolv.conf
    # Shared among the node's processes only: unshare has cut the ties to the machine.
    mount --make-rshared /

    ip link set lo up
    cd "$state"
    start_daemons
    exec catatonit -P
}

# Each cgroup is below the caller's, so that the caller's limits also hold for the cluster.
make_cgroups() {
    local controllers path folder
    while IFS=: read -r _ controllers path; do
        if [ -z "$controllers" ]; then continue; fi
        folder=/sys/fs/cgroup/${controllers#name=}${path%/}/hollowcast-cluster-$$
        mkdir "$folder" && echo "$folder" >>"$state/cgroups"
        # On a busy machine, dozens of pods would otherwise share the time of one process.
        if [ -e "$folder/cpu.shares" ]; then echo 16384 >"$folder/cpu.shares"; fi
        if [ "$controllers" = cpuset ]; then for file in cpus mems; do cat "$folder/../cpuset.$file" >"$folder/cpuset.$file"; done; fi
    done </proc/self/cgroup
}

up() {
    if [ -e "$state" ]; then echo "$state exists; run '$0 down' first" >&2 && exit 1; fi
    if [ "$(id -u)" -ne 0 ] || [ ! -d /sys/fs/cgroup/memory ]; then echo "the node needs root, and Linux with cgroups of version 1" >&2 && exit 1; fi
    need catatonit iptables ip pgrep micromamba
    mkdir -p "$state/log" && echo "$1" >"$state/kind"
    use "$1"
    prepare
    make_cgroups
    (
        me=$BASHPID
        while read -r folder; do echo $me >"$folder/cgroup.procs"; done <"$state/cgroups"
        exec setsid unshare --net --mount --uts --ipc --cgroup --pid --fork --kill-child --mount-proc --propagation private bash "$self" inside
    ) </dev/null >"$state/log/node" 2>&1 &
    retry 10 pgrep --parent $!
    pgrep --parent $! >"$state/pid"
    await_daemons
    echo "the node is ready after $SECONDS s"
}

down() {
    local pid folder
    [ -d "$state" ] || return 0
    # The kernel ends all processes of the node with its first. After a restart of the machine, the number may be that of another process.
    pid=$(cat "$state/pid" 2>/dev/null || true)
    if [ -n "$pid" ] && grep -qs hollowcast-cluster- "/proc/$pid/cgroup"; then
        kill -KILL "$pid"
        for _ in $(seq 300); do [ -e "/proc/$pid/ns/net" ] || break; sleep 0.1; done
    fi
    if [ -f "$state/cgroups" ]; then
        while read -r folder; do
            for _ in $(seq 100); do
                [ -d "$folder" ] || break
                find "$folder" -depth -type d -delete 2>/dev/null || sleep 0.3
            done
            if [ -d "$folder" ]; then echo "$folder still has processes" >&2 && exit 1; fi
        done <"$state/cgroups"
    fi
    rm -rf --one-file-system "$state"
}

case "${1:-} ${2:-}" in
    "up kubernetes" | "up docker") up "$2" ;;
    "inside ") use "$(cat "$state/kind")"; inside ;;
    load\ ?*) use "$(cat "$state/kind")" && load "$2" ;;
    run\ ?*) run "${@:2}" ;;
    "down ") down ;;
    *) sed -n '2,6s/^# //p' "$self" >&2 && exit 2 ;;
esac
