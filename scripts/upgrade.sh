#!/usr/bin/env bash
# Builds the command line of an older commit, and runs it beside today's.
set -euo pipefail
cd "$(dirname "$0")/.."

# The last commit before rollouts.
from=eaf6615
commit=$(git rev-parse --verify --quiet "$from^{commit}") || {
    echo "this clone has no commit $from; a shallow one needs \`git fetch --unshallow\`" >&2
    exit 1
}
work=$PWD/target/upgrade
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

HOLLOWCAST_OLDER=$older cargo test --locked -p hollowcast-cli --test cli upgrades:: -- --ignored
