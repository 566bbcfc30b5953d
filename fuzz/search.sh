#!/usr/bin/env bash
# Shares MINUTES out over the named targets, or over all, with the program that `make fuzz` has built. See docs/internals/fuzzing.md.
set -euo pipefail
cd "$(dirname "$0")/.."

program=${CARGO_TARGET_DIR:-target}/debug/examples/fuzz
runs=${CARGO_TARGET_DIR:-target}/fuzz
known=$(cd fuzz/corpus && echo *)
read -ra targets <<<"${*:-$known}"
for target in "${targets[@]}"; do
    [[ -d fuzz/corpus/$target ]] || { echo "there is no target $target; choose from: $known" >&2; exit 2; }
done
seconds=$(((${MINUTES:-15} * 60 + ${#targets[@]} - 1) / ${#targets[@]}))

# In memory if possible, because some targets sync files.
TMPDIR=$(mktemp -d -p /dev/shm 2>/dev/null || mktemp -d)
trap 'rm -rf "$TMPDIR"' EXIT
export TMPDIR LC_ALL=C RUST_LIB_BACKTRACE=0
# Rust's own main function ignores this signal, which servers rely on; that of libFuzzer does not.
trap '' PIPE

# Runs one target. The findings of earlier runs become inputs, so that only those return that still fail.
search() {
    local target=$1 run=$runs/$1 TIMEFORMAT='processor %U %S' finding
    mkdir -p "$run/inputs" "$run/findings"
    for finding in "$run"/findings/*; do
        [[ ! -e $finding ]] || mv "$finding" "$run/inputs/"
    done
    time FUZZ_TARGET=$target FUZZ_FINDINGS=$run/findings "$program" "$run/inputs" "fuzz/corpus/$target" \
        -max_total_time="$((seconds > 0 ? seconds : 1))" -max_len=16384 -timeout=60 -report_slow_units=60 -rss_limit_mb=2048 \
        -artifact_prefix="$run/findings/" -print_funcs=0
}

# Adds a line with the processor seconds, executions and edges of the last run to the account, and prints it beside the sums.
account() {
    local target=$1 run=$runs/$1 findings=$2
    awk '$1 == "processor" { time = $2 + $3 } $3 == "cov:" { count = substr($1, 2); edges = $4 }
        END { print time + 0, count + 0, edges + 0 }' "$run/log" >>"$run/account"
    awk -v target="$target" -v findings="$findings" '{ time += $1; count += $2 }
        END { printf "%-16s %11.0f %11d %7d %9d %11.0f %15d\n", target, $1, $2, $3, findings, time, count }' "$run/account"
}

printf '%-16s %11s %11s %7s %9s %11s %15s\n' target "processor s" executions edges findings "all runs: s" executions
failed=()
for target in "${targets[@]}"; do
    mkdir -p "$runs/$target"
    search "$target" >"$runs/$target/log" 2>&1 && status=0 || status=$?
    findings=$(find "$runs/$target/findings" -type f | wc -l)
    account "$target" "$findings"
    ((status == 0 && findings == 0)) || failed+=("$runs/$target/log (exit code $status)")
done
((${#failed[@]} == 0)) || { echo "failed: see ${failed[*]}" >&2; exit 1; }
