#!/usr/bin/env bash
# build.sh OUT BUILD_FOLDER: puts the package together with its built extension, and writes the launcher OUT/python.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
mkdir -p "$1/packages/hollowcast"
out=$(realpath "$1") suffix=so
if [ "$(uname)" = Darwin ]; then suffix=dylib; fi
cp "$here"/../../../../bindings/python/hollowcast/*.py "$out/packages/hollowcast"
ln -s "$(realpath "$2/libhollowcast_python.$suffix")" "$out/packages/hollowcast/_native.abi3.so"
printf '#!/usr/bin/env bash\nPYTHONPATH=%q exec %q %q "$@"\n' "$out/packages" "$(command -v python3)" "$here/samples.py" >"$out/python"
chmod +x "$out/python"
