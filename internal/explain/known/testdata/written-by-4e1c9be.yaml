version: 1
known:
  - property: no-lost-event
    cause: stopped-for-good
    reason: ticket 9
    faults:
      - cut at relay/postgres "update outbox" before
      - cut at relay/postgres "update outbox" unanswered
