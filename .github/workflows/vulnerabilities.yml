name: vulnerabilities
on:
  pull_request:
  schedule:
    - cron: "47 3 * * *" # an advisory can appear without any commit
  workflow_dispatch:
  workflow_call: # a release runs this job first

permissions:
  contents: read

jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version: "1.27" # the standard library that release.yml links
          check-latest: true
      - run: make vulnerabilities
