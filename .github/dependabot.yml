# The targets and the examples are left out, because their findings are about the versions that they name.
version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: weekly
    groups:
      modules: # one pull request for all, because each costs a whole run of CI
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: / # the workflows and action.yml
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
