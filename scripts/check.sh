#!/usr/bin/env bash
# Runs one of the two tiers of checks, and stops at the first step that fails.
#   quick   the tests that need only Rust and a C compiler (`make test`)
#   rest    all other checks (`make test-all`); scripts/setup.sh installs their tools
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
target=${CARGO_TARGET_DIR:-target}
tools=${HOLLOWCAST_SERVERS:-target/servers}

# Both tiers select hollowcast-features, so that they share what they compile. The client of Kafka needs a C++ compiler.
quick=(--package hollowcast-features --no-default-features --features hollowcast-cli/without-kafka)
rest=(--workspace)
for package in hollowcast hollowcast-records hollowcast-runtime hollowcast-service hollowcast-cli; do
    quick+=(--package "$package")
    rest+=(--exclude "$package")
done

step() {
    local name=$1 begun=$SECONDS
    shift
    echo "== $name"
    if ! "$@"; then
        echo "== failed: $name"
        exit 1
    fi
    echo "== passed: $name, $((SECONDS - begun)) s"
}

# run_tests LOG ARGUMENT...: repeats the failures at the end, because thousands of passed tests may follow the first one.
run_tests() {
    local log=$target/$1
    shift
    # The last deadline, for a test that hangs outside of its own waits. macOS has no `timeout`.
    local limited=(env)
    if command -v timeout >/dev/null; then limited=(timeout --foreground 30m); fi
    "${limited[@]}" cargo test --locked --no-fail-fast "$@" 2>&1 | tee "$log" && return
    sed -n '/^failures:$/,/^test result:/p' "$log"
    return 1
}

# features ARGUMENT...: lists the dependencies of the selected packages with their features.
features() {
    cargo tree --locked --edges normal,dev,no-proc-macro --prefix none --format '{p} [{f}]' "$@" |
        sed 's/ (\*)$//' | grep -v -e '^hollowcast-cli ' -e '^$' | sort -u
}

tiers_share_features() {
    local all differences
    all=$(features --workspace) || return
    differences=$(comm -23 <(sort -u <(features "${quick[@]}") <(features "${rest[@]}")) - <<<"$all")
    [ -z "$differences" ] && return
    echo "these packages are compiled twice, because one tier lacks features of them; add those to tests/features/Cargo.toml:"
    grep -F -f <(cut -d '[' -f 1 <<<"$differences") <<<"$all"
    return 1
}

