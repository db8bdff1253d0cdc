version: 1
known:
  - property: no-lost-event
    cause: no-outbox-row
    reason: ticket 7
    faults:
      - cut at app/postgres "commit" unanswered
      - kill at app/postgres "commit" unanswered
