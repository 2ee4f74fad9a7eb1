/** Checks a store or a generator as the controller does, except that it does not log in. */
import { orFail, SetupError } from "../cluster/errors.ts";
import type { Source } from "../external-secrets/catalog.ts";
import { checkLogin } from "../external-secrets/connections.ts";
import { checkedPath } from "../external-secrets/paths.ts";
import { NotSeenError, refused, type Verdict } from "./finding.ts";
import { type Item, memberAt } from "./inventory.ts";
import type { Rehearsal } from "./rehearsal.ts";

const OUR_PROVIDERS = ["vault", "openBao"];

export async function checkStore(item: Item, rehearsal: Rehearsal): Promise<Verdict> {
  const { catalog } = rehearsal;
  const reason = catalog.whyLeft(item);
  if (reason !== undefined) return misspelt(item) ?? { verdict: "left", reason };
  try {
    await checkSource(catalog.check(item), rehearsal);
    return { verdict: "served" };
  } catch (error) {
    return refused(error, `Correct the ${item.kind}, or create in Strongroom what it names.`);
  }
}

/** Throws `SetupError` if the login of a source cannot work. */
export async function checkSource(source: Source, { allowedOrigins, upstream }: Rehearsal): Promise<void> {
  if (source.isLocal) return;
  orFail(`the ${source.object.kind} "${source.object.metadata.name}"`, () => checkLogin(source, allowedOrigins));
  const { server, namespace, auth: { kubernetes, jwt, namespace: loginNamespace = namespace } = {} } = source.provider;
  const [mount, role] = kubernetes ? [kubernetes.mountPath, kubernetes.role] : [jwt?.path, jwt?.role];
  if (!mount || !role) return;
  const path = checkedPath(`auth/${mount}/role/${role}`);
  try {
    if ((await upstream.of({ server, namespace: loginNamespace }).describe(path)) !== undefined) return;
  } catch (error) {
    if (error instanceof NotSeenError) return;
    throw error;
  }
  throw new SetupError(`the role ${path} does not exist in Strongroom`);
}

/** No controller serves a provider whose name is one of ours with a slip of the hand. */
function misspelt({ spec }: Item): Verdict | undefined {
  const letters = (name: string): string => Array.from(name.toLowerCase()).sort().join("");
  const names = Object.keys(memberAt(spec, "provider") ?? {});
  const isNear = (name: string, ours: string): boolean =>
    letters(name) === letters(ours) || Array.from(ours).some((_, i) => name === ours.slice(0, i) + ours.slice(i + 1));
  const meant = OUR_PROVIDERS.find((ours) => !names.includes(ours) && names.some((name) => isNear(name, ours)));
  if (meant === undefined) return undefined;
  return refused(new SetupError(`no controller knows the provider ${names.join(", ")}`), `Write ${meant}.`);
}