scripts_pass_their_linters() {
    "$tools/shellcheck/shellcheck" .ci/run scripts/{check,demo-languages,readers,rustc-for-tests,spark}.sh tests/released/*.sh bindings/corpus/{.,accessors}/*.sh || return
    local python=(env "PYTHONPATH=$(realpath "$tools/pytest")" python3 -B -m)
    "${python[@]}" ruff check --quiet --no-cache tests/released helm bindings/corpus examples/languages benches/rivals integration/servers || return
    (cd tests/released && "${python[@]}" mypy --strict --cache-dir /dev/null names.py rust/*.py) || return
    MYPYPATH=bindings/python "${python[@]}" mypy --strict --follow-imports silent --cache-dir /dev/null examples/languages/follow.py || return
    "${python[@]}" mypy --strict --follow-imports silent --cache-dir /dev/null benches/rivals/*.py integration/servers/releases/*.py || return
    (cd bindings/corpus && "${python[@]}" mypy --strict --cache-dir /dev/null ./*.py)
}

# Cargo's lock allows one of these steps at a time. The last one can use all cores that the tests leave.
lints_and_documentation() {
    # Clippy runs the build script of zstd, but never its code.
    step "features of make demo" nice -n 19 cargo clippy --locked --quiet --config profile.dev.package.zstd-sys.opt-level=0 \
        --package hollowcast-cli --no-default-features -- -Dwarnings
    # With the two variables that `cargo clippy` sets, both steps share their checks of the workspace's libraries.
    RUSTC_WORKSPACE_WRAPPER=$(rustc --print sysroot)/bin/clippy-driver CLIPPY_ARGS=-Dwarnings__CLIPPY_HACKERY__ RUSTDOCFLAGS="-D warnings" \
        step "documentation" nice -n 19 cargo doc --locked --quiet --workspace --no-deps
    # Clippy also compiles a use of each released Rust item, in tests/released.
    step "lints" nice -n 19 cargo clippy --locked --quiet --workspace --all-targets -- -Dwarnings
}

# beside FUNCTION COMMAND...: runs both at once, and prints the output of the function last.
beside() {
    local log=$target/$1.log result=0 background
    # The pause lets the command take Cargo's lock first.
    (sleep 10 && "$1") >"$log" 2>&1 &
    background=$!
    "${@:2}" || result=1
    wait "$background" || result=1
    cat "$log"
    return "$result"
}

build_other_tests() {
    step "build of the other tests" nice -n 19 cargo test --locked --no-run "${rest[@]}"
}

# This test runs Cargo, so it cannot run beside the lints, which hold its lock.
new_project() {
    build_other_tests
    step "a new project" run_tests new-project.log "${rest[@]}" --test new_project
}

names_and_deployment() {
    step "released names" python3 -B tests/released/names.py "$target/debug"
    step "deployment" scripts/deployment.sh
}

other_tests_and_readers() {
    run_tests other-tests.log "${rest[@]}" -- --skip the_project_on_the_page || return
    # These use the programs that the tests have built.
    beside names_and_deployment scripts/readers.sh
}

quick_tier() {
    step "build of the quick tests" cargo test --locked --no-run "${quick[@]}"
    # These tests leave a third of the CPU time idle.
    local ahead=()
    if [ "${HOLLOWCAST_BUILD_AHEAD:-}" = yes ]; then ahead=(beside build_other_tests); fi
    # The other tier repeats these three random tests with more seeds.
    HOLLOWCAST_MODEL_CHAINS=50 HOLLOWCAST_SIMULATION_REFRESHES=2000 HOLLOWCAST_DATASETS=50 \
        step "quick tests" ${ahead[@]+"${ahead[@]}"} run_tests quick-tests.log "${quick[@]}"
}

other_tier() {
    step "format" cargo fmt --all --check
    step "scripts" scripts_pass_their_linters
    step "features of the tiers" tiers_share_features
    # Without advisories, because `cargo deny` downloads their database.
    step "licences and bans" "$tools/cargo-deny/cargo-deny" --log-level error check licenses bans sources
    # Without these variables, each of the two tests runs 1,000 cases.
    HOLLOWCAST_MODEL_CHAINS=120 HOLLOWCAST_DATASETS=300 step "long tests, those with capnp, and a new project" beside new_project \
        run_tests long-tests.log "${quick[@]}" --lib --test '*' -- --include-ignored \
        with_capnp states_match_plain_maps all_checks_hold_under_faults random_datasets while_10_000_deltas_land
    # The program of the quick tier lacks Kafka. With a test among the targets, dependencies keep the features that they were built with.
    step "build of the program with all features" cargo build --locked --workspace --bin hollowcast --test new_project
    # Tests on servers mostly wait, so the lints take the CPU time that they leave.
    step "other tests, readers in other languages, and lints" beside lints_and_documentation other_tests_and_readers
}

# A panic names its line without debug information, which would slow each build and each start of a program.
export RUSTC_WORKSPACE_WRAPPER=$PWD/scripts/rustc-for-tests.sh CARGO_PROFILE_DEV_DEBUG=false
# As in .cargo/config.toml, and without optimisation, which takes minutes for librdkafka.
export GNUMAKEFLAGS="--eval=%.o:CFLAGS+=-g0 --eval=%.o:CFLAGS+=-O0"

# Tests create and delete so many small files that some take ten times as long on a disk. Some run programs from there, also as another user.
room=$(findmnt --bytes --noheadings --first-only --output AVAIL --options +rw,nonoexec /dev/shm 2>/dev/null)
if [ -z "${TMPDIR:-}" ] && [ "${room:-0}" -gt $((4 << 30)) ]; then
    TMPDIR=$(mktemp -d -p /dev/shm) && chmod 1777 "$TMPDIR" && export TMPDIR && trap 'rm -rf "$TMPDIR"' EXIT
fi

case ${1:-} in
    quick) quick_tier ;;
    rest) other_tier ;;
    *) echo "usage: scripts/check.sh quick|rest" >&2 && exit 2 ;;
esac
echo "== all checks of this tier passed, $SECONDS s"
