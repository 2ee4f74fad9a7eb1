/**
 * The credentials that a client has made for others, such as secret IDs. Applications may depend on them, so they stay until the
 * operator destroys or adopts them. The client may have kept a copy, so until then its access has not ended.
 */
import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import type { Mount } from "@strongroom/core/mounts";
import { creatorsWith, ownerOfCredential } from "@strongroom/core/token";
import type { IssuedCredential } from "@strongroom/logical";
import { type Client, isCreatorOf } from "../access/client.ts";
import type { Review } from "../access/review.ts";
import { inCommands } from "./end-access.ts";
import type { HeldLease } from "./held-leases.ts";
import { type Holdings, holdingsOf } from "./holdings.ts";
import { adoptLogins, endLogins, foreseeIssuedLogins, loginsWithout, REMEDY, reportLogins } from "./issued-logins.ts";
import type { Offboarding } from "./offboarding.ts";
import type { Target } from "./target.ts";

export interface CredentialWish {
  /** What happens to the client's own. */
  readonly own: "keep" | "destroy" | "adopt";
  /** True if the caller adopts those without an owner, which may be anyone's. */
  readonly adoptsUnowned: boolean;
}

interface Found extends IssuedCredential {
  readonly noun: string;
  readonly namespace: Namespace;
  readonly mount: Mount;
}

interface Credentials {
  /** Those that the client has made, and those that were made after a login with one of them. */
  readonly own: readonly Found[];
  readonly unowned: readonly Found[];
  /** The accessors of all valid credentials, of any owner. */
  readonly valid: ReadonlySet<string>;
}

/** Destroys or adopts credentials, with their logins, as the caller wishes. Returns the leases that must end. */
export async function settleCredentials(
  run: Offboarding,
  client: Client,
  wish: CredentialWish,
): Promise<readonly HeldLease[]> {
  if (wish.own === "keep" && !wish.adoptsUnowned) return [];
  const look = () => run.review((review) => holdingsOf(review, run.within, client));
  const credentials = await credentialsOf(run, client);
  const { own, unowned } = credentials;
  if (wish.adoptsUnowned) await adopt(run, unowned);
  if (wish.own === "adopt") {
    await adopt(run, own);
    await adoptLogins(run, (await look()).issued.tokens);
  }
  if (wish.own !== "destroy") return [];
  // The logins end first, since a repeated run could not find all of them, and again for those that came in between.
  const leases = await endLogins(run, withoutAdopted(await look(), credentials), own);
  await destroy(run, own);
  return [...leases, ...(await endLogins(run, withoutAdopted(await look(), credentials), own))];
}

/** Lists the credentials and logins that are left. */
export async function reportCredentials(run: Offboarding, target: Target, holdings: Holdings): Promise<void> {
  const { own, unowned, valid } = await credentialsBeside(run, target);
  reportLogins(run, loginsWithout(holdings, valid));
  reportOwn(run, own, "has failed");
  reportUnowned(run, unowned);
}

/** For a plan: lists what `settleCredentials` would do, and what would be left. */
export async function foreseeCredentials(
  run: Offboarding,
  target: Target,
  holdings: Holdings,
  wish: CredentialWish,
): Promise<void> {
  const { own, unowned, valid } = await credentialsBeside(run, target);
  foreseeIssuedLogins(run, loginsWithout(holdings, valid), wish.own);
  if (wish.own === "destroy") {
    const oneOfEachRole = new Map(own.map((each) => [destroyPath(run, each), each.destroy.body]));
    await run.foresee([...oneOfEachRole].map(([path, body]) => ({ operation: "update", path, body })));
  }
  const stays = (each: Found): boolean => wish.own === "keep" || run.failures.has(destroyPath(run, each));
  for (const each of own) if (!stays(each)) list(run, each, `to ${wish.own}`);
  reportOwn(run, own.filter(stays), "would fail");
  if (wish.adoptsUnowned) for (const each of unowned) list(run, each, "to adopt");
  else reportUnowned(run, unowned);
}

/** Leaves out those of the role that the offboarding deletes, and reports itself. */
async function credentialsBeside(run: Offboarding, { client, role }: Target): Promise<Credentials> {
  const { own, unowned, valid } = await credentialsOf(run, client);
  const skipped = role && run.report.pathOf(client.namespace, role);
  const isBeside = (each: Found): boolean => roleOf(run, each) !== skipped;
  return { own: own.filter(isBeside), unowned: unowned.filter(isBeside), valid };
}

function reportOwn(run: Offboarding, own: readonly Found[], fails: "has failed" | "would fail"): void {
  const { report } = run;
  for (const [role, some] of Map.groupBy(own, (each) => roleOf(run, each))) {
    for (const each of some) list(run, each, "live");
    report.undecided.add("own");
    const failed = some.map((each) => destroyPath(run, each)).find((path) => run.failures.has(path));
    const remedy = failed ? `the update of ${failed} ${fails}: ${run.failures.get(failed)}` : REMEDY;
    report.problems.add(`${role} accepts ${counted(some)} that the client has made: ${remedy}`);
  }
}

