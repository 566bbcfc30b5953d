# shellcheck shell=bash
# The cache of .ci/run: tools, compiled dependencies, and the last commit that passed. Deleting it is always safe
# between runs. It must never let a run pass that would fail without it.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/hollowcast-ci
largest_cache_gb=15
least_free_disk_gb=10

# Waits for other runs, removes what this run must not reuse, and points Cargo and the scripts to the cache.
open_cache() {
    mkdir -p "$cache"
    exec 9>"$cache.lock"
    flock --nonblock 9 || { echo "== waiting for another run, which uses $cache" && flock 9; }
    export CARGO_TARGET_DIR=$cache/target HOLLOWCAST_SERVERS=$cache/servers

    remove_own_artifacts
    local reason
    reason=$(reason_to_empty_cache)
    if [ -n "$reason" ]; then
        echo "== starting with an empty cache in $cache, because $reason"
        find "$cache/" -mindepth 1 -delete
    fi
    build_environment >"$cache/environment"
}

# Runs a command that does not inherit the lock. A server that it leaves behind would block all later runs.
without_lock() {
    "$@" 9>&-
}

last_passed_commit() {
    if [ -f "$cache/passed" ] && system_packages | cmp --silent - "$cache/passed-with"; then cat "$cache/passed"; fi
}

record_passed_commit() {
    echo "$1" >"$cache/passed"
    system_packages >"$cache/passed-with"
}

# Suites also use programs of the machine, such as Chromium and PostgreSQL. A pass holds only for their versions.
system_packages() {
    dpkg-query --show 2>/dev/null || echo "unknown at $(date +%s%N)"
}

# Cargo judges our sources by their modification times, which another checkout does not share. And a test could
# find a program that today's code does not build.
remove_own_artifacts() {
    local debug=$CARGO_TARGET_DIR/debug packages
    [ -d "$debug" ] || return 0
    packages=$(cargo metadata --locked --format-version 1 | python3 -c '
import json, sys
print(*("--package=" + package["name"] for package in json.load(sys.stdin)["packages"] if not package["source"]))')
    # shellcheck disable=SC2086 # Each word is an argument.
    cargo clean --locked --quiet $packages
    # Cargo knows neither the output of our scripts, nor that of crates that were renamed or removed.
    find "$CARGO_TARGET_DIR" -mindepth 1 -maxdepth 1 ! -name debug ! -name CACHEDIR.TAG -exec rm -rf {} +
    find "$debug" -mindepth 1 -maxdepth 1 ! -name build -exec rm -rf {} +
    rm -rf "$debug"/build/hollowcast*
}

reason_to_empty_cache() {
    if [ ! -f "$cache/environment" ]; then
        echo "this is its first run"
    elif [ "$(cat "$cache/environment")" != "$(build_environment)" ]; then
        echo "a compiler, a runtime or the installation of the tools has changed"
    elif [ "$(du --summarize --block-size GB "$cache/" | cut -dG -f1)" -gt "$largest_cache_gb" ]; then
        echo "it has grown above $largest_cache_gb GB"
    elif [ "$(df --output=avail --block-size GB "$cache" | tr -dc 0-9)" -lt "$least_free_disk_gb" ]; then
        echo "its disk has less than $least_free_disk_gb GB free"
    fi
}

# Prints what the cached files and the last pass depend on, and what Cargo does not watch.
build_environment() {
    local command
    for command in {rustc,cc,java,node,python3}" --version" {go,openssl}" version"; do
        $command 2>&1 || true
    done
    cksum scripts/servers.sh .cargo/config.toml
}
