# Few linters, each for a mistake that would cost us: `make lint`.
version: "2"

run:
  # Tests that need an engine for containers, a browser, or the clients of other languages, and the nightly tests.
  build-tags: [containers, browser, clients, whole]

linters:
  default: none
  enable:
    - govet         # what go vet knows, under the same roof as the others
    - staticcheck   # bugs, and code that says in a long way what Go says in a short one
    - unused        # code that nobody calls misleads whoever reads it
    - ineffassign   # a value that is never read is a thought that was not finished
    - errorlint     # errors are wrapped everywhere: comparing with == or a type assertion would miss them
    - bodyclose     # an HTTP body that stays open leaks a connection, and we count connections
    - rowserrcheck  # a ledger whose reading ended early is not a ledger
    - sqlclosecheck # rows that stay open hold a transaction, and we wait for transactions to end
    - copyloopvar   # copies of loop variables that Go no longer needs
    - nolintlint    # every exception names its linter and its reason
    - gochecknoglobals # no package-level state: two runs in one process must not meet
  settings:
    # .ci/lint runs these three on new code only.
    errcheck:
      # Nothing can be done if the terminal fails, and a buffered file reports its error at the flush.
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
    exhaustive:
      default-signifies-exhaustive: true
    gocognit:
      min-complexity: 20
    staticcheck:
      # The quick fixes (QF) are matters of taste.
      checks: [all, -QF*, -ST1000]
    nolintlint:
      require-explanation: true
      require-specific: true

  exclusions:
    rules:
      # Tables and flags of tests are set once, before a test runs.
      - path: _test\.go
        linters: [gochecknoglobals]
      # A pattern that is compiled late is as constant as one of regexp.MustCompile.
      - source: ' = lazyregexp\.New\('
        linters: [gochecknoglobals]
      # A deferred Close only releases something. Code that writes a file checks a Close of its own.
      - source: '^\s*defer [\w.]+\.Close\(\)'
        linters: [errcheck]

formatters:
  enable:
    - gofmt # one way to lay out code
