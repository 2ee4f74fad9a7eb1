/** The connections, tokens and keys of one mount, which are kept until its configuration changes. */
import { isDeepStrictEqual } from "node:util";
import type { MountInfo } from "@strongroom/logical";

export type CallingMount = Pick<MountInfo, "mayUseNodeCredentials">;

export class PerMount<Config, T> {
  readonly #create: (config: Config, mount: CallingMount) => T;
  #held: { readonly source: unknown; readonly value: T } | undefined;

  constructor(create: (config: Config, mount: CallingMount) => T) {
    this.#create = create;
  }

  of(config: Config, mount: CallingMount): T {
    // A mount can move to another namespace.
    const source = [config, mount.mayUseNodeCredentials];
    if (this.#held === undefined || !isDeepStrictEqual(this.#held.source, source))
      this.#held = { source, value: this.#create(config, mount) };
    return this.#held.value;
  }

  clear(): void {
    this.#held = undefined;
  }
}
