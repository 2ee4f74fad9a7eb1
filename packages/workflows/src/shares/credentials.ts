/** The tokens and roles of an application, which all hold its policy. */
import { type Api, orDenied, write } from "../api.ts";
import { checkPlan } from "../plan-check.ts";
import type { NamedHolder } from "../responses.ts";
import type { Share, Step } from "./share.ts";

const PROBE = 'path "sharing/holders" { capabilities = ["subscribe"] }';

/** Lists all that holds a policy in this namespace, by asking whose access another text would change. */
export async function holdersOf(api: Api, name: string): Promise<readonly NamedHolder[]> {
  const { data } = await write<{ holders: NamedHolder[] }>(api, "sys/policies/diff", { name, policy: PROBE });
  return (data?.holders ?? []).filter(({ namespace }) => namespace === "");
}

/** Returns the path of the role among the holders of an application's policy. */
export function roleAmong(holders: readonly Pick<NamedHolder, "kind" | "id">[]): string | undefined {
  return holders.find(({ kind, id }) => kind === "role" && id.includes("/role/"))?.id;
}

/** Returns the step that revokes the tokens of an application, if the client sees any. They would allow nothing, but stay listed. */
export async function revocationOf(api: Api, policy: string): Promise<readonly Step[]> {
  const tokens = ((await holdersOf(api, policy).catch(orDenied)) ?? []).filter(({ kind }) => kind === "token");
  const run = async (): Promise<readonly string[]> => {
    for (const { id } of tokens) {
      const reply = await write(api, "auth/token/revoke-accessor", { accessor: id }).catch(orDenied);
      if (reply === undefined) return ["This token may not revoke those of the application, so they stay listed."];
    }
    return [];
  };
  return tokens.length === 0 ? [] : [{ text: `Revoke the tokens with the policy ${policy}`, run }];
}

/** Returns the step in which the server ends an application's shares of a folder, and with its last share its policy and roles. */
export function applicationEnd(api: Api, shares: readonly Share[], name: string): Step {
  const paths = new Set(shares.map(({ folder, role }) => `sys/shares/${folder}${role}:application:${name}`));
  const run = async (): Promise<readonly string[]> => {
    let warnings: readonly string[] = [];
    // Only the last reply says what is left.
    for (const path of paths) warnings = (await api.send({ operation: "delete", path }))?.warnings ?? [];
    return warnings;
  };
  const calls = [...paths].map((path) => ({ operation: "delete", path }) as const);
  return { text: `End the credentials of ${name}`, check: () => checkPlan(api, calls, { rehearses: true }), run };
}
