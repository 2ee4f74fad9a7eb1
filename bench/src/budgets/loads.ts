/** The floods of the greedy tenant. Each is repeated in rounds until its signal is aborted. */
import { once, setMaxListeners } from "node:events";
import { createServer } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import { request } from "node:https";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext, type SecureContext } from "node:tls";
import {
  BatchService,
  create,
  type DescMethod,
  KvService,
  LogicalService,
  methodDefinition,
  methodName,
  toBinary,
} from "@strongroom/proto";

export const NAMESPACE = "greedy";
/** Paths in the namespace's mount `secret`: a value of 1 MB, and one with 700 keys. */
export const [LARGE, MANY_KEYS] = ["large", "keys"];
/** The policy of the tenant's token. */
export const POLICY_NAME = "admin";

export interface Target {
  readonly apiAddress: string;
  readonly grpcAddress: string;
  readonly ca: string;
  readonly token: string;
  /** The number of copies of the load that run at once. */
  readonly size: number;
}

export type Load = (target: Target, signal: AbortSignal) => Promise<unknown>;

const ROUND_MS = 3000;

export const FLOODS = {
  /** One message of 512 `GetMany` calls, each of which names the large secret 8 times. */
  grpc: inRounds(async (target, signal, reads) => {
    const { getMany } = KvService.method;
    const call = toBinary(getMany.input, create(getMany.input, { mount: "secret", paths: Array(8).fill(LARGE) }));
    const calls = Array.from({ length: 512 }, (_, id) => ({ id, method: methodName(getMany), request: call }));
    void startCalls(target, signal, { method: BatchService.method.run, message: { calls }, count: 1, reads });
  }),

  /** 40 simultaneous batches that each name the large secret 64 times. */
  http: inRounds(async (target, signal, reads) => {
    const paths = Array(64).fill(`secret/data/${LARGE}`);
    for (let index = 0; index < 40; index++) void post(target, "sys/batch-read", { paths }, { signal, reads });
  }),

  /** A mirror of a vault whose list never ends, and has a name of 4 MB on each page. */
  async link(target, signal) {
    let pages = 0;
    const vault = createServer((asked, response) => {
      const SecretList = [{ Name: `${pages++}${"n".repeat(4_000_000)}` }];
      asked.resume();
      response.end(JSON.stringify({ SecretList, NextToken: `page-${pages}` }));
    });
    await once(vault.listen(0, "127.0.0.1"), "listening");
    const endpoint = `http://127.0.0.1:${(vault.address() as AddressInfo).port}`;
    const access = { service: "aws", region: "eu-west-1", access_key: "key", secret_key: "secret", endpoint };
    const names = Array.from({ length: target.size }, (_, index) => `mirror-${target.size}-${index}`);
    for (const name of names) {
      const link = { ...access, direction: "mirror", folder: name, policies: POLICY_NAME };
      requireSuccess(await post(target, `secret/links/${name}`, link));
    }
    while (!signal.aborted) {
      await Promise.all([sleep(1000), ...names.map((name) => post(target, `secret/links/${name}/sync`, {}))]);
    }
    for (const name of names) requireSuccess(await post(target, `secret/links/${name}`, {}, { method: "DELETE" }));
    vault.close();
    if (pages === 0) throw new Error("no link has asked for the list");
  },

  /** A change of the token's policy with 30 rules that overlap, and one of 500 segments. */
  diff: repeated((target, signal) => {
    const rules = [
      ...Array.from({ length: 30 }, (_, index) => `secret/${"a".repeat(index)}*`),
      `secret/${"a/".repeat(499)}a`,
    ];
    const policy = rules.map((path) => `path "${path}" { capabilities = ["read"] }`).join("\n");
    return post(target, "sys/policies/diff", { name: POLICY_NAME, policy }, { signal });
  }),

  /** 10,000 watches of the token's leases on 40 connections, which stay open. */
  async streams(target, signal) {
    const calls = { method: LogicalService.method.download, message: { path: "sys/leases/watch" }, count: 250 };
    for (let index = 0; index < 40 * target.size && !signal.aborted; index++) {
      await startCalls(target, signal, { ...calls, reads: true });
    }
    if (!signal.aborted) await once(signal, "abort");
  },

  /** A batch that reads the secret with 700 keys 1,000 times. */
  audit: repeated((target, signal) =>
    post(target, "sys/batch-read", { paths: Array(1000).fill(`secret/data/${MANY_KEYS}`) }, { signal }),
  ),
} as const satisfies Record<string, Load>;

