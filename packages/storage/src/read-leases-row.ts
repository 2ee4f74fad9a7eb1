/**
 * The row that turns read leases on for as long as it exists (docs/formats/snapshot.md). It is in clear text, because a
 * sealed leader must obey it too.
 */
import { KEY_KIND, makeKey } from "./keys.ts";

export const READ_LEASES_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(4));
/** The row's value is only its format. */
export const READ_LEASES_VALUE: Uint8Array = Uint8Array.of(1);
