package e2e

const overlapWorkload = "workload:\n  - place: {order: o1}\n  - overlap: [{order: o2}, {order: o3}]\n"

// committedWithOutboxIDs is a committed query whose ids are those of the outbox's rows.
const committedWithOutboxIDs = `SELECT ref, outbox.id FROM orders JOIN outbox ON event_id = 'e-' || ref ORDER BY outbox.id`
