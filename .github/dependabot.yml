version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    # A range in package.json changes only if it excludes the new version.
    versioning-strategy: increase-if-necessary
    groups:
      compatible: { update-types: [minor, patch] }
    ignore:
      # The next major versions of these packages need a newer Node than package.json promises.
      - { dependency-name: '@types/node', update-types: ['version-update:semver-major'] }
      - { dependency-name: commander, update-types: ['version-update:semver-major'] }
      - { dependency-name: fast-check, update-types: ['version-update:semver-major'] }
      - { dependency-name: testcontainers, update-types: ['version-update:semver-major'] }
      # ts-jest needs TypeScript 6; see "Two compilers" in CONTRIBUTING.md.
      - { dependency-name: typescript, update-types: ['version-update:semver-major'] }
  - package-ecosystem: gomod
    directory: /docs/go
    schedule: { interval: monthly }
    groups:
      examples: { patterns: ['*'] }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    groups:
      actions: { patterns: ['*'] }
