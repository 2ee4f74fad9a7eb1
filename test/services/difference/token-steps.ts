/** Tokens and their roles: who may create which token, and how long it lives. */
import {
  BOOLEANS,
  DURATIONS,
  type Facts,
  members,
  NETWORKS,
  PEOPLE,
  POLICIES,
  type Reply,
  ROLES,
  type Scene,
  type Step,
  type StepKind,
  someClient,
  someFields,
  someOf,
  somePolicies,
} from "./step.ts";

/** The facts and the binding of a step that issues a token. */
export function issuesToken({ fresh }: Scene): Pick<Step, "binds" | "facts"> {
  const name = fresh("token");
  return { facts: grantOf, binds: ({ auth }) => ({ [name]: auth?.["client_token"] }) };
}

export const TOKEN_STEPS: readonly StepKind[] = [
  [
    "write a token role",
    4,
    ({ choices }) => {
      const path = `auth/token/roles/${choices.pick(ROLES)}`;
      const globs = (): readonly string[] => someOf(choices, ["p*", "*1", "b*", "*", "d*t"], 2);
      const body = {
        ...someFields(choices, 60, {
          allowed_policies: () => somePolicies(choices),
          allowed_entity_aliases: [PEOPLE, ["e*"], ["*"], ["E1", "e0"], []],
        }),
        ...someFields(choices, 14, {
          allowed_policies_glob: globs,
          disallowed_policies: () => someOf(choices, [...POLICIES, "default", "P1"], 2),
          disallowed_policies_glob: globs,
          orphan: BOOLEANS,
          renewable: BOOLEANS,
          token_no_default_policy: BOOLEANS,
          token_period: [...DURATIONS, 0, 0],
          token_explicit_max_ttl: [...DURATIONS, 0, 0],
          token_num_uses: [0, 0, 3, 20],
          token_bound_cidrs: NETWORKS,
          token_type: ["service", "batch", "default-service", "default-batch"],
        }),
      };
      return { method: "POST", path, body, role: path, undo: [path] };
    },
  ],
  [
    "delete a token role",
    0.7,
    ({ choices }) => ({ method: "DELETE", path: `auth/token/roles/${choices.pick(ROLES)}` }),
  ],
  ["create a token", 8, (scene) => creation(scene, scene.choices.pick(["create", "create", "create-orphan"]), 80)],
  [
    "create a token with a role",
    9,
    (scene) => {
      const role = scene.choices.pick(ROLES);
      const step = creation(scene, `create/${role}`, 35);
      const alias = someFields(scene.choices, 40, { entity_alias: [...PEOPLE, ...PEOPLE, "E0", "other"] });
      return { ...step, body: { ...step.body, ...alias }, role: `auth/token/roles/${role}`, changesIdentities: true };
    },
  ],
  [
    "look a token up",
    5,
    (scene) => ({
      method: "POST",
      path: "auth/token/lookup",
      body: { token: `<${someClient(scene, 0)}>` },
      facts: ({ data }) => ({
        ...members(data, "policies", "identity_policies", "num_uses", "orphan", "type", "renewable", "role"),
        hasEntity: Boolean(data?.["entity_id"]),
        isBound: Array.isArray(data?.["bound_cidrs"]) && data["bound_cidrs"].length > 0,
        ttlSeconds: data?.["ttl"],
        // Vault does not show the limits that come from a role. A renewal shows their effect.
        ...(/^auth\/token\/create(?:-orphan)?$/.test(String(data?.["path"])) && {
          periodSeconds: data?.["period"],
          explicitMaxSeconds: data?.["explicit_max_ttl"],
        }),
      }),
    }),
  ],
  [
    "renew a token",
    4,
    (scene) => ({
      method: "POST",
      path: "auth/token/renew-self",
      as: someClient(scene, 0),
      body: someFields(scene.choices, 70, { increment: DURATIONS }),
      // Vault shows these two as they were when the token was created.
      facts: (reply) => ({ ...grantOf(reply), num_uses: undefined, orphan: undefined }),
    }),
  ],
  [
    "revoke a token",
    0.8,
    ({ choices, known }) => {
      const token = known("token");
      const path = `auth/token/${choices.pick(["revoke", "revoke-orphan"])}`;
      return token === undefined ? undefined : { method: "POST", path, body: { token: `<${token}>` } };
    },
  ],
  [
    "tune an auth method",
    0.6,
    ({ choices }) => {
      const [usual, max] = [choices.below(DURATIONS.length), choices.below(DURATIONS.length)].toSorted((a, b) => a - b);
      const body = { default_lease_ttl: DURATIONS[usual ?? 0], max_lease_ttl: DURATIONS[max ?? 0] };
      return { method: "POST", path: `sys/auth/${choices.pick(["token", "approle"])}/tune`, body };
    },
  ],
];

function creation(scene: Scene, endpoint: string, policiesPercent: number): Step {
  const { choices } = scene;
  const body = {
    // Vault ignores the field, and behaves as it says.
    no_identity_policies: false,
    ...someFields(choices, policiesPercent, { policies: () => somePolicies(choices) }),
    ...someFields(choices, 30, { ttl: DURATIONS }),
    ...someFields(choices, 8, {
      no_parent: BOOLEANS,
      no_default_policy: BOOLEANS,
      renewable: BOOLEANS,
      explicit_max_ttl: DURATIONS,
      period: DURATIONS,
      num_uses: [2, 10, 30],
      type: ["service", "batch"],
    }),
  };
  return { method: "POST", path: `auth/token/${endpoint}`, as: someClient(scene, 45), body, ...issuesToken(scene) };
}

function grantOf({ auth }: Reply): Facts {
  return {
    ...members(auth, "token_policies", "identity_policies", "renewable", "orphan", "token_type"),
    // Neither server counts the uses of a batch token.
    num_uses: auth?.["token_type"] === "batch" ? 0 : auth?.["num_uses"],
    hasEntity: Boolean(auth?.["entity_id"]),
    ttlSeconds: auth?.["lease_duration"],
  };
}
