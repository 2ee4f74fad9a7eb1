/** Follows the audit streams of several nodes. */

import type { TestNode } from "@strongroom/system/testing";
import { markersIn } from "../markers.ts";
import { Violation } from "../violation.ts";

export class AuditReader {
  readonly #streams: readonly { readonly node: TestNode; readonly positions: Map<string, number> }[];
  #lines: string[] = [];

  constructor(nodes: readonly TestNode[]) {
    this.#streams = nodes.map((node) => ({ node, positions: new Map() }));
  }

  /** Returns the lines that are on disk and were not dropped. Throws `Violation` if one shows a value. */
  read(): readonly string[] {
    for (const { node, positions } of this.#streams) {
      for (const [name, bytes] of node.auditDisk.files) {
        if (!name.endsWith(".jsonl") || positions.get(name) === bytes.length) continue;
        const text = bytes.toString("utf8", positions.get(name) ?? 0);
        positions.set(name, bytes.length);
        if (markersIn(text).length > 0) throw new Violation("an audit record shows a value");
        for (const line of text.split("\n")) if (line !== "") this.#lines.push(line);
      }
    }
    return this.#lines;
  }

  drop(): void {
    this.read();
    this.#lines = [];
  }
}
