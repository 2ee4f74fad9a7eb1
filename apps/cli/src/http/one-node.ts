/** Chooses among several addresses, for a command that is about one node. */
import type { Terminal } from "../input/terminal.ts";
import { addressesOf, atNode, type Connection } from "./connection.ts";
import { ServerApi } from "./server-api.ts";

const PROBE_TIMEOUT_MS = 5000;

/**
 * Returns the connection to the first node in the `preferred` state, else to the first that answers, else to the first.
 * Says on standard error what each node is, and which is used. With one address it sends and says nothing.
 */
export async function oneNode(
  connection: Connection,
  terminal: Pick<Terminal, "error">,
  preferred: "sealed" | "unsealed" = "unsealed",
): Promise<Connection> {
  const addresses = addressesOf(connection);
  if (addresses.length === 1 || connection.preview !== undefined) return atNode(connection, connection.address);
  const states = await Promise.all(addresses.map((address) => stateOf(atNode(connection, address))));
  const candidates = [states.indexOf(preferred), states.findIndex((state) => state !== undefined), 0];
  const chosen = addresses[candidates.find((index) => index >= 0) ?? 0] ?? connection.address;
  for (const [index, address] of addresses.entries()) {
    terminal.error(
      `${address.origin}: ${states[index] ?? "no answer"}${address === chosen ? " (this command uses it)" : ""}\n`,
    );
  }
  return atNode(connection, chosen);
}

async function stateOf(node: Connection): Promise<string | undefined> {
  const api = new ServerApi({
    ...node,
    token: undefined,
    namespace: undefined,
    timeoutMs: PROBE_TIMEOUT_MS,
    retries: 0,
  });
  try {
    const { json } = await api.call({ method: "GET", path: "sys/seal-status", preflight: true });
    if (json?.["initialized"] === false) return "not initialized";
    return json?.["sealed"] === false ? "unsealed" : "sealed";
  } catch {
    return undefined;
  }
}
