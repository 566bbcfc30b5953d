#!/usr/bin/env bash
# run.sh BUILD_FOLDER [PART...]: tries the libraries in the servers and tools of their users.
# BUILD_FOLDER has the program and both extensions. It needs Linux, and uWSGI needs a Python with libpython.
# The parts are listed below, and all run by default. ONLY chooses trials of a server by a part of their name.
set -euo pipefail
built=$(realpath "$1")
shift
cd "$(dirname "$0")/../.."
root=$PWD here=$PWD/integration/frameworks
all_parts=(gunicorn celery uwsgi node-tools)
tools=$(realpath -m "${HOLLOWCAST_SERVERS:-target/servers}")
export HOLLOWCAST_SERVERS=$tools HOLLOWCAST_PROGRAM=${HOLLOWCAST_PROGRAM:-$built/hollowcast}
export HOLLOWCAST_ADDON=${HOLLOWCAST_ADDON:-$built/libhollowcast_node.so}

# try_server NAME
try_server() {
    scripts/servers.sh frameworks
    ln -sf "${HOLLOWCAST_EXTENSION:-$built/libhollowcast_python.so}" bindings/python/hollowcast/_native.abi3.so
    PATH=$tools/frameworks/bin:$PATH PYTHONPATH=$root/bindings/python:$tools/frameworks PYTHONDONTWRITEBYTECODE=1 \
        python3 "$here/trial.py" "${ONLY:-$1}"
}

part_gunicorn() {
    try_server gunicorn
}

part_celery() {
    try_server celery
}

part_uwsgi() {
    scripts/servers.sh uwsgi
    PATH=$tools/uwsgi/bin:$PATH try_server uwsgi
}

part_node_tools() {
    scripts/servers.sh node-tools
    project=$(mktemp -d)
    trap 'rm -rf "$project"' EXIT
    cd "$project"
    cp "$here"/node/* .
    mkdir -p node_modules/hollowcast
    ln -s "$tools"/node-tools/node_modules/* node_modules
    cp -r "$root"/bindings/node/{lib,package.json,*.d.ts} node_modules/hollowcast
    export HOLLOWCAST_STATE_DIR=$project/state
    local pool format external
    node node_modules/typescript/bin/tsc --strict --noEmit --skipLibCheck --types node --module nodenext --lib esnext \
        ./*.mts shop.ts
    for pool in forks threads; do node node_modules/vitest/vitest.mjs run --pool "$pool"; done
    printf 'sku,price\nT-1,19\n' >items.csv
    "$HOLLOWCAST_PROGRAM" publish ./items items.csv --type Item --key sku
    for format in esm:mjs cjs:cjs; do
        for external in hollowcast nothing; do
            node_modules/esbuild/bin/esbuild shop.ts --bundle --platform=node --log-level=warning \
                --format="${format%:*}" --external:"$external" --outfile="bundle.${format#*:}"
            test "$(node "bundle.${format#*:}")" = 19
        done
    done
}

if [ $# -eq 1 ]; then
    declare -F "part_${1//-/_}" >/dev/null || { echo "there is no part '$1'; choose from: ${all_parts[*]}" >&2 && exit 2; }
    "part_${1//-/_}"
else
    if [ $# -eq 0 ]; then set -- "${all_parts[@]}"; fi
    failed=""
    for part; do
        echo "== $part"
        "$here/run.sh" "$built" "$part" || failed+=" $part"
    done
    [ -z "$failed" ] || { echo "failed:$failed" && exit 1; }
fi
