# shellcheck shell=bash
# The part of node.sh that runs a Docker engine.
# shellcheck disable=SC2154 # node.sh sets the variables.

prepare() {
    need dockerd docker
    [ -d "$CLUSTER/compose" ] || micromamba create -qy -p "$CLUSTER/compose" -c conda-forge docker-compose=2.40
    echo "{\"deprecated-key-path\": \"$state/docker-key.json\"}" >"$state/daemon.json"
}

# /run and /var/lib are the node's own, so the engine shares nothing with one of the machine.
start_daemons() {
    start dockerd --config-file daemon.json --oom-score-adjust 0
}

await_daemons() {
    retry 60 run docker info
}

load() {
    run docker load --quiet --input "$1" >/dev/null
}
