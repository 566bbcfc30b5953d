#!/usr/bin/env bash
# build.sh OUT: compiles Samples.java with the library, and writes the launcher OUT/java.
set -euo pipefail
here=$(dirname "$0")
mkdir -p "$1"
out=$(realpath "$1")
javac -J-XX:TieredStopAtLevel=1 -Xlint:all -Werror -d "$out/classes" \
    "$here"/../../../../bindings/java/src/main/java/hollowcast/*.java "$here/Samples.java"
printf '#!/usr/bin/env bash\nexec %q -XX:TieredStopAtLevel=1 -cp %q Samples "$@"\n' "$(command -v java)" "$out/classes" >"$out/java"
chmod +x "$out/java"
