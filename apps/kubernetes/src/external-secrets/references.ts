/** Reads the Secrets, ConfigMaps and service accounts that a tenant's object names. */
import { textOf } from "@strongroom/template";
import { SetupError } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { CONFIG_MAPS, type KubeSecret, memberOf, SECRETS, SERVICE_ACCOUNTS } from "../cluster/objects.ts";
import { STATE_LABEL } from "./saved-state.ts";
import type { AccountReference, KeyReference } from "./specs.ts";

/** The shortest lifetime that the API server grants. */
const TOKEN_SECONDS = 600;

/** Follows any reference. The caller has checked that the object may name the namespace. */
export class References {
  readonly #api: KubeApi;
  readonly #namespace: string;

  /** `namespace` applies to references that name none. */
  constructor(api: KubeApi, namespace: string) {
    this.#api = api;
    this.#namespace = namespace;
  }

  /** Returns the value of one key. Throws `SetupError` if it does not exist, or is the controller's own. */
  async text(kind: "Secret" | "ConfigMap", { name, namespace, key = "" }: KeyReference): Promise<string> {
    const target = { name, namespace: namespace || this.#namespace };
    const title = `the ${kind} "${name}" in the namespace "${target.namespace}"`;
    const found = await this.#api.get<KubeSecret>(kind === "Secret" ? SECRETS : CONFIG_MAPS, target);
    if (found === undefined) throw new SetupError(`${title} does not exist`);
    if (found.metadata.labels?.[STATE_LABEL] !== undefined) throw new SetupError(`${title} is a controller's state`);
    const value = memberOf(found.data, key);
    if (value === undefined) throw new SetupError(`${title} has no key "${key}"`);
    const text = kind === "Secret" ? textOf(Buffer.from(value, "base64")) : value;
    await this.#foreign(text.trim());
    return text;
  }

  /** Returns a value of a Secret that will be sent to a server. */
  async credential(reference: KeyReference): Promise<string> {
    const value = (await this.text("Secret", reference)).trim();
    if (value === "") throw new SetupError(`the key "${reference.key}" of the Secret "${reference.name}" is empty`);
    return value;
  }

  /** Requests a new token of a service account. */
  async accountToken(account: AccountReference, expirationSeconds: number = TOKEN_SECONDS): Promise<string> {
    const { name, namespace, audiences = [] } = account;
    const target = { name, namespace: namespace || this.#namespace, subresource: "token" };
    const body = { spec: { audiences, expirationSeconds } };
    const { status } = await this.#api.create<{ status: { token: string } }>(SERVICE_ACCOUNTS, target, body);
    return this.#foreign(status.token);
  }

  /** The controller's account can read every Secret, and the author of a store chooses the server. */
  async #foreign(credential: string): Promise<string> {
    if (await this.#api.isOwnToken(credential)) {
      throw new SetupError("the controller sends no token of its own account: log in with another service account");
    }
    return credential;
  }
}
