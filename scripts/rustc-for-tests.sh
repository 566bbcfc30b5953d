#!/usr/bin/env bash
# For scripts/coverage.sh. Each crate is instrumented, because it compiles its own copies of the library's generic code.
if [ -n "${INSTRUMENT_COVERAGE:-}" ]; then
    set -- "$@" -C instrument-coverage
    if [[ $OSTYPE = linux* ]]; then set -- "$@" -C llvm-args=-runtime-counter-relocation; fi
fi

# Compiles the tests and examples of the library without optimisation, and leaves the library itself as Cargo.toml says.
# A profile of Cargo covers all targets of a package, and optimising these takes much longer than running them.
case "${CARGO_PKG_NAME:-}: $* " in
    # These two tests run for minutes, so they gain from it too. A build that is not incremental takes a fifth less CPU time with one codegen unit.
    hollowcast:*" --crate-type lib "* | *" --crate-name model "* | *" --crate-name simulation "*)
        if [ "${CARGO_INCREMENTAL:-}" = 0 ]; then exec "$@" -C codegen-units=1; else exec "$@"; fi ;;
    hollowcast:*) exec "$@" -C opt-level=0 ;;
    # Tests start the program thousands of times. At a fixed address, Linux need not relocate it each time.
    hollowcast-cli:*" --crate-type bin "*) if [[ $OSTYPE = linux* ]]; then exec "$@" -C relocation-model=static; else exec "$@"; fi ;;
    *) exec "$@" ;;
esac
