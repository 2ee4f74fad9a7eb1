/**
 * The note that an ExternalSecret leaves on its Secret. It tells a later run, also after a crash, whether the Secret is
 * still what its inputs gave, and whether workloads have yet to be restarted. Without it a template with `now` or a
 * random function would rewrite its Secret for ever. See docs/formats/kubernetes-controller.md.
 */
import { createHash } from "node:crypto";
import type { KubeObject } from "../cluster/objects.ts";
import type { SavedState } from "./saved-state.ts";
import type { Content } from "./template.ts";

/** An empty member is unknown, or does not apply. Digests are keyed, and hashes are not. */
export interface Receipt {
  /** The digest of all values and templates. */
  readonly inputs: string;
  /** The digest of the data, the labels and the annotations. */
  readonly output: string;
  /** The digest of the values that expire. */
  readonly credentials: string;
  /** The time of a change that the workloads have not been restarted for. */
  readonly restart: string;
  /** Identifies the key of the digests. */
  readonly key: string;
  /** The digest of the data. */
  readonly data: string;
  /** The digest of the data's templates and of the values that were not generated. */
  readonly sources: string;
  /** The digest of the generated values that do not expire. */
  readonly generated: string;
  /** The hash of the entries and of the data's templates. */
  readonly spec: string;
  /** The hash of the generators' requests. */
  readonly request: string;
  /** The time at which the values were generated, in milliseconds since 1970. */
  readonly generatedAt: string;
  /** No version of KV that a template has used is newer than this time, in milliseconds since 1970. */
  readonly sourcesAt: string;
}

export type Digests = Pick<SavedState, "digest">;

/** A receipt of the first format has only the first four. */
const FIELDS = [
  "inputs",
  "output",
  "credentials",
  "restart",
  "key",
  "data",
  "sources",
  "generated",
  "spec",
  "request",
  "generatedAt",
  "sourcesAt",
] as const;

/** Several ExternalSecrets may merge into one Secret, so each has its own annotation. */
export function receiptAnnotation({ metadata }: KubeObject): string {
  return `strongroom.io/receipt-${createHash("sha256").update(metadata.name).digest("hex").slice(0, 12)}`;
}

export function formatReceipt(receipt: Receipt): string {
  return FIELDS.map((field) => receipt[field]).join(",");
}

export function parseReceipt(text = ""): Receipt {
  const parts = text.split(",");
  return Object.fromEntries(FIELDS.map((field, i) => [field, parts[i] ?? ""])) as Record<keyof Receipt, string>;
}

/** Returns the members of a receipt that describe the content. */
export async function digestsOf(state: Digests, content: Content): Promise<Pick<Receipt, "key" | "data" | "output">> {
  const { data, labels, annotations } = content;
  return {
    key: (await state.digest("key")).slice(0, 8),
    data: await state.digest(sorted(data)),
    output: await state.digest([data, labels, annotations].map(sorted)),
  };
}

/** Hashes JSON data that contains no value. Unlike a digest, the result outlasts the saved state. */
export function hashOf(data: unknown): string {
  return createHash("sha256").update(JSON.stringify(data)).digest("hex").slice(0, 16);
}

/** Returns the entries of a map in an order that does not depend on how it was made. */
export function sorted(values: ReadonlyMap<string, string>): [string, string][] {
  return [...values].sort(([a], [b]) => (a < b ? -1 : 1));
}
