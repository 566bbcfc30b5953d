#!/usr/bin/env bash
# setup.sh NAME...: installs tools and servers for a suite. Those of scripts/servers.sh go below target/.
# It changes the machine only in CI, or with APT=yes for Debian's packages.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "${CI:-}" != true ] || export APT=yes

as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

# from_debian PROGRAM PACKAGE...
from_debian() {
    if command -v "$1" >/dev/null; then return; fi
    if [ "${APT:-}" != yes ] || ! command -v apt-get >/dev/null; then
        echo "these programs are missing: ${*:2}; install them, or on Debian run 'make test-all APT=yes'" >&2
        exit 1
    fi
    echo "installing with apt-get: ${*:2}"
    as_root apt-get update -qq
    as_root apt-get install -y -qq --no-install-recommends "${@:2}" >/dev/null
}

# from_rustup SUBCOMMAND COMPONENT
from_rustup() {
    if cargo "$1" --version >/dev/null 2>&1; then return; fi
    if [ "${CI:-}" != true ]; then
        echo "$2 is missing; run 'rustup component add $2'" >&2
        exit 1
    fi
    rustup component add "$2"
}

servers=()
for name; do
    case $name in
        capnp) from_debian capnp capnproto ;;
        chromium) from_debian chromedriver chromium chromium-driver ;;
        rustfmt) from_rustup fmt rustfmt ;;
        clippy) from_rustup clippy clippy ;;
        *) servers+=("$name") ;;
    esac
done
# Go's compiler is faster if it collects garbage less often.
if [ ${#servers[@]} -gt 0 ]; then GOGC=400 scripts/servers.sh "${servers[@]}"; fi
