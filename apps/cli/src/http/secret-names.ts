/** Turns the paths in a server's answer into the names that the `kv` commands take. */
import { CATALOGUE } from "@strongroom/catalogue";
import type { Connection } from "./connection.ts";
import { ServerApi } from "./server-api.ts";

type Mounts = Readonly<Record<string, { readonly options?: { readonly version?: string } | null }>>;

/** The starts of the routes that end in a secret's name, such as `data/` and `destroy/`. */
export const SECTIONS: readonly string[] = CATALOGUE.flatMap(({ watchedPrefix, routes }) =>
  watchedPrefix ? routes.flatMap(({ pattern }) => /^[\w-]+\/(?=\*)/.exec(pattern) ?? []) : [],
);

/** Knows the versioned mounts that the token sees. It asks for them at most once, which spends no use of the token. */
export class SecretNames {
  readonly #api: ServerApi;
  #mounts: Promise<readonly string[]> | undefined;

  constructor(connection: Connection) {
    this.#api = new ServerApi({ ...connection, retries: 0 });
  }

  /** `section` is empty if the path already is a name. */
  async split(path: string): Promise<{ mount: string; section: string; name: string } | undefined> {
    this.#mounts ??= this.#load().catch(() => []);
    const mount = (await this.#mounts).find((each) => path.startsWith(each));
    if (mount === undefined) return undefined;
    const section = SECTIONS.find((each) => path.startsWith(each, mount.length)) ?? "";
    return { mount, section, name: path.slice(mount.length + section.length) };
  }

  /** Returns `secret/db` for `secret/data/db`, `secret/db (destroy)` for `secret/destroy/db`, and other paths as they are. */
  async of(path: string): Promise<string> {
    const secret = SECTIONS.some((each) => path.includes(`/${each}`)) ? await this.split(path) : undefined;
    if (!secret?.section) return path;
    const { mount, section, name } = secret;
    // A bare secret/* would include the engine's other routes.
    return mount + name + (section === "data/" && name !== "*" ? "" : ` (${section.slice(0, -1)})`);
  }

  async #load(): Promise<readonly string[]> {
    const { json } = await this.#api.call({ method: "GET", path: "sys/internal/ui/mounts", preflight: true });
    const mounts = (json?.data?.["secret"] ?? {}) as Mounts;
    return Object.keys(mounts).filter((path) => mounts[path]?.options?.version === "2");
  }
}
