#!/usr/bin/env bash
# check.sh [--short | --release] [SUITE...]: runs the suites, or all of them but the long ones in scripts/trials.sh.
# With --short, a suite runs only what CI runs of it. --release runs all suites, including the long ones.
# A step that fails does not stop the others. CONTRIBUTING.md describes the suites.
# shellcheck disable=SC2317 # Suites and steps are called by their names.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
target=${CARGO_TARGET_DIR:-target}
installed=${HOLLOWCAST_SERVERS:-target/servers}
all_suites=(quick features lints released upgrade long stores production services pages postgres kafka kv python spark readers columns deployment docs platforms packages fuzz)

quick_targets=(--lib --test allocations --test library --test cli --test feed --test http --test tasks --test configurations)

# A test that takes more than half a second is in a module `busy`, and one that takes many seconds in a module `slow`.
suite_quick() {
    quick_tests "--skip=busy:: --skip=slow::" "${quick_build[@]}"
}

suite_features() {
    quick_tests --skip=slow:: --workspace --test derived
}

suite_lints() {
    needs rustfmt clippy shellcheck actionlint pytest golangci-lint cargo-deny || return
    step "format" cargo fmt --all --check
    step "linters of scripts" scripts_pass_their_linters
    step "linter of Go" go_modules_pass_their_linter
    step "version number" scripts/version.sh --check
    step "each test has a suite" each_test_has_a_suite
    step "table of folders and suites" scripts/changed-suites.sh --check
    step "selection and cache of CI" python3 -B integration/ci/test_ci.py
    step "planted bugs still apply" planted_bugs_apply
    # Without advisories, because `cargo deny` downloads their database.
    step "licences and bans" "$tools/cargo-deny/cargo-deny" --log-level error check licenses bans sources
    step "Clippy" cargo clippy --locked --quiet --workspace --all-targets --features programs -- -Dwarnings
    # Clippy runs the build script of zstd, but never its code.
    step "Clippy without features" cargo clippy --locked --quiet --config profile.dev.package.zstd-sys.opt-level=0 \
        --package hollowcast-cli --no-default-features -- -Dwarnings
}

suite_released() {
    needs capnp eslint pytest || return
    tests "released data" --test cli --test program -- released::
    local parts=(names commands go java node python)
    is_short || parts+=(rust)
    step "manual of the last release" integration/last-release/manual.sh "${parts[@]}"
}

suite_upgrade() {
    if is_short; then return; fi
    needs capnp || return
    step "rolling upgrade from the last release" integration/last-release/upgrade.sh
}

suite_long() {
    needs capnp rustfmt || return
    is_short || needs nats-server || return
    tests "generated code" --test generated
    if is_short; then
        # With fewer chains, the model test finds that it has missed some cases.
        HOLLOWCAST_MODEL_CHAINS=50 HOLLOWCAST_SIMULATION_REFRESHES=2000 \
            tests "model and simulation" --test model --test simulation -- \
            states_match all_checks_hold_under_faults all_checks_hold_in_mirrors all_checks_hold_with_copies
        HOLLOWCAST_DATASETS=20 tests "random datasets, the demo, and the tests that need capnp" --lib --test cli -- \
            --include-ignored random_datasets the_tour_reports with_capnp
        return
    fi
    # Without these variables, each of the two tests runs 1,000 cases.
    HOLLOWCAST_MODEL_CHAINS=120 tests "models and simulation" --test model --test rollout_model --test simulation
    HOLLOWCAST_DATASETS=300 tests "slow tests, and those that need capnp" "${quick_targets[@]}" -- \
        --include-ignored slow:: with_capnp
    step "build of the examples" cargo build --locked --workspace --examples
    tests "examples and scenarios" --test scenarios
    tests "tools and benchmarks" --bins --test rivals_page --features programs
    tests "a new project" --test new_project
}

