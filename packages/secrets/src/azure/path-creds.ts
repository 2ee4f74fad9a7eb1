/** `creds/:name`: a password of the role's application, or a new application, with a lease that ends it. */
import { awaitPassword, boundedWork, newMark, whenAccepted } from "@strongroom/cloud/engines";
import {
  definePath,
  type EffectResponse,
  type HeldLease,
  type ImportedLeaseHooks,
  type LeaseGrant,
  LogicalError,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  type RevokeContext,
  refused,
} from "@strongroom/logical";
import { requireSettled } from "../common/cloud-objects.ts";
import { nameOf } from "../common/name-field.ts";
import { type Azure, CONFIG, type Connect, RETIRED, refuseOwnApplication } from "./config-row.ts";
import { type AzureObject, applicationSettings, equip, objectsOf, remove } from "./principals.ts";
import { ROLES, type RoleRow } from "./role-row.ts";

/** What a lease stores. */
type Leased = {
  readonly role: string;
  /** The first is the password, or the application that has it. */
  readonly objects: readonly AzureObject[];
  /** The mark of the role's own application, or "". */
  readonly persisted: string;
  /** The time after which Azure refuses the password. */
  readonly lifetimeSeconds: number;
  /** Azure has confirmed the creation of each object. */
  readonly isWhole?: true;
  /** A client has got the credential only if its ID is stored. A lease without this mark has no IDs. */
  readonly storesIds?: true;
};

const TEN_YEARS_SECONDS = 3650 * 86_400;

export function pathCreds(connect: Connect): PathDefinition {
  return definePath({
    pattern: "creds/:name",
    leased: true,
    task: { title: "Get credentials", names: "roles" },
    effect: "credential",
    returnsSecrets: ["client_secret"],
    caseless: true,
    fields: { name: { type: "string", description: "The name of the role." } },
    operations: {
      read: {
        summary: "Create a client ID and a client secret.",
        longestMs: OUTSIDE_LIMIT_MS,
        writes: true,
        handler: (context, _request, fields) => create(context, nameOf(fields), connect),
      },
    },
    synopsis: "Creates credentials of Azure.",
    description: "The password, or the whole application if it is new, is deleted when the lease ends.",
  });
}

export const MOVED_CREDENTIALS: ImportedLeaseHooks = {
  add(_context, { data }): Leased {
    const objectId = data.required("app_object_id");
    const keyId = data.text("key_id");
    const principalId = data.text("sp_object_id");
    const ids = { mark: objectId, objectId };
    const assignments = data.texts("role_assignment_ids").map((id): AzureObject => {
      const [, scope, name] =
        /^(.*)\/providers\/Microsoft\.Authorization\/roleAssignments\/([\w-]{1,64})$/i.exec(id) ?? [];
      if (scope === undefined || name === undefined)
        throw refused("one of its role_assignment_ids names no assignment");
      return { kind: "assignment", id, mark: objectId, roleId: "", scope, name };
    });
    const purges = data.flag("permanently_delete");
    const credential: AzureObject = keyId
      ? { kind: "password", id: `password ${keyId}`, ...ids, keyId }
      : { kind: "application", id: `application ${objectId}`, ...ids, purges, ...(principalId && { principalId }) };
    const objects = [credential, ...assignments];
    return { role: data.required("role"), objects, persisted: "", lifetimeSeconds: TEN_YEARS_SECONDS };
  },
};

export function renewCredential({ storage }: RequestContext, lease: HeldLease): LeaseGrant {
  const leased = lease.internal as Leased;
  const role = ROLES.require(storage, leased.role);
  if (hasLostApplication(role, leased)) throw refused("the role has another application now: request new credentials");
  return grantFor(role, leased);
}

export async function revokeCredential(context: RevokeContext, lease: HeldLease, connect: Connect): Promise<void> {
  const [leased, work] = [lease.internal as Leased, boundedWork(context)];
  const [credential] = leased.objects;
  const deletions: boolean[] = [];
  // Nobody can change the name of a password, but that of an application.
  let mayBeRenamed = credential?.kind === "application" && !hasId(credential) && !leased.storesIds;
  await RETIRED.revoke(context.storage, lease, async (config) => {
    const azure = connect(config, work);
    const removed: boolean[] = [];
    const { objects, isGone } = await identified(azure, leased.objects);
    for (const object of objects) removed.push(await remove(azure, object).orRepeated());
    if (mayBeRenamed && credential && !removed[0])
      mayBeRenamed = !isGone && !(await azure.directory.hasDeleted(credential.mark));
    deletions.push(leased.isWhole ? !removed.includes(false) : removed[0] === true);
    return deletions.includes(true);
  });
  // The passwords of a role's former application are deleted with it.
  const endsWithApplication = hasLostApplication(ROLES.read(context.storage, leased.role), leased);
  if (deletions.includes(true) || endsWithApplication) return;
  if (mayBeRenamed) {
    const remedy = "restore that name if it was changed, or delete the application and revoke the lease by force";
    throw new LogicalError("external_error", `a search does not find the ${credential?.id}: ${remedy}`);
  }
  requireSettled(context, lease, credential && !hasId(credential) ? credential.id : undefined);
}

