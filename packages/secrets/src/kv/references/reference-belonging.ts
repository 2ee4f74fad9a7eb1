/** References belong to both of their ends: to the secret that follows, and to each of its sources. */
import { type DeletedRows, flatMapPaced, type RestoreContext, scanNames } from "@strongroom/logical";
import type { Belonging, RestoreStep } from "../belonging.ts";
import { mirrorOf } from "../links/link-rows.ts";
import { checkChains } from "./chains.ts";
import { hasReferences, markMount, movedKeys, reindex } from "./followers.ts";
import { FORMER } from "./former-followers.ts";
import { planReferences, type Surveyed, whyDenied } from "./moved-references.ts";
import { CHANGED, endReference, FOLLOWERS, REFERENCES, referenceOf } from "./reference-rows.ts";

export const REFERENCE_BELONGING: Belonging<Surveyed> = {
  rows: [REFERENCES.folder, FOLLOWERS.folder, CHANGED.folder, FORMER.folder],
  stays: { [FORMER.folder]: "The old name of a follower leads its earlier readers to the source." },
  async survey({ storage, names, folder }) {
    if (!hasReferences(storage)) return { sources: [], former: [] };
    const below = folder === undefined ? [] : await scanNames((inner) => storage.list(FOLLOWERS.path(folder + inner)));
    const former = await flatMapPaced(storage.pacer, await storage.list(FORMER.folder), (id) => {
      const name = FORMER.read(storage, id)?.name;
      return name !== undefined && (folder === undefined ? names.includes(name) : name.startsWith(folder)) ? id : [];
    });
    return { sources: below.map((name) => folder + name), former };
  },
  planMove: planReferences,
  // Its followers keep their values, and go on if the trash gives it back.
  remove({ storage }, name) {
    if (hasReferences(storage)) endReference(storage, name);
  },
  planRestore,
  inTrash: {
    path: (name) => REFERENCES.path(name),
    isRemoved: false,
    obstacle({ context, target }, deleted, { name, key }) {
      const reference = referenceOf(deleted, name);
      return reference && whyDenied(context, { mountUuid: target.mount.uuid, name: key }, reference);
    },
  },
};

/** The deletion has only marked the reference as ended, and its job may have removed it since. */
async function planRestore(context: RestoreContext, deleted: DeletedRows, name: string): Promise<RestoreStep> {
  const { storage, mount } = context;
  const reference = deleted.holds(REFERENCES.path(name)) ? referenceOf(deleted, name) : undefined;
  if (reference === undefined) return () => [];
  if (mirrorOf(storage, name) !== undefined) return () => ["Its keys no longer follow other secrets."];
  const moved = await movedKeys(context, reference.keys);
  const keys = reference.keys.filter(({ key }) => !moved.includes(key));
  return async () => {
    if (keys.length > 0) {
      const before = REFERENCES.read(storage, name)?.keys ?? [];
      markMount(storage);
      REFERENCES.write(storage, name, { ...reference, keys, checkMs: 0 });
      await reindex(context, { mountUuid: mount.uuid, name }, { before, after: keys });
      await checkChains(context, name, keys);
    }
    return moved.map((key) => `The key ${JSON.stringify(key)} no longer follows, because its source has moved.`);
  };
}
