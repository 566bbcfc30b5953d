#!/usr/bin/env bash
# trial.sh kubernetes|compose [PART...]: builds programs and images, starts a node, and runs a trial on it. docs/internals/cluster.md has the settings.
set -euo pipefail
cd "$(dirname "$0")/../.."
here=integration/cluster
released=$(cat integration/last-release/commit)
servers=$(realpath -m "${HOLLOWCAST_SERVERS:-target/servers}")
CLUSTER=$(realpath -m "${CLUSTER:-target/cluster}")
export CLUSTER PATH=$PATH:/usr/sbin:/sbin
files=$CLUSTER/files
archives=()

# image NAME FOLDER <DOCKERFILE
image() {
    echo "building the image $1"
    "$here/image.sh" "$1" "$2"
    archives+=("$CLUSTER/images/${1/:/-}.tar")
}

# product_image TAG PROGRAM... <DOCKERFILE: builds the last stage as it is written, with the programs in place of the stage that compiles.
product_image() {
    install -D --target-directory="$files/$1/image" "${@:2}"
    install -D --mode=644 --target-directory="$files/$1/licences" LICENSE NOTICE
    image "hollowcast:$1" "$files/$1" < <(printf 'FROM scratch AS build\nCOPY . /\n' && tac | sed '/^FROM /q' | tac)
}

todays_image() {
    local triple=$HOSTTYPE-unknown-linux-musl
    if [ -z "${HOLLOWCAST_PROGRAM:-}" ]; then
        scripts/dist/cross.sh build "$triple" --profile examples -p hollowcast-cli -p hollowcast-kv --no-default-features \
            --features hollowcast-cli/s3,hollowcast-cli/nats,hollowcast-cli/postgres,hollowcast-kv/s3,hollowcast-kv/nats
    fi
    local program=${HOLLOWCAST_PROGRAM:-${CARGO_TARGET_DIR:-target}/cross/$triple/examples/hollowcast}
    product_image today "$program" "$program-kv" <Dockerfile
}

# The chart of the release stays in $files/$released.
released_image() {
    local sources=$files/$released program=${HOLLOWCAST_OLDER:-$CLUSTER/older/examples/hollowcast}
    mkdir -p "$sources" && git archive "$released" | tar -xm -C "$sources"
    [ -x "$program" ] || cargo build --profile examples --locked --manifest-path "$sources/Cargo.toml" --target-dir "$CLUSTER/older" \
        -p hollowcast-cli --bin hollowcast --no-default-features --features services,s3,nats
    product_image released "$program" <"$sources/Dockerfile"
}

start_node() {
    "$here/node.sh" down
    trap '"$here/node.sh" down' EXIT
    "$here/node.sh" up "$1"
    for archive in "${archives[@]}"; do "$here/node.sh" load "$archive"; done
}

try_kubernetes() {
    scripts/servers.sh kubernetes-validate
    # That folder has PyYAML.
    export PYTHONPATH=$servers/kubernetes-validate
    released_image
    CGO_ENABLED=0 go -C "$here/shop" build -buildvcs=false -o "$files/tools/shop"
    image hollowcast:tools "$files/tools" <<<$'FROM localhost/hollowcast:today\nCOPY . /usr/local/bin/'
    export RELEASED_CHART=$files/$released/helm/hollowcast
    if [ -n "${CLUSTER_KUBECONFIG:-}" ]; then
        KUBECONFIG=$(realpath "$CLUSTER_KUBECONFIG") python3 -B "$here/on_kubernetes.py" "$@"
    else
        start_node kubernetes
        OWN_NODE=yes "$here/node.sh" run python3 -B "$here/on_kubernetes.py" "$@"
    fi
}

try_compose() {
    cp "$here/stand-in.sh" "$files/tools"
    image stand-in:1 "$files/tools" <"$here/stand-in.Dockerfile"
    start_node docker
    "$here/node.sh" run python3 -B "$here/on_compose.py"
}

if [ "$(id -u)" -ne 0 ] || ! command -v buildah >/dev/null || ! command -v debootstrap >/dev/null; then
    echo "this trial needs root, buildah and debootstrap; docs/internals/cluster.md lists all that it needs" >&2
    exit 1
fi
scripts/servers.sh versitygw nats-server
rm -rf "$files" && mkdir -p "$files/tools"
cp "$servers/versitygw/versitygw" "$servers/nats-server/nats-server" "$files/tools"
todays_image
"try_$1" "${@:2}"
