/** Policies with globs, parameters and templates, and the capabilities that they give. */
import type { Choices } from "../../quick/simulation/choices.ts";
import {
  BROAD_POLICY,
  PEOPLE,
  POLICIES,
  ROLES,
  type Scene,
  type Step,
  type StepKind,
  someClient,
  someOf,
} from "./step.ts";

type Values = Readonly<Record<string, readonly unknown[]>>;

/** Paths that other steps request, with the values that a rule may list for their parameters. Secrets have no names here. */
const TARGETS: readonly (readonly [folder: string, names: readonly string[] | undefined, parameters: Values])[] = [
  ["old/", undefined, { v: ["a", "ab", "a*", "*b", "*", 1, true, ["a"]], w: ["a", "b*", "1"] }],
  ["old/", undefined, { v: ["a", "*a*", ["a", "b"], ""], "*": [] }],
  ["old/", undefined, { v: ["b", "*"], w: ["*"] }],
  ["kv/data/", undefined, { data: [], options: [], version: ["1", 1, "2"] }],
  ["kv/metadata/", undefined, { max_versions: [1, 2, "2"], cas_required: [true, "true", false] }],
  ["kv/", ["delete/a", "destroy/a", "undelete/a/b", "subkeys/a"], { versions: [[1], 1] }],
  [
    "auth/token/",
    ["create", "create", "create-orphan", ...ROLES.map((role) => `create/${role}`)],
    { policies: ["p0", "p*", ["p0"], [BROAD_POLICY]], ttl: ["1h", "*m", 3600], no_parent: [false], type: ["batch"] },
  ],
  [
    "auth/approle/role/",
    ROLES.flatMap((role) => [role, `${role}/secret-id`]),
    { token_policies: ["p0", "p*", [BROAD_POLICY]], token_ttl: ["1h"], ttl: ["1h", "20m"], metadata: [] },
  ],
  [
    "pki/",
    ROLES.flatMap((role) => [`issue/${role}`, `sign/${role}`]),
    { common_name: ["shop.test", "*.shop.test"], alt_names: ["*.shop.test"], ttl: ["1h", "*h"], csr: [] },
  ],
  ["identity/entity/name/", PEOPLE, { policies: ["p*", ["p0"]], disabled: [false], metadata: [] }],
];

const TEMPLATES = [
  "entity.name",
  "entity.name",
  "entity.metadata.team",
  "entity.metadata.team",
  "entity.aliases.<approle>.metadata.role_name",
  "entity.aliases.<approle>.metadata.team",
  "entity.aliases.<approle>.custom_metadata.team",
  "entity.aliases.<tokens>.name",
  "groups.names.g0.metadata.team",
];
const CAPABILITIES = ["create", "read", "update", "patch", "delete", "list"];

export const WRITE_BROAD_POLICY: Step = policyWrite(
  BROAD_POLICY,
  ["old/*", "kv/*", "auth/token/cr*", "auth/approle/*", "pki/*", "identity/entity/name/*"].map(
    (path) => `path "${path}" { capabilities = ${JSON.stringify(CAPABILITIES)} }`,
  ),
);

export const POLICY_STEPS: readonly StepKind[] = [
  [
    "write a policy",
    8,
    (scene) => {
      const { choices } = scene;
      const rules = Array.from({ length: choices.between(1, 7) }, () => someRule(scene));
      return policyWrite(choices.pick(POLICIES), rules);
    },
  ],
  ["delete a policy", 0.3, ({ choices }) => ({ method: "DELETE", path: `sys/policies/acl/${choices.pick(POLICIES)}` })],
  [
    "ask for capabilities",
    7,
    (scene) => {
      const { choices } = scene;
      const paths = [...new Set(Array.from({ length: 4 }, () => somePath(scene, choices.pick(TARGETS))))];
      return {
        method: "POST",
        path: "sys/capabilities-self",
        as: someClient(scene, 0),
        body: { paths },
        facts: ({ data }) =>
          Object.fromEntries(
            paths.map((path) => [path, ((data?.[path] ?? []) as string[]).filter((one) => one !== "deny")]),
          ),
      };
    },
  ],
];

function policyWrite(name: string, rules: readonly string[]): Step {
  const path = `sys/policies/acl/${name}`;
  return { method: "POST", path, body: { policy: rules.join("\n") }, undo: [path] };
}

function somePath({ choices, secrets }: Scene, [folder, names = secrets]: (typeof TARGETS)[number]): string {
  return folder + choices.pick(names) + (choices.chance(6) ? "/" : "");
}

function someRule(scene: Scene): string {
  const { choices } = scene;
  const target = choices.pick(TARGETS);
  const granted = [...CAPABILITIES.filter(() => choices.chance(78)), ...(choices.chance(20) ? ["sudo"] : [])];
  const lines = [`capabilities = ${JSON.stringify(choices.chance(15) ? ["deny"] : granted)}`];
  const [, , parameters] = target;
  const names = Object.keys(parameters);
  for (const key of ["allowed_parameters", "denied_parameters"].filter(() => choices.chance(25))) {
    const listed = [choices.pick(names), ...someOf(choices, names, 2), ...(choices.chance(30) ? ["*"] : [])];
    const entries = [...new Set(listed)].map((name) => {
      const values = parameters[name] ?? [];
      return `"${name}" = ${JSON.stringify(values.length === 0 ? [] : someOf(choices, values, 3))}`;
    });
    lines.push(`${key} = { ${entries.join(", ")} }`);
  }
  if (choices.chance(6)) lines.push(`required_parameters = ["${choices.pick(names)}"]`);
  if (choices.chance(2)) lines.push(`min_wrapping_ttl = "${choices.pick(["20m", "3h"])}"`);
  if (choices.chance(2)) lines.push(`max_wrapping_ttl = "${choices.pick(["20m", "3h"])}"`);
  return `path "${somePattern(choices, somePath(scene, target))}" {\n  ${lines.join("\n  ")}\n}`;
}

/** Returns a pattern that is likely to match `path`. */
function somePattern(choices: Choices, path: string): string {
  const segments = path.split("/").map((segment, i) => {
    if (i > 0 && /^(?:a|b|e\d|r\d)$/.test(segment) && choices.chance(25))
      return `{{identity.${choices.pick(TEMPLATES)}}}`;
    return choices.chance(i === 0 ? 4 : 14) ? "+" : segment;
  });
  if (!choices.chance(50)) return segments.join("/");
  const kept = segments.slice(0, choices.between(Math.max(1, segments.length - 2), segments.length));
  return kept.join("/") + choices.pick(kept.length < segments.length ? ["/*", "/*", "*"] : ["*", "*", "/*"]);
}
