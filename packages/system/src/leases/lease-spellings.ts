/**
 * Finds the leases of a name in every spelling. A new lease has the canonical path in its id. An old one has the
 * path as the client wrote it, and clients still hold those ids.
 */
import { ListTooLargeError } from "@strongroom/barrier";
import type { LeasePrefix, LeaseRows } from "@strongroom/core/lease";
import { type MountTable, resolveBelow } from "@strongroom/core/mounts";
import type { Transaction } from "@strongroom/storage";

export interface Spellings {
  /** The prefix as it was given, in its canonical spelling, and in those of existing leases. */
  readonly prefixes: readonly LeasePrefix[];
  /** False if a directory of leases had too many names to search them for other spellings. */
  readonly isComplete: boolean;
}

export async function spellingsOf(
  tx: Transaction,
  { rows, table }: { readonly rows: LeaseRows; readonly table: MountTable },
  place: LeasePrefix,
): Promise<Spellings> {
  const { mount, prefix } = place;
  const backend = table.byUuid.get(mount.uuid)?.backend;
  const resolved = backend && resolveBelow("", backend, prefix.slice(0, -1));
  if (prefix === "" || resolved?.spelling === undefined) return { prefixes: [place], isComplete: true };
  const { path: canonical, spelling } = resolved;
  const view = rows.view(tx, mount.uuid);
  const segments = canonical.split("/");
  let found = [""];
  let isComplete = true;
  for (const [i, segment] of segments.entries()) {
    const rest = segments.slice(i + 1);
    const deeper: string[] = [];
    for (const directory of found) {
      const children = await view.list(directory).catch((error: unknown) => {
        if (!(error instanceof ListTooLargeError)) throw error;
        isComplete = false;
        return [`${segment}/`];
      });
      for (const child of children.filter((name) => name.endsWith("/"))) {
        const path = [directory + child.slice(0, -1), ...rest].join("/");
        if (spelling.respell(path) === canonical) deeper.push(directory + child);
      }
    }
    found = deeper;
  }
  const all = new Set([prefix, `${canonical}/`, ...found]);
  return { prefixes: [...all].map((each) => ({ mount, prefix: each })), isComplete };
}
