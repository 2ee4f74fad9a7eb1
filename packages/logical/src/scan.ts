/** OpenBao's SCAN: a list that includes all descendants. It needs the capability `scan` instead of `list`. */

import { refused } from "./errors.ts";
import type { LogicalRequest } from "./request.ts";

/** The same as for a list. */
const MAX_SCANNED = 100_000;

/** The policy check and handlers both decide by this, so they cannot disagree. */
export function isScan({ operation, query }: { readonly operation: string } & Pick<LogicalRequest, "query">): boolean {
  return operation === "list" && query.get("scan")?.[0] === "true";
}

/** The names below a folder at any depth, without folders. `list` gets relative paths. Throws `LogicalError`. */
export async function scanNames(list: (folder: string) => Promise<readonly string[]>): Promise<string[]> {
  const found: string[] = [];
  const visit = async (folder: string): Promise<void> => {
    for (const name of await list(folder)) {
      if (name.endsWith("/")) await visit(folder + name);
      else if (found.push(folder + name) > MAX_SCANNED) {
        throw refused(`a scan returns at most ${MAX_SCANNED} names; scan a folder further down`);
      }
    }
  };
  await visit("");
  return found;
}
