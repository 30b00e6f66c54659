version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      minor-and-patch:
        update-types: [minor, patch]
    ignore:
      # The starter is compiled for the oldest Spring Boot that it supports.
      - dependency-name: org.springframework*
        update-types: ['version-update:semver-major']
      # jgroups-raft is built for one minor version of JGroups.
      - dependency-name: org.jgroups:jgroups
        update-types: ['version-update:semver-major', 'version-update:semver-minor']
  - package-ecosystem: npm
    directory: /server-launcher/system-tests/src/test/sqs
    schedule:
      interval: monthly
  - package-ecosystem: docker
    directory: /server-launcher/dist
    schedule:
      interval: monthly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
