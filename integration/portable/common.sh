# shellcheck shell=bash
# What the trials of the static programs share.
# shellcheck source=scripts/dist/common.sh
. scripts/dist/common.sh

# static_program PROCESSOR GIVEN: prints the path of the given program, or else builds one.
static_program() {
    local triple=$1-unknown-linux-musl
    [ -n "$2" ] || scripts/dist/cross.sh build "$triple" --package hollowcast-cli --package hollowcast-kv >&2 || return
    realpath --canonicalize-existing "${2:-$cross/$triple/debug/hollowcast}"
}

# Runs the calling script again with these arguments after --isolated, and an empty folder in $work. It has only
# loopback and none of the user's settings, and no process outlives it. The folder is on a disk, as packed rows demand.
isolate() {
    mkdir -p "$target"
    work=$(mktemp -d "$target/portable.XXXXXX")
    trap 'chmod -R u+w "$work" && rm -rf "$work"' EXIT
    env -i "PATH=$PATH:/usr/sbin:/sbin" "HOME=$HOME" "HOLLOWCAST_SERVERS=$tools" "work=$work" \
        unshare --map-root-user --net --pid --mount-proc --kill-child "integration/portable/${0##*/}" --isolated "$@"
}

# await COMMAND...: repeats a command until it succeeds.
await() {
    local deadline=$((SECONDS + 120))
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $deadline ] || fail "\`$*\` has never succeeded: $(tail -v "$work"/*.log)"
        sleep 0.5
    done
}
