/**
 * Ends the access of a client that a restore would bring back. Nothing depends on it now, so it needs no decision of the operator.
 * Each step can be repeated, and skips what has left the trash meanwhile: the last look at the state finds that.
 */
import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import type { Entity } from "@strongroom/core/identity";
import { creatorsWith, ownerOfCredential } from "@strongroom/core/token";
import { contentsOfValue, type TrashedPlace, type TrashedScope } from "@strongroom/core/trash";
import { callOf, type IssuedCredential, type Operation, parseJson, runCall } from "@strongroom/logical";
import { asOffboarded, isOffboarded } from "@strongroom/logical/bridge";
import { utf8 } from "@strongroom/runtime";
import { type Client, isCreatorOf, isOwnerOf } from "../access/client.ts";
import { personOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";
import { trashedEntities } from "../identity/trashed-identities.ts";
import { deletedAt } from "../trash/deleted-object.ts";
import { disableEntity, inCommands, STOPPED } from "./end-access.ts";
import type { Offboarding } from "./offboarding.ts";
import type { Target } from "./target.ts";
import { allAuthMounts, dormantEntities, namesInTrashedMethods } from "./trashed-client.ts";

/** `list` changes nothing. `adopt` keeps what descends from the client's secret IDs, with the caller as its owner. */
export type TrashAction = "list" | "end" | "adopt";

/** Changes of objects rewrite their entries. */
const CHANGES_PER_COMMAND = 8;

export async function endTrashed(run: Offboarding, target: Target, action: TrashAction): Promise<void> {
  const { services, report, within } = run;
  const namespaces = await run.review(({ tx }) => services.trashedPlaces.namespaces(tx, within));
  for (const namespace of namespaces.filter((each) => each.isTrashed && isBehindSeal(each))) {
    const name = report.pathOf(namespace, "");
    report.doubts.add(`the namespace ${name} lies in the trash, and is sealed: restore and unseal it, or purge it`);
  }
  if (action !== "list" && !isBehindSeal(target.client.namespace)) {
    await endEntities(run, target);
    if (target.entity !== undefined) await refuseNames(run, target.client);
    if (target.role !== undefined) await endRole(run, target.client.namespace, target.role);
  }
  await endCredentials(run, target.client, { namespaces, action });
  await endStanding(run, target.client, { namespaces, action });
}

/** The entities return disabled. */
async function endEntities(run: Offboarding, target: Target): Promise<void> {
  const { identities, trash } = run.services;
  const { namespace } = target.client;
  if (target.entity === undefined && target.role === undefined) return;
  const [entities, mounts] = await run.review(async (review) => {
    const own = (await trashedEntities(review, namespace)).filter(({ entity }) => entity.id === target.entity?.id);
    return [[...own, ...(await dormantEntities(review, target.client))], allAuthMounts(review, namespace)] as const;
  });
  const enabled = entities.filter(({ entity }) => !isOffboarded(entity));
  await inCommands(run, enabled, (tx, { entity, entry: listed }) =>
    inNamespace(tx, namespace, () => {
      const entry = listed && trash.get(tx, listed.id);
      if (entry === undefined) return disableEntity(run, tx, entity.id);
      trash.putContents(tx, entry, contentsOfValue(asOffboarded(entity) satisfies Entity));
      // Without its aliases, a login would get a new entity.
      if (entity.id === target.entity?.id)
        for (const alias of entity.aliases) identities.entities.leaverNames.add(tx, alias, entity.id);
    }),
  );
  for (const { entity } of entities.filter((each) => each.entity.id !== target.entity?.id))
    run.report.login({ ...target, entity, label: `${personOf(mounts, entity)} (${entity.id})` }, "disabled");
}

/** An auth method in the trash may have a user of the person, who has never logged in there. */
async function refuseNames(run: Offboarding, client: Client): Promise<void> {
  const { leaverNames } = run.services.identities.entities;
  await inCommands(run, await run.review((review) => namesInTrashedMethods(review, client)), (tx, name) =>
    inNamespace(tx, client.namespace, () => leaverNames.add(tx, name, client.name)),
  );
}

/** Purges the role, and deletes it in the auth methods of its path that lie in the trash. */
async function endRole(run: Offboarding, namespace: Namespace, path: string): Promise<void> {
  const { services, systems } = run;
  const mounts = await run.review(({ tx }) => services.trashedPlaces.mounts(tx, namespace));
  for (const mount of mounts.filter(({ entry }) => path.startsWith(entry.path))) {
    const [place, below] = [{ namespace, mount }, path.slice(mount.entry.path.length)];
    await run.commands.write((tx) =>
      services.trashedPlaces.open(tx, place, "mount", async (scope) => {
        if (mount.backend.loginRole?.(scope.storage, below) !== undefined)
          await serve(run, place, scope, { operation: "delete", path: below });
      }),
    );
  }
  // A path finds only its latest entries.
  const entries = await run.review(({ tx }) => services.trashedPlaces.entries(tx, namespace));
  const alike = entries.filter(({ paths }) => paths.some((each) => path.endsWith(`/${each}`)));
  await inCommands(run, alike, (tx, { id }) =>
    inNamespace(tx, namespace, () => {
      for (const { entry } of deletedAt({ services, systems, tx }, path, { id, nowMs: run.nowMs() }))
        services.trash.purge(tx, entry);
    }),
  );
}

interface Step {
  readonly namespaces: readonly Namespace[];
  readonly action: TrashAction;
}

interface TrashedCredential extends IssuedCredential {
  readonly place: TrashedPlace;
}

async function endCredentials(run: Offboarding, client: Client, { namespaces, action }: Step): Promise<void> {
  const { services, report } = run;
  const own = await run.review((review) => credentialsOf(review, client, namespaces));
  const origin = { creator: creatorsWith(run.context.token) };
  const end = (scope: TrashedScope, each: TrashedCredential): unknown =>
    action === "adopt"
      ? each.place.mount.backend.credentials?.adopt(scope.storage, each, origin)
      : serve(run, each.place, scope, { operation: "update", ...each.destroy });
  await inCommands(
    run,
    action === "list" ? [] : own,
    (tx, each) => services.trashedPlaces.open(tx, each.place, "mount", (scope) => end(scope, each)),
    CHANGES_PER_COMMAND,
  );
  const state = { list: "trashed", adopt: "adopted", end: "destroyed" }[action];
  for (const { place, accessor, rolePath } of own) {
    const detail = `${report.pathOf(place.namespace, place.mount.entry.path + rolePath)}, in the trash`;
    report.grant({ kind: place.mount.backend.credentials?.noun ?? "", name: accessor, state, detail });
  }
}

async function credentialsOf(
  { services, tx, nowMs }: Review,
  client: Client,
  namespaces: readonly Namespace[],
): Promise<readonly TrashedCredential[]> {
  const own: TrashedCredential[] = [];
  for await (const place of services.trashedPlaces.list(tx, namespaces, ({ credentials }) => !!credentials)) {
    const { namespace, mount, entry } = place;
    await services.trashedPlaces.open(tx, place, "mount", async ({ storage }) => {
      const [rolePath] = entry?.paths ?? [];
      for await (const each of mount.backend.credentials?.list(storage, nowMs, rolePath) ?? []) {
        const isOwn = each.origin && isCreatorOf(services, client, ownerOfCredential(each.origin), namespace.id);
        if (isOwn && each.rolePath === (rolePath ?? each.rolePath)) own.push({ ...each, place });
      }
    });
  }
  return own;
}

async function endStanding(run: Offboarding, client: Client, { namespaces, action }: Step): Promise<void> {
  const { services, report } = run;
  const own = await run.review(async (review) => {
    const all = await Array.fromAsync(services.standing.listTrashed(review.tx, namespaces));
    return all.filter(
      (each) =>
        isOwnerOf(review, client, each) ||
        (action !== "adopt" && isCreatorOf(services, client, each.owner?.credentialOwner, each.namespace.id)),
    );
  });
  await inCommands(
    run,
    own.filter(({ reason }) => action !== "list" && reason !== STOPPED),
    (tx, each) => services.standing.stopListed(tx, each, STOPPED),
    CHANGES_PER_COMMAND,
  );
  for (const { kind, namespace, path } of own) {
    const name = `${report.pathOf(namespace, path)}, in the trash`;
    report.grant({ kind, name, state: action === "list" ? "trashed" : "stopped", detail: "" });
  }
}

/** Runs the handler of a request that no client can send, since its place serves none. */
function serve(
  { context }: Offboarding,
  { mount: { backend } }: TrashedPlace,
  scope: TrashedScope,
  asked: { readonly operation: Operation; readonly path: string; readonly body?: Readonly<Record<string, string>> },
): unknown {
  const { id, remoteAddress } = context.request;
  const body = asked.body && parseJson(utf8(JSON.stringify(asked.body))).object();
  const request = { ...asked, id, remoteAddress, body, query: new Map(), contentType: undefined };
  const call = callOf(backend.route(asked.path), request);
  return runCall(call, { ...scope, entropy: context.entropy, presentMs: context.presentMs });
}
