/** What a lease or a role with `persist_app` owns in Azure, and the calls that create and delete it. */
import type { Assignment, AzureApplication } from "@strongroom/cloud/engines";
import { OutsideChange, refused } from "@strongroom/logical";
import { CloudObjects } from "../common/cloud-objects.ts";
import { type Azure, CONFIG, type Connect } from "./config-row.ts";
import { type Principal, ROLES, type RoleRow, type RoleSettings } from "./role-row.ts";

/** The IDs that Azure has chosen. They are absent until it has answered, and from a lease without `storesIds`. */
type ChosenIds = { readonly objectId?: string; readonly principalId?: string };

export type AzureObject = { readonly id: string; readonly mark: string } & (
  | ({ readonly kind: "application"; readonly purges: boolean } & ChosenIds)
  | { readonly kind: "password"; readonly objectId: string; readonly keyId?: string }
  | ({ readonly kind: "membership"; readonly group: string } & ChosenIds)
  | ({ readonly kind: "assignment" } & Assignment)
);

export type PersistedObjects = CloudObjects<RoleRow, AzureObject>;

export function persistedObjects(connect: Connect): PersistedObjects {
  return new CloudObjects<RoleRow, AzureObject>({
    rows: ROLES,
    objectsOf: (role) => (role.persisted === undefined ? [] : objectsOf(role, role.persisted)),
    remover(storage, work) {
      const config = CONFIG.read(storage);
      const deleted = new Set<string>();
      return (object) =>
        new OutsideChange(async () => {
          if (config === undefined) throw refused("the mount is not configured: write its config again");
          // Memberships end with the application.
          if (object.kind === "membership" && deleted.has(object.mark)) return true;
          const isFound = await remove(connect(config, work), object).orRepeated();
          if (isFound && object.kind === "application") deleted.add(object.mark);
          return isFound;
        });
    },
  });
}

/** The application comes first, because deleting it ends the logins. Its role assignments would outlive it. */
export function objectsOf(
  role: RoleSettings,
  principal: ChosenIds & Pick<Principal, "assignmentNames" | "mark">,
): readonly AzureObject[] {
  const { mark, objectId, principalId } = principal;
  const ids = { ...(objectId !== undefined && { objectId }), ...(principalId !== undefined && { principalId }) };
  return [
    { kind: "application", mark, ...ids, purges: role.permanently_delete, id: `application ${mark}` },
    ...assignmentsOf(role, principal),
    ...role.azure_groups.map(
      ({ object_id: group }) =>
        ({ kind: "membership", mark, ...ids, group, id: `member ${mark} of the group ${group}` }) as const,
    ),
  ];
}

export function assignmentId({ role_id, scope }: RoleSettings["azure_roles"][number], mark: string): string {
  return `assignment of ${role_id} at ${scope} to ${mark}`.toLowerCase();
}

function assignmentsOf(role: RoleSettings, { mark, assignmentNames }: Pick<Principal, "assignmentNames" | "mark">) {
  return role.azure_roles.map((each) => {
    const id = assignmentId(each, mark);
    const name = assignmentNames?.[id];
    return { kind: "assignment", mark, roleId: each.role_id, scope: each.scope, id, ...(name && { name }) } as const;
  });
}

export function applicationSettings({ sign_in_audience, tags }: RoleSettings): object {
  return { tags, signInAudience: sign_in_audience || "AzureADMyOrg" };
}

/** Gives a new application its principal, and a principal the roles and groups of the role. */
export async function equip(
  { directory, assignments }: Azure,
  role: RoleSettings,
  application: AzureApplication & { readonly mark: string; readonly principalId?: string },
): Promise<Principal> {
  const { principalId = await directory.createPrincipal(application).orUndone() } = application;
  for (const assignment of assignmentsOf(role, application))
    await assignments.assign(assignment, principalId).orUndone();
  for (const { object_id: group } of role.azure_groups) await directory.addMember({ group, principalId }).orUndone();
  return { ...application, principalId };
}

/** The result is false if Azure does not show the object. */
export function remove({ directory, assignments }: Azure, object: AzureObject): OutsideChange<boolean> {
  switch (object.kind) {
    case "application":
      return directory.deleteApplication(object);
    case "password":
      return directory.removePassword(object.objectId, object.keyId ?? object.mark);
    case "membership":
      return directory.removeMember(object);
    case "assignment":
      return assignments.remove(object);
  }
}
