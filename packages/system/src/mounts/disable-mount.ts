/**
 * Disables a mount. Credentials in other systems are revoked first, as in Vault: if that fails, the mount stays, so the
 * operator can still repair its connection.
 */

import { enterNamespace } from "@strongroom/core/common";
import { type CoreServices, type SystemContext, withoutTrailingSlash } from "@strongroom/core/endpoint";
import type { LeasePrefix } from "@strongroom/core/lease";
import { isAuthMount } from "@strongroom/core/mounts";
import { pathSubject } from "@strongroom/core/token";
import { StrongroomError } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { withoutMount } from "../common/mount-change.ts";
import { requireUnenforcedMount } from "../identity/enforced.ts";
import { awaitRevocation } from "../leases/await-revocation.ts";
import { type RevocationProgress, revokePrefixes } from "../leases/prefix-revocation.ts";
import { pathInSys, type TrashedMount } from "./trashed-mount.ts";

type Services = Pick<CoreServices, "dependencies" | "identities" | "leases" | "mounts" | "tokens">;

/** The request fails after its commit while credentials from the path `at` remain, also from a mount that was disabled earlier. */
export async function disableMount(services: Services, context: SystemContext, at: string): Promise<void> {
  const { transaction, namespace, request, nowMs, putInTrash } = context;
  const { mounts, dependencies, tokens } = services;
  const { state } = mounts.table(transaction, "write");
  const uuid = state.mounts.find(({ path }) => path === at)?.uuid;
  const disable = (tx: Transaction): void => {
    const entry = mounts.table(tx, "write").state.mounts.find((each) => each.uuid === uuid);
    if (entry === undefined) return;
    if (isAuthMount(entry)) {
      requireUnenforcedMount(services.identities, tx, entry);
      // Batch tokens end with their auth method, but only a cutoff finds their leases.
      tokens.cutoffs.set(tx, [pathSubject({ mount: entry, prefix: "" })], nowMs);
      services.identities.entities.predecessors.leave(tx, entry);
    }
    mounts.change(tx, (current) => withoutMount(current, entry.path, putInTrash === undefined ? "erased" : "trashed"));
    putInTrash?.(tx, { paths: [pathInSys(entry.path)], value: { uuid: entry.uuid } satisfies TrashedMount });
  };
  const revoke = async (tx: Transaction) => {
    const leased = await withCredentials(services, tx, at);
    return leased.length === 0 ? undefined : revokePrefixes(services, tx, leased, { force: false, dropsDormant: true });
  };
  const revoked = (progress: RevocationProgress, askedAtIndex: number): Promise<void> =>
    awaitRevocation(dependencies.store, request, (tx) => progress(tx, askedAtIndex));
  const first = await revoke(transaction);
  if (first === undefined) disable(transaction);
  if (first === undefined && (uuid === undefined || !issuesCredentials(services, transaction, uuid))) return;
  context.doAfterCommit(async (commands, revision) => {
    if (first !== undefined) {
      const askedAtIndex = revision?.index ?? Number.POSITIVE_INFINITY;
      const outcome = uuid === undefined ? DISABLED : "The mount stays enabled";
      await explained(at, outcome, revoked(first, askedAtIndex));
      await commands.write((tx) => disable(enterNamespace(tx, namespace)));
    }
    // Clients may have received credentials until the mount was disabled.
    const last = await commands.write((tx) => revoke(enterNamespace(tx, namespace)));
    if (last === undefined) return;
    await explained(at, DISABLED, revoked(last, Number.POSITIVE_INFINITY));
  });
}

const DISABLED = "The mount is disabled";

/** The enabled and disabled mounts at a path that have leases with an effect in another system. */
async function withCredentials(services: Services, tx: Transaction, at: string): Promise<readonly LeasePrefix[]> {
  const { mounts, closing } = services.mounts.table(tx, "read").state;
  const leased: LeasePrefix[] = [];
  for (const mount of [...mounts, ...closing]) {
    if (mount.path !== at || !issuesCredentials(services, tx, mount.uuid)) continue;
    const page = await services.leases.rows.view(tx, mount.uuid).walk("", { limit: 1 });
    if (page.length > 0) leased.push({ mount, prefix: "" });
  }
  return leased;
}

function issuesCredentials({ mounts }: Services, tx: Transaction, uuid: string): boolean {
  return mounts.table(tx, "read").byUuid.get(uuid)?.backend.revoke !== undefined;
}

async function explained(at: string, outcome: string, revocation: Promise<void>): Promise<void> {
  try {
    await revocation;
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    const force = `sys/leases/revoke-force/${withoutTrailingSlash(at)}`;
    const advice = `repeat the request when the cause is fixed, or delete the leases with ${force}`;
    const message = `${error.message}. ${outcome}, and some credentials may still be valid: ${advice}`;
    throw Object.assign(error, { message });
  }
}
