#!/usr/bin/env bash
# Applies each patch of tests/simulation/bugs, or the named ones, to a copy of the sources, and expects the simulation to fail.
# If a patch has a line "Test: NAME", that test of tests/library must fail instead.
set -euo pipefail
cd "$(dirname "$0")/../.."

bugs=tests/simulation/bugs
work=$PWD/target/planted-bugs
log=$work/log
[ $# -gt 0 ] || set -- $(basename -s .patch $bugs/*.patch)

# run_tests PROGRAM FILTER: runs tests of the copy. Most bugs show soon, so optimising would take longer than it saves.
run_tests() {
    ${CARGO:-cargo} test --locked -p hollowcast --test "$1" --target-dir "$work/target" \
        --config profile.dev.package.hollowcast.opt-level=0 --config profile.dev.package.hollowcast.debug=false \
        "$2" >"$log" 2>&1
}

simulate() {
    run_tests simulation "all_checks_hold${1:-}"
}

plant() {
    patch --strip=1 --fuzz=0 --force --silent --no-backup-if-mismatch --input="$bugs/$1.patch" "${@:2}"
}

fail() {
    echo "$1" >&2
    exit 1
}

rm -rf "$work/sources"
mkdir -p "$work/sources"
git ls-files -z --cached --others --exclude-standard | tar -c --null -T - | tar -xm -C "$work/sources"
cd "$work/sources"

for bug; do
    plant "$bug" --dry-run || fail "$bugs/$bug.patch no longer applies; plant the same bug in today's code"
done

seeds=() tests=() missed=()
for bug; do
    plant "$bug"
    case $bug in
        r12-*) runs=_against_a_writer ;;
        mirror-*) runs=_in_mirrors ;;
        copies-*) runs=_with_copies ;;
        *) runs=_under_faults ;;
    esac
    test=$(sed -n 's/^Test: //p' "$bugs/$bug.patch")
    search=(simulate "$runs")
    [ -z "$test" ] || search=(run_tests library "$test")
    if "${search[@]}"; then
        missed+=("$bug")
        printf '%-36s not found\n' "$bug"
    elif [ -n "$test" ]; then
        grep -q '^test result: FAILED' "$log" || fail "$bug: no test failed, but the build did; see $log"
        tests+=("$test")
        printf '%-36s test %s\n' "$bug" "$test"
    else
        seed=$(sed -nE 's/^seed ([0-9]+) failed.*/\1/p' "$log")
        [ -n "$seed" ] || fail "$bug: no seed failed, but the build or the test did; see $log"
        seeds+=("$seed")
        printf '%-36s seed %-4s %.140s\n' "$bug" "$seed" "$(sed -n "/^seed $seed failed/{n;p;}" "$log")"
    fi
    plant "$bug" --reverse
done
[ ${#missed[@]} = 0 ] || fail "these bugs were not found: ${missed[*]}"

for seed in $(printf '%s\n' "${seeds[@]}" | sort -nu); do
    HOLLOWCAST_SIMULATION_SEED=$seed simulate || fail "seed $seed also fails without a planted bug; see $log"
done
for test in $(printf '%s\n' "${tests[@]}" | sort -u); do
    run_tests library "$test" || fail "$test also fails without a planted bug; see $log"
done
echo "all $# planted bugs were found, and their seeds and tests pass without them"
