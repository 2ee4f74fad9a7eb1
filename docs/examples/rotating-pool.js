/**
 * A web service with a PostgreSQL user of its own, which is replaced without a failed query: before its lease ends, and
 * on SIGHUP. docs/guides/clients/client.md shows how to run it.
 */
import { createServer } from "node:http";
import { auth, StrongroomClient } from "@strongroom/client";
import pg from "pg";

const { ROLE_ID, SECRET_ID, PORT = "3000" } = process.env;
const logError = (error) => process.stderr.write(`${error.message}\n`);

/** The pool of one database user. PGHOST, PGPORT and PGDATABASE name the database. */
class UserPool {
  #pool;
  #queries = new Set();

  constructor({ username, password }) {
    this.#pool = new pg.Pool({ user: username, password }).on("error", logError);
  }

  query(text) {
    const query = this.#pool.query(text).finally(() => this.#queries.delete(query));
    this.#queries.add(query);
    return query;
  }

  /** `pool.end()` alone would abandon the queries that still wait for a connection. */
  async drain() {
    await Promise.allSettled(this.#queries);
    await this.#pool.end();
  }
}

const client = await StrongroomClient.connect({
  auth: auth.approle({ roleId: ROLE_ID, secretId: SECRET_ID }),
  onError: logError,
});

let pool;
const lease = await client.leases.keep("database/creds/readonly", {
  async onRotate({ data }) {
    const next = new UserPool(data);
    // If the new user does not work, this throws and the old one stays in use.
    await next.query("SELECT 1");
    const previous = pool;
    pool = next;
    // The client revokes the old user after this.
    await previous?.drain();
  },
});

const server = createServer((_request, response) => {
  pool.query("SELECT current_user").then(
    ({ rows }) => response.end(`${rows[0].current_user}\n`),
    (error) => {
      logError(error);
      response.writeHead(500).end();
    },
  );
});
server.listen(Number(PORT), "127.0.0.1", () => process.stdout.write(`http://127.0.0.1:${server.address().port}\n`));

async function shutDown() {
  await new Promise((resolve) => server.close(resolve));
  await pool.drain();
  await lease.close().catch(logError);
  client.close();
}

process.on("SIGHUP", () => void lease.rotate().catch(logError));
process.once("SIGTERM", () => void shutDown());
