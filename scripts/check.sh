#!/usr/bin/env bash
# check.sh [--short] [SUITE...]: runs the suites, or all of them. CONTRIBUTING.md describes them, and scripts/setup.sh installs their tools.
# With --short, a suite runs only what CI runs of it. A step that fails does not stop the others.
# shellcheck disable=SC2317 # Suites and steps are called by their names.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
target=${CARGO_TARGET_DIR:-target}
tools=${HOLLOWCAST_SERVERS:-target/servers}
all_suites=(quick features lints released long stores production services pages postgres kafka kv python spark readers columns deployment docs platforms packages fuzz)

# Tests of the quick suite that take more than a few seconds of CPU time. The suite `long` runs them instead.
slow_tests=(
    a_consumer_may_stop_during_a_compaction
    a_damaged_object_never_leads_to_a_wrong_record
    a_refused_file_is_published_once_its_rule_is_removed
    a_rollout_without_a_controller_needs_a_person
    functions_and_slots_equal_the_golden_ones
    pointers_that_share_targets_are_refused
    random_datasets
    random_versions_have_a_delta_unless_keys_collide
    routine_retention_rewrites_a_base
    serve_forgets_old_versions_while_a_dashboard
    steps_sections_and_files_stay_bounded
    the_output_on_the_page_on_sizing_is_right
    the_tour_reports_the_right_numbers
)
# Tests that start many processes, or publish many versions or real or huge files. Only the suite `features` runs them.
busy_tests=(
    access::parts:: no_file_has_an_erased a_download_has_all killed:: race:: read::tests:: unusual_datasets files_are_published_when_they_change
    a_row_with_too_many_cells a_too_long_line_is_refused indexes_change_no_answer status::faults:: a_failure_or_refusal_of_the_service
    the_widest_table_of_numbers agent::room:: deeply_nested_intervals a_named_process_is_listed a_full_disk_is_reported_and_nothing
    serve_forgets_old_versions_and_reads a_forgotten_pin_and_a_full_log a_record_that_is_too_large_to_pack rules::packed::memory::
    a_shutdown_gives_up_a_publication versions_and_a_new_host_fit damaged_and_huge_workbooks a_log_is_replaced_in_one_step
    any_rows_come_back repeated_retention_does_not_read a_backlog_is_found_with_few_requests shards_are_limited_in_keys
)
quick_targets=(--lib --test allocations --test library --test cli --test feed --test http --test tasks --test configurations)

suite_quick() {
    local packages=(-p hollowcast -p hollowcast-records -p hollowcast-runtime -p hollowcast-service -p hollowcast-cli-common -p hollowcast-cli)
    local slow_tests=("${slow_tests[@]}" "${busy_tests[@]}")
    quick_tests "${packages[@]}" --no-default-features --features hollowcast-cli/services
}

suite_features() {
    local quick_targets=("${quick_targets[@]}" --test derived)
    quick_tests --workspace
}

suite_lints() {
    step "format" cargo fmt --all --check
    step "linters of scripts" scripts_pass_their_linters
    step "linter of Go" go_modules_pass_their_linter
    step "version number" scripts/version.sh --check
    step "each test has a suite" each_test_has_a_suite
    step "planted bugs still apply" planted_bugs_apply
    # Without advisories, because `cargo deny` downloads their database.
    step "licences and bans" "$tools/cargo-deny/cargo-deny" --log-level error check licenses bans sources
    step "Clippy" cargo clippy --locked --quiet --workspace --all-targets -- -Dwarnings
    # Clippy runs the build script of zstd, but never its code.
    step "Clippy without features" cargo clippy --locked --quiet --config profile.dev.package.zstd-sys.opt-level=0 \
        --package hollowcast-cli --no-default-features -- -Dwarnings
}

suite_released() {
    tests "released data and Rust items" --lib --test cli --test program -- released::
    programs
    step "released names" python3 -B tests/released/names.py "$target/debug"
    step "released readers and generated code" tests/released/readers.sh
}

