/** Marks the secrets that a client knows as due, and rotates them. The mark comes first, so an interruption loses none. */
import { eachAtMost } from "@strongroom/core/background";
import { inCommands } from "./end-access.ts";
import { atPlace, type KnownSecret } from "./known-secrets.ts";
import type { Offboarding } from "./offboarding.ts";

/** The digests of one secret can take a quarter of a megabyte. */
const MARKS_PER_COMMAND = 8;
const ROTATIONS_AT_A_TIME = 8;
/** A static role with two users changes one password in each rotation. */
const ROTATIONS_OF_A_SECRET = 2;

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
export async function rotate(run: Offboarding, find: () => Promise<readonly KnownSecret[]>): Promise<Set<string>> {
  const { clock } = run.services.dependencies;
  const untilMs = run.halfwayMs();
  const rotated = new Set<string>();
  for (let round = 0; round < ROTATIONS_OF_A_SECRET; round++) {
    const secrets = new Map((await find()).map((secret) => [secret.path, secret]));
    await eachAtMost(ROTATIONS_AT_A_TIME, [...secrets.values()], async (secret) => {
      const { path, rotatePath, obstacle } = secret;
      if (rotatePath === undefined || obstacle !== "" || run.failures.has(rotatePath)) return;
      if (clock.monotonicMs() > untilMs || (await run.request("update", rotatePath)) !== "") return;
      run.report.secret(secret, "rotated");
      rotated.add(path);
    });
  }
  return rotated;
}
