/** `who-can` names the recipient of every value that leaves. */

import type { Standing, Token } from "../rules/state.ts";
import type { Answer } from "../server/answer.ts";
import type { Cluster } from "../server/cluster.ts";
import type { Access } from "../ways.ts";

interface Holder {
  readonly kind: string;
  readonly namespace: string;
  readonly id: string;
  readonly login_path?: string;
}

/**
 * Returns what is wrong with the answer of `who-can`, if anything. A parcel is checked when it is wrapped. `asked` keeps
 * the answers for one state of the server, by path.
 */
export async function notPredicted(
  cluster: Cluster,
  { path, recipient }: Access,
  asked = new Map<string, Answer>(),
): Promise<string | undefined> {
  if (recipient.kind === "parcel") return undefined;
  const answer = asked.get(path) ?? (await cluster.send("update", "sys/policies/who-can", { body: { path } }));
  asked.set(path, answer);
  const { result, data, text } = answer;
  if (result === undefined) return `who-can fails: ${text}`;
  const holders = data["holders"] as readonly Holder[];
  return holders.some((holder) => names(holder, recipient)) ? undefined : "who-can does not list the recipient";
}

function names({ kind, namespace, id, login_path: loginPath }: Holder, recipient: Token | Standing): boolean {
  if (recipient.kind === "standing") return namespace + id === recipient.path;
  if (recipient.type === "service") return kind === "token" && id === recipient.accessor;
  // Batch tokens are not stored, so they are listed by the path that issued them.
  return kind === "batch" && namespace === recipient.namespace && loginPath === recipient.issuer;
}
