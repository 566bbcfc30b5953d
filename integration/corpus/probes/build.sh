#!/usr/bin/env bash
# build.sh OUT BUILD_FOLDER LANGUAGE...: writes the program OUT/LANGUAGE for each probe of references.py.
set -euo pipefail
here=$(realpath "$(dirname "$0")") out=$(realpath "$1") built=$(realpath "$2") suffix=so
bindings=$here/../../../bindings
if [ "$(uname)" = Darwin ]; then suffix=dylib; fi

launcher() {
    printf '#!/usr/bin/env bash\nexec %s "$@"\n' "$(printf '%q ' "$@")" >"$out/$language"
    chmod +x "$out/$language"
}

for language in "${@:3}"; do
    case $language in
        rust) launcher "$built/examples/references-probe" ;;
        go) CGO_ENABLED=0 go -C "$here" build -buildvcs=false -o "$out/go" . ;;
        node) launcher env HOLLOWCAST_ADDON="$built/libhollowcast_node.$suffix" node "$here/probe.js" ;;
        java)
            javac -J-XX:TieredStopAtLevel=1 -Xlint:all -Werror -d "$out/classes" \
                "$bindings"/java/src/main/java/hollowcast/*.java "$here/Probe.java"
            launcher java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$out/classes" Probe
            ;;
        python)
            mkdir -p "$out/packages/hollowcast"
            cp "$bindings"/python/hollowcast/*.py "$out/packages/hollowcast"
            ln -s "$built/libhollowcast_python.$suffix" "$out/packages/hollowcast/_native.abi3.so"
            launcher env PYTHONPATH="$out/packages" PYTHONUTF8=1 python3 "$here/probe.py"
            ;;
    esac
done
