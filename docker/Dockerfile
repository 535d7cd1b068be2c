# At the top of the source tree: docker build -f docker/Dockerfile -t headrace .
# In the unpacked archive without Java: docker build -f docker/Dockerfile --build-context distribution=. -t headrace .
# For both processors: docker buildx build --platform linux/amd64,linux/arm64 -f docker/Dockerfile -t REGISTRY/headrace --push .
# Every command works: docker run --rm headrace --help
#
# docker/test builds and runs it, but on bases that it makes from Debian: the published base images are untested.
# The image for ARM has run in an emulator only.

# What it makes suits both processors, so it need not be emulated.
FROM --platform=$BUILDPLATFORM maven:3.9-eclipse-temurin-17 AS build
WORKDIR /headrace
COPY . .
RUN --mount=type=cache,target=/root/.m2 \
    mvn -B -ntp -Dmaven.test.skip=true -Dspotless.check.skip=true \
    '-Drocksdb.libraries=*-linux64.so,*-linux-aarch64.so' -pl server -am package

FROM scratch AS distribution
COPY --from=build /headrace/server/target/headrace /
COPY server/packaging/licenses /licenses

FROM eclipse-temurin:17-jre-noble
COPY --from=distribution / /opt/headrace
# The prepared file only suits the JVM and the path that it was made with. That for short commands would be a tenth of the image.
RUN ln -s /opt/headrace/headrace /usr/local/bin/headrace \
    && headrace prepare \
    && rm /opt/headrace/lib/headrace-commands.jsa \
    && useradd --uid 10001 --no-create-home --home-dir /var/lib/headrace headrace \
    && install -d -o headrace -g headrace /var/lib/headrace

# A number, so that Kubernetes can tell that it is not root.
USER 10001
# Relative directories are in the volume, and so is ./data, the default.
WORKDIR /var/lib/headrace
VOLUME /var/lib/headrace
EXPOSE 9090 12345 10081
# Whoever reaches the ports needs an account. HEADRACE_SECURITY=open does without; the health check wants to know it from there.
ENV HEADRACE_SECURITY=on
# For servers; a bookie or ZooKeeper needs another one. A start after a crash may take minutes.
HEALTHCHECK --interval=10s --timeout=5s --start-period=10m --start-interval=1s \
    CMD [ "$HEADRACE_SECURITY" = on ] && scheme=https || scheme=http; \
        curl -fsSk "$scheme://127.0.0.1:${HEADRACE_HTTP_PORT:-10081}/health/ready"
ENTRYPOINT ["headrace"]
CMD ["standalone", "--host", "0.0.0.0", "--advertised-host", "localhost"]
