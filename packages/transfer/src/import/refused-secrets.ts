/** Finds the secrets whose copy would fail for lack of a right at either end. */
import { RemoteError } from "@strongroom/client/commands";
import { forEachAtOnce } from "../at-once.ts";
import type { Plan } from "../copy-secrets.ts";
import { Failures } from "../failures.ts";
import type { Target } from "../items.ts";
import { PacedApi } from "../paced-api.ts";
import { Rights } from "../rights.ts";
import { refusedSecrets, sourceNeeds, targetNeeds } from "../secret-needs.ts";
import { ServerSource } from "../server-source.ts";
import { ServerTarget } from "../server-target.ts";
import type { ImportPlan } from "./plan.ts";
import { RecordedTarget } from "./recorded-target.ts";

const WOULD_WRITE = "a plan writes nothing";

/** Returns the reasons by path. `rights` are those at the destination. */
export async function foreseeRefusals(
  plan: ImportPlan,
  mounts: Plan["mounts"],
  rights: Rights,
): Promise<ReadonlyMap<string, string>> {
  const { run, originals } = plan;
  const readsSource = originals instanceof ServerSource && run.snapshot === undefined;
  const [unreadable, unwritable] = await Promise.all([
    refusedSecrets(new Rights(run.source), readsSource ? mounts : [], sourceNeeds),
    refusedSecrets(rights, mounts, targetNeeds({ restores: await run.target.isStrongroom() })),
  ]);
  const refused = new Map([...unwritable, ...unreadable]);
  for (const { mount, names, existing } of mounts) {
    const copied = names.filter((name) => existing.has(name) && refused.has(mount.path + name));
    await dropSettled(plan, { mount, names: copied }, refused);
  }
  return refused;
}

/** A secret that exists at both ends may need none of its refused requests. So it is copied as far as its first write. */
async function dropSettled(
  { run, originals }: ImportPlan,
  { mount, names }: Omit<Plan["mounts"][number], "existing">,
  refused: Map<string, string>,
): Promise<void> {
  if (names.length === 0) return;
  const targetAt = (target: PacedApi): Target =>
    originals instanceof ServerSource && !run.addsOnly
      ? new RecordedTarget({ ...run, target }, originals)
      : new ServerTarget(target);
  const failures = new Failures();
  const unchanged = await failures.attempt(mount.path, async () => targetAt(run.target).unchangedAmong?.(mount, names));
  for (const name of unchanged ?? []) refused.delete(mount.path + name);
  const changed = names.filter((name) => refused.has(mount.path + name));
  const target = targetAt(readOnly(run.target));
  await forEachAtOnce(originals.secrets(mount, changed), async ({ name, read }) => {
    await failures.attempt(mount.path + name, async () => {
      const secret = await read();
      if (secret !== undefined) await target.putSecret(mount, secret, true);
      refused.delete(mount.path + name);
    });
  });
}

function readOnly(api: PacedApi): PacedApi {
  const call: PacedApi["call"] = (request, accepted) =>
    request.method === "GET" ? api.call(request, accepted) : Promise.reject(new RemoteError(WOULD_WRITE, 403));
  return new PacedApi(
    { call, send: call },
    { address: api.address, namespace: api.namespace, tokenAdvice: "", rate: 0 },
  );
}
