// Writes one invoice for each order, however often its job runs.
import { Worker } from "bullmq";
import { connection, pool } from "./servers.js";

/** @param {import("bullmq").Job} job */
async function writeInvoice(job) {
  await pool.query("INSERT INTO invoices (reference) VALUES ($1) ON CONFLICT DO NOTHING", [job.data.reference]);
}

// By default, the job of a dead worker waits for up to a minute, and fails for good when a second worker dies.
const recovery = { lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 1000 };

new Worker("invoices", writeInvoice, { connection, ...recovery }).on("error", console.error);