function reportUnowned(run: Offboarding, unowned: readonly Found[]): void {
  const { report } = run;
  for (const [role, some] of Map.groupBy(unowned, (each) => roleOf(run, each))) {
    for (const each of some) list(run, each, "unowned");
    report.undecided.add("unowned");
    const detail = `accepts ${counted(some)} without an owner: destroy those that the client may know, and take the others with -adopt-unowned-secret-ids`;
    report.review({ kind: "role", name: role, detail });
  }
}

/** Returns the accessors of the valid credentials that are not the client's. */
export async function credentialsOfOthers(run: Offboarding, client: Client): Promise<ReadonlySet<string>> {
  const { own, valid } = await credentialsOf(run, client);
  return valid.difference(new Set(own.map(({ accessor }) => accessor)));
}

function credentialsOf(run: Offboarding, client: Client): Promise<Credentials> {
  return run.review(async (review) => {
    const own: Found[] = [];
    const unowned: Found[] = [];
    const valid = new Set<string>();
    const derived: Found[] = [];
    for await (const each of allCredentials(review, run.within)) {
      const { origin, namespace } = each;
      valid.add(each.accessor);
      if (origin === undefined) unowned.push(each);
      else if (isCreatorOf(review.services, client, ownerOfCredential(origin), namespace.id)) own.push(each);
      else if (origin.credential !== undefined) derived.push(each);
    }
    const byLogin = Map.groupBy(derived, ({ origin }) => origin?.credential);
    // The loop also visits what it appends.
    for (const { accessor } of own) for (const each of byLogin.get(accessor) ?? []) own.push(each);
    return { own, unowned, valid };
  });
}

/** Leaves out sealed namespaces, which the holdings report. */
export async function* allCredentials({ services, tx, nowMs }: Review, within: Namespace): AsyncGenerator<Found> {
  const { mounts, namespaces } = services;
  for (const namespace of [within, ...namespaces.tree(tx, "read").descendants(within)]) {
    if (namespace.closing || isBehindSeal(namespace)) continue;
    const table = mounts.all(tx, "read").of(namespace.id);
    for (const uuid of table.uuids) {
      const mount = table.byUuid.get(uuid);
      const hooks = mount?.backend.credentials;
      if (mount === undefined || hooks === undefined || !mounts.isEnabled(tx, uuid)) continue;
      for await (const page of inNamespace(tx, namespace, () => mounts.credentials(tx, mount, nowMs)))
        for (const each of page) yield { ...each, noun: hooks.noun, namespace, mount };
    }
    await tx.pacer.step();
  }
}

async function adopt(run: Offboarding, credentials: readonly Found[]): Promise<void> {
  const { mounts } = run.services;
  const origin = { creator: creatorsWith(run.context.token) };
  await inCommands(run, credentials, (tx, each) => {
    const { namespace, mount } = each;
    if (!mounts.isEnabled(tx, mount.entry.uuid)) return;
    inNamespace(tx, namespace, () => mount.backend.credentials?.adopt(mounts.storage(tx, mount), each, origin));
  });
  for (const each of credentials) list(run, each, "adopted");
}

/** Each is destroyed by a request of the caller. */
async function destroy(run: Offboarding, credentials: readonly Found[]): Promise<void> {
  for (const each of credentials) {
    const path = destroyPath(run, each);
    if (!run.failures.has(path) && (await run.request("update", path, each.destroy.body)) === "")
      list(run, each, "destroyed");
  }
}

/** A delegation keeps its origin when its secret ID is adopted, so a valid secret ID decides whose it is. */
function withoutAdopted(holdings: Holdings, { own, valid }: Credentials): Holdings {
  const accessors = new Set(own.map(({ accessor }) => accessor));
  const standing = holdings.issued.standing.filter(
    ({ owner }) => accessors.has(owner?.credential ?? "") || !valid.has(owner?.credential ?? ""),
  );
  return { ...holdings, issued: { ...holdings.issued, standing } };
}

function list(run: Offboarding, credential: Found, state: string): void {
  run.report.grant({ kind: credential.noun, name: credential.accessor, state, detail: roleOf(run, credential) });
}

function roleOf({ report }: Offboarding, { namespace, mount, rolePath }: Found): string {
  return report.pathOf(namespace, mount.entry.path + rolePath);
}

function destroyPath({ report }: Offboarding, { namespace, mount, ...credential }: Found): string {
  return report.pathOf(namespace, mount.entry.path + credential.destroy.path);
}

function counted([first, ...more]: readonly Found[]): string {
  return more.length === 0 ? `1 ${first?.noun}` : `${more.length + 1} ${first?.noun}s`;
}