suite_stores() {
    needs cloud-sdks versitygw minio garage azurite nats-server kafka toxiproxy || return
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
        --test stores --test buses --test bus --test faults
    is_short || tests "an absent NATS server, and a fleet" --test away --test fleet
}

suite_production() {
    if is_short; then return; fi
    needs minio kafka nats-server bus-clients || return
    if [ -z "${HOLLOWCAST_PROGRAM:-}" ]; then programs; fi
    local program=${HOLLOWCAST_PROGRAM:-$target/debug/hollowcast}
    step "rotated credentials with MinIO and Kafka" integration/production/run.sh "$program" kafka
    step "rotated credentials with MinIO and NATS" integration/production/run.sh "$program" nats
}

suite_services() {
    needs versitygw nats-server nginx helm kubernetes-validate || return
    is_short || needs prometheus openapi-generator pycountry emojibase || return
    programs
    trial "services on real servers" the_reader_of_the_chart --test services
    tests "panics of the tasks for signals and tokens" --test panics -- --skip from_postgres --skip from_kafka
    step "a mirror behind nginx" python3 -B integration/large-fleet/large_fleet.py "$target/debug/hollowcast" --seconds 0 --hosts 8
}

suite_pages() {
    needs chromium axe || return
    is_short || needs releases versitygw || return
    programs
    trial "pages in Chromium" the_keyboard_leads --test page
}

suite_postgres() {
    needs postgres || return
    programs
    trial "PostgreSQL" "the_page_leads each_type_keeps inserts_updates_deletes" --test postgres
    tests "panics of the tasks for PostgreSQL" --test panics -- from_postgres
}

suite_kafka() {
    needs kafka || return
    is_short || needs protobuf || return
    programs
    if is_short; then local -x TRIALS=changes_follow_the_replay; fi
    tests "Kafka as a source" --test source
    is_short || tests "Kafka with TLS, logins and ACLs" --test secured
    is_short || tests "a panic of the reader for Kafka" --test panics -- from_kafka
}

suite_kv() {
    is_short || needs porcupine nats-server || return
    programs
    tests "program of the key-value store" --test program --test two_feeds
    trial "clusters of the key-value store" "first_try:: a_feed_that_was_killed" --test cluster
}

suite_python() {
    needs capnp pytest versitygw nats-server || return
    programs
    if is_short; then local -x SEEDS=1 HISTORIES="intervals, seed"; fi
    tests "Python" --test python -- --skip with_spark
}

suite_spark() {
    if is_short; then return; fi
    needs pytest spark nats-server || return
    programs
    tests "Spark" --test python -- with_spark
}

suite_readers() {
    needs capnp golangci-lint eslint nats-server pytest || return
    programs
    if is_short; then local -x SEEDS=1 HISTORIES=seed RACE=false; fi
    # Without the command line, Cargo would build some macros with other settings, and then the library again.
    tests "addon for Node.js" --test addon --test cli -- node_loads_the_addon
    step "readers for Go, Java and Node.js" integration/readers/run.sh
    step "build of the objects in Rust" cargo build --locked --workspace --example objects
    step "objects across Rust, Go, Java and Python" integration/corpus/objects/run.sh "$target/debug"
    step "build of the probe for references" cargo build --locked --workspace --example references-probe
    local options=("$target/debug" --seeds "${SEEDS:-10}")
    if is_short; then options+=(--short); fi
    step "paths, deep changes and searches in all languages" python3 -B integration/corpus/references.py "${options[@]}"
    step "build of the probe for names" cargo build --locked --workspace --example names-probe
    step "names of fields in all languages" python3 -B integration/names/table.py "$target/debug"
    if is_short; then return; fi
    step "build of the probe for settings" cargo build --locked --workspace --example settings-probe
    step "settings in all languages" python3 -B integration/settings/table.py "$target/debug"
}

