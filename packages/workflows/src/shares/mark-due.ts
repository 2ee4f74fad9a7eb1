/** Marks the secrets that a former recipient has read as due. */
import { type Api, write } from "../api.ts";
import type { Reads } from "./reads.ts";

/** Returns the paths of the secrets that are due now, because they still have a value that was read. */
export async function markDue(api: Api, { versions }: Reads): Promise<readonly string[]> {
  const due: string[] = [];
  for (const [path, numbers] of versions) {
    const { data } = await write<{ due: string[] }>(api, `sys/expiring/mark/${path}`, { versions: [...numbers] });
    due.push(...(data?.due ?? []));
  }
  return [...new Set(due)].sort();
}
