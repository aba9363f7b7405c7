# Built on Debian, run on Debian slim. Needs BuildKit (the default since Docker 23), and Buildx for --build-context.
#
#   docker build .                                      compiles the program
#   docker build --build-context program=DIRECTORY .    takes it from an unpacked archive of deploy/release

FROM rust:1.95-slim-bookworm AS build
# make builds the allocator, and python3 generates the third-party notices.
RUN apt-get update && apt-get install -y --no-install-recommends make python3 && rm -rf /var/lib/apt/lists/*
WORKDIR /build
COPY . .
# For `quorate --version`: --build-arg COMMIT=$(git rev-parse --short=10 HEAD)
ARG COMMIT=
# The image's binary names functions in a backtrace. Files and lines are in quorate.debug, which debuggers and addr2line find
# beside the binary: docker build --target debug --output . .
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/build/target \
    QUORATE_COMMIT=$COMMIT RUSTFLAGS='' cargo build --profile dist --features jemalloc --locked --bin quorate \
 && objcopy --only-keep-debug target/dist/quorate /quorate.debug \
 && objcopy --strip-debug --add-gnu-debuglink=/quorate.debug target/dist/quorate /usr/local/bin/quorate \
 && python3 deploy/notices.py > /THIRD-PARTY-NOTICES

FROM scratch AS debug
COPY --from=build /quorate.debug /

# The same names as in the archive of a release, which can replace this stage.
FROM scratch AS program
COPY --from=build /usr/local/bin/quorate /build/LICENSE /THIRD-PARTY-NOTICES /

FROM debian:bookworm-slim
# The slim image trusts no CA. Outgoing TLS needs them: identity providers, clients' key sets, mail, S3.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/*
# A fixed number, so that volumes and Kubernetes' runAsUser can name it. The directories exist with
# this owner, because a fresh named volume takes over the owner of what it covers.
RUN useradd --uid 10001 --user-group --no-create-home --shell /usr/sbin/nologin quorate \
 && install -d -o quorate -g quorate -m 0700 /var/lib/quorate /etc/quorate/ca \
      /etc/quorate/tls /etc/quorate/tls/1 /etc/quorate/tls/2 /etc/quorate/tls/3
COPY --from=program /quorate /usr/local/bin/quorate
COPY --from=program /LICENSE /THIRD-PARTY-NOTICES /usr/share/doc/quorate/
COPY --chmod=0755 deploy/ready /usr/local/bin/quorate-ready
COPY --chmod=0755 deploy/make-certs /usr/local/bin/quorate-make-certs
USER quorate
WORKDIR /var/lib/quorate
# The data directory lies inside the volume, so that the key file of a node alone, which is put
# beside it, survives the container as well.
ENV QUORATE_DATA_DIR=/var/lib/quorate/data \
    QUORATE_HTTP=0.0.0.0:8080
VOLUME /var/lib/quorate
EXPOSE 8080 8090 9090
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 CMD ["quorate-ready"]
ENTRYPOINT ["quorate"]
CMD ["serve"]
