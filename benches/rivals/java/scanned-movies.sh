#!/usr/bin/env bash
# Usage: scanned-movies.sh [MOVIES]
# Prints the memory of a million packed movies after Java has scanned two fields, beside that of Netflix Hollow.
# It needs the program hollowcast in the PATH, or in HOLLOWCAST_PROGRAM.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
export HOLLOWCAST_SERVERS=${HOLLOWCAST_SERVERS:-$root/target/servers}
hollow=$HOLLOWCAST_SERVERS/hollow/hollow.jar
[ -e "$hollow" ] || "$root/scripts/servers.sh" hollow >&2

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
javac -J-XX:TieredStopAtLevel=1 -sourcepath "$here" -cp "$hollow" -d "$folder/classes" \
    "$root"/bindings/java/src/main/java/hollowcast/*.java "$here/ScannedMovies.java"
java -cp "$folder/classes:$hollow" ScannedMovies "$folder" "${1:-1000000}"
