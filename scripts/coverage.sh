#!/usr/bin/env bash
# Runs the tests of the library, and prints the share of its lines that they reach. Tests, generated code and the features of the clouds do not count.
set -euo pipefail
cd "$(dirname "$0")/.."

least=95
report=target/coverage.lcov
uncounted='(^|/)(examples|generated|testdata|testing|tests)/|/(tests|testing)\.rs$|/format/samples\.rs$'

cargo llvm-cov --version >/dev/null 2>&1 || cargo install --quiet --locked --debug cargo-llvm-cov
mkdir -p target
# Processes that tests kill leave damaged profiles. Examples are built only as tests here, not as programs.
cargo llvm-cov --locked -p hollowcast --features serde --no-fail-fast --failure-mode all \
    --ignore-filename-regex "$uncounted" --lcov --output-path "$report" -- --skip examples::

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
