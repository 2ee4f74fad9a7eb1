/** AppRole, and the entities, aliases and groups that its logins and those of token roles lead to. */
import {
  BOOLEANS,
  DURATIONS,
  GROUPS,
  NETWORKS,
  PEOPLE,
  POLICIES,
  ROLES,
  type Scene,
  type Step,
  type StepKind,
  someClient,
  someFields,
  someOf,
  somePolicies,
} from "./step.ts";
import { issuesToken } from "./token-steps.ts";

/** Returns a value for templates: a name in a path, or a text that would change the shape of a pattern. */
function someTeam({ choices, secrets }: Scene): { readonly team: string } {
  const names = [...secrets.flatMap((name) => name.split("/")), "r0"];
  return { team: choices.pick(choices.chance(20) ? ["a/b", "*", "+", ""] : names) };
}

const roleIdOf = (role: string): string => `id-${role}`;

export const LOGIN_STEPS: readonly StepKind[] = [
  [
    "write an AppRole",
    4,
    (scene) => {
      const { choices } = scene;
      const role = choices.pick(ROLES);
      const path = `auth/approle/role/${role}`;
      const body = {
        role_id: roleIdOf(role),
        ...someFields(choices, 70, { token_policies: () => somePolicies(choices) }),
        ...someFields(choices, 11, {
          bind_secret_id: [true, true, false],
          secret_id_num_uses: [0, 1, 3],
          secret_id_ttl: [...DURATIONS, 0],
          secret_id_bound_cidrs: NETWORKS,
          token_bound_cidrs: NETWORKS,
          token_ttl: [...DURATIONS, 0],
          token_max_ttl: [...DURATIONS, 0, 0],
          token_explicit_max_ttl: [...DURATIONS, 0, 0],
          token_period: [...DURATIONS, 0, 0],
          token_num_uses: [0, 0, 3, 20],
          token_no_default_policy: BOOLEANS,
          token_type: ["default", "service", "batch"],
        }),
      };
      return { method: "POST", path, as: someClient(scene, 70), body, role: path, undo: [path] };
    },
  ],
  ["delete an AppRole", 0.4, ({ choices }) => ({ method: "DELETE", path: `auth/approle/role/${choices.pick(ROLES)}` })],
  [
    "issue a secret ID",
    4,
    (scene) => {
      const { choices } = scene;
      const name = choices.pick(ROLES);
      const [role, secret] = [`auth/approle/role/${name}`, scene.fresh(`secret-${name}-`)];
      return {
        method: "POST",
        path: `${role}/secret-id`,
        as: someClient(scene, 60),
        role,
        body: {
          ...someFields(choices, 50, { metadata: () => JSON.stringify(someTeam(scene)) }),
          ...someFields(choices, 12, {
            cidr_list: NETWORKS,
            token_bound_cidrs: NETWORKS,
            ttl: [...DURATIONS, 0],
            num_uses: [0, 1, 5],
          }),
        },
        facts: ({ data }) => ({ ttlSeconds: data?.["secret_id_ttl"], num_uses: data?.["secret_id_num_uses"] }),
        binds: ({ data }) => ({ [secret]: data?.["secret_id"] }),
      };
    },
  ],
  [
    "log in",
    7,
    (scene) => {
      const { choices, known } = scene;
      const role = choices.pick(ROLES);
      const secret = known(choices.chance(5) ? "secret-" : `secret-${role}-`);
      if (secret === undefined && choices.chance(85)) return undefined;
      return {
        method: "POST",
        path: "auth/approle/login",
        as: "",
        changesIdentities: true,
        role: `auth/approle/role/${role}`,
        body: { role_id: roleIdOf(role), ...(secret !== undefined && { secret_id: `<${secret}>` }) },
        ...issuesToken(scene),
      };
    },
  ],
  [
    "destroy a secret ID",
    0.3,
    ({ choices, known }) => {
      const role = choices.pick(ROLES);
      const secret = known(`secret-${role}-`);
      const path = `auth/approle/role/${role}/secret-id/destroy`;
      return secret === undefined ? undefined : { method: "POST", path, body: { secret_id: `<${secret}>` } };
    },
  ],
  [
    "write an entity",
    3,
    (scene) => {
      const { choices } = scene;
      const name = choices.pick(PEOPLE);
      const path = `identity/entity/name/${choices.chance(4) ? name.toUpperCase() : name}`;
      const body = someFields(choices, 45, {
        policies: () => someOf(choices, POLICIES, 2),
        metadata: () => someTeam(scene),
        disabled: [false, false, false, true],
      });
      const binds: Step["binds"] = ({ data }) => ({ [`entity-${name}`]: data?.["id"] });
      return { method: "POST", path, as: someClient(scene, 75), body, binds, changesIdentities: true };
    },
  ],
  [
    "write an alias",
    2,
    (scene) => {
      const { choices, known } = scene;
      const entity = known("entity-");
      const [mount, name] = choices.pick([
        ["<approle>", roleIdOf(choices.pick(ROLES))],
        ["<tokens>", choices.pick([...PEOPLE, "E0"])],
      ] as const);
      const body = {
        name,
        mount_accessor: mount,
        canonical_id: `<${entity}>`,
        custom_metadata: someTeam(scene),
      };
      return entity === undefined
        ? undefined
        : { method: "POST", path: "identity/entity-alias", body, changesIdentities: true };
    },
  ],
  [
    "write a group",
    2,
    (scene) => {
      const { choices } = scene;
      const name = choices.pick(GROUPS);
      const path = `identity/group/name/${name}`;
      const body = someFields(choices, 55, {
        policies: () => someOf(choices, POLICIES, 2),
        metadata: () => someTeam(scene),
        member_entity_ids: () => someIds(scene, "entity-", 3),
        member_group_ids: () => someIds(scene, "group-", 1),
      });
      return {
        method: "POST",
        path,
        body,
        binds: ({ data }) => ({ [`group-${name}`]: data?.["id"] }),
        changesIdentities: true,
      };
    },
  ],
  [
    "delete an entity or a group",
    0.3,
    ({ choices }) => ({
      method: "DELETE",
      path: `identity/${choices.pick([`entity/name/${choices.pick(PEOPLE)}`, `group/name/${choices.pick(GROUPS)}`])}`,
    }),
  ],
];

function someIds({ choices, known }: Scene, prefix: string, most: number): readonly string[] {
  const names = Array.from({ length: choices.between(0, most) }, () => known(prefix) ?? []).flat();
  return [...new Set(names)].map((name) => `<${name}>`);
}
