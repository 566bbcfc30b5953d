#!/usr/bin/env bash
# Prints the share of the library's lines that are reached by its own tests, and by those of the other crates and of the
# readers. Tests and generated code do not count.
set -euo pipefail
cd "$(dirname "$0")/.."

least=95
report=target/coverage.lcov
uncounted='(^|/)(examples|generated|testdata|testing|tests)/|/(tests|testing)\.rs$|/format/samples\.rs$'

llvm=$(rustc --print target-libdir)/../bin
if [ ! -x "$llvm/llvm-cov" ]; then
    echo "llvm-cov is missing; run 'rustup component add llvm-tools'" >&2
    exit 1
fi

export CARGO_TARGET_DIR=$PWD/target/coverage INSTRUMENT_COVERAGE=1
profiles=$CARGO_TARGET_DIR/profiles
rm -rf "$profiles"
# With %c, a program keeps its counters in the file while it runs, so it also counts if a test kills it.
export LLVM_PROFILE_FILE=$profiles/%m%c.profraw

scripts/check.sh --short features long stores python readers

"$llvm/llvm-profdata" merge --sparse --failure-mode all --output "$profiles/all.profdata" "$profiles"/*.profraw
objects=()
for file in "$CARGO_TARGET_DIR"/debug/{build/hollowcast*/*/out,examples}/*; do
    if [ -f "$file" ] && [ -x "$file" ] && grep -q __llvm_covmap "$file"; then objects+=(--object "$file"); fi
done
"$llvm/llvm-cov" export --format lcov --skip-functions --instr-profile "$profiles/all.profdata" \
    --ignore-filename-regex "$uncounted" "${objects[@]}" --sources src >"$report"

awk -F '[:,]' -v root="$PWD/src/" -v least="$least" '
    # Unit tests are the last part of their file.
    function lines_before_tests(file,    line, count) {
        while ((getline line <file) > 0 && line !~ /^(pub\([a-z]+\) )?mod tests \{/) count++
        close(file)
        return count
    }
    function row(name, reached, lines) { return sprintf("%-16s %6d of %6d lines %6.1f %%", name, reached, lines, 100 * reached / lines) }
    $1 == "SF" {
        last = lines_before_tests($2)
        module = substr($2, length(root) + 1)
        sub(/(\/.*|\.rs)$/, "", module)
    }
    $1 == "DA" && $2 <= last { lines[module]++; all++; if ($3 > 0) { reached[module]++; all_reached++ } }
    END {
        for (module in lines) print row(module, reached[module], lines[module]) | "sort"
        close("sort")
        print row("all", all_reached, all)
        if (100 * all_reached <= least * all) { print "expected more than " least " %; " FILENAME " has the count of each line"; exit 1 }
    }' "$report"
