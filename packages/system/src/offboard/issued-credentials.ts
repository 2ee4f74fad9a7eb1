/**
 * The credentials that a client has made for others, such as secret IDs. Applications may depend on them, so they stay until the
 * operator destroys or adopts them. The client may have kept a copy, so until then the result is not clean.
 */
import { enterNamespace, inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import type { Mount } from "@strongroom/core/mounts";
import { creatorsWith, credentialSubject } from "@strongroom/core/token";
import type { IssuedCredential } from "@strongroom/logical";
import { type Client, isCreatorOf } from "../clients/client.ts";
import type { Review } from "../policies/review.ts";
import { inCommands } from "./end-access.ts";
import { type HeldToken, TOKEN_ROWS } from "./holdings.ts";
import type { Offboarding } from "./offboarding.ts";

export interface CredentialWish {
  /** What happens to the client's own. */
  readonly own: "keep" | "destroy" | "adopt";
  /** True if the caller adopts those of earlier releases, which may be anyone's. */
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
}

const SUBJECTS_PER_COMMAND = 128;

/** Destroys or adopts credentials as the caller wishes. Returns true if none of the client's is left. */
export async function settleCredentials(run: Offboarding, client: Client, wish: CredentialWish): Promise<boolean> {
  const { own, unowned } = await credentialsOf(run, client);
  if (wish.adoptsUnowned) await adopt(run, unowned);
  if (own.length === 0 || wish.own === "keep") return own.length === 0;
  await (wish.own === "adopt" ? adopt(run, own) : destroy(run, own));
  return (await credentialsOf(run, client)).own.length === 0;
}

/** Lists the credentials that are left. `skipped` is the path of a role that the offboarding deletes, and reports itself. */
export async function reportCredentials(run: Offboarding, client: Client, skipped?: string): Promise<void> {
  const { report } = run;
  const { own, unowned } = await credentialsOf(run, client);
  for (const [role, some] of Map.groupBy(own, (each) => roleOf(run, each))) {
    if (role === skipped) continue;
    for (const each of some) list(run, each, "live");
    const failure = some.map((each) => run.failures.get(destroyPath(run, each))).find(Boolean);
    const remedy = failure ?? "repeat with -destroy-secret-ids, or with -adopt-secret-ids to keep them";
    report.problems.add(`${role} accepts ${counted(some)} that the client has made: ${remedy}`);
  }
  for (const [role, some] of Map.groupBy(unowned, (each) => roleOf(run, each))) {
    if (role === skipped) continue;
    for (const each of some) list(run, each, "unowned");
    report.doubts.add(
      `${role} accepts ${counted(some)} without an owner: destroy those that the client may know, and repeat with -adopt-unowned-secret-ids`,
    );
  }
}

function credentialsOf(run: Offboarding, client: Client): Promise<Credentials> {
  return run.review(async (review) => {
    const own: Found[] = [];
    const unowned: Found[] = [];
    const byLogin = new Map<string, Found[]>();
    for await (const each of allCredentials(review, run.within)) {
      const { origin, namespace } = each;
      if (origin === undefined) unowned.push(each);
      else if (isCreatorOf(review.services, client, origin.creator, namespace.id)) own.push(each);
      else if (origin.credential !== undefined) {
        if (!byLogin.has(origin.credential)) byLogin.set(origin.credential, []);
        byLogin.get(origin.credential)?.push(each);
      }
    }
    // The loop also visits what it appends.
    for (const { accessor } of own) for (const each of byLogin.get(accessor) ?? []) own.push(each);
    return { own, unowned };
  });
}

/** Leaves out sealed namespaces, which the holdings report. */
async function* allCredentials({ services, tx, nowMs }: Review, within: Namespace): AsyncGenerator<Found> {
  const { mounts, namespaces } = services;
  for (const namespace of [within, ...namespaces.tree(tx, "read").descendants(within)]) {
    if (namespace.closing || isBehindSeal(namespace)) continue;
    const table = mounts.all(tx, "read").of(namespace.id);
    for (const uuid of table.uuids) {
      const mount = table.byUuid.get(uuid);
      const hooks = mount?.backend.credentials;
      if (mount === undefined || hooks === undefined || !mounts.isEnabled(tx, uuid)) continue;
      const storage = inNamespace(tx, namespace, () => mounts.storage(tx, mount));
      for await (const each of hooks.list(storage, nowMs)) yield { ...each, noun: hooks.noun, namespace, mount };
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

/**
 * Each is destroyed by a request of the caller. Its logins end before that, since a repeated run could not find them, and
 * again afterwards for those that came in between.
 */
async function destroy(run: Offboarding, credentials: readonly Found[]): Promise<void> {
  await endLogins(run, credentials);
  for (const each of credentials) {
    const path = destroyPath(run, each);
    if (!run.failures.has(path) && (await run.request("update", path, each.destroy.body)) === "")
      list(run, each, "destroyed");
  }
  await endLogins(run, credentials);
}

/** Ends the tokens and the standing access that descend from logins with these credentials. */
async function endLogins(run: Offboarding, credentials: readonly Found[]): Promise<void> {
  const { store, revoker, cutoffs } = run.services.tokens;
  for (const [namespace, some] of Map.groupBy(credentials, (each) => each.namespace)) {
    const subjects = some.map(({ accessor }) => credentialSubject(accessor));
    for (let at = 0; at < subjects.length; at += SUBJECTS_PER_COMMAND) {
      const page = subjects.slice(at, at + SUBJECTS_PER_COMMAND);
      await run.commands.write((tx) => cutoffs.set(enterNamespace(tx, namespace), page, run.nowMs()));
    }
  }
  const accessors = new Set(credentials.map(({ accessor }) => accessor));
  const tokens = await run.review(async ({ services, tx }) => {
    const tree = services.namespaces.tree(tx, "read");
    const found: HeldToken[] = [];
    for await (const { key, row } of tx.rows(TOKEN_ROWS)) {
      const entry = store.openUncached(key, row);
      const namespace = !entry.closing && accessors.has(entry.origin?.credential ?? "") && tree.ownerOf(entry);
      if (namespace) found.push({ hash: key.slice(1), entry, namespace, isLive: true });
    }
    return found;
  });
  await inCommands(run, tokens, (tx, { hash }) => {
    const entry = hash && store.lookup(tx, hash, "write");
    if (hash && entry && !entry.closing) revoker.mark(tx, hash, entry, "tree");
  });
  for (const token of tokens) run.report.token(token, "revoked");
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
