/**
 * The application of `rollout.ts`: an HTTP server that logs in to PostgreSQL for each request, so that no open session
 * hides a wrong password. It reads its settings once, from variables.
 */
import { createServer } from "node:http";
import { Client } from "pg";

const { PORT, PGUSER = "", PAGE_SIZE = "" } = process.env;
if (!/^\d+$/.test(PAGE_SIZE)) throw new Error("PAGE_SIZE is not a number");

async function query(): Promise<void> {
  const client = new Client();
  client.on("error", () => undefined);
  await client.connect();
  try {
    await client.query("SELECT generate_series(1, $1::int)", [PAGE_SIZE]);
  } finally {
    await client.end();
  }
}

await query();
const server = createServer((request, response) => {
  response.setHeader("connection", "close");
  (request.url === "/health" ? Promise.resolve() : query()).then(
    () => response.end(`${PGUSER} ${PAGE_SIZE}`),
    (error: Error) => response.writeHead(500).end(error.message),
  );
}).listen(Number(PORT), "127.0.0.1");
process.on("SIGTERM", () => server.close());
