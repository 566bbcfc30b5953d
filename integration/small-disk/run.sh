#!/usr/bin/env bash
# The Go and Java programs of examples/languages follow VERSIONS versions that each replace all RECORDS records. Each has
# a disk of five times a version, and so little garbage that its runtime never collects. Needs Linux and `unshare -rm`.
#   run.sh [go] [java]
set -euo pipefail
[ -n "${HAS_OWN_MOUNTS:-}" ] || HAS_OWN_MOUNTS=yes exec unshare -rm "$0" "$@"
cd "$(dirname "$0")/../.."
root=$PWD versions=${VERSIONS:-500} records=${RECORDS:-1000} pids=()
HOLLOWCAST_PROGRAM=$(realpath "${HOLLOWCAST_PROGRAM:-${CARGO_TARGET_DIR:-target}/debug/hollowcast}")
export HOLLOWCAST_PROGRAM
unset HOLLOWCAST_AGENT
if [ $# = 0 ]; then set -- go java; fi
work=$(mktemp -d)
trap 'kill "${pids[@]}" 2>/dev/null || :; wait; umount -l "$work"/*.disk 2>/dev/null || :; rm -rf "$work"' EXIT
cd "$work"

# publish VERSION: the titles are random, so that blobs take space too.
publish() {
    {
        echo sku,price,title
        head -c $((96 * records)) /dev/urandom | base64 -w 128 | awk -v price="$1.5" '{ print "T-" NR "," price "," $0 }'
    } >items.csv
    "$HOLLOWCAST_PROGRAM" publish data/items items.csv --type Item --key sku --state-dir producer >publish.log 2>&1 ||
        { cat publish.log >&2 && return 1; }
}

publish 1
# The size of a version as plain rows. The directory of the producer also has its packed rows.
"$HOLLOWCAST_PROGRAM" publish data/plain items.csv --type Item --key sku --packed=false --state-dir plain >publish.log 2>&1
bytes=$(find plain/segments -type f -exec cat {} + | wc -c)
for language; do
    case $language in
        go)
            go -C "$root/examples/languages" build -buildvcs=false -o "$work/follow" .
            program=(env GOGC=off ./follow) ;;
        java)
            javac -d classes "$root"/bindings/java/src/main/java/hollowcast/*.java "$root/examples/languages/Follow.java"
            program=(java -Xms2g -Xmn1g -cp classes Follow) ;;
        *) echo "expected go or java, found $language" >&2 && exit 2 ;;
    esac
    mkdir "$language.disk"
    mount -t tmpfs -o "size=$((5 * bytes))" tmpfs "$language.disk"
    HOLLOWCAST_STATE_DIR=$work/$language.disk "${program[@]}" >"$language.out" 2>"$language.log" &
    pids+=($!)
done

for version in $(seq "$versions"); do
    [ "$version" = 1 ] || publish "$version"
    for language; do
        deadline=$((SECONDS + 60))
        until grep -qx "version $version: the teapot costs $version.5" "$language.out"; do
            [ $SECONDS -lt $deadline ] || { tail "$language.log" && echo "$language does not reach version $version" && exit 1; } >&2
            sleep 0.05
        done
    done
done
for language; do
    echo "$language: $versions versions of $bytes bytes on a disk of $((5 * bytes)) bytes; $(wc -l <"$language.log") lines of warnings"
done