suite_long() {
    tests "generated code" --test generated
    if is_short; then
        # With fewer chains, the model test finds that it has missed some cases.
        HOLLOWCAST_MODEL_CHAINS=50 HOLLOWCAST_SIMULATION_REFRESHES=2000 HOLLOWCAST_DATASETS=20 \
            tests "random tests and the demo" --test model --test simulation --test cli -- \
            states_match all_checks_hold_under_faults all_checks_hold_in_mirrors all_checks_hold_with_copies \
            random_datasets the_tour_reports
        return
    fi
    # Without these variables, each of the two tests runs 1,000 cases.
    HOLLOWCAST_MODEL_CHAINS=120 tests "models and simulation" --test model --test simulation
    HOLLOWCAST_DATASETS=300 tests "slow tests, and those that need capnp" "${quick_targets[@]}" -- \
        --include-ignored "${slow_tests[@]}" while_10_000_deltas_land with_capnp
    step "build of the examples" cargo build --locked --workspace --examples
    tests "examples and scenarios" --test scenarios
    tests "tools and benchmarks" --bins
    tests "a new project" --test new_project
}

suite_stores() {
    programs
    if unshare --map-root-user --net true 2>/dev/null; then
        step "logins to the clouds" env PYTHONPATH="$tools/cloud-sdks" python3 -B integration/logins/compare.py \
            "$target/debug/hollowcast" "$(if is_short; then echo SSO; fi)"
    elif [ "${CI:-}" = true ]; then
        step "logins to the clouds, which need a network namespace" unshare --map-root-user --net true
    else
        echo "== logins to the clouds: skipped, because they need a network namespace (unshare --map-root-user --net)"
    fi
    trial "stores and buses" "_conforms copied_to_garage the_bus_is_killed answers_are_lost" \
        --test stores --test buses --test bus --test away --test faults --test fleet
}

suite_production() {
    if is_short; then return; fi
    if [ -z "${HOLLOWCAST_PROGRAM:-}" ]; then programs; fi
    local program=${HOLLOWCAST_PROGRAM:-$target/debug/hollowcast}
    step "rotated credentials with MinIO and Kafka" integration/production/run.sh "$program" kafka
    step "rotated credentials with MinIO and NATS" integration/production/run.sh "$program" nats
}

suite_services() {
    programs
    trial "services on real servers" the_reader_of_the_chart --test services
    tests "panics of the tasks for signals and tokens" --test panics -- --skip from_postgres --skip from_kafka
    step "a mirror behind nginx" python3 -B scripts/large_fleet.py "$target/debug/hollowcast" --seconds 0 --hosts 8
}

suite_pages() {
    programs
    trial "pages in Chromium" the_keyboard_leads --test page
}

suite_postgres() {
    programs
    trial "PostgreSQL" "the_page_leads each_type_keeps inserts_updates_deletes" --test postgres
    tests "panics of the tasks for PostgreSQL" --test panics -- from_postgres
}

suite_kafka() {
    programs
    if is_short; then local -x TRIALS=changes_follow_the_replay; fi
    tests "Kafka as a source" --test source
    is_short || tests "Kafka with TLS, logins and ACLs" --test secured
    is_short || tests "a panic of the reader for Kafka" --test panics -- from_kafka
}

suite_kv() {
    programs
    tests "program of the key-value store" --test program --test two_feeds
    trial "clusters of the key-value store" "first_try:: a_feed_that_was_killed" --test cluster
}

suite_python() {
    programs
    if is_short; then local -x SEEDS=1 HISTORIES="intervals, seed"; fi
    tests "Python" --test python -- --skip with_spark
}

suite_spark() {
    programs
    if is_short; then local -x PYTEST_ADDOPTS="-k the_types_of_spark"; fi
    tests "Spark" --test python -- with_spark
}

suite_readers() {
    programs
    if is_short; then local -x SEEDS=1 HISTORIES=seed; fi
    # Without the command line, Cargo would build some macros with other settings, and then the library again.
    tests "addon for Node.js" --test addon --test cli -- node_loads_the_addon
    step "readers for Go, Java and Node.js" scripts/readers.sh
    local options=("$target/debug")
    if is_short; then options+=(--short); fi
    step "build of the programs in Rust" cargo build --locked --workspace --example settings-probe --example objects
    step "objects across Rust, Go and Java" bindings/corpus/objects/run.sh "$target/debug"
    step "settings in all languages" python3 -B tests/settings/table.py "${options[@]}"
}

suite_columns() {
    programs
    local options=("$target/debug")
    if is_short; then options+=(--short); fi
    step "build of the probe in Rust" cargo build --locked --workspace --example columns-probe
    step "changes of columns with all writers and readers" python3 -B tests/columns/run.py "${options[@]}"
}

suite_deployment() {
    programs
    step "image, alerts and chart" scripts/deployment.sh
}

