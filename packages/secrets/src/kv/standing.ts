/** Shows the core the links, webhooks and references of a mount, and lets it stop or delete them. */
import {
  type StandingAccess,
  type StandingContext,
  type StandingHooks,
  type StandingScope,
  scanNames,
} from "@strongroom/logical";
import { linkAccess } from "./links/link-access.ts";
import { LINKS } from "./links/link-rows.ts";
import { deleteLink } from "./links/path-links.ts";
import { flowsIn } from "./references/flows.ts";
import { allFollowers, hasReferences } from "./references/followers.ts";
import { referenceAccess } from "./references/reference-access.ts";
import { endReference, REFERENCES, referenceOf } from "./references/reference-rows.ts";
import { commitPending } from "./rotate-secret.ts";
import { webhookAccess } from "./rotation-access.ts";
import { ROTATIONS } from "./rotation-row.ts";

export const KV_STANDING: StandingHooks = {
  async list(context) {
    const links = (await LINKS.all(context.storage)).map(([name, link]) => linkAccess(context.mount, name, link));
    return [...links, ...(await webhooksIn(context, "")), ...(await referencesIn(context))];
  },
  followers: allFollowers,
  flows: flowsIn,
  rebind({ storage }, path, change) {
    const { name, link, rotation, reference } = rowAt(storage, path);
    if (link !== undefined) {
      LINKS.write(storage, name, { ...link, revision: link.revision + 1, delegation: change(link.delegation) });
    }
    if (rotation?.webhook !== undefined) {
      const webhook = { ...rotation.webhook, delegation: change(rotation.webhook.delegation) };
      ROTATIONS.write(storage, name, { ...rotation, webhook });
    }
    if (reference !== undefined) {
      REFERENCES.write(storage, name, { ...reference, delegation: change(reference.delegation), checkMs: 0 });
    }
    return (link ?? rotation?.webhook ?? reference) !== undefined;
  },
  remove(context, path) {
    const { name, link, rotation, reference } = rowAt(context.storage, path);
    if (link !== undefined) deleteLink({ storage: context.storage }, name, link);
    if (reference !== undefined) endReference(context.storage, name);
    if (rotation?.webhook !== undefined) {
      commitPending(context, name, rotation);
      ROTATIONS.delete(context.storage, name);
    }
    return (link ?? rotation?.webhook ?? reference) !== undefined;
  },
};

async function webhooksIn(context: StandingContext, folder: string): Promise<readonly StandingAccess[]> {
  const found: (readonly StandingAccess[])[] = [];
  for (const entry of await context.storage.list(ROTATIONS.path(folder))) {
    const name = folder + entry;
    if (entry.endsWith("/")) found.push(await webhooksIn(context, name));
    const webhook = entry.endsWith("/") ? undefined : ROTATIONS.read(context.storage, name)?.webhook;
    if (webhook !== undefined) found.push([webhookAccess(context.mount, name, webhook)]);
    await context.storage.pacer.step();
  }
  return found.flat();
}

async function referencesIn(scope: StandingScope): Promise<readonly StandingAccess[]> {
  const { storage } = scope;
  const found: StandingAccess[] = [];
  for (const name of hasReferences(storage) ? await scanNames((folder) => storage.list(REFERENCES.path(folder))) : []) {
    const reference = referenceOf(storage, name);
    if (reference !== undefined) found.push(referenceAccess(scope, name, reference));
    await storage.pacer.step();
  }
  return found;
}

function rowAt(storage: StandingContext["storage"], path: string) {
  const name = path.slice(path.indexOf("/") + 1);
  const isNamed = (section: string): boolean => path.startsWith(section) && !/(?:^|\/)(?:\/|$)/.test(name);
  return {
    name,
    link: isNamed("links/") ? LINKS.read(storage, name) : undefined,
    rotation: isNamed("rotation/") ? ROTATIONS.read(storage, name) : undefined,
    reference: isNamed("references/") ? referenceOf(storage, name) : undefined,
  };
}
