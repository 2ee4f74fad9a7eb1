/**
 * A client with retries, as a program: it writes new secrets through the Service until its input ends, and then prints what
 * happened as JSON. It reads its CA for each request, as a client outside Kubernetes would have to.
 */
import { readFileSync } from "node:fs";
import { request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

export interface Written {
  readonly acknowledged: string[];
  readonly failures: string[];
  mostTries: number;
}

const TRIES = 10;
const { VAULT_ADDR, VAULT_CACERT = "", VAULT_TLS_SERVER_NAME: servername } = process.env;
const headers = { "x-vault-token": readFileSync(".vault-token", "utf8").trim() };
const written: Written = { acknowledged: [], failures: [], mostTries: 0 };

/** Returns the status, or the error's message. */
function put(key: string): Promise<number | string | undefined> {
  const options = {
    method: "PUT",
    headers,
    ca: readFileSync(VAULT_CACERT),
    servername,
    signal: AbortSignal.timeout(10_000),
  };
  return new Promise((resolve) => {
    request(`${VAULT_ADDR}/v1/secret/data/load/${key}`, options, (response) => resolve(response.resume().statusCode))
      .on("error", ({ message }) => resolve(message))
      .end('{"data":{"a":"b"}}');
  });
}

for (process.stdin.resume(); !process.stdin.readableEnded; await sleep(250)) {
  const key = crypto.randomUUID();
  const outcomes = [await put(key)];
  while (outcomes.at(-1) !== 200 && outcomes.length < TRIES) outcomes.push(await sleep(500).then(() => put(key)));
  written.mostTries = Math.max(written.mostTries, outcomes.length);
  if (outcomes.at(-1) === 200) written.acknowledged.push(key);
  else written.failures.push(outcomes.join(", "));
}
process.stdout.write(JSON.stringify(written));
