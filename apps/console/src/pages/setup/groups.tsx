/** What the OIDC and LDAP recipes share: the groups of the provider, and the verdict on a trial login. */
import { encodePath } from "../../api/paths.ts";
import { orMissing, read, request, write } from "../../api/request.ts";
import { LinkButton } from "../../components/button.tsx";
import { Facts } from "../../components/layout.tsx";
import type { Auth } from "../login/methods.ts";
import { findMount } from "./mount-step.ts";
import type { Answers, Outcome, Question, Situation, Step } from "./recipe.ts";

const GROUP = /^group\d+$/;

export const GROUP_NEEDS = [
  ["identity/group/name/{name}", "read"],
  ["identity/group/name/{name}", "update"],
  ["identity/group-alias", "update"],
  ["identity/lookup/group", "update"],
] as const;

/** Asks for one more group than is given. */
export function groupQuestions(answers: Answers, { mayMapGroups }: Situation, hint: string): Question[] {
  if (!mayMapGroups) return [];
  const count = Object.keys(answers).filter((name) => GROUP.test(name)).length;
  const last = answers[`group${count}`] === "" ? count : count + 1;
  return Array.from({ length: last }, (_, index): Question[] => {
    const [n, group] = [index + 1, answers[`group${index + 1}`]];
    const label = n === 1 ? "Group" : `Group ${n}`;
    return [
      { name: `group${n}`, label, isOptional: true, ...(n === 1 && { hint }) },
      ...(group ? [{ name: `policies${n}`, label: `Policies of ${group}`, kind: "policies" } as const] : []),
    ];
  }).flat();
}

interface Group {
  /** The group's name at the provider. */
  readonly alias: string;
  /** The name of the identity group. It begins with the mount's, since two providers may both have `admins`. */
  readonly name: string;
  readonly policies: string;
}

/** A group that is given twice gets the policies of both answers. */
export function groupsOf(answers: Answers<"mount"> & Answers): Group[] {
  const groups = new Map<string, Group>();
  for (const [key, alias] of Object.entries(answers)) {
    if (!GROUP.test(key) || alias === "") continue;
    // The name is the end of a path, and no write takes a final slash.
    const name = `${answers.mount}-${alias}`.toLowerCase().replace(/\/$/, "/_");
    const policies = [groups.get(name)?.policies, answers[key.replace("group", "policies")]].filter(Boolean).join(",");
    groups.set(name, { alias, name, policies });
  }
  return [...groups.values()];
}

export function groupSteps(answers: Answers<"mount"> & Answers): Step[] {
  const mount = `auth/${answers.mount}`;
  return groupsOf(answers).flatMap(({ alias, name, policies }): Step[] => [
    {
      title: `Create the group ${name}, which grants ${policies.replaceAll(",", ", ") || "its policies"}`,
      path: `identity/group/name/${name}`,
      body: { type: "external", policies },
    },
    {
      title: `Let the members of ${alias} join it when they log in`,
      path: "identity/group-alias",
      body: { name: alias },
      lookups: {
        mount_accessor: { path: `sys/internal/ui/mounts/${mount}`, field: "accessor" },
        canonical_id: { path: `identity/group/name/${name}`, field: "id" },
      },
      // A write would take the alias from the group that has it.
      async find() {
        const accessor = (await findMount(mount))?.accessor;
        const query = { alias_name: alias, alias_mount_accessor: accessor };
        const owner = accessor && (await write<{ name: string } | undefined>("identity/lookup/group", query));
        return owner ? { taken: `The members of ${alias} already join the group ${owner.name}.` } : "absent";
      },
    },
  ]);
}

/** Revokes the token of a trial login. A batch token, or one without the default policy, ends with its TTL. */
export async function discard({ client_token: token }: Auth): Promise<void> {
  if (token !== "")
    await request({ operation: "update", path: "auth/token/revoke-self", token }).catch(() => undefined);
}

/** Says which of the groups the person has joined. `advice` is for a person who has joined none. */
export async function loginOutcome(auth: Auth, answers: Answers<"mount"> & Answers, advice: string): Promise<Outcome> {
  await discard(auth);
  if (auth.mfa_requirement) {
    const doubt = "The login then asked for a second factor, so the groups were not tested.";
    return { summary: "The first factor was accepted.", doubt, content: null };
  }
  const groups = groupsOf(answers);
  const joined: string[] = [];
  for (const { alias, name } of groups) {
    const group = await orMissing(read<{ member_entity_ids: string[] | null }>(`identity/group/name/${name}`));
    if (group?.member_entity_ids?.includes(auth.entity_id)) joined.push(alias);
  }
  const isOutside = groups.length > 0 && joined.length === 0;
  return {
    summary: "The login works.",
    doubt: isOutside ? `This person is in none of the groups. ${advice}` : undefined,
    content: (
      <>
        <Facts facts={{ Groups: joined.join(", ") || "none", Policies: auth.policies?.join(", ") }} />
        <div className="row">
          <LinkButton href={`/logins/${encodePath(answers.mount)}/config`} text="Open the settings" />
        </div>
      </>
    ),
  };
}
