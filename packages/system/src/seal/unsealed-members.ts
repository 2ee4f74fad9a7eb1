/** Which members an unseal has reached, for the client that gave the last share. */

import type { CoreDependencies } from "@strongroom/core/endpoint";
import { memberName, memberProgress } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import { sleep } from "@strongroom/runtime";

/** The members receive the key one after the other, and each proves its state first. */
const WAIT_MS = 5_000;
const INTERVAL_MS = 100;

/** Waits for the members that are online. Empty if the leader does not respond. */
export async function unsealedMembers({
  cluster,
  clock,
  timers,
}: Pick<CoreDependencies, "cluster" | "clock" | "timers">): Promise<readonly JsonMembers[]> {
  const deadlineMs = clock.monotonicMs() + WAIT_MS;
  for (;;) {
    const status = await cluster.leaderStatus().catch(() => undefined);
    const members = status?.members ?? [];
    const isDone = status !== undefined && members.every(({ online, sealed }) => !online || sealed === false);
    if (isDone || clock.monotonicMs() >= deadlineMs)
      return members.map((member) => {
        const { online, sealed } = memberProgress(member, 0);
        return { name: memberName(member), online, sealed };
      });
    await sleep(timers, INTERVAL_MS);
  }
}
