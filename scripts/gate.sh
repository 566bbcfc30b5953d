#!/usr/bin/env bash
# Runs all checks that a change must pass. Stops at the first step that fails.
set -uo pipefail
cd "$(dirname "$0")/.."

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

# Repeats the failures at the end, because thousands of passed tests may follow the first one.
run_tests() {
    local log=${CARGO_TARGET_DIR:-target}/tests.log
    cargo test --workspace --locked --no-fail-fast > >(tee "$log") 2>&1 && return
    sed -n '/^failures:$/,/^test result:/p' "$log"
    return 1
}

# Tests create and delete so many small files that some take ten times as long on a disk. Some run programs from there, also as another user.
if [ -z "${TMPDIR:-}" ] && [ "$(findmnt --bytes --noheadings --first-only --output AVAIL --options +rw,nonoexec /dev/shm 2>/dev/null || echo 0)" -gt $((4 << 30)) ]; then
    TMPDIR=$(mktemp -d -p /dev/shm) && chmod 1777 "$TMPDIR" && export TMPDIR && trap 'rm -rf "$TMPDIR"' EXIT
fi

# A clean checkout is mostly built only once.
[ -d target/debug ] || export CARGO_INCREMENTAL=0
export RUSTDOCFLAGS="-D warnings"
step "format" cargo fmt --all --check
step "lints" cargo clippy --workspace --all-targets --locked --quiet -- -D warnings
step "generated code" cargo run --quiet --locked -p xtask -- generate --check
step "documentation" cargo doc --workspace --features hollowcast/serde --no-deps --locked --quiet
# Without advisories, because `cargo deny` downloads their database.
step "licences and bans" cargo deny --log-level error check licenses bans sources
step "tests" run_tests
# After the tests, which build the command line that checks configuration files.
step "deployment" scripts/deployment.sh
echo "== all checks passed, $SECONDS s"
