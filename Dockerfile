# The command outboxtest with a PostgreSQL server beside it. `make release` builds it in
# dist/image, where it puts the binaries.
ARG BASE=postgres:17-bookworm
FROM ${BASE}
ARG TARGETARCH
COPY entrypoint ${TARGETARCH}/outboxtest ${TARGETARCH}/outboxtest-clock.so /usr/local/bin/
COPY ${TARGETARCH}/LICENSE ${TARGETARCH}/THIRD_PARTY_LICENSES /usr/share/doc/outboxtest/
# Where no folder is mounted, there is an empty one of PostgreSQL's user. No command runs while the
# image is built, so that it can be built for another processor.
COPY --chown=postgres:postgres outbox /outbox
WORKDIR /outbox
ENTRYPOINT ["/usr/local/bin/entrypoint"]
CMD ["--help"]
