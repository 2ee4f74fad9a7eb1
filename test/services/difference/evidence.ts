/** What is known about a step on which the servers disagree. The objects are as Vault shows them. */
import { type PathRule, parsePolicy } from "@strongroom/policy";
import type { Gap } from "./gap.ts";
import type { Outcome, Side } from "./side.ts";
import { type Body, POLICIES, type Step } from "./step.ts";

export interface Evidence {
  readonly step: Step;
  readonly gap: Gap;
  readonly vault: Outcome;
  readonly ours: Outcome;
  /** The role of the step, or of its token. */
  readonly role: Body;
  /** The token that sends the request, or that it looks up. */
  readonly token: Body;
  readonly entity: Body;
  readonly groups: readonly Body[];
  /** The rules of the token's policies. */
  readonly rules: readonly PathRule[];
  /** The earlier steps of the seed on which the servers have agreed. */
  readonly history: readonly { readonly step: Step; readonly outcome: Outcome }[];
}

/** Returns the name of the token that a step is about. */
export function tokenOf({ as, body }: Step): string {
  return typeof body?.["token"] === "string" ? body["token"].slice(1, -1) : as || "root";
}

export async function objectsOf(
  step: Step,
  vault: Side,
): Promise<Pick<Evidence, "entity" | "groups" | "role" | "rules" | "token">> {
  const read = async (path: string): Promise<Body> => (await vault.read({ method: "GET", path })) ?? {};
  const body = { token: `<${tokenOf(step)}>` };
  const token = await vault.read({ method: "POST", path: "auth/token/lookup", body });
  // The step may have been the token's last use.
  const held =
    token === undefined ? POLICIES : [token["policies"], token["identity_policies"] ?? []].flat().map(String);
  const rules: PathRule[] = [];
  for (const name of new Set(held.filter((one) => one !== "default" && one !== "root"))) {
    const { policy } = await read(`sys/policies/acl/${name}`);
    if (typeof policy === "string") rules.push(...parsePolicy(name, policy).rules);
  }
  const {
    role,
    meta,
    entity_id: entityId,
  } = (token ?? {}) as {
    readonly role?: string;
    readonly meta?: { readonly role_name?: string } | null;
    readonly entity_id?: string;
  };
  const appRolePath = meta?.role_name ? `auth/approle/role/${meta.role_name}` : undefined;
  const rolePath = step.role ?? (role ? `auth/token/roles/${role}` : appRolePath);
  const entity = entityId ? await read(`identity/entity/id/${entityId}`) : {};
  return {
    role: rolePath === undefined ? {} : await read(rolePath),
    token: token ?? {},
    entity,
    groups: await Promise.all(((entity["group_ids"] ?? []) as string[]).map((id) => read(`identity/group/id/${id}`))),
    rules,
  };
}
