// The connections that the app, the relay and the worker share.
import { Queue } from "bullmq";
import pg from "pg";

export const connection = { url: process.env.REDIS_URL ?? "redis://localhost:6379" };

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL ?? "postgres://shop:shop@localhost/shop" });
pool.on("error", console.error);
pool.on("connect", (client) => client.on("error", console.error));

/** @returns {Queue} */
export function openQueue() {
  // By default, a job that throws once is never tried again. A fixed pause would use up these attempts in a long outage.
  const defaultJobOptions = { attempts: 1000, backoff: { type: "exponential", delay: 500 } };
  return new Queue("invoices", { connection, defaultJobOptions }).on("error", console.error);
}

/** @param {(client: pg.PoolClient) => Promise<void>} work */
export async function inTransaction(work) {
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    await work(client);
    await client.query("COMMIT");
    client.release();
  } catch (error) {
    client.release(true); // closing the connection rolls back
    throw error;
  }
}
