/** Passes changed secrets on to a running program: at once, or in turn with the other instances of its group. */
import { once } from "node:events";
import { Rollout, type RolloutSettings } from "@strongroom/delivery";
import { healthProbe } from "@strongroom/delivery/host";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import type { SecretFeed } from "./secret-feed.ts";
import type { Reaction, Supervisor } from "./supervisor.ts";

interface FollowOptions {
  readonly reaction: Reaction;
  readonly rollout: RolloutSettings | undefined;
  readonly stopTimeoutMs: number;
  /** The variables of the health command. */
  readonly environment: NodeJS.ProcessEnv;
  readonly warn: (text: string) => void;
}

/** Returns the rollout, if there is one. The caller closes it before the feed. */
export function followChanges(feed: SecretFeed, supervisor: Supervisor, options: FollowOptions): Rollout | undefined {
  const { reaction, rollout: settings, stopTimeoutMs, environment, warn } = options;
  const rollout =
    settings &&
    new Rollout(settings, {
      clock: nodeClock,
      timers: nodeTimers,
      random: nodeRandom,
      entropy: nodeEntropy,
      delivery: feed.delivery,
      probe: healthProbe(settings.group?.check, environment, nodeTimers),
      onEvent: ({ message }) => warn(`${message.charAt(0).toUpperCase()}${message.slice(1)}.`),
    });
  feed.onChange = async (variables, signal) => {
    if (!supervisor.needs(variables)) return;
    const update = (): Promise<void> => supervisor.update(variables, reaction);
    const change = { name: "program", signal, validForMs: () => feed.validForMs, durationMs: stopTimeoutMs };
    // Without turns, a value that arrives while the program stops is the one that it starts with.
    await (rollout?.inTurn(change, update) ?? Promise.race([update(), once(signal, "abort")]));
  };
  return rollout;
}
