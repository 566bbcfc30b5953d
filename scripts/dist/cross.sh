#!/usr/bin/env bash
# cross.sh build|check TRIPLE ARGUMENT...: runs Cargo for another system, with Zig as C compiler and linker.
# It installs Zig. A triple for glibc may end in a release, as x86_64-unknown-linux-gnu.2.28 does.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=scripts/dist/common.sh
. scripts/dist/common.sh
command=${1/build/zigbuild} triple=$2
shift 2

has_rust_target "${triple%%.*}"
scripts/servers.sh zig
export PATH=$tools/zig/bin:$tools/zig/ziglang:$PATH PYTHONPATH=$tools/zig
# Otherwise, each run of the compiler would start Python first.
export CARGO_ZIGBUILD_ZIG_PATH=$tools/zig/ziglang/zig CARGO_ZIGBUILD_PYTHON_PATH=false
export CARGO_TARGET_DIR=$cross CARGO_ZIGBUILD_CACHE_DIR=$cross/zig ZIG_GLOBAL_CACHE_DIR=$cross/zig ZIG_LOCAL_CACHE_DIR=$cross/zig
export RUSTFLAGS="-C strip=symbols ${RUSTFLAGS:-}"
# Zig keeps a register for the frame pointer. zstd then decompresses so slowly that a start takes an eighth more CPU time.
export CFLAGS="-fomit-frame-pointer ${CFLAGS:-}"

if [[ $triple == *-musl ]]; then
    # Zig brings the C library.
    RUSTFLAGS+=" -C link-self-contained=no"
    # The configure script of librdkafka ignores Cargo's target, and would take this machine's compiler and libraries.
    export CC="zig cc -target ${triple/-unknown/} -fno-sanitize=all" HOST_CC=cc PKG_CONFIG_LIBDIR=/nonexistent
fi
if [ "$command" = check ]; then
    # A type check links nothing. These settings replace the build scripts of C libraries that take minutes to compile.
    for library in rdkafka zstd; do set -- --config "target.$triple.$library.skipped='yes'" "$@"; done
    # OpenSSL 3.0. The crate `openssl` reads the number, and `openssl-sys` needs a name for each release up to it.
    releases=$(printf "'ossl%s', " 101 102 102f 102h 110 110f 110g 110h 111 111b 111c 111d 300)
    set -- --config "target.$triple.openssl.rustc-cfg=[$releases'openssl']" --config "target.$triple.openssl.version_number='30000000'" "$@"
fi
exec cargo-zigbuild "$command" --locked --target "$triple" "$@"
