/** The plugins of one worker. Their package is loaded at the first use, so a server without plugins has none of it. */
import { SealedError } from "@strongroom/barrier";
import type { DatabasePlugins, PluginBackends, PluginEntry } from "@strongroom/logical";
import type { PluginParts, PluginRuntime } from "@strongroom/plugins";

type Backends = PluginBackends<PluginEntry>;

interface Loaded {
  readonly library: typeof import("@strongroom/plugins");
  readonly runtime: PluginRuntime;
}

export class NodePlugins {
  readonly #parts: PluginParts;
  #loaded: Promise<Loaded> | undefined;
  #backends: Backends | undefined;
  #databases: DatabasePlugins | undefined;
  #isClosed = false;

  constructor(parts: PluginParts) {
    this.#parts = parts;
  }

  /** Throws `SealedError` once the worker ends. */
  async load(): Promise<Loaded> {
    if (this.#isClosed) throw new SealedError();
    this.#loaded ??= import("@strongroom/plugins").then((library) => ({
      library,
      runtime: new library.PluginRuntime(this.#parts),
    }));
    return this.#loaded;
  }

  /** Returns what runs secrets engines and logins. Throws like `load`. */
  async backends(): Promise<Backends> {
    const { library, runtime } = await this.load();
    this.#backends ??= library.pluginBackends(runtime);
    return this.#backends;
  }

  /** Returns what runs database plugins. Throws like `load`. */
  async databases(): Promise<DatabasePlugins> {
    const { library, runtime } = await this.load();
    this.#databases ??= new library.PluginDatabases(runtime);
    return this.#databases;
  }

  /** Ends all processes. A worker must wait for this, because no other thread collects their exit status. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#backends?.close();
    await (await this.#loaded)?.runtime.close();
  }
}
