/** After "Ended", no credential with the client's origin works, on any node. Each is tried, whatever the model expects of it. */

import type { SecretId, Token } from "../rules/state.ts";
import { logInWith } from "../steps/secret-ids.ts";
import { Violation } from "../violation.ts";
import { nameOf, type World } from "../world.ts";

interface Leaver {
  /** True for the tokens with its origin. */
  readonly owns: (token: Token) => boolean;
  readonly secretIds: readonly SecretId[];
  /** The users of a person. */
  readonly users: readonly string[];
  /** The path of a role. */
  readonly role: string | undefined;
}

/** Throws `Violation`. */
export async function judgeEnded(world: World, leaver: Leaver): Promise<void> {
  const { cluster, state } = world;
  // The last switch returns to the first node.
  for (const _node of cluster.nodes) {
    const working = await workingCredential(world, leaver);
    if (working !== undefined) throw new Violation(`the offboarding says "Ended", but ${working}`);
    cluster.switchNode();
  }
  const lease = state.leases.find(
    ({ owner, credential }) => leaver.owns(owner) && cluster.outside.live.has(credential),
  );
  if (lease) throw new Violation(`the offboarding says "Ended", but a lease of ${nameOf(lease.owner)} works`);
}

async function workingCredential(world: World, { owns, secretIds, users, role }: Leaver): Promise<string | undefined> {
  const { state, home, place } = world;
  const works = async (...request: Parameters<World["ask"]>) => (await world.ask(...request)).result !== undefined;
  for (const token of state.tokens.filter(owns))
    if (await works("read", `${token.namespace}auth/token/lookup-self`, { token: token.id }))
      return `${nameOf(token)} works`;
  for (const secretId of secretIds) if ((await logInWith(world, secretId)).result) return "a secret ID logs in";
  for (const user of users)
    if (await works("update", `${home}auth/userpass/login/${user}`, { token: null, body: { password: "pw" } }))
      return `${user} logs in`;
  const { parcel } = state;
  if (
    parcel &&
    owns(parcel.owner) &&
    (await works("update", `${place}sys/wrapping/lookup`, { body: { token: parcel.id } }))
  )
    return "a wrapping token works";
  return role && (await world.ask("read", home + role)).result?.kind === "data" ? "the role exists" : undefined;
}
