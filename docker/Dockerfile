# At the top of the source tree: docker build -f docker/Dockerfile -t headrace .
# In the unpacked archive without Java: docker build -f docker/Dockerfile --build-context distribution=. -t headrace .
# For both architectures: docker buildx build --platform linux/amd64,linux/arm64 -f docker/Dockerfile -t REGISTRY/headrace --push .
# Every command works: docker run --rm headrace --help
#
# docker/test builds and runs this image on base images built from Debian; the published base images are untested. The ARM image has only
# been run in an emulator.

# The build output is architecture-independent, so this stage needs no emulation.
FROM --platform=$BUILDPLATFORM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /headrace
COPY . .
RUN --mount=type=cache,target=/root/.m2 \
    mvn -B -ntp -Dmaven.test.skip=true \
    '-Drocksdb.libraries=*-linux64.so,*-linux-aarch64.so' '-Dzstd.libraries=linux/amd64/*,linux/aarch64/*' -pl server -am package

FROM scratch AS distribution
COPY --from=build /headrace/server/target/headrace /
COPY server/packaging/licenses /licenses

FROM eclipse-temurin:25-jre-noble
# A release archive also has documentation and templates, which the image does not need. Only an archive has the SBOM.
COPY --from=distribution /headrace /LICENSE /sbom*.json /opt/headrace/
COPY --from=distribution /conf /opt/headrace/conf
COPY --from=distribution /licenses /opt/headrace/licenses
COPY --from=distribution /lib /opt/headrace/lib
# A CDS archive is only valid for the JVM and path that created it. The CLI archive is removed: it would be 10% of the image.
RUN ln -s /opt/headrace/headrace /usr/local/bin/headrace \
    && headrace prepare \
    && rm /opt/headrace/lib/headrace-cli.jsa \
    && useradd --uid 10001 --no-create-home --home-dir /var/lib/headrace headrace \
    && install -d -o headrace -g headrace /var/lib/headrace

# Numeric, so that Kubernetes can verify that the user is not root.
USER 10001
# Relative paths, including the default ./data, resolve inside the volume.
WORKDIR /var/lib/headrace
VOLUME /var/lib/headrace
EXPOSE 9090 12345 10081
# Require authentication. To disable it, set HEADRACE_SECURITY=open; the health check reads this variable too.
ENV HEADRACE_SECURITY=on
# Override this for a process without the node role. Crash recovery may take minutes.
HEALTHCHECK --interval=10s --timeout=5s --start-period=10m --start-interval=1s \
    CMD case "$HEADRACE_SECURITY" in on | tls) scheme=https ;; *) scheme=http ;; esac; \
        curl -fsSk "$scheme://127.0.0.1:${HEADRACE_HTTP_PORT:-10081}/health/ready"
ENTRYPOINT ["headrace"]
CMD ["standalone", "--host", "0.0.0.0", "--advertised-host", "localhost"]
