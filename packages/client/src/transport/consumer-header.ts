/** The header by which the cluster tells a consumer's reads from those of other programs with its role or token. */
import type { ConsumerName } from "../types.ts";

export type ProcessName = ConsumerName & { readonly process?: string | undefined };

/** The server ignores a longer value, and a proxy may refuse it. */
const LENGTH_MAX = 1024;

export function consumerHeader({ host, instance, process = "1" }: ProcessName): Readonly<Record<string, string>> {
  const value = [host, instance, process].map((part) => encodeURIComponent(part.toWellFormed())).join("/");
  return value.length > LENGTH_MAX ? {} : { "strongroom-consumer": value };
}
