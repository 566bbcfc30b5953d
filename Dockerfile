# syntax=docker/dockerfile:1
# The command line with its services, and the key-value store: docker build --tag hollowcast .

FROM --platform=$BUILDPLATFORM rust:1.100-slim-trixie AS rust
RUN rustup target add x86_64-unknown-linux-musl aarch64-unknown-linux-musl

# Builds the static programs of `make dist`. It cross-compiles, so it needs no emulator for another platform.
# Not the slim image: Kafka's client and its OpenSSL need make, Perl and a C++ compiler.
FROM --platform=$BUILDPLATFORM python:3.15-trixie AS build
ENV CARGO_HOME=/usr/local/cargo RUSTUP_HOME=/usr/local/rustup PATH=/usr/local/cargo/bin:$PATH
COPY --from=rust /usr/local/cargo /usr/local/cargo
COPY --from=rust /usr/local/rustup /usr/local/rustup
ARG TARGETARCH
WORKDIR /source
COPY . .
# Zig, crates and compiled code stay in caches, so that a later build compiles only what has changed.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/source/target,id=hollowcast-static,sharing=locked \
    triple=$(echo "$TARGETARCH" | sed 's/amd64/x86_64/; s/arm64/aarch64/')-unknown-linux-musl \
    && scripts/dist/cross.sh build "$triple" --release --package hollowcast-cli --package hollowcast-kv \
    && install -D --mode=644 --target-directory=/licences LICENSE NOTICE \
    && python3 -B scripts/dist/licences.py \
        --target "$triple" --zig target/servers/zig/ziglang >/licences/THIRD-PARTY \
    && cd "target/cross/$triple/release" \
    && install -D --target-directory=/image hollowcast hollowcast-kv

FROM debian:trixie-slim
# curl, because a producer's command usually downloads its records.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates curl \
    && rm -rf /var/lib/apt/lists/* \
    && install --directory --owner=65532 --group=65532 /var/lib/hollowcast
COPY --from=build /image/ /usr/local/bin/
COPY --from=build /licences/ /usr/local/share/doc/hollowcast/
ENV HOLLOWCAST_STATE_DIR=/var/lib/hollowcast
VOLUME /var/lib/hollowcast
# A number, because Kubernetes cannot tell whether a name is root.
USER 65532:65532
ENTRYPOINT ["hollowcast"]
