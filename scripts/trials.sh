#!/usr/bin/env bash
# The long suites, which CI never runs and `make test-release` adds to the others. CONTRIBUTING.md describes them.
#   trials.sh NAME     runs one; scripts/check.sh calls this for `make test-all SUITES=NAME`
#   trials.sh --list   prints their names
# They choose their own build settings, because most need optimised programs and a temporary folder on a disk.
# shellcheck disable=SC2317 # Trials are called by their names.
set -euo pipefail
cd "$(dirname "$0")/.."
target=${CARGO_TARGET_DIR:-target}
servers=${HOLLOWCAST_SERVERS:-target/servers}
read -ra options <<<"${OPTIONS:-}"
read -ra parts <<<"${PARTS:-}"

trial_demo() {
    make demo
}

trial_coverage() {
    make coverage
}

trial_dist() {
    make dist test-dist
}

trial_static() {
    integration/portable/empty-root.sh
}

trial_arm() {
    integration/portable/arm.sh
}

trial_damage() {
    share_build
    HOLLOWCAST_FLIPS=${FLIPS:-48} cargo test --locked --workspace --test library rules::damage:: -- --show-output
    HOLLOWCAST_KILLS=${KILLS:-300} cargo test --locked --workspace --test cli killed:: -- --show-output
}

trial_faults() {
    scripts/servers.sh versitygw nats-server toxiproxy
    share_build
    cargo test --locked --workspace --test faults -- --include-ignored --show-output
}

trial_model() {
    share_build
    HOLLOWCAST_MODEL_CHAINS=${CHAINS:-1000} cargo test --locked --workspace --test model
}

trial_simulation() {
    make simulate
}

trial_planted-bugs() {
    # shellcheck disable=SC2086 # Each word is a bug.
    integration/planted-bugs/run.sh ${BUGS:-}
}

trial_long-fuzz() {
    make fuzz
}

trial_fuzz-readers() {
    go -C bindings/go test -run - -fuzz FuzzPackedSection -fuzztime "${MINUTES:-5}m" -fuzzminimizetime 10x .
    mvn -B -q -f bindings/java test -Dtest='PackedTest#damage*' -Drounds="${ROUNDS:-100000}" -Dseed="${SEED:-1}"
}

trial_miri() {
    PROPTEST_CASES=${CASES:-32} MIRIFLAGS="-Zmiri-disable-isolation -Zmiri-strict-provenance" \
        cargo +nightly miri test --locked -p hollowcast --lib segment::
}

trial_small-disk() {
    choose_program
    share_build
    HOLLOWCAST_VERSIONS=${VERSIONS:-500} HOLLOWCAST_RECORDS=${RECORDS:-1000} HOLLOWCAST_DELTAS=${DELTAS:-rows} \
        cargo test --locked --workspace --test library small_disk:: -- --ignored --nocapture
    HOLLOWCAST_PROGRAM=$program integration/small-disk/run.sh
}

trial_histories() {
    scripts/servers.sh golangci-lint eslint nats-server
    share_build
    cargo build --locked --workspace --lib --test cli --test python --test addon
    SEEDS=${SEEDS:-50} HOLLOWCAST_SOAK=${SOAK:-} integration/readers/run.sh
}

trial_frameworks() {
    share_build
    cargo build --locked --workspace --lib --test cli --test python --test addon
    integration/frameworks/run.sh "$target/debug" "${parts[@]}"
}

trial_large-pages() {
    scripts/servers.sh axe
    RECORDS=${RECORDS:-5000000} cargo test --profile examples --locked -p hollowcast-integration --test page many_records -- --nocapture
}

trial_rollouts() {
    scripts/servers.sh nats-server
    cargo run --profile examples --locked -p hollowcast-rollout-trials -- "${options[@]}"
}

trial_age() {
    choose_program
    PYTHONPATH=integration python3 -uB -m age "$program" "${options[@]}"
}

trial_many-datasets() {
    choose_program
    python3 -B integration/many-datasets/many_datasets.py "$program" "${options[@]}"
}

trial_overload() {
    choose_program
    python3 -B integration/overload/overload.py "$program" "${options[@]}"
}

trial_large-fleet() {
    scripts/servers.sh versitygw nginx
    choose_program
    python3 -B integration/large-fleet/large_fleet.py "$program" "${options[@]}"
}

trial_reference-files() {
    choose_program
    python3 -B integration/files/reference_files.py "$program"
    python3 -B integration/files/reference_addresses.py "$program"
}

trial_workbooks() {
    scripts/servers.sh workbooks
    choose_program
    PYTHONPATH=$servers/workbooks python3 -B integration/files/workbooks.py "$program" "${SEED:-1}"
}

trial_migrations() {
    local release
    make postgres-programs
    scripts/servers.sh versitygw postgres-15 postgres-18
    for release in 15 18; do
        "$target/examples/postgres-trials" migrations --server "postgres-$release" --steps "${STEPS:-64}" --seed "${SEED:-1}"
    done
    "$target/examples/postgres-trials" transfers --minutes "${MINUTES:-20}" "${options[@]}"
}

trial_debezium() {
    local packages=(-p hollowcast-kafka-trials)
    [ -n "${HOLLOWCAST_PROGRAM:-}" ] || packages+=(-p hollowcast-cli)
    scripts/servers.sh kafka debezium postgres
    cargo build --profile examples --locked "${packages[@]}" --features programs
    "$target/examples/test-debezium" --seed "${SEED:-1}"
}

trial_soak() {
    scripts/servers.sh versitygw nats-server
    cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast -p hollowcast-integration --bin soak
    "$target/examples/soak" "${options[@]}"
}

trial_chaos() {
    make kv-programs
    scripts/servers.sh porcupine
    "$target/examples/kv-trials" chaos ${MINUTES:+--minutes "$MINUTES"} ${SEED:+--seed "$SEED"} "${options[@]}"
}

trial_chart-upgrade() {
    local programs
    programs=$(realpath -m "$target/chart-upgrade")
    scripts/servers.sh helm
    [ -d "$programs" ] ||
        micromamba create --yes --prefix "$programs" --channel conda-forge kubernetes-server kubernetes-client etcd kubernetes-helm=3
    PATH=$programs/bin:$PATH unshare --map-root-user --net \
        python3 -B helm/hollowcast/tests/upgrade.py "$(cat integration/last-release/commit)" helm "$(realpath "$servers/helm/helm")"
}

trial_kubernetes() {
    integration/cluster/trial.sh kubernetes "${parts[@]}"
}

trial_compose() {
    integration/cluster/trial.sh compose
}

# Takes the build settings of the other suites, but not their temporary folder in memory. With --workspace, a trial then
# reuses their build.
share_build() {
    export TMPDIR=${TMPDIR:-/tmp} CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}
    # shellcheck source=scripts/build-settings.sh
    source scripts/build-settings.sh
}

# Sets `program` to HOLLOWCAST_PROGRAM, or else to an optimised build that all trials share.
choose_program() {
    program=${HOLLOWCAST_PROGRAM:-$target/examples/hollowcast}
    [ -n "${HOLLOWCAST_PROGRAM:-}" ] ||
        cargo build --profile examples --locked -p hollowcast-cli --bin hollowcast --no-default-features --features services,s3
}

if [ "${1:?name a trial, or pass --list}" = --list ]; then
    sed -n 's/^trial_\(.*\)() {$/\1/p' scripts/trials.sh
else
    "trial_$1"
fi