/** Each round has new connections, and the client reads its responses in every second one. */
function inRounds(start: (target: Target, signal: AbortSignal, reads: boolean) => Promise<void>): Load {
  return async (target, signal) => {
    for (let round = 0; !signal.aborted; round++) {
      const end = AbortSignal.any([signal, AbortSignal.timeout(ROUND_MS)]);
      setMaxListeners(0, end);
      const ended = once(end, "abort");
      for (let copy = 0; copy < target.size; copy++) await start(target, end, round % 2 === 1);
      await ended;
    }
  };
}

/** Sends the next request as soon as the last one is answered. */
export function repeated(send: (target: Target, signal: AbortSignal) => Promise<number>): Load {
  const client: Load = async (target, signal) => {
    while (!signal.aborted) {
      const status = await send(target, signal);
      if ([403, 404, 405].includes(status)) requireSuccess(status);
    }
  };
  return (target, signal) => Promise.all(Array.from({ length: target.size }, () => client(target, signal)));
}

export function requireSuccess(status: number): void {
  if (status < 200 || status > 299) throw new Error(`a request of the load has the status ${status}`);
}

let secureContext: SecureContext | undefined;

/** Shares one TLS context, since the load runs on the same cores as the nodes. */
function trusting(ca: string): { readonly secureContext: SecureContext; readonly agent: false } {
  secureContext ??= createSecureContext({ ca });
  return { secureContext, agent: false };
}

/** Resolves with the status when the connection closes; with 0 if there was no response. */
export function post(
  { apiAddress, ca, token }: Target,
  path: string,
  body: object,
  {
    reads = true,
    ...options
  }: { readonly signal?: AbortSignal; readonly reads?: boolean; readonly method?: string } = {},
): Promise<number> {
  return new Promise((resolve) => {
    let status = 0;
    const headers = { "X-Vault-Token": token, "X-Vault-Namespace": NAMESPACE };
    const sent = request(`${apiAddress}/v1/${path}`, { method: "POST", headers, ...trusting(ca), ...options });
    sent.on("response", (response) => {
      status = response.on("error", () => {}).statusCode ?? 0;
      if (reads) response.resume();
    });
    sent.on("error", () => {}).on("close", () => resolve(status));
    sent.end(options.method === undefined ? JSON.stringify(body) : undefined);
  });
}

interface Calls {
  readonly method: DescMethod;
  readonly message: Record<string, unknown>;
  readonly count: number;
  readonly reads: boolean;
}

/** Starts calls on a new connection, which closes with the signal. Resolves when the last one has its headers. */
function startCalls(
  { grpcAddress, ca, token }: Target,
  signal: AbortSignal,
  { method, message, count, reads }: Calls,
): Promise<unknown> {
  const session: ClientHttp2Session = connect(`https://${grpcAddress}`, { ca }).on("error", () => {});
  signal.addEventListener("abort", () => session.destroy());
  const bytes = toBinary(method.input, create(method.input, message));
  const framed = Buffer.concat([Buffer.alloc(5), bytes]);
  framed.writeUInt32BE(bytes.length, 1);
  const headers = {
    ":method": "POST",
    ":path": methodDefinition(method).path,
    "content-type": "application/grpc",
    te: "trailers",
    "x-vault-token": token,
    "x-vault-namespace": NAMESPACE,
  };
  return new Promise((resolve) => {
    for (let index = 1; index <= count; index++) {
      const call = session.request(headers).on("error", () => {});
      if (reads) call.resume();
      if (index === count) call.once("response", resolve).once("close", resolve);
      call.end(framed);
    }
  });
}
