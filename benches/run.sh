#!/usr/bin/env bash
# run.sh [NAME]: builds and runs a benchmark, by default `dataset`. `make bench` calls it, and README.md describes them.
# shellcheck disable=SC2317 # Benchmarks are called by their names.
set -eo pipefail
cd "$(dirname "$0")/.."
target=${CARGO_TARGET_DIR:-target}
servers=${HOLLOWCAST_SERVERS:-target/servers}
read -ra options <<<"${OPTIONS:-}"

bench_dataset() {
    cargo bench --locked -p hollowcast-benches --bench dataset -- --records "${RECORDS:-1000000}"
    cargo bench --locked -p hollowcast-cli --no-default-features --bench commands -- "${RECORDS:-1000000}"
}

bench_sizes() {
    # shellcheck disable=SC2086 # Each word is a case.
    cargo bench --locked -p hollowcast-benches --bench sizes -- ${CASES:-}
}

bench_growth() {
    local suffix=so
    [ "$(uname)" != Darwin ] || suffix=dylib
    choose_program
    cargo build --release --locked -p hollowcast-benches --example growth-probe
    cargo build --release --locked -p hollowcast-python -p hollowcast-node
    HOLLOWCAST_PROBE=$target/release/examples/growth-probe \
        HOLLOWCAST_EXTENSION=$target/release/libhollowcast_python.$suffix \
        HOLLOWCAST_ADDON=$(realpath "$target/release/libhollowcast_node.$suffix") \
        python3 -uB benches/growth/growth.py "$program" "${options[@]}"
}

bench_uploads() {
    cargo bench --profile examples --locked -p hollowcast-benches --bench sizes -- --uploads "${RECORDS:-1000000}"
}

bench_indexes() {
    cargo bench --profile examples --locked -p hollowcast-benches --bench indexes -- ${RECORDS:+"$RECORDS"}
}

bench_periods() {
    cargo run --release --locked -p hollowcast-rivals --example periods -- ${PRODUCTS:+"$PRODUCTS"}
}

bench_http() {
    cargo bench --profile examples --locked -p hollowcast-service --bench lookup
}

bench_fleet() {
    scripts/servers.sh versitygw nats-server
    cargo run --profile examples --locked -p hollowcast-integration --bin bench-fleet -- "${options[@]}"
}

bench_packed-host() {
    choose_program
    python3 -uB benches/hosts/packed_host.py "$program" "${options[@]}"
}

bench_static() {
    local triple
    triple=$(uname -m)-unknown-linux-musl
    make build
    scripts/dist/cross.sh build "$triple" --release -p hollowcast-cli -p hollowcast-kv
    python3 -B integration/portable/bench.py "$target/release/hollowcast" "$target/cross/$triple/release/hollowcast" "${options[@]}"
}

bench_python() {
    make wheel PROFILE="${PROFILE:-examples}"
    scripts/servers.sh pytest
    python3 -m venv --clear target/venv
    target/venv/bin/pip install --quiet --no-index target/wheels/*.whl
    PYTHONPATH=$servers/pytest target/venv/bin/python bindings/python/benches/movies.py ${RECORDS:+"$RECORDS"}
}

bench_spark() {
    scripts/spark.sh bench ${RECORDS:+"$RECORDS"}
}

bench_postgres() {
    make postgres-programs
    "$target/examples/postgres-trials" bench "${options[@]}"
}

bench_kafka() {
    scripts/servers.sh kafka protobuf
    choose_program
    cargo run --profile examples --locked -p hollowcast-kafka-trials --features programs --bin bench-kafka -- \
        --program "$program" --messages "${MESSAGES:-1000000}" ${ONLY:+--only "$ONLY"}
}

# Sets `program` to HOLLOWCAST_PROGRAM, or else to a release build.
choose_program() {
    program=${HOLLOWCAST_PROGRAM:-$target/release/hollowcast}
    [ -n "${HOLLOWCAST_PROGRAM:-}" ] || cargo build --release --locked -p hollowcast-cli
}

name=${1:-dataset}
if ! declare -F "bench_$name" >/dev/null; then
    echo "there is no benchmark '$name'; choose from: $(compgen -A function bench_ | cut -d_ -f2 | xargs)" >&2
    exit 2
fi
"bench_$name"
