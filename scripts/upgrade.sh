#!/usr/bin/env bash
# Builds the command lines of older commits, and runs each beside today's.
set -euo pipefail
cd "$(dirname "$0")/.."
work=$PWD/target/upgrade

# beside COMMIT SKIPPED...: runs the tests of upgrades, except those with one of SKIPPED in their name.
beside() {
    local commit older skipped=("${@:2}")
    commit=$(git rev-parse --verify --quiet "$1^{commit}") || {
        echo "this clone has no commit $1; a shallow one needs \`git fetch --unshallow\`" >&2
        exit 1
    }
    older=$work/hollowcast-$commit

    # The older sources have their own target folder: cargo would take their packages for today's.
    if [ ! -x "$older" ]; then
        rm -rf "$work/sources"
        mkdir -p "$work/sources"
        git archive "$commit" | tar -xm -C "$work/sources"
        CARGO_INCREMENTAL=0 cargo build --locked --manifest-path "$work/sources/Cargo.toml" --target-dir "$work/target" \
            -p hollowcast-cli --bin hollowcast --no-default-features --features services \
            --config profile.dev.package.hollowcast.opt-level=0
        mv "$work/target/debug/hollowcast" "$older"
    fi

    # With the whole workspace, these tests share their dependencies with the suites.
    HOLLOWCAST_OLDER=$older cargo test --locked --workspace --test cli upgrades:: -- --ignored "${skipped[@]/#/--skip=}"
}

# The first release, and the last commit that knows only log format 1.
beside 3fb6ca2 before_rollouts since_packed refuse_packed
beside eaf6615 since_rollouts since_packed refuse_packed
# This release reads patches and checks signatures.
beside 80de5a93 before_rollouts since_packed refuse_packed refuses_patches needs_a_repair
# This one also obeys stored rules.
beside d1417831 before_rollouts since_packed refuse_packed refuses_patches needs_a_repair its_versions_are_marked
# Release 0.2.1.
beside fccb3842 before_rollouts since_packed refuses_patches needs_a_repair its_versions_are_marked
# Release 0.2.2 reads packed snapshots, knows omitted columns, and creates datasets with patches.
beside eea94230 before_rollouts refuse_packed refuses_patches needs_a_repair its_versions_are_marked \
    an_omission_outlasts keeps_whole_rows
