/** The tokens and roles of an application, which all hold its policy. */
import { type Api, read, remove, write } from "../api.ts";
import type { NamedHolder } from "../responses.ts";
import type { Share, Step } from "./share.ts";

const PROBE = 'path "sharing/holders" { capabilities = ["subscribe"] }';

export function policyPath(name: string): string {
  return `sys/policies/acl/${name}`;
}

/** Lists all that holds a policy in this namespace, by asking whose access another text would change. */
export async function holdersOf(api: Api, name: string): Promise<readonly NamedHolder[]> {
  const { data } = await write<{ holders: NamedHolder[] }>(api, "sys/policies/diff", { name, policy: PROBE });
  return (data?.holders ?? []).filter(({ namespace }) => namespace === "");
}

/** Returns the path of the role among the holders of an application's policy. */
export function roleAmong(holders: readonly Pick<NamedHolder, "kind" | "id">[]): string | undefined {
  return holders.find(({ kind, id }) => kind === "role" && id.includes("/role/"))?.id;
}

/** Returns the steps that end an application. A role with further policies is not its own. */
export async function endOfCredentials(api: Api, name: string): Promise<readonly Step[]> {
  const holders = await holdersOf(api, name);
  const roles: string[] = [];
  for (const role of holders.flatMap((each) => roleAmong([each]) ?? []))
    if ((await read<{ token_policies: string[] }>(api, role))?.token_policies.join() === name) roles.push(role);
  const tokens = holders.filter(({ kind }) => kind === "token");
  const revoke = async (): Promise<void> => {
    for (const { id } of tokens) await write(api, "auth/token/revoke-accessor", { accessor: id });
  };
  return [
    ...roles.map((role) => ({ text: `Delete the role ${role}`, run: () => remove(api, role) })),
    ...(tokens.length > 0 ? [{ text: `Revoke the tokens with the policy ${name}`, run: revoke }] : []),
    { text: `Delete the policy ${name}`, run: () => remove(api, policyPath(name)) },
  ];
}

/** Works like `endOfCredentials`, for a client that may only share. `shares` are all that the application has. */
export function servedEnd(api: Api, shares: readonly Share[]): readonly Step[] {
  return shares.map(({ folder, role, to: { name } }) => {
    const path = `sys/shares/${folder}${role}:application:${name}`;
    return {
      text: `End the credentials of ${name}`,
      run: async () => (await api.send({ operation: "delete", path }))?.warnings,
    };
  });
}