suite_columns() {
    needs pytest eslint || return
    is_short || needs spark postgres kafka || return
    programs
    local options=("$target/debug")
    if is_short; then options+=(--short --writers --histories 1); fi
    step "build of the probe in Rust" cargo build --locked --workspace --example columns-probe
    step "changes of columns, and refusals, with all writers and readers" python3 -B integration/columns/run.py "${options[@]}"
}

suite_deployment() {
    needs compose-go helm prometheus kubernetes-validate || return
    programs
    step "image, alerts and chart" integration/deployment/run.sh
}

suite_docs() {
    needs mdbook redis || return
    is_short || needs chromium || return
    programs
    step "generated reference" python3 -B scripts/build_reference.py --check "$target/debug"
    step "site" make --silent site
    step "move from Redis" python3 -B integration/manual/from_redis.py "$target/debug/hollowcast"
    tests "examples in doc comments" --doc
    if is_short; then return; fi
    step "layout of the site in Chromium" env PYTHONPATH=scripts python3 -B integration/manual/site_layout.py
    RUSTDOCFLAGS="-D warnings" step "rustdoc" cargo doc --locked --quiet --workspace --no-deps
}

suite_platforms() {
    if is_short; then return; fi
    needs zig || return
    step "type check for macOS" scripts/dist/cross.sh check aarch64-apple-darwin --keep-going --workspace --all-targets --features programs
}

suite_packages() {
    if is_short; then return; fi
    step "cargo package" publishable_crates_are_packaged
}

suite_fuzz() {
    if is_short; then return; fi
    step "a short search with each fuzz target" make --silent fuzz MINUTES=1
}

# needs NAME...: installs tools and servers, and hides all others from the suite. Otherwise a suite could depend on
# a tool that only another suite or an earlier run has installed.
needs() {
    local name
    HOLLOWCAST_SERVERS=$installed step "tools: $*" scripts/setup.sh "$@" || return
    for name; do
        if [ -d "$installed/$name" ]; then ln -s "$(realpath "$installed/$name")" "$tools/$name"; fi
    done
}

