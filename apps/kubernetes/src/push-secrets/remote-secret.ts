/** One secret in KV that PushSecrets write. Its custom metadata says which namespace it belongs to. */
import { type Delivery, parseObject } from "@strongroom/delivery";
import { fromUtf8 } from "@strongroom/runtime";
import { parseJson, toJson, type Value } from "@strongroom/template";
import { SetupError } from "../cluster/errors.ts";
import { memberAt } from "../external-secrets/fetch.ts";
import { messageOf, newBudget } from "../external-secrets/limits.ts";
import { kvPath } from "../external-secrets/paths.ts";
import type { Place } from "./plan.ts";

export type Members = ReadonlyMap<string, Value>;

/** external-secrets writes only secrets with this mark, so it can take them back. */
const MANAGED = ["managed-by", "external-secrets"] as const;
const NAMESPACE_TAG = "kubernetes-namespace";
/** KV version 1 has no metadata, so external-secrets keeps the marks in this member. */
const TAGS_MEMBER = "custom_metadata";

export class RemoteSecret {
  /** Undefined if the secret does not exist, or its newest version is deleted. */
  data: Members | undefined;
  tags: Members = new Map();
  readonly #delivery: Pick<Delivery, "send" | "token">;
  readonly #path: string;
  /** Undefined in KV version 1. */
  readonly #metadataPath: string | undefined;
  #version: Value = 0n;
  /** The mount's UUID and the path below it, which are the same at every address of the server. */
  #identity = "";

  private constructor(delivery: Pick<Delivery, "send" | "token">, { source: { provider }, item, path }: Place) {
    this.#delivery = delivery;
    this.#path = path;
    this.#metadataPath =
      provider.version === "v2" ? kvPath(provider, item.match.remoteRef.remoteKey, "metadata") : undefined;
  }

  /** Throws `SetupError` if the place is not in a KV engine of the store's version, or the server refuses. */
  static async read(delivery: Pick<Delivery, "send" | "token">, place: Place): Promise<RemoteSecret> {
    const remote = new RemoteSecret(delivery, place);
    await remote.#load();
    return remote;
  }

  /** Says who may write the secret: anyone if it is new, a namespace, external-secrets, or no PushSecret. */
  get owner(): "new" | "foreign" | "external-secrets" | { readonly namespace: Value } {
    const namespace = this.tags.get(NAMESPACE_TAG);
    if (this.tags.get(MANAGED[0]) === MANAGED[1]) return namespace === undefined ? "external-secrets" : { namespace };
    return this.data === undefined && Number(this.#version) === 0 && this.tags.size === 0 ? "new" : "foreign";
  }

  /** True if both are one secret, even if their stores spell the server or the namespace differently. */
  isSameSecretAs(other: RemoteSecret): boolean {
    return this.#identity === other.#identity;
  }

  /** Writes what differs, with the marks of `namespace`. Returns true if the data has changed. */
  async write(
    data: Members,
    { tags, namespace }: { readonly tags: Members; readonly namespace: string },
  ): Promise<boolean> {
    const marked = new Map([...tags, MANAGED, [NAMESPACE_TAG, namespace]]);
    const [hasData, hasTags] = [isSame(this.data, data), isSame(this.tags, marked)];
    if (this.#metadataPath === undefined) {
      // The member is data for its readers, so a secret of external-secrets keeps it until its values change.
      if (!hasData) await this.#send("POST", this.#path, new Map([...data, [TAGS_MEMBER, marked]]));
      return !hasData;
    }
    // The marks come first, or a crash would leave a secret that looks like another writer's.
    if (!hasTags) await this.#send("POST", this.#metadataPath, new Map([[TAGS_MEMBER, marked]]));
    if (hasData) return false;
    const options = new Map([["cas", this.#version]]);
    await this.#send(
      "POST",
      this.#path,
      new Map<string, Value>([
        ["data", new Map(data)],
        ["options", options],
      ]),
    );
    return true;
  }

  /** In KV version 2 this deletes only the newest version, which `kv undelete` brings back. */
  async delete(): Promise<void> {
    await this.#send("DELETE", this.#path);
  }

  async #load(): Promise<void> {
    const mount = memberAt(await this.#send("GET", `sys/internal/ui/mounts/${this.#path}`), "data");
    const actual = memberAt(mount, "options")?.get("version") === "2" ? 2 : 1;
    const type = mount?.get("type");
    // Elsewhere a write could do anything that the store's token may do.
    if (type !== "kv" && type !== "generic") throw new SetupError(`${this.#path} is not in a KV engine`);
    if (actual !== (this.#metadataPath === undefined ? 1 : 2)) {
      throw new SetupError(`the mount of ${this.#path} has KV version ${actual}: correct the store's version`);
    }
    const mountPath = mount?.get("path");
    const name = typeof mountPath === "string" ? this.#path.slice(mountPath.length) : this.#path;
    this.#identity = JSON.stringify([mount?.get("uuid"), name]);
    if (this.#metadataPath === undefined) {
      const all = memberAt(await this.#send("GET", this.#path), "data");
      this.tags = memberAt(all, TAGS_MEMBER) ?? new Map();
      this.data = all && new Map([...all].filter(([name]) => name !== TAGS_MEMBER));
      return;
    }
    // The version is read before the data, so that a write in between fails the check-and-set.
    const metadata = memberAt(await this.#send("GET", this.#metadataPath), "data");
    this.tags = memberAt(metadata, TAGS_MEMBER) ?? new Map();
    this.#version = metadata?.get("current_version") ?? 0n;
    this.data = memberAt(memberAt(await this.#send("GET", this.#path), "data"), "data");
  }

  /** Returns undefined if a GET finds nothing. The text of the response is parsed here to keep the digits of numbers. */
  async #send(method: "GET" | "POST" | "DELETE", path: string, body?: Map<string, Value>): Promise<Value | undefined> {
    const reply = await this.#delivery.send({
      method,
      target: `/v1/${path.split("/").map(encodeURIComponent).join("/")}`,
      // With `authenticate` the delivery would take its token for a shared one, and never revoke it.
      headers: { "x-vault-token": this.#delivery.token ?? "", ...(body && { "content-type": "application/json" }) },
      body: body && toJson(body, newBudget()),
    });
    const text = fromUtf8(reply.body);
    if (reply.status < 300) return text === "" ? undefined : parseJson(text);
    const { errors = [], data } = parseObject(text) ?? { errors: ["the response is not JSON"] };
    const reason = messageOf([errors].flat().map(String).join("; "));
    if (method === "GET" && reply.status === 404 && (reason === "" || data)) return undefined;
    const capability = { GET: "read", POST: "create and update", DELETE: "delete" }[method];
    if (reply.status === 403) throw new SetupError(`permission denied: the login needs ${capability} on ${path}`);
    throw new SetupError(`${method} ${path} fails with status ${reply.status}: ${reason}`);
  }
}

/** Compares two objects, whatever the order of their members. */
export function isSame(a: Members | undefined, b: Members): boolean {
  return a !== undefined && toJson(new Map(a), newBudget()) === toJson(new Map(b), newBudget());
}
