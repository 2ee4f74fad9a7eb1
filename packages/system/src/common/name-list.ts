/** The endpoint that lists the names of one kind of object. */
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { listResponse, type PathDefinition } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

interface NameList extends Pick<PathDefinition, "pattern" | "synopsis" | "description">, Pick<SystemPath, "access"> {
  readonly summary: string;
  readonly names: (tx: Transaction) => Promise<readonly string[]> | readonly string[];
}

export function nameListPath({ summary, names, ...declared }: NameList): SystemPath {
  return defineSystemPath({
    ...declared,
    operations: { list: { summary, handler: async ({ transaction }) => listResponse(await names(transaction)) } },
  });
}
