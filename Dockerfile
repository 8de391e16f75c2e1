# The base image needs Node 20.19 or later, glibc and bash; for a build from the sources also npm.
ARG BASE_IMAGE=docker.io/library/node:24-slim

FROM ${BASE_IMAGE} AS build
USER 0
WORKDIR /source
COPY . .
# The commit for --version, since the context has no repository.
ARG ODRADEK_COMMIT
# The context of "npm run release" has the installed package already, and needs no network.
RUN [ -d package ] || { npm ci --ignore-scripts --no-audit && npm pack && bash docker/unpack odradek-*.tgz .; }

FROM ${BASE_IMAGE}
LABEL org.opencontainers.image.title="Odradek" \
      org.opencontainers.image.description="A fault-tolerant distributed log that speaks Kafka" \
      org.opencontainers.image.licenses="Apache-2.0"
USER 0
COPY --from=build /source/package /opt/odradek
COPY docker /opt/odradek/docker
RUN bash /opt/odradek/docker/install
# The state directory is off: its note about the data would not outlive the container.
ENV ODRADEK_IMAGE=1 ODRADEK_STATE_DIRECTORY="" HOME=/home/odradek
USER 1000:1000
WORKDIR /home/odradek
# There is no EXPOSE: under podman, Testcontainers would wait for those ports to be published.
VOLUME /var/lib/kafka/data
HEALTHCHECK --interval=5s --timeout=10s --start-period=5m --retries=6 CMD ["node", "/opt/odradek/docker/healthcheck.cjs"]
ENTRYPOINT ["/opt/odradek/docker/entrypoint"]
CMD ["serve"]