suite_docs() {
    programs
    step "generated reference" python3 -B scripts/build_reference.py --check "$target/debug"
    step "site" make --silent site
    step "move from Redis" python3 -B scripts/from_redis.py "$target/debug/hollowcast"
    tests "examples in doc comments" --doc
    if is_short; then return; fi
    step "layout of the site in Chromium" python3 -B scripts/site_layout.py
    RUSTDOCFLAGS="-D warnings" step "rustdoc" cargo doc --locked --quiet --workspace --no-deps
}

suite_platforms() {
    if is_short; then return; fi
    step "type check with the oldest Rust" scripts/dist/cross.sh check x86_64-unknown-linux-gnu --keep-going --workspace --all-targets
    step "type check for macOS" scripts/dist/cross.sh check aarch64-apple-darwin --keep-going --workspace
}

suite_packages() {
    if is_short; then return; fi
    step "cargo package" publishable_crates_are_packaged
}

suite_fuzz() {
    if is_short; then return; fi
    step "a short search with each fuzz target" make --silent fuzz MINUTES=1
}

# quick_tests PACKAGES_AND_FEATURES...
quick_tests() {
    step "build of the quick tests" cargo test --locked --no-run "$@" "${quick_targets[@]}" || return
    step "quick tests" cargo_test "$@" "${quick_targets[@]}" -- "${slow_tests[@]/#/--skip=}"
}

# tests NAME ARGUMENT...: always selects the whole workspace, because Cargo would build dependencies again with the features of another selection.
tests() {
    step "$1" cargo_test --workspace "${@:2}"
}

# trial NAME FILTERS TARGET...: runs the tests of the targets. With --short, it runs only those whose names contain one of the words in FILTERS.
trial() {
    local filters=""
    if is_short; then filters=$2; fi
    # shellcheck disable=SC2086 # Each word is a filter.
    tests "$1" "${@:3}" -- $filters
}

# Builds both programs and the extensions for Python and Node.js. Naming their tests gives them the features that all other steps use.
programs() {
    if [ -n "${has_programs:-}" ]; then return; fi
    has_programs=yes
    step "build of the programs" cargo test --locked --no-run --workspace --test cli --test program --test python --test addon
}

# Repeats the failures at the end, because thousands of passed tests may follow the first one. Fails if one of the filters matches no test.
cargo_test() {
    local limited=(env)
    # The last deadline, for a test that hangs outside of its own waits. macOS has no `timeout`.
    if command -v timeout >/dev/null; then limited=(timeout --foreground 30m); fi
    if ! "${limited[@]}" cargo test --locked --no-fail-fast "$@" 2>&1 | tee "$log"; then
        sed -n '/^failures:$/,/^test result:/p' "$log"
        return 1
    fi
    grep -q '^test result: ok. [1-9]' "$log" || { echo "no test has run; correct the filters in scripts/check.sh" && return 1; }
    while [ $# -gt 0 ] && [ "$1" != -- ]; do shift; done
    while [ $# -gt 0 ]; do
        case $1 in
            --skip) shift ;;
            -*) ;;
            *) grep -q "test [^ ]*$1" "$log" || { echo "the filter '$1' matches no test; correct it in scripts/check.sh" && return 1; } ;;
        esac
        shift
    done
}

go_modules_pass_their_linter() {
    local linter module result=0
    linter=$(realpath "$tools/golangci-lint/golangci-lint")
    for module in $(git ls-files '*go.mod'); do
        (cd "$(dirname "$module")" && "$linter" run) || { echo "the findings above are in $module" && result=1; }
    done
    return "$result"
}

