/** The names and addresses of a mount's pages. An object's page has its API path. */
import type { Mount } from "../../api/node.ts";
import { encodePath, queryString } from "../../api/paths.ts";
import type { Rules } from "../../api/rules.ts";
import type { Place } from "../../components/layout.tsx";
import { type Collection, type Endpoint, filled, type MountDescription, titleOf } from "../../forms/description.ts";
import type { MountKind } from "./mounts.tsx";
import { type Task, tasksOf } from "./tasks.ts";

export const RUNNABLE = ["read", "list", "update", "delete"] as const;
export type Runnable = (typeof RUNNABLE)[number];

/** Each operation needs one of these capabilities. */
export const CAPABILITIES = {
  read: ["read"],
  list: ["list"],
  update: ["create", "update"],
  delete: ["delete"],
} as const;

/** The operations on one object that its page links to. The others are under "All operations". */
const USUAL_PARTS = ["config", "rotate", "password"];

export class MountPlaces {
  readonly #kind: MountKind;
  readonly #path: string;
  readonly #endpoints: readonly Endpoint[];
  readonly tasks: readonly (Task & { readonly endpoint: Endpoint })[];
  readonly home: Place;
  readonly all: Place;

  constructor(kind: MountKind, mount: Mount, { endpoints }: MountDescription) {
    const { path } = mount;
    this.#kind = kind;
    this.#path = path;
    this.#endpoints = endpoints;
    this.tasks = tasksOf(mount).flatMap((task) => {
      const endpoint = this.endpointAt(task.pattern);
      return endpoint ? [{ ...task, endpoint }] : [];
    });
    this.home = { text: path.slice(kind.prefix.length, -1), href: this.#hrefOf(path) };
    this.all = { text: "All operations", href: `${this.home.href}?run=all` };
  }

  /** Returns the endpoint with a pattern below the mount. */
  endpointAt(pattern: string): Endpoint | undefined {
    return this.#endpoints.find((endpoint) => endpoint.pattern === this.#path + pattern);
  }

  /** `name` is the value of the endpoint's first parameter. */
  ofOperation(operation: Runnable, { pattern }: Endpoint, name?: string): Place {
    const text = this.#below(pattern);
    return { text, href: this.home.href + queryString({ run: `${operation} ${text}`, name }) };
  }

  ofTask({ title, operation, endpoint }: MountPlaces["tasks"][number], name?: string): Place {
    return { ...this.ofOperation(operation, endpoint, name), text: title };
  }

  ofCollection({ prefix, listPath }: Collection): Place {
    return { text: titleOf(this.#below(listPath)), href: this.#hrefOf(prefix) };
  }

  ofSetting({ pattern }: Endpoint): Place {
    const name = this.#below(pattern).replace("config/", "");
    // `config/keys` must not read like the list `keys` above it.
    return {
      text: titleOf(this.endpointAt(name)?.operations.list ? `${name} config` : name),
      href: this.#hrefOf(pattern),
    };
  }

  /** Returns a page that has the path of an endpoint below the mount. */
  at(text: string, pattern: string): Place {
    return { text, href: this.#hrefOf(this.#path + pattern) };
  }

  /** Lists what the token can do with one object. */
  forItem({ listPath, endpoint }: Collection, name: string, { may }: Pick<Rules, "may">): Place[] {
    const allows = ({ pattern }: Endpoint, operation: Runnable): boolean =>
      may(
        filled(pattern, () => name),
        ...CAPABILITIES[operation],
      );
    const uses = this.tasks
      .filter(
        (task) =>
          task.names !== undefined && this.#path + task.names === listPath && allows(task.endpoint, task.operation),
      )
      .map((task) => this.ofTask(task, name));
    const parts = USUAL_PARTS.flatMap((part) => {
      const found = this.endpointAt(`${this.#below(endpoint.pattern)}/${part}`);
      return found && allows(found, "update")
        ? [{ ...this.ofOperation("update", found, name), text: titleOf(part) }]
        : [];
    });
    return [...uses, ...parts];
  }

  #below(path: string): string {
    return path.slice(this.#path.length);
  }

  #hrefOf(path: string): string {
    return `${this.#kind.page}/${encodePath(path.slice(this.#kind.prefix.length))}`;
  }
}
