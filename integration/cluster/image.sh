#!/usr/bin/env bash
# image.sh NAME FOLDER <DOCKERFILE: builds the image NAME without a registry, into $CLUSTER/images. `FROM debian:trixie-slim` gets a minimal
# system from debootstrap. With CLUSTER_REGISTRY, it also pushes the image there.
set -euo pipefail
name=$1 folder=$2
# buildah would leave mounts and a cache on the machine.
if [ -z "${OWN_MOUNTS:-}" ]; then OWN_MOUNTS=1 exec unshare --mount --propagation private bash "$0" "$@"; fi
mkdir -p "$CLUSTER/images" "$CLUSTER/buildah" /var/lib/containers
mount --bind "$CLUSTER/buildah" /var/lib/containers
cat >"$CLUSTER/buildah/Dockerfile"

builder() {
    buildah --runroot "$CLUSTER/buildah/run" "$@"
}

if ! builder inspect --type image localhost/debian:trixie-slim >/dev/null 2>&1; then
    [ -x "$CLUSTER/trixie/usr/bin/apt-get" ] || debootstrap --variant=minbase trixie "$CLUSTER/trixie"
    rm -rf "$CLUSTER"/trixie/var/cache/apt/archives/*.deb "$CLUSTER"/trixie/var/lib/apt/lists/*_* "$CLUSTER"/trixie/usr/share/{doc,man,locale}/*
    base=$(builder from scratch)
    builder add --quiet "$base" "$CLUSTER/trixie" /
    builder config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin --cmd bash "$base"
    builder commit --quiet --rm --format docker "$base" localhost/debian:trixie-slim
fi
builder build --quiet --pull-never --layers --format docker --isolation chroot --ulimit nofile=4096 --ulimit nproc=4096 \
    --file "$CLUSTER/buildah/Dockerfile" --tag "localhost/$name" "$folder" >/dev/null
archive=$CLUSTER/images/${name/:/-}.tar
rm -f "$archive"
builder push --quiet "localhost/$name" "docker-archive:$archive:localhost/$name"
if [ -n "${CLUSTER_REGISTRY:-}" ]; then builder push --quiet "localhost/$name" "docker://$CLUSTER_REGISTRY/$name"; fi
