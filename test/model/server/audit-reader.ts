/** Follows the audit streams of several nodes. */

import type { TestNode } from "@strongroom/system/testing";
import { markersIn } from "../markers.ts";
import { Violation } from "../violation.ts";

export interface AuditRecord {
  readonly type: string;
  readonly error?: string;
  readonly auth?: { readonly display_name?: string; readonly entity_id?: string };
  readonly request?: {
    readonly operation?: string;
    readonly path?: string;
    readonly client_token?: string;
    readonly namespace?: { readonly path?: string };
  };
}

export class AuditReader {
  readonly #streams: readonly { readonly node: TestNode; readonly positions: Map<string, number> }[];
  #records: AuditRecord[] = [];

  constructor(nodes: readonly TestNode[]) {
    this.#streams = nodes.map((node) => ({ node, positions: new Map() }));
  }

  /** Returns the records that are on disk and were not dropped. Throws `Violation` if one shows a value. */
  read(): readonly AuditRecord[] {
    for (const { node, positions } of this.#streams) {
      for (const [name, bytes] of node.auditDisk.files) {
        if (!name.endsWith(".jsonl")) continue;
        const text = bytes.toString("utf8", positions.get(name) ?? 0);
        positions.set(name, bytes.length);
        if (markersIn(text).length > 0) throw new Violation("an audit record shows a value");
        for (const line of text.split("\n")) if (line !== "") this.#records.push(JSON.parse(line) as AuditRecord);
      }
    }
    return this.#records;
  }

  drop(): void {
    this.read();
    this.#records = [];
  }
}
