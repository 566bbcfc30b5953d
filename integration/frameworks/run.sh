#!/usr/bin/env bash
# run.sh BUILD_FOLDER [PART...]: tries the libraries in the servers, tools and runtimes of their users.
# BUILD_FOLDER has the program and both extensions. It needs Linux and micromamba.
# The parts are listed below, and all run by default. ONLY chooses servers by a part of their name.
set -euo pipefail
built=$(realpath "$1")
shift
cd "$(dirname "$0")/../.."
root=$PWD here=$PWD/integration/frameworks
all_parts=(servers node-tools python=3.10 python=3.15 nodejs=20 nodejs=26 openjdk=17 openjdk=25 go-nocgo=1.24 go-nocgo=1.26)
tools=$(realpath -m "${HOLLOWCAST_SERVERS:-target/servers}")
export HOLLOWCAST_SERVERS=$tools HOLLOWCAST_PROGRAM=${HOLLOWCAST_PROGRAM:-$built/hollowcast}
export HOLLOWCAST_ADDON=${HOLLOWCAST_ADDON:-$built/libhollowcast_node.so}

# use_conda NAME PACKAGE...: installs packages once, and puts their programs first in the PATH.
use_conda() {
    local prefix=$tools/runtimes/${1/=/-}
    if [ "$(cat "$prefix/recipe" 2>/dev/null)" != "$*" ]; then
        rm -rf "$prefix"
        micromamba create --quiet --yes --no-pyc --prefix "$prefix" --channel conda-forge "${@:2}"
        echo "$*" >"$prefix/recipe"
    fi
    PATH=$prefix/bin:$PATH
}

# use_python_packages PIP_ARGUMENT...: makes these packages and ours importable.
use_python_packages() {
    python3 -m pip install --quiet --root-user-action ignore --disable-pip-version-check --no-compile --only-binary :all: "$@"
    ln -sf "${HOLLOWCAST_EXTENSION:-$built/libhollowcast_python.so}" bindings/python/hollowcast/_native.abi3.so
    export PYTHONPATH=$root/bindings/python
}

part_servers() {
    use_conda servers python=3.12 pip uwsgi=2.0.31
    use_python_packages -r "$here/requirements.txt"
    python3 "$here/trial.py" "${ONLY:-}"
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
    local checks=(--strict --noEmit --skipLibCheck --types node) pool format external
    node node_modules/typescript/bin/tsc "${checks[@]}" --module nodenext --lib esnext ./*.mts
    node node_modules/typescript-old/bin/tsc "${checks[@]}" --module commonjs --target es2018 --lib es2018 shop.ts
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

part_python() {
    scripts/servers.sh nats-server
    use_conda "$1" "$1" pip
    # No single release of these packages supports all releases of Python.
    use_python_packages -r <(sed -E '/^(mypy|ruff)=/d; s/==/<=/' bindings/python/tests/requirements.txt)
    cd bindings/python
    COMMAND_LINE=$HOLLOWCAST_PROGRAM NATS_SERVER=$tools/nats-server/nats-server PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 \
        python3 -m pytest --quiet -m "not s3 and not spark" --deselect tests/test_documents.py::test_the_sources_pass
}

part_nodejs() {
    scripts/servers.sh nats-server
    use_conda "$1" "$1"
    node --test --test-timeout=600000 --test-reporter spec bindings/node/test/*.test.mjs
}

part_openjdk() {
    use_conda "$1" "$1"
    JAVA_HOME=$(dirname "$(dirname "$(realpath "$(command -v javac)")")") \
        mvn -B -q -f bindings clean verify -Dhollowcast.bin="$(dirname "$HOLLOWCAST_PROGRAM")"
}

part_go_nocgo() {
    use_conda "$1" "$1"
    env -u GOROOT GOTOOLCHAIN=local CGO_ENABLED=0 go -C bindings/go test -count 1 ./...
}

if [ $# -eq 1 ]; then
    name=${1%=*}
    declare -F "part_${name//-/_}" >/dev/null || { echo "there is no part '$1'; choose from: ${all_parts[*]}" >&2 && exit 2; }
    "part_${name//-/_}" "$1"
else
    if [ $# -eq 0 ]; then set -- "${all_parts[@]}"; fi
    failed=""
    for part; do
        echo "== $part"
        "$here/run.sh" "$built" "$part" || failed+=" $part"
    done
    [ -z "$failed" ] || { echo "failed:$failed" && exit 1; }
fi
