#!/usr/bin/env bash
# Usage: run.sh BUILD_FOLDER DATA_FOLDER...
# Measures the everyday reads of Java beside Netflix Hollow, and prints one line for each read, reader and round.
# ROUNDS sets the number of rounds. ONLY is a regular expression for the read and reader, such as "three packed".
# FORMS=packed leaves out the plain rows. A folder named vectors is one of prepare_vectors.py.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../../.." && pwd)
mkdir -p "$1"
build=$(realpath "$1")
shift
export HOLLOWCAST_SERVERS=${HOLLOWCAST_SERVERS:-$root/target/servers}
hollow=$HOLLOWCAST_SERVERS/hollow/hollow.jar
[ -e "$hollow" ] || "$root/scripts/servers.sh" hollow >&2

classes=$build/classes
sources=("$root"/bindings/java/src/main/java/hollowcast/*.java "$root/benches/rivals/java/HollowModel.java" "$here"/*.java)
if [ ! -e "$classes/Everyday.class" ] || [ -n "$(find "${sources[@]}" -newer "$classes/Everyday.class")" ]; then
    javac -J-XX:TieredStopAtLevel=1 -Xlint:all -cp "$hollow" -d "$classes" "${sources[@]}" >&2
fi

# With -Xbatch, a busy machine cannot delay the JIT compiler beyond the warm-up.
timed_java=(java -Xbatch -Xms768m -Xmx768m -XX:+AlwaysPreTouch -cp "$classes:$hollow")

measure() {
    local data=$1 name=$2 form
    local snapshot=$build/$name.hollow
    [ -e "$snapshot" ] || java -cp "$classes:$hollow" Everyday write "$data" "$snapshot" "$build/state-$name-plain" >&2
    for form in ${FORMS:-plain packed}; do
        "${timed_java[@]}" Everyday "$form" "$data" "$snapshot" "$build/state-$name-$form"
    done
}

for data; do
    if [ "$(basename "$data")" = vectors ]; then
        for form in ${FORMS:-plain packed}; do "${timed_java[@]}" Vectors "$form" "$data" "$build/state-vectors"; done
        continue
    fi
    measure "$data" "$(basename "$data")"
    if [ -d "$data/wide" ]; then measure "$data/wide" "wide-$(basename "$data")"; fi
done
