/** A node in memory behind a real listener, whose table of backends also has the two examples. */
import { startTestServer } from "@strongroom/api/testing";
import type { BackendFactory, Operation } from "@strongroom/logical";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, PLAIN_KDF } from "@strongroom/system/testing";
import { onTestFinished } from "vitest";
import { badgeFactory } from "./badge-method.ts";
import { doorFactory } from "./door-engine.ts";

export const WITH_EXAMPLES: readonly BackendFactory[] = [...BACKENDS, badgeFactory, doorFactory];

/** The server is closed after the test. Two clusters need two seeds. */
export async function exampleServer(seed = 1) {
  const server = await startTestServer(kvFactory, {
    seed,
    kdf: PLAIN_KDF,
    backends: WITH_EXAMPLES.filter(({ type }) => type !== kvFactory.type),
    store: new MemoryStore({ clock: nodeClock, timers: nodeTimers }),
  });
  onTestFinished(() => server.close());
  const { node } = server;
  const call = async (operation: Operation, path: string, body?: object, token = node.rootToken) =>
    (bodyOf(await node.call(operation, path, { token, ...(body && { body }) })) ?? {}) as Record<string, unknown>;
  const logIn = async (number: string, pin: string) =>
    authOf(await node.call("update", "auth/badge/login", { body: { number, pin } }));
  return { node, address: `http://127.0.0.1:${server.port}`, call, logIn };
}

export type ExampleServer = Awaited<ReturnType<typeof exampleServer>>;

/** Mounts both examples, with the door `lab` and the badge `7`. */
export async function addExamples({ call }: ExampleServer): Promise<void> {
  await call("update", "sys/auth/badge", { type: "badge" });
  await call("update", "sys/mounts/door", { type: "door" });
  await call("update", "door/doors/lab", { floor: 2, combination: "first-combination" });
  await call("update", "auth/badge/badge/7", { pin: "first-pin", token_policies: ["staff"] });
}
