/**
 * The list "Replace": the secrets whose current values a client has read or written. They are marked as due before any is rotated, so an
 * interruption loses none.
 */
import { eachAtMost } from "@strongroom/core/background";
import { lockedBy } from "@strongroom/core/common";
import { atPlace } from "../access/places.ts";
import { inCommands } from "./end-access.ts";
import type { Findings } from "./findings.ts";
import { knowledgeOf } from "./knowledge.ts";
import { type KnownSecret, knownSecrets, webhookCalls } from "./known-secrets.ts";
import type { Offboarding } from "./offboarding.ts";
import { readPlaces } from "./read-places.ts";
import { countReadable } from "./readable-secrets.ts";
import { MARKS_PER_COMMAND, markTrashed } from "./trashed-secrets.ts";

const ROTATIONS_AT_A_TIME = 8;
/** A static role with two users changes one password in each rotation. */
const ROTATIONS_OF_A_SECRET = 2;

/** A plan neither marks nor rotates. */
export async function listToReplace(
  run: Offboarding,
  findings: Findings,
  { isPlan, rotates, since }: { readonly isPlan: boolean; readonly rotates: boolean; readonly since: string },
): Promise<void> {
  const { report, within } = run;
  const { history, holdings } = findings;
  await history?.addReadsOf(holdings.standing);
  const known = await knowledgeOf(run, { client: history?.client ?? findings.target.client, history, since });
  const reads = [...known, ...webhookCalls(within, holdings.standing)];
  const findAll = () =>
    run.review(async (review) => knownSecrets(review, within, await readPlaces(review, within, reads), holdings));
  const find = async () => (await findAll()).filter(({ keys }) => keys.length > 0);
  await markTrashed(run, known, isPlan ? "list" : "mark");
  if (!isPlan) await markDue(run, await findAll());
  const rotated = rotates && !isPlan ? await rotate(run, find) : undefined;
  const secrets = await find();
  if (rotates && isPlan) await foreseeRotations(run, secrets);
  for (const secret of secrets) {
    const detail = isPlan ? whyNotRotatable(run, secret) : whyNotRotated(run, secret, rotated);
    report.secret(secret, secret.isDue ? "due" : "current", secret.obstacle || detail);
  }
  const listed = new Set([...secrets.map(({ path }) => path), ...(rotated ?? [])]);
  report.readable = await run.review((review) => countReadable(review, within, findings, listed));
  for (const namespace of holdings.namespaces.filter((each) => lockedBy(each)))
    report.gaps.add(`the namespace ${report.pathOf(namespace, "")} is locked`);
}

export function markDue(run: Offboarding, secrets: readonly KnownSecret[]): Promise<void> {
  return inCommands(
    run,
    secrets.flatMap((secret) => [...secret.followers, secret]),
    (tx, { place, reads }) =>
      atPlace(run.services, { tx, nowMs: run.nowMs() }, place, (hooks, context) =>
        hooks.markDue(context, place.path, reads),
      ),
    MARKS_PER_COMMAND,
  );
}

/** `find` returns the secrets that the client knows now. Returns the paths of those that were rotated. */
async function rotate(run: Offboarding, find: () => Promise<readonly KnownSecret[]>): Promise<Set<string>> {
  const { clock } = run.services.dependencies;
  const untilMs = run.halfwayMs();
  const rotated = new Set<string>();
  for (let round = 0; round < ROTATIONS_OF_A_SECRET; round++) {
    await eachAtMost(ROTATIONS_AT_A_TIME, await find(), async (secret) => {
      const { path, rotatePath, rotateFields, obstacle } = secret;
      if (rotatePath === undefined || obstacle !== "" || run.failures.has(rotatePath)) return;
      if (clock.monotonicMs() > untilMs || (await run.request("update", rotatePath, rotateFields)) !== "") return;
      run.report.secret(secret, "rotated");
      rotated.add(path);
    });
  }
  return rotated;
}

function foreseeRotations(run: Offboarding, secrets: readonly KnownSecret[]): Promise<void> {
  return run.foresee(
    secrets.flatMap(({ rotatePath: path, rotateFields: body, obstacle }) =>
      path === undefined || obstacle !== "" ? [] : { operation: "update" as const, path, body },
    ),
  );
}

function whyNotRotatable({ failures }: Offboarding, { rotatePath = "" }: KnownSecret): string {
  return failures.has(rotatePath) ? `would not be rotated: ${failures.get(rotatePath)}` : "";
}

/** Empty unless the secret was to be rotated. */
function whyNotRotated(run: Offboarding, { path, rotatePath }: KnownSecret, rotated?: ReadonlySet<string>): string {
  if (rotated?.has(path)) return "the rotation has not replaced these keys";
  if (rotated === undefined || rotatePath === undefined) return "";
  return `not rotated: ${run.failures.get(rotatePath) ?? "repeat the request"}`;
}
