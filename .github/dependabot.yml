version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /examples/plugin]
    schedule:
      interval: weekly
    groups:
      # The excluded libraries get their own pull requests, because Millrace depends on their internals.
      routine:
        patterns: ["*"]
        update-types: [minor, patch]
        exclude-patterns:
          - com.aayushatharva.brotli4j:*
          - com.github.ben-manes.caffeine:*
          - com.github.luben:*
          - io.micrometer:*
          - io.netty:*
          - org.apache.httpcomponents.client5:*
          - org.jgroups:*
    ignore:
      - dependency-name: io.millrace:*
      # A node must share a cluster with the previous release, which uses 5.5.
      - dependency-name: org.jgroups:jgroups
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      # 5.7 does not read a response after a failed write.
      - dependency-name: org.apache.httpcomponents.client5:httpclient5
        versions: ["[5.7,5.8)"]
      # It follows Micrometer.
      - dependency-name: org.hdrhistogram:HdrHistogram

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