each_test_has_a_suite() {
    local names name result=0
    names=$(cargo metadata --locked --no-deps --format-version 1 | python3 -c '
import json, sys
print(*(t["name"] for p in json.load(sys.stdin)["packages"] for t in p["targets"] if t["kind"] == ["test"]))') || return
    for name in $names; do
        grep -qw -e "--test $name" scripts/check.sh || { echo "no suite runs the tests '$name'; add them to scripts/check.sh" && result=1; }
    done
    return "$result"
}

# Cargo builds each crate from its archive, so a file that the archive lacks is an error.
publishable_crates_are_packaged() {
    local packages link=$target/packaging-$$-$RANDOM result=0
    packages=$(cargo metadata --locked --no-deps --format-version 1 | python3 -c '
import json, sys
print(*("--package=" + p["name"] for p in json.load(sys.stdin)["packages"] if p["publish"] != []))') || return
    # Cargo caches our archives by their version and the path of the target folder. Without a new path, it would
    # build each crate against the other crates of an earlier run.
    ln -s . "$link" || return
    # shellcheck disable=SC2086 # Each word is an argument.
    cargo package --locked --allow-dirty --target-dir "$link" $packages || result=1
    rm "$link"
    return "$result"
}

planted_bugs_apply() {
    local bug result=0
    for bug in tests/simulation/bugs/*.patch; do
        git apply --check "$bug" || { echo "$bug no longer applies; plant the same bug in today's code" && result=1; }
    done
    return "$result"
}

scripts_pass_their_linters() {
    local -x MYPYPATH=""
    "$tools/shellcheck/shellcheck" .ci/run scripts/{changed-suites,check,demo-languages,fuzz,python-tool,readers,rustc-for-tests,small-disk,spark,version}.sh scripts/dist/*.sh fuzz/instrument.sh \
        tests/released/*.sh bindings/corpus/{.,accessors,objects,objects/*}/*.sh integration/{cluster,portable,production}/*.sh helm/hollowcast/files/*.sh || return
    "$tools/actionlint/actionlint" -shellcheck "$tools/shellcheck/shellcheck" || return
    local python_tool=$PWD/scripts/python-tool.sh
    # The empty name keeps the configuration files of the user out.
    local mypy=("$python_tool" mypy --strict --config-file "" --cache-dir /dev/null)
    "$python_tool" ruff check --quiet --no-cache scripts tests/{columns,released,settings} helm bindings/corpus examples/languages benches/rivals integration/{age,cluster,logins,portable,production,servers} || return
    (cd tests/released && "${mypy[@]}" ./*.py rust/*.py) || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent examples/languages/follow.py tests/settings/*.py || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent tests/columns/*.py || return
    "${mypy[@]}" --follow-imports silent scripts/*.py scripts/dist/*.py benches/rivals/*.py integration/{logins,portable,servers/releases}/*.py || return
    "${mypy[@]}" --ignore-missing-imports integration/{age,production} || return
    (cd bindings/corpus && "${mypy[@]}" ./*.py)
}

# step NAME COMMAND...
step() {
    local TIMEFORMAT="== $1: $times"
    echo "== $1"
    time "${@:2}" || { failed+=$'\n'"== failed: $1" && return 1; }
}

is_short() {
    [ "$length" = short ]
}

length=full failed="" times="CPU time %0U s user and %0S s system, %0R s elapsed"
if [ "${1:-}" = --short ]; then length=short && shift; fi
# CI runs the quick tests itself, with all features.
if [ $# -eq 0 ] && is_short; then set -- "${all_suites[@]:2}"; fi
if [ $# -eq 0 ]; then set -- "${all_suites[@]}"; fi
for suite; do
    declare -F "suite_$suite" >/dev/null || { echo "there is no suite '$suite'; choose from: ${all_suites[*]}" >&2 && exit 2; }
done

# A panic names its line without debug information, which would slow each build and each start of a program.
export RUSTC_WORKSPACE_WRAPPER=$PWD/scripts/rustc-for-tests.sh CARGO_PROFILE_DEV_DEBUG=false
# A first build takes less time and space without incremental compilation. CARGO_INCREMENTAL=1 speeds up later ones.
export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}
# With huge pages for its allocator, rustc takes 7 % less time.
if [[ $OSTYPE = linux* ]]; then export MALLOC_CONF=thp:always,metadata_thp:always; fi
# As in .cargo/config.toml, and without optimisation, which takes minutes for librdkafka.
export GNUMAKEFLAGS="--eval=%.o:CFLAGS+=-g0 --eval=%.o:CFLAGS+=-O0"

# Tests create and delete so many small files that some take ten times as long on a disk. Some run programs from there, also as another user.
room=$(findmnt --bytes --noheadings --first-only --output AVAIL --options +rw,nonoexec /dev/shm 2>/dev/null)
if [ -z "${TMPDIR:-}" ] && [ "${room:-0}" -gt $((4 << 30)) ]; then
    TMPDIR=$(mktemp -d -p /dev/shm) && chmod 1777 "$TMPDIR" && export TMPDIR && trap 'rm -rf "$TMPDIR"' EXIT
fi

mkdir -p "$target"
log=$target/tests-$$.log
TIMEFORMAT="== all steps: $times"
time for suite; do "suite_$suite"; done
rm -f "$log"
echo "${failed:-== all steps passed}"
[ -z "$failed" ]
