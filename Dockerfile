# The image holds the bundle, Node and the libraries that Node loads, and no shell.
FROM --platform=$BUILDPLATFORM node:26.15.1-trixie-slim AS bundle
WORKDIR /strongroom
COPY . .
# The context has no .git: pass --build-arg STRONGROOM_COMMIT="$(git rev-parse --short=8 HEAD)".
ARG STRONGROOM_COMMIT
RUN npm ci && npm run package -- bundle

FROM node:26.15.1-trixie-slim AS root
COPY --from=bundle /strongroom /strongroom
RUN /strongroom/packaging/container/root.sh /strongroom /image \
 && install -d -m 0700 /volumes/strongroom

FROM scratch
LABEL org.opencontainers.image.title="Strongroom" org.opencontainers.image.licenses="Apache-2.0"
COPY --from=root /image /
# An empty volume gets the owner and the mode of its folder. Home and caches are in /tmp, so that the data stays alone.
COPY --from=root --chown=10001:10001 /volumes /var/lib
COPY --from=root --chown=10001:10001 /volumes /var/log
COPY --from=root --chown=10001:10001 /volumes /var/backups
COPY --from=root --chown=10001:10001 /volumes/strongroom /etc/strongroom
# A number, which Kubernetes needs to see that this is not root.
USER 10001:10001
ENV PATH=/usr/local/bin HOME=/tmp
VOLUME /var/lib/strongroom
EXPOSE 8200 8201 8202
# A sealed node is healthy, because a restart would not unseal it.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s \
  CMD ["strongroom", "read", "-tls-skip-verify", "-format=raw", "sys/health", "sealedcode=200", "uninitcode=200"]
ENTRYPOINT ["strongroom"]
CMD ["server", "-config=/etc/strongroom"]
