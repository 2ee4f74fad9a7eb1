/**
 * The note that an ExternalSecret leaves on its Secret. It tells a later run, also after a crash, whether the Secret is
 * still what its inputs gave, and whether workloads have yet to be restarted. Without it a template with `now` or a
 * random function would rewrite its Secret for ever.
 */
import { createHash } from "node:crypto";
import { textOf } from "@strongroom/template";
import { type KubeObject, type KubeSecret, memberOf, type TextMap } from "../cluster/objects.ts";
import { claimsOf, writerOf } from "../cluster/secret-claims.ts";
import type { Content } from "./template.ts";

export interface Receipt {
  /** The digest of the values and the templates. */
  readonly inputs: string;
  /** The digest of the content. */
  readonly output: string;
  /** The digest of the values that expire, or "" if none does. */
  readonly credentials: string;
  /** The time of a change that the workloads have not been restarted for, or "". */
  readonly restart: string;
}

/** Several ExternalSecrets may merge into one Secret, so each has its own annotation. */
export function receiptAnnotation({ metadata }: KubeObject): string {
  return `strongroom.io/receipt-${createHash("sha256").update(metadata.name).digest("hex").slice(0, 12)}`;
}

export function formatReceipt({ inputs, output, credentials, restart }: Receipt): string {
  return [inputs, output, credentials, restart].join(",");
}

/** Returns the parts of a Secret that `writer` has written, as they are now. */
export function readWritten(writer: KubeObject, secret: KubeSecret): { content: Content; receipt: Receipt } {
  const claim = claimsOf(secret).get(writerOf(writer));
  const name = receiptAnnotation(writer);
  const { labels, annotations } = secret.metadata;
  const pick = (map: TextMap | undefined, keys: readonly string[] = []): [string, string][] =>
    keys.flatMap((key) => {
      const value = key === name ? undefined : memberOf(map, key);
      return value === undefined ? [] : [[key, value]];
    });
  const [inputs = "", output = "", credentials = "", restart = ""] = annotations?.[name]?.split(",") ?? [];
  return {
    content: {
      data: new Map(pick(secret.data, claim?.data).map(([key, value]) => [key, textOf(Buffer.from(value, "base64"))])),
      labels: new Map(pick(labels, claim?.labels)),
      annotations: new Map(pick(annotations, claim?.annotations)),
    },
    receipt: { inputs, output, credentials, restart },
  };
}

/** Returns the entries of a map in an order that does not depend on how it was made. */
export function sorted(values: ReadonlyMap<string, string>): [string, string][] {
  return [...values].sort(([a], [b]) => (a < b ? -1 : 1));
}
