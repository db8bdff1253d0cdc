// Takes orders in two ways. The route /direct can lose an order's job, and /outbox cannot.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { inTransaction, openQueue, pool } from "./servers.js";

const queue = openQueue();

/** @param {string} reference */
async function commitThenAdd(reference) {
  await pool.query("INSERT INTO orders (reference) VALUES ($1)", [reference]);
  await queue.add("invoice", { reference });
}

/** @param {string} reference */
async function commitWithOutbox(reference) {
  await inTransaction(async (client) => {
    await client.query("INSERT INTO orders (reference) VALUES ($1)", [reference]);
    await client.query("INSERT INTO outbox (payload) VALUES ($1)", [{ reference }]);
  });
}

const routes = { "/direct": commitThenAdd, "/outbox": commitWithOutbox };

createServer(async (request, response) => {
  const place = routes[request.url];
  if (!place) return response.writeHead(404).end();
  try {
    await place((await json(request)).reference);
    response.writeHead(201).end();
  } catch (error) {
    console.error(error);
    response.writeHead(500).end();
  }
}).listen(process.env.PORT ?? 8080, "127.0.0.1");
