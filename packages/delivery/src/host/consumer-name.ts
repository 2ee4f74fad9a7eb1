/** Names a process as a consumer: differently from all others on its host, and the same after a restart. */
import { createHash } from "node:crypto";
import { createServer } from "node:net";
import { hostname } from "node:os";
import { type ConsumerName, checkConsumerName } from "@strongroom/client/http";

const SLOTS_MAX = 1000;

/**
 * `distinguishing` tells this process from others with the same label, such as its arguments. Call it once in a process.
 * Throws `ClientOptionsError` for a variable that is no name.
 */
export async function claimConsumerName(
  label: string,
  distinguishing: readonly string[],
  environment: NodeJS.ProcessEnv = process.env,
): Promise<ConsumerName> {
  const hash = createHash("sha256")
    .update(JSON.stringify([process.cwd(), ...distinguishing]))
    .digest("hex");
  const stem = `${label.replaceAll(/[^\w.-]/g, "_").slice(0, 40)}-${hash.slice(0, 6)}`;
  return checkConsumerName({
    host: environment["STRONGROOM_CONSUMER_HOST"] || hostname(),
    instance: environment["STRONGROOM_CONSUMER_INSTANCE"] || (await firstFree(stem)),
  });
}

/** The kernel frees an abstract socket with its process, however that ends. Only Linux has them. */
async function firstFree(stem: string): Promise<string> {
  for (let slot = 1; slot <= SLOTS_MAX && process.platform === "linux"; slot++) {
    const name = slot === 1 ? stem : `${stem}-${slot}`;
    const server = createServer((socket) => socket.destroy()).unref();
    const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      server.on("error", resolve).listen(`\0strongroom-consumer-${name}`, () => resolve(undefined));
    });
    if (error === undefined) return name;
    if (error.code !== "EADDRINUSE") break;
  }
  return `${stem}-pid${process.pid}`;
}
