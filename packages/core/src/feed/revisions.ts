/**
 * A position as clients see it. A restored cluster uses log indexes again, and another mount can take the path of a
 * watched one, so a revision also names the cluster and the subject that it belongs to.
 */
import { createHash } from "node:crypto";
import { invalid } from "@strongroom/logical";
import type { Position } from "./position.ts";

const FORM = /^([0-9a-f]{20})-([0-9a-f]{8})$/;

export class Revisions {
  readonly #origin: string;

  constructor(clusterId: Uint8Array, subject: string) {
    this.#origin = createHash("sha256").update(clusterId).update(subject).digest("hex").slice(0, 8);
  }

  format(position: Position): string {
    return `${position}-${this.#origin}`;
  }

  /** Undefined for a revision of another cluster or subject. Throws `LogicalError` if the text is no revision. */
  parse(revision: string): Position | undefined {
    const match = FORM.exec(revision);
    if (match === null) throw invalid('"after" must be the revision of an earlier message');
    return match[2] === this.#origin ? match[1] : undefined;
  }
}
