#!/usr/bin/env bash
# run.sh PROGRAM kafka|nats: runs the trial on secured servers. Needs Linux, Go, Java, `ip`, `openssl` and `zstd`.
set -euo pipefail
program=$(realpath "${1:?name the program, and kafka or nats}")
cd "$(dirname "$0")/../.."
scripts/servers.sh minio kafka nats-server bus-clients
HOLLOWCAST_SERVERS=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")
export HOLLOWCAST_SERVERS no_proxy=127.0.0.1 PYTHONPATH=integration:$HOLLOWCAST_SERVERS/bus-clients
# With only loopback, fixed ports are free and no real credential service is in reach. No process outlives the trial.
exec unshare --map-root-user --net --pid --mount-proc --kill-child python3 -uB -m production "$program" "${@:2}"
