/**
 * Initialises a new cluster by the `initialize` blocks of the configuration, as OpenBao does. The root token is revoked
 * afterwards, and the recovery key is left in a file for the operator. A cluster whose set-up failed or was interrupted
 * has no administrator, so no server starts on it again.
 */
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeFileDurably } from "@strongroom/cluster/node";
import { type Core, type CoreRequest, envelopeJson, InitRefusedError, randomUuid } from "@strongroom/core";
import { encodeJson } from "@strongroom/logical";
import {
  asError,
  type Clock,
  type Entropy,
  fromUtf8,
  type Metrics,
  type RuntimeParts,
  StrongroomError,
  sleep,
  type Timers,
  utf8,
} from "@strongroom/runtime";
import type { InitialRequest, InitialValue } from "../config/index.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { evaluate, requireSources, textOf, type ValueWorld } from "./initial-value.ts";
import { RECOVERY_KEY_UNCOLLECTED } from "./self-initialization-conditions.ts";

export interface SelfInitializationParts extends RuntimeParts {
  readonly core: Pick<Core, "handle">;
  readonly requests: readonly InitialRequest[];
  readonly dataDirectory: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly entropy: Entropy;
}

class SelfInitializationError extends StrongroomError {
  readonly code = "self_initialization";
}

/** There from the first step to the last. */
const UNDERWAY = "self-initialization";
const RECOVERY_KEY = "recovery-key";
const REQUEST_TIMEOUT_MS = 30_000;
const UNSEAL_TIMEOUT_MS = 120_000;
const POLL_MS = 100;
const KEY_POLL_MS = 2000;

/** Raises a condition while the key's file exists, also where a recovery has set it aside. Returns the function that ends this. */
export function watchRecoveryKey(
  { dataDirectory, initialRequests }: Pick<NodeSettings, "dataDirectory" | "initialRequests">,
  { metrics, clock, timers }: { readonly metrics: Metrics; readonly clock: Clock; readonly timers: Timers },
): () => void {
  const files = ["", ...readdirSync(dataDirectory)].map((folder) => join(dataDirectory, folder, RECOVERY_KEY));
  const found = () => files.filter((name) => existsSync(name)).map((name) => ({ name }));
  if (!initialRequests?.length && found().length === 0) return () => {};
  const condition = metrics.condition(RECOVERY_KEY_UNCOLLECTED, clock);
  condition.set(found());
  return timers.every(KEY_POLL_MS, () => condition.set(found()));
}

/** Does nothing if the cluster is initialised. Throws `SelfInitializationError`. */
export async function initializeItself(parts: SelfInitializationParts): Promise<void> {
  const { dataDirectory, logger, requests } = parts;
  const underway = join(dataDirectory, UNDERWAY);
  const { initialized } = (await call(parts, { operation: "read", path: "sys/init" })) as { initialized?: boolean };
  if (initialized === true) {
    if (!existsSync(underway)) return;
    throw new SelfInitializationError(
      `the cluster's set-up by its configuration did not complete, and it has no administrator: remove ${dataDirectory} and start again`,
    );
  }
  for (const { path, token, data } of requests)
    for (const value of [path, token, data]) if (value !== undefined) requireSources(value, parts.environment);
  writeFileDurably(underway, "");
  const made = await call(parts, {
    operation: "update",
    path: "sys/init",
    data: { recovery_shares: 1, recovery_threshold: 1 },
  }).catch((error: unknown) => {
    // The node joins the peer's cluster at its next start, and that cluster's set-up is not under way here.
    if (error instanceof InitRefusedError) rmSync(underway);
    throw error;
  });
  const { root_token: token, recovery_keys_base64: keys } = made as {
    root_token: string;
    recovery_keys_base64: string[];
  };
  writeFileDurably(join(dataDirectory, RECOVERY_KEY), `${keys[0]}\n`);
  await unsealed(parts);
  const world = { environment: parts.environment, requests: new Map(), responses: new Map() };
  for (const request of requests) await run(parts, request, { token, world });
  await call(parts, { operation: "update", path: "auth/token/revoke-self", token });
  rmSync(underway);
  logger.info("the cluster was initialised by its configuration", { requests: requests.length });
  logger.warn("replace the recovery key by those of your custodians, and delete its file", {
    file: join(dataDirectory, RECOVERY_KEY),
  });
}

async function run(
  parts: SelfInitializationParts,
  request: InitialRequest,
  { token, world }: { readonly token: string; readonly world: ValueWorld },
): Promise<void> {
  const name = `${request.block}.${request.name}`;
  try {
    const path = textOf(evaluate(request.path, world)).replace(/^\/+/, "");
    const data = request.data === undefined ? undefined : evaluate(request.data, world);
    const sent = { operation: request.operation, path, ...(data === undefined ? {} : { data }) };
    world.requests.set(name, sent);
    const own = request.token === undefined ? token : textOf(evaluate(request.token, world));
    world.responses.set(name, await call(parts, { ...sent, ...(own === "" ? {} : { token: own }) }));
  } catch (thrown) {
    const error = asError(thrown);
    if (!request.allowFailure)
      throw new SelfInitializationError(
        `request ${name} of the configuration's initialize blocks failed: ${error.message}`,
      );
    parts.logger.warn("an initial request failed, which its configuration allows", { request: name, error });
  }
}

/** The key services unseal the node. */
async function unsealed(parts: SelfInitializationParts): Promise<void> {
  const deadlineMs = parts.clock.monotonicMs() + UNSEAL_TIMEOUT_MS;
  for (;;) {
    const health = (await call(parts, { operation: "read", path: "sys/seal-status" })) as { sealed?: boolean };
    if (health.sealed === false) return;
    if (parts.clock.monotonicMs() > deadlineMs)
      throw new SelfInitializationError("the key service did not unseal the new cluster within two minutes");
    await sleep(parts.timers, POLL_MS);
  }
}

export interface Call {
  readonly operation: InitialRequest["operation"];
  readonly path: string;
  readonly token?: string;
  readonly data?: InitialValue;
}

/** The response as its JSON over HTTP. Rejects with core's errors. */
export async function call(
  parts: Pick<SelfInitializationParts, "core" | "clock" | "entropy">,
  { operation, path, token, data }: Call,
  timeoutMs: number = REQUEST_TIMEOUT_MS,
): Promise<InitialValue> {
  const request: CoreRequest = {
    id: randomUuid(parts.entropy),
    operation: operation === "create" ? "update" : operation,
    path,
    query: new Map(),
    remoteAddress: "127.0.0.1",
    namespace: "",
    deadlineMs: parts.clock.monotonicMs() + timeoutMs,
    ...(token === undefined ? {} : { token: utf8(token) }),
    ...(data === undefined ? {} : { body: utf8(JSON.stringify(data)) }),
  };
  const result = await parts.core.handle(request);
  if (result.kind === "plain") return JSON.parse(fromUtf8(encodeJson(result.body))) as InitialValue;
  if (result.kind === "data") return JSON.parse(fromUtf8(envelopeJson(result, request.id))) as InitialValue;
  return {};
}
