/** Passes changed secrets on to a running program: at once, or in turn with the other instances of its group. */
import { once } from "node:events";
import { Rollout, type RolloutSettings } from "@strongroom/delivery";
import { healthProbe } from "@strongroom/delivery/host";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import type { Following } from "./run-mode.ts";
import type { SecretFeed } from "./secret-feed.ts";
import type { Supervisor } from "./supervisor.ts";

interface RolloutOptions {
  /** The variables of the health command. */
  readonly environment: NodeJS.ProcessEnv;
  readonly warn: (text: string) => void;
}

/** The instance joins its group at once. The caller closes the rollout before the feed. */
export function openRollout(
  feed: SecretFeed,
  settings: RolloutSettings,
  { environment, warn }: RolloutOptions,
): Rollout {
  return new Rollout(settings, {
    clock: nodeClock,
    timers: nodeTimers,
    random: nodeRandom,
    entropy: nodeEntropy,
    delivery: feed.delivery,
    probe: healthProbe(settings.group?.check, environment, nodeTimers),
    hasStarted: () => feed.hasDelivered,
    onEvent: ({ message }) => warn(`${message.charAt(0).toUpperCase()}${message.slice(1)}.`),
  });
}

export function followChanges(
  feed: SecretFeed,
  supervisor: Supervisor,
  { reaction, stopTimeoutMs, keepsFirstValues }: Following,
): void {
  const rollout = feed.rollout();
  feed.onChange = async (variables, { superseded: signal, difference }) => {
    if (!supervisor.needs(variables)) return;
    const update = (): Promise<void> => supervisor.update(variables, reaction);
    const validForMs = (): number => feed.validForMs;
    // A program that does not get the new versions cannot prove them healthy.
    const versions = keepsFirstValues ? {} : { differences: [difference] };
    const change = { name: "program", signal, validForMs, durationMs: stopTimeoutMs, ...versions };
    // Without turns, a value that arrives while the program stops is the one that it starts with.
    await (rollout?.inTurn(change, update) ?? Promise.race([update(), once(signal, "abort")]));
  };
}
