import type { PrepareContext } from "../prepare.ts";

/** Counts the result of a check at the old server, in which `undefined` is a refusal. */
export async function countCheck<T>(
  { metrics, mount }: Pick<PrepareContext, "metrics" | "mount">,
  check: Promise<T | undefined>,
): Promise<T | undefined> {
  let result = "failed";
  try {
    const value = await check;
    result = value === undefined ? "refused" : "accepted";
    return value;
  } finally {
    const labels = { type: mount.type, result };
    metrics
      ?.counter(
        "strongroom_bridge_checks_total",
        "Requests that needed the old server, by type of mount: accepted, refused or failed. An answered decryption is accepted.",
        labels,
      )
      .add();
  }
}
