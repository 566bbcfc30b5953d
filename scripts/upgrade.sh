#!/usr/bin/env bash
# upgrade.sh [COMMIT...]: builds the command lines of older commits, and runs each beside today's.
# Without arguments, it runs all that are listed below.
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

# Each line has a commit, and the tests that do not hold for it.
releases=(
    # The first release, and the last commit that knows only log format 1.
    "3fb6ca2 before_rollouts since_packed refuse_packed"
    "eaf6615 since_rollouts since_packed refuse_packed"
    # This release reads patches and checks signatures.
    "80de5a93 before_rollouts since_packed refuse_packed refuses_patches needs_a_repair"
    # This one also obeys stored rules.
    "d1417831 before_rollouts since_packed refuse_packed refuses_patches needs_a_repair its_versions_are_marked"
    # Release 0.2.1.
    "fccb3842 before_rollouts since_packed refuses_patches needs_a_repair its_versions_are_marked"
)
# Releases 0.2.2 and 0.2.3 read packed snapshots, know omitted columns, and create datasets with patches.
outgrown="before_rollouts refuse_packed refuses_patches needs_a_repair its_versions_are_marked"
outgrown+=" an_omission_outlasts keeps_whole_rows"
releases+=("eea94230 $outgrown" "4829b6dd $outgrown")

# line_of COMMIT: prints the line of a commit, whose hash may be shorter or longer than the listed one.
line_of() {
    local line listed
    for line in "${releases[@]}"; do
        listed=${line%% *}
        if [[ $1 == "$listed"* || (${#1} -ge 7 && $listed == "$1"*) ]]; then echo "$line" && return; fi
    done
    echo "$1 is not among the tested commits; choose from: ${releases[*]%% *}" >&2
    return 2
}

chosen=()
for commit; do
    line=$(line_of "$commit")
    chosen+=("$line")
done
[ $# -gt 0 ] || chosen=("${releases[@]}")
for line in "${chosen[@]}"; do
    read -ra words <<<"$line"
    beside "${words[@]}"
done
