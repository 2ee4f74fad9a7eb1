// A web service whose PostgreSQL user is replaced without a failed query: before its lease ends, and on SIGHUP.
import { createServer } from "node:http";
import { auth, StrongroomClient } from "@strongroom/client";
import pg from "pg";

const { ROLE_ID: roleId, SECRET_ID: secretId, PORT = "3000" } = process.env;
const client = await StrongroomClient.connect({ auth: auth.approle({ roleId, secretId }) });
const rotating = await client.database().rotating("readonly");
const pool = rotating.pgPool(pg); // PGHOST, PGPORT and PGDATABASE name the database.
const warn = (error) => process.emitWarning(error);

async function answer(response) {
  const result = await pool.query("SELECT current_user").catch(warn);
  response.writeHead(result ? 200 : 500).end(result?.rows[0].current_user);
}
const server = createServer((_request, response) => void answer(response));
server.listen(Number(PORT), "127.0.0.1", () => process.stdout.write(`http://127.0.0.1:${server.address().port}\n`));

process.on("SIGHUP", () => void rotating.rotate().catch(warn));
await new Promise((resolve) => process.once("SIGTERM", () => server.close(resolve)));
await pool.end();
await rotating.close();
client.close();
