/** Resolves the paths that a consumer names, in a request that runs in the namespace of its token. */
import { enclosingOwner, inNamespace, ROOT_NAMESPACE } from "@strongroom/core/common";
import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import { namespacePrefix } from "@strongroom/core/request";
import { policyCheckOf } from "../access/policy-body.ts";
import { type Consumed, folderReadAt, secretReadAt } from "./reports.ts";

type Services = Pick<CoreServices, "mounts" | "namespaces" | "policies">;

export class TokenSecrets {
  readonly #services: Services;
  readonly #systems: readonly SystemBackend[];
  readonly #context: SystemContext;

  constructor(services: Services, systems: readonly SystemBackend[], context: SystemContext) {
    this.#services = services;
    this.#systems = systems;
    this.#context = context;
  }

  /** Returns the secret that `path` reads, if it is in the token's namespace or below it. */
  find(path: string): Consumed | undefined {
    const { transaction: tx, token } = this.#context;
    const secret = this.#fromRoot(path, (whole) => secretReadAt(this.#services, tx, whole));
    return secret && enclosingOwner(secret.namespace, token) && secret;
  }

  /** The same for the folder whose secrets have paths that begin with `path`. */
  findFolder(path: string): Consumed | undefined {
    const { transaction: tx, token } = this.#context;
    const folder = this.#fromRoot(path, (whole) => folderReadAt(this.#services, tx, whole));
    return folder && enclosingOwner(folder.namespace, token) && folder;
  }

  /** Says what the token's list of a folder shows. `path` is the one that `findFolder` has resolved. */
  listing(path: string, { dataPrefix, name }: Consumed): "all" | "filtered" | "denied" {
    const mount = path.slice(0, path.length - name.length - dataPrefix.length);
    const { acl, asked } = this.#check(mount + (dataPrefix === "" ? "" : "metadata/") + name);
    const query = { ...asked, operation: "list" } as const;
    if (acl.checkParameters(query, undefined).outcome !== "allowed") return "denied";
    return acl.listFilters(query).length > 0 ? "filtered" : "all";
  }

  /** Returns the secret that `path` reads, if the token may read it. */
  readable(path: string): Consumed | undefined {
    const secret = this.find(path);
    return secret !== undefined && this.#mayRead(path) ? secret : undefined;
  }

  /** The paths begin at the namespace that the request names. */
  #fromRoot<T>(path: string, use: (path: string) => T): T {
    const { transaction: tx, request } = this.#context;
    return inNamespace(tx, ROOT_NAMESPACE, () => use(namespacePrefix(request) + path));
  }

  #mayRead(path: string): boolean {
    const { acl, asked } = this.#check(path);
    return acl.checkParameters({ ...asked, operation: "read" }, undefined).outcome === "allowed";
  }

  #check(path: string): ReturnType<typeof policyCheckOf> {
    const { transaction: tx, token } = this.#context;
    return this.#fromRoot(path, (whole) => policyCheckOf(this.#services, this.#systems, tx, { token, path: whole }));
  }
}