# quick_tests SKIPS BUILD_OPTION...
quick_tests() {
    step "build of the quick tests" cargo test --locked --no-run "${@:2}" "${quick_targets[@]}" || return
    # Many of these tests wait for a timer, so one thread for each core would leave half of the cores idle.
    local -x RUST_TEST_THREADS=${RUST_TEST_THREADS:-$((2 * $(getconf _NPROCESSORS_ONLN)))}
    # shellcheck disable=SC2086 # Each word is an option.
    step "quick tests" cargo_test "${@:2}" "${quick_targets[@]}" -- $1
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
    # Only with `build --lib` does Cargo put the extensions beside the programs.
    step "build of the programs" cargo build --locked --workspace --lib --test cli --test program --test python --test addon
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
    # The default cache is shared by all checkouts. Its findings name the files of the checkout that was linted first,
    # and once that checkout is deleted, the linter cannot see their `nolint` comments.
    local -x GOLANGCI_LINT_CACHE=$tools/golangci-cache
    for module in $(git ls-files '*go.mod'); do
        (cd "$(dirname "$module")" && GOGC=400 "$linter" run) || { echo "the findings above are in $module" && result=1; }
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
    "$tools/shellcheck/shellcheck" .ci/* .github/*.sh scripts/{build-settings,changed-suites,check,demo-languages,python-tool,rustc-for-tests,setup,spark,test-one,trials,version}.sh scripts/dist/*.sh fuzz/*.sh benches/run.sh \
        tests/released/*.sh integration/last-release/*.sh benches/rivals/everyday/{vectors,*/run}.sh benches/rivals/{java,models}/*.sh integration/corpus/{.,accessors,objects,objects/*,probes}/*.sh integration/{cluster,frameworks,portable,production,readers,small-disk}/*.sh helm/hollowcast/files/*.sh || return
    "$tools/actionlint/actionlint" -shellcheck "$tools/shellcheck/shellcheck" || return
    local python_tool=$PWD/scripts/python-tool.sh
    # The empty name keeps the configuration files of the user out.
    local mypy=("$python_tool" mypy --strict --config-file "" --cache-dir /dev/null)
    "$python_tool" ruff check --quiet --no-cache scripts integration/{ci,columns,last-release,names,settings} helm integration/corpus examples/languages benches/{growth,hosts,rivals} integration/{age,cluster,files,frameworks,kafka,large-fleet,logins,manual,many-datasets,overload,portable,production,servers} || return
    "${mypy[@]}" integration/last-release/*.py || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent benches/growth/{.,probes}/*.py || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent examples/languages/follow.py integration/corpus/objects/python/*.py integration/settings/*.py || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent integration/columns/*.py || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent integration/names/*.py || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent integration/corpus/probes/*.py benches/rivals/models/*.py || return
    "${mypy[@]}" --follow-imports silent scripts/*.py scripts/dist/*.py benches/{hosts,rivals,rivals/everyday}/*.py integration/{files,large-fleet,logins,manual,many-datasets,overload,portable,servers/releases}/*.py || return
    "${mypy[@]}" --ignore-missing-imports integration/{age,production} integration/kafka/tests/source/protobuf/oracle.py || return
    MYPYPATH=bindings/python "${mypy[@]}" --follow-imports silent --ignore-missing-imports --allow-subclassing-any benches/rivals/everyday/python || return
    "${mypy[@]}" --ignore-missing-imports integration/frameworks/*.py || return
    (cd integration/corpus && "${mypy[@]}" ./*.py)
}

# step NAME COMMAND...
step() {
    local TIMEFORMAT="== $1: $times"
    echo "== $1"
    time "${@:2}" || { echo "== failed: $1" >>"$failures" && return 1; }
}

is_short() {
    [ "$length" = short ]
}

# In a subshell, so that the long trials do not inherit these build settings.
run_suites() (
    # shellcheck source=scripts/build-settings.sh
    source scripts/build-settings.sh
    # A first build takes less time and space without incremental compilation. CARGO_INCREMENTAL=1 speeds up later ones.
    export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0} HOLLOWCAST_SERVERS=$tools
    for suite; do
        rm -rf "$tools" && mkdir "$tools"
        "suite_$suite"
    done
    # The suites have recorded their own failures.
    exit 0
)

length=full times="CPU time %0U s user and %0S s system, %0R s elapsed"
all_trials=$(scripts/trials.sh --list | xargs)
if [ "${1:-}" = --short ]; then length=short && shift; fi
# shellcheck disable=SC2086 # Each word is a trial.
if [ "${1:-}" = --release ]; then set -- "${all_suites[@]}" $all_trials; fi
# CI runs the quick tests itself, with all features.
if [ $# -eq 0 ] && is_short; then set -- "${all_suites[@]:2}"; fi
if [ $# -eq 0 ]; then set -- "${all_suites[@]}"; fi
suites="" trials=""
for suite; do
    if declare -F "suite_$suite" >/dev/null; then
        suites+=" $suite"
    elif [[ " $all_trials " = *" $suite "* ]]; then
        trials+=" $suite"
    else
        echo "there is no suite '$suite'; choose from: ${all_suites[*]} $all_trials" >&2 && exit 2
    fi
done

mkdir -p "$target"
log=$target/tests-$$.log failures=$target/failures-$$.log tools=$(cd "$target" && pwd)/tools-$$
: >"$failures" || exit 1
TIMEFORMAT="== all steps: $times"
time {
    # shellcheck disable=SC2086 # Each word is a suite.
    run_suites $suites || echo "== failed: the suites ended early" >>"$failures"
    for name in $trials; do step "trial $name" scripts/trials.sh "$name"; done
}
failed=$(cat "$failures")
rm -rf "$log" "$failures" "$tools"
echo "${failed:-== all steps passed}"
[ -z "$failed" ]
