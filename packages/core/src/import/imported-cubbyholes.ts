/** The values in the cubbyholes of moved tokens. A wrapped response is two of them. */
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
}

/** A row has 1 MiB, which also holds its name and its authentication tags. */
const VALUE_BYTES_MAX = 1_000_000;

export const CUBBYHOLES: ImportedKind<OldValue, ValuePlace> = {
  withoutNamespace: "ended",
  presence: (scope, { hash, path }) => (viewOf(scope, fromHex(hash)).exists(path) ? "here" : "ended"),
  put(scope, { token, path, value }) {
    const owner = scope.token(token);
    if (owner === undefined) return undefined;
    if (ownerId(owner.entry) !== namespaceOf(scope.tx).id) throw refused("its token belongs to another namespace");
    if (value.length > VALUE_BYTES_MAX) throw refused(`it has more than ${VALUE_BYTES_MAX} bytes`);
    viewOf(scope, owner.hash).put(path, value);
    return { hash: toHex(owner.hash), path };
  },
  remove: (scope, { hash, path }) => viewOf(scope, fromHex(hash)).delete(path),
};

function viewOf({ services, tx }: ImportScope, hash: Uint8Array): BarrierView {
  return services.namespaceKeys.viewFor(tx, cubbyholeScope(hash), ownedBy(namespaceOf(tx)));
}
