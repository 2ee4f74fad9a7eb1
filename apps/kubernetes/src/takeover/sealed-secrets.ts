/** Opens a SealedSecret with the operator's token, and writes its Secret in the rehearsal. */

import type { KubeSecret } from "../cluster/objects.ts";
import { whyOutside } from "../cluster/reconciler.ts";
import { scopeOf, specOf } from "../sealed-secrets/definition.ts";
import { SealingKeys } from "../sealed-secrets/sealing-keys.ts";
import { UnsealError, Unsealer } from "../sealed-secrets/unsealer.ts";
import { wantedSecret } from "../sealed-secrets/wanted-secret.ts";
import { parseKeyName } from "../upstream/transit-key.ts";
import { notSeenIn, refused, type Verdict } from "./finding.ts";
import type { Item } from "./inventory.ts";
import type { Rehearsal } from "./rehearsal.ts";

/** Returns the check for the controller with this `-sealing-key`. Throws `SetupError` if that is no key's name. */
export function sealedSecretCheck(rehearsal: Rehearsal, key: string | undefined): (item: Item) => Promise<Verdict> {
  if (key === undefined) return async () => ({ verdict: "left", reason: "the controller runs without -sealing-key" });
  const { term, upstream, inventory } = rehearsal;
  const keyName = parseKeyName(key);
  let keys: SealingKeys | undefined;
  return async (object) => {
    const { metadata } = object;
    const reason = whyOutside(term, object);
    if (reason !== undefined) return { verdict: "left", reason };
    try {
      const spec = specOf(object);
      const view = upstream.view();
      keys ??= new SealingKeys({ ...term, delivery: view }, keyName);
      const unsealer = new Unsealer(keys);
      const unsealed = await view.looking(key, () => unsealer.unseal(spec.encryptedData ?? {}, scopeOf(metadata)));
      const existing = inventory.get<KubeSecret>("Secret", metadata);
      const write = () => term.secrets.write(object, wantedSecret({ object, spec, unsealed, existing }, term));
      return { verdict: "served", secrets: [await rehearsal.effectOn(metadata, () => write().then(() => undefined))] };
    } catch (error) {
      const notSeen = notSeenIn(error);
      if (notSeen !== undefined) {
        return { verdict: "served", reason: "it was not decrypted", secrets: [rehearsal.notSeen(metadata, notSeen)] };
      }
      const advice =
        error instanceof UnsealError
          ? "Import the old keys with strongroom kubernetes import-sealing-keys, or seal it again."
          : `Correct the SealedSecret, and check that the transit key ${key} exists.`;
      return refused(error, advice);
    }
  };
}
