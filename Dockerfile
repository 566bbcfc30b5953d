# syntax=docker/dockerfile:1
# The command line with its services, and the key-value store: docker build --tag hollowcast .

# Not the slim image: Kafka's client and its OpenSSL need make, Perl and a C++ compiler.
FROM rust:1.95-trixie AS build
ARG TARGETPLATFORM
WORKDIR /source
COPY . .
# Crates and compiled code stay in caches, so that a changed file compiles in seconds. Platforms must not share compiled code.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/source/target,id=hollowcast-${TARGETPLATFORM},sharing=locked \
    cargo build --release --locked --package hollowcast-cli --package hollowcast-kv \
    && install -D --target-directory=/image target/release/hollowcast target/release/hollowcast-kv

FROM debian:trixie-slim
# curl, because a producer's command usually downloads its records.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates curl \
    && rm -rf /var/lib/apt/lists/* \
    && install --directory --owner=65532 --group=65532 /var/lib/hollowcast
COPY --from=build /image/ /usr/local/bin/
ENV HOLLOWCAST_STATE_DIR=/var/lib/hollowcast
VOLUME /var/lib/hollowcast
# A number, because Kubernetes cannot tell whether a name is root.
USER 65532:65532
ENTRYPOINT ["hollowcast"]
