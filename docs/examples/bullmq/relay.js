// Turns each row of the outbox into a job, and deletes the row only after Redis has the job.
import { setTimeout as sleep } from "node:timers/promises";
import { inTransaction, openQueue } from "./servers.js";

const queue = openQueue();

for (;;) {
  await inTransaction(async (client) => {
    const { rows } = await client.query("SELECT id, payload FROM outbox LIMIT 100 FOR UPDATE SKIP LOCKED");
    for (const { id, payload } of rows) {
      await queue.add("invoice", payload, { jobId: id });
      await client.query("DELETE FROM outbox WHERE id = $1", [id]);
    }
  }).catch(console.error);
  await sleep(100);
}
