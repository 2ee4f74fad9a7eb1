/**
 * The load of wrk from a Node application: one client for each node, of our library or of node-vault. The application
 * shares the machine with the servers, so its CPU time limits the rate too.
 */
import { StrongroomClient } from "@strongroom/client";
import nodeVault from "node-vault";
import { closedLoop, forSeconds } from "./closed-loop.ts";
import type { Load, LoadSize } from "./contest.ts";
import type { Subject } from "./subject.ts";
import { KEYS, type LoadResult } from "./wrk.ts";

type Operation = "read" | "write";
type Request = (name: string) => Promise<unknown>;

const VALUE = { value: "v".repeat(480) };

/** `addresses` are those of the gRPC listeners. */
export function libraryLoad(
  { addresses, ca, token }: Pick<Subject, "ca" | "token"> & { readonly addresses: readonly string[] },
  operation: Operation,
): Load {
  return async (size) => {
    const clients = await Promise.all(
      addresses.map((address) => StrongroomClient.connect({ address, discover: false, caCert: ca, token })),
    );
    const requests = clients.map((client): Request => {
      const kv = client.kv("secret");
      return async (name) => (operation === "write" ? kv.put(name, VALUE) : ((await kv.get(name)) ?? missing(name)));
    });
    try {
      return await send(requests, size);
    } finally {
      for (const client of clients) client.close();
    }
  };
}

/** The clients keep their connections open, which node-vault does not do by default. */
export function nodeVaultLoad({ targets, ca, token }: Subject, operation: Operation): Load {
  const requests = targets.map((endpoint): Request => {
    const client = nodeVault({ endpoint, token, requestOptions: { agentOptions: { ca, keepAlive: true } } });
    return (name) =>
      operation === "write" ? client.write(`secret/data/${name}`, { data: VALUE }) : client.read(`secret/data/${name}`);
  });
  return (size) => send(requests, size);
}

async function send(
  requests: readonly Request[],
  { clients, seconds, leadInSeconds = 0 }: LoadSize,
): Promise<LoadResult> {
  const senders = Array.from({ length: clients }, (_, index) => requests[index % requests.length] as Request);
  let next = 0;
  const work = (request: Request) => request(`bench/${next++ % KEYS}`);
  const leadIn = await closedLoop(senders, { work, goesOn: forSeconds(leadInSeconds) });
  const result = await closedLoop(senders, { work, goesOn: forSeconds(seconds - leadInSeconds) });
  return { ...result, failures: leadIn.failures + result.failures };
}

function missing(name: string): never {
  throw new Error(`${name} does not exist`);
}
