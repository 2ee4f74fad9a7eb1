/** The values in the cubbyholes of moved tokens. A wrapped response is two of them. */
import { createHash } from "node:crypto";
import type { BarrierView } from "@strongroom/barrier";
import { refused } from "@strongroom/logical";
import { fromHex, toHex } from "@strongroom/runtime";
import { namespaceOf, ownedBy, ownerId } from "../common/namespace.ts";
import { cubbyholeScope } from "../token/token-keys.ts";
import type { ImportedKind, ImportScope } from "./imported-kind.ts";

interface OldValue {
  /** The name of its token in the ledger. */
  readonly token: string;
  readonly path: string;
  /** A JSON object. */
  readonly value: Uint8Array;
}

interface ValuePlace {
  /** The token's, in hexadecimal. */
  readonly hash: string;
  readonly path: string;
  /** Of the value. 0.7.0 did not store it. */
  readonly digest?: string;
}

/** A row has 1 MiB, which also holds its name and its authentication tags. */
const VALUE_BYTES_MAX = 1_000_000;

export const CUBBYHOLES: ImportedKind<OldValue, ValuePlace> = {
  endsWithNamespace: true,
  presence(scope, { hash, path, digest }) {
    const value = viewOf(scope, fromHex(hash)).get(path);
    if (value === undefined) return "absent";
    return digestOf(value) === digest ? "here" : "changed";
  },
  hasEnded: (scope, { hash, path }) => !viewOf(scope, fromHex(hash)).exists(path),
  put(scope, { token, path, value }) {
    const owner = scope.token(token);
    if (owner === undefined) return undefined;
    if (ownerId(owner.entry) !== namespaceOf(scope.tx).id) throw refused("its token belongs to another namespace");
    if (value.length > VALUE_BYTES_MAX) throw refused(`it has more than ${VALUE_BYTES_MAX} bytes`);
    viewOf(scope, owner.hash).put(path, value);
    return { hash: toHex(owner.hash), path, digest: digestOf(value) };
  },
  remove: (scope, { hash, path }) => viewOf(scope, fromHex(hash)).delete(path),
};

function digestOf(value: Uint8Array): string {
  return createHash("sha256").update(value).digest("base64url");
}

function viewOf({ services, tx }: ImportScope, hash: Uint8Array): BarrierView {
  return services.namespaceKeys.viewFor(tx, cubbyholeScope(hash), ownedBy(namespaceOf(tx)));
}
