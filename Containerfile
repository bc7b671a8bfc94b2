# A non-root image that works with a read-only root file system. Run "mvn package" first; see docs/start/INSTALL.md.
ARG BASE=debian:13-slim
# Builds skip this stage. It repeats the default for Dependabot, which does not read arguments.
FROM debian:13-slim AS dependabot
FROM ${BASE}

RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openjdk-25-jre-headless libdeflate0 tini \
    && rm -rf /var/lib/apt/lists/* \
    && groupadd --gid 10001 millrace \
    && useradd --uid 10001 --gid 10001 --home-dir /nonexistent --shell /usr/sbin/nologin millrace

ADD proxy/target/millrace-*.tar.gz /opt/
RUN ln -s /opt/millrace-*/bin/millrace /usr/local/bin/millrace \
    && mkdir /etc/millrace \
    && install -d -o 10001 -g 10001 -m 0750 /var/lib/millrace \
    && millrace archive

# The default of node.state-dir. Mount a named volume here to keep overrides when the container is replaced.
ENV MILLRACE_STATE_DIR=/var/lib/millrace
VOLUME /var/lib/millrace

# Numeric, so that Kubernetes can verify runAsNonRoot.
USER 10001:10001
EXPOSE 8080
# Process 1 must reap the children that the programs of checks and alarms leave behind, and Java does not.
ENTRYPOINT ["tini", "-s", "--", "millrace"]
CMD ["run", "/etc/millrace/millrace.yaml"]
