# Actions are pinned by commit because tags can be moved. Dependabot keeps the pins up to date.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
  # This watches only kubectl. The tags of the two Node.js images name a major version, which must change in both at once.
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: monthly
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: monthly
    groups:
      minor:
        update-types: [minor, patch]
    ignore:
      # The types must match the oldest supported Node.js.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']
