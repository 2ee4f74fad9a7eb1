/** Shares follow their mount by themselves, while the rules that restrict them stay at their paths. */
import { isDeepStrictEqual } from "node:util";
import type { MountEntry } from "@strongroom/core/mounts";
import { escapedPolicies, whyUnshareable } from "@strongroom/core/shares";
import { refused } from "@strongroom/logical";
import type { Scope } from "./share-holders.ts";

/** Throws `LogicalError` if the new path or the new routes of a mount would free its shares from a policy. */
export async function requireSharesRestricted(
  { services, tx }: { readonly services: Omit<Scope["services"], "identities">; readonly tx: Scope["tx"] },
  entry: MountEntry,
): Promise<void> {
  const all = services.mounts.all(tx, "read");
  const mount = all.enabled(entry.uuid) ?? all.trashed(entry.uuid);
  if (!mount?.backend.watchable) return;
  const hasSameOptions = isDeepStrictEqual(entry.options, mount.entry.options);
  const backend = hasSameOptions ? mount.backend : services.mounts.backendOf(entry);
  if (!backend || (backend === mount.backend && entry.path === mount.entry.path)) return;
  const ends = { from: { mount, folder: "" }, to: { mount: { entry, backend }, folder: "" } };
  const refusal = whyUnshareable(ends.to);
  const shares = await services.shares.at(tx, ends.from);
  if (refusal !== undefined && shares.length > 0)
    throw refused(`the mount has shares, and its new path cannot be shared: ${refusal}`);
  const escaped = await escapedPolicies(services, tx, ends, shares);
  if (escaped.length === 0) return;
  throw refused(
    `these policies restrict shared folders of ${mount.entry.path}, and would no longer: ${escaped.join(", ")}. ` +
      "Add their rules for the new paths first, or end these shares",
  );
}