function hasId(object: AzureObject): boolean {
  return object.kind === "application" ? object.objectId !== undefined : "keyId" in object;
}

/**
 * Finds the IDs of an application whose lease lacks them through a role assignment, which a new name does not change.
 * `isGone` means that the assignment has outlived the application.
 */
async function identified(
  { directory, assignments }: Azure,
  objects: Leased["objects"],
): Promise<{ readonly objects: Leased["objects"]; readonly isGone?: true }> {
  const [application] = objects;
  if (application?.kind !== "application" || hasId(application)) return { objects };
  for (const assignment of objects.filter((object) => object.kind === "assignment")) {
    const principalId = await assignments.principalOf(assignment);
    if (principalId === "") continue;
    const objectId = await directory.applicationBehind(principalId);
    if (objectId === undefined) return { objects, isGone: true };
    return { objects: objects.with(0, { ...application, objectId, principalId }) };
  }
  return { objects };
}

function create(context: RequestContext, name: string, connect: Connect): EffectResponse {
  const { storage, entropy, presentMs } = context;
  const [role, config, mark] = [ROLES.require(storage, name), CONFIG.require(storage), newMark(entropy)];
  const shared = role.existing ?? role.persisted;
  if (shared !== undefined) refuseOwnApplication(config, shared);
  const password = shared && ({ kind: "password", mark, objectId: shared.objectId, id: `password ${mark}` } as const);
  // Memberships end with the application.
  const owned = { ...role, azure_groups: [] };
  const objects = password ? [password] : objectsOf(owned, { mark });
  const lifetimeSeconds = Math.min(role.explicit_max_ttl || Infinity, TEN_YEARS_SECONDS);
  const server = RETIRED.markOf(config);
  const persisted = role.persisted?.mark ?? "";
  const leased = { role: name, objects, persisted, lifetimeSeconds, storesIds: true, ...server } as const;
  return {
    kind: "effect",
    lease: grantFor(role, leased),
    run: async (effect) => {
      const azure = connect(config, boundedWork(effect));
      const wanted = { mark, endMs: presentMs() + 1000 * lifetimeSeconds };
      const serve = (data: { client_id: string; client_secret: string }) =>
        whenAccepted(effect, data, (work) => awaitPassword(work, { ...config, ...data }));
      if (shared !== undefined && password !== undefined) {
        const { keyId, secret } = await azure.directory.addPassword(shared.objectId, wanted).orRevoked();
        effect.amendLease({ ...leased, objects: [{ ...password, keyId }] });
        return serve({ client_id: shared.clientId, client_secret: secret });
      }
      const application = await azure.directory.createApplication(mark, applicationSettings(role)).orRevoked();
      effect.amendLease({ ...leased, objects: objectsOf(owned, { ...application, mark }) });
      const principal = await equip(azure, role, { ...application, mark });
      effect.amendLease({ ...leased, objects: objectsOf(owned, principal), isWhole: true });
      const { secret } = await azure.directory.addPassword(application.objectId, { ...wanted, isNew: true }).orUndone();
      return serve({ client_id: application.clientId, client_secret: secret });
    },
  };
}

function hasLostApplication(role: RoleRow | undefined, { persisted }: Leased): boolean {
  return persisted !== "" && persisted !== role?.persisted?.mark;
}

/** A lease never outlives its password. */
function grantFor({ ttl, max_ttl }: RoleRow, leased: Leased): LeaseGrant {
  const endSeconds = leased.lifetimeSeconds < TEN_YEARS_SECONDS ? leased.lifetimeSeconds : 0;
  const maxTtlSeconds = max_ttl > 0 && endSeconds > 0 ? Math.min(max_ttl, endSeconds) : max_ttl || endSeconds;
  return { ttlSeconds: ttl, maxTtlSeconds, renewable: true, internal: leased };
}
