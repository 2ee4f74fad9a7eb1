/** The drafts of several transactions as one command. Each has run on the same state, with the writes of those before it. */
import type { CommandDraft, Guard, Mutation } from "./command.ts";
import { commandBytes } from "./command-codec.ts";
import { FEED_ROWS, feedPlaceholder, isPlaceholder } from "./feed-key.ts";
import { KEY_KIND, mapKey } from "./keys.ts";
import { LIMITS } from "./limits.ts";

export class SharedDraft {
  /** The last write of each row, by `mapKey`. */
  readonly writes: Map<string, Mutation> = new Map();
  /** True after a write that raises an epoch: the next transaction would take outdated settings from the caches. */
  isClosed = false;
  readonly #guards = new Map<string, Guard>();
  #feedRows = 0;
  #bytes = 0;

  /** Returns false, and adds nothing, if the command could then exceed a limit. */
  add(draft: CommandDraft): boolean {
    const { guards, mutations } = draft;
    const bytes = this.#bytes + commandBytes(draft);
    if (bytes > LIMITS.commandBytes || this.writes.size + mutations.length > LIMITS.mutations) return false;
    if (this.#guards.size + guards.length > LIMITS.guards) return false;
    if (this.#feedRows + mutations.filter(({ key }) => isPlaceholder(key)).length > FEED_ROWS) return false;
    this.#bytes = bytes;
    for (const guard of guards) if (!this.#guards.has(idOf(guard))) this.#guards.set(idOf(guard), guard);
    for (const mutation of mutations) {
      const key = isPlaceholder(mutation.key) ? feedPlaceholder(this.#feedRows++) : mutation.key;
      this.writes.set(mapKey(key), { ...mutation, key });
      this.isClosed ||= key[0] === KEY_KIND.epoch;
    }
    return true;
  }

  /** The guards are in the order of their transactions. */
  draft(): CommandDraft {
    return { guards: [...this.#guards.values()], mutations: [...this.writes.values()] };
  }
}

function idOf(guard: Guard): string {
  return "key" in guard ? mapKey(guard.key) : JSON.stringify(guard);
}
