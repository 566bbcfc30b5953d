#!/usr/bin/env bash
# Usage: run.sh [java]
# Measures paths, deep changes and searches in Java beside Netflix Hollow, then two calls in Python, and prints a table.
# It needs Linux. HOLLOWCAST_PROGRAM names the program. HOLLOWCAST_EXTENSION names Python's extension, unless `java`
# is passed. ROUNDS sets the number of rounds, and PACKAGES the size of the catalogue.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
export HOLLOWCAST_SERVERS=${HOLLOWCAST_SERVERS:-$root/target/servers}
hollow=$HOLLOWCAST_SERVERS/hollow/hollow.jar
[ -e "$hollow" ] || "$root/scripts/servers.sh" hollow >&2
HOLLOWCAST_PROGRAM=$(realpath "${HOLLOWCAST_PROGRAM:?must name the built program}")
unset HOLLOWCAST_AGENT HOLLOWCAST_BUS HOLLOWCAST_PACKED
rounds=${ROUNDS:-7}

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
if [ "${1:-}" != java ]; then
    mkdir "$folder/hollowcast"
    cp "$root"/bindings/python/hollowcast/*.py "$folder/hollowcast"
    ln -s "$(realpath "${HOLLOWCAST_EXTENSION:?must name the built extension}")" "$folder/hollowcast/_native.abi3.so"
fi
javac -J-XX:TieredStopAtLevel=1 -cp "$hollow" -d "$folder/classes" \
    "$root"/bindings/java/src/main/java/hollowcast/*.java "$here"/*.java
# With -Xbatch, a busy machine cannot delay the JIT compiler beyond the warm-up.
java -Xbatch -XX:InitialRAMPercentage=10 -XX:MaxRAMPercentage=40 -XX:+AlwaysPreTouch -XX:+UseParallelGC \
    -cp "$folder/classes:$hollow" Models "$folder" "$rounds" ${PACKAGES:+"$PACKAGES"}
if [ "${1:-}" != java ]; then PYTHONPATH=$folder python3 -B "$here/models.py" "$folder" "$rounds"; fi
