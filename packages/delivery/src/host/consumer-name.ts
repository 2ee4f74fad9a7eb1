/** Names a process as a consumer: differently from all others on its host, and the same after a restart. */
import { hash } from "node:crypto";
import { hostname } from "node:os";
import { type ConsumerName, checkConsumerName, claimProcessSlot, claimSlot } from "@strongroom/client/http";

/**
 * `distinguishing` tells this process from others with the same label, such as its arguments. Call it once in a process.
 * Throws `ClientOptionsError` for a variable that is no name.
 */
export async function claimConsumerName(
  label: string,
  distinguishing: readonly string[],
  environment: NodeJS.ProcessEnv = process.env,
): Promise<ConsumerName & { readonly process?: string }> {
  const digest = hash("sha256", JSON.stringify([process.cwd(), ...distinguishing]), "hex");
  const stem = `${label.replaceAll(/[^\w.-]/g, "_").slice(0, 40)}-${digest.slice(0, 6)}`;
  const host = environment["STRONGROOM_CONSUMER_HOST"] || hostname();
  const given = environment["STRONGROOM_CONSUMER_INSTANCE"];
  if (!given) {
    const numbered = (slot: number): string => (slot === 1 ? stem : `${stem}-${slot}`);
    const claimed = await claimSlot((slot) => `consumer-${numbered(slot)}`);
    const instance = claimed === undefined ? `${stem}-pid${process.pid}` : numbered(claimed.slot);
    return checkConsumerName({ host, instance });
  }
  const name = checkConsumerName({ host, instance: given });
  const { process: id } = await claimProcessSlot(name);
  return id === undefined ? name : { ...name, process: id };
}
