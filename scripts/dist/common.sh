# shellcheck shell=bash disable=SC2034 # The scripts that read this file use its variables.
# What the scripts of this folder share. They also run on macOS, with bash 3.2 and the tools of BSD.

absolute() {
    case $1 in
        /*) echo "$1" ;;
        *) echo "$PWD/$1" ;;
    esac
}

fail() {
    echo "error: $*" >&2
    exit 1
}

chosen() {
    [[ " $PACKAGES " == *" $1 "* ]]
}

# need PACKAGES TOOL REMEDY: notes a missing tool if one of these packages is chosen.
need() {
    local package
    command -v "$2" >/dev/null && return
    for package in $1; do
        if chosen "$package"; then
            missing+=$'\n'"  $2, for the package $package: install $3"
            return
        fi
    done
}

stop_if_tools_are_missing() {
    [ -z "$missing" ] || fail "these tools are missing, and PACKAGES=\"…\" can leave packages out:$missing"
}

# has_rust_target TRIPLE: says how to install the standard library for this system, if Rust lacks it.
has_rust_target() {
    if [ -d "$(rustc --print target-libdir --target "$1")" ]; then return 0; fi
    echo "Rust lacks the target $1; run 'rustup target add $1'" >&2
    return 1
}

sha256() {
    if command -v shasum >/dev/null; then shasum -a 256 "$@"; else sha256sum "$@"; fi
}

is_foreign() {
    [ "$platform" != "$host" ]
}

# Prints the program that runs those of the packages: QEMU if they are for another processor.
runner() {
    if is_foreign; then echo "$tools/qemu/qemu-${platform#*-}-static"; else echo env; fi
}

# Prints the value of os.arch on Linux.
java_architecture() {
    local processor=${platform#*-}
    echo "${processor/x86_64/amd64}"
}

needed_libraries() {
    LC_ALL=C readelf --dynamic "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'
}

# Prints 28 for a file that needs glibc 2.28, and nothing for one that needs no glibc.
needed_glibc() {
    readelf --version-info "$1" | sed -nE 's/.* GLIBC_2\.([0-9]+).*/\1/p' | sort -n | tail -n 1
}

# Prints the folder of the Go module. A proxy spells each capital letter as ! and the small letter.
go_folder() {
    echo "$dist/go/$(echo "$GO_MODULE" | sed 's/[[:upper:]]/!&/g' | tr '[:upper:]' '[:lower:]')/@v"
}

root=$PWD
target=$(absolute "${CARGO_TARGET_DIR:-target}")
tools=$(absolute "${HOLLOWCAST_SERVERS:-target/servers}")
dist=$target/dist
# Builds with Zig have other flags, and would overwrite the files of native ones.
cross=$target/cross
host=$(uname -s | tr '[:upper:]' '[:lower:]' | sed s/darwin/macos/)-$(uname -m)
# The platform of the packages, which TARGET can change.
platform=$host
missing=
# Maven ends before optimised code would pay.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" npm_config_update_notifier=false
