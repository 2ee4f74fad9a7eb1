/** A core in this process with people and two KV engines, for the tests of sharing. */

import { enterNamespace, ROOT_NAMESPACE } from "@strongroom/core/common";
import type { CompiledAcl } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { runTransaction } from "@strongroom/storage";
import { type Api, type Call, type Folder, folderOf, type Reply } from "@strongroom/workflows/shares";
import { onTestFinished } from "vitest";
import { Cluster } from "../model/server/cluster.ts";
import { sharingApi } from "../model/server/sharing-api.ts";

export const ALL = ["create", "read", "update", "patch", "delete", "list", "scan", "recover", "sudo"];

export function rule(pattern: string, capabilities: readonly string[], more = ""): string {
  return `path ${JSON.stringify(pattern)} {\n capabilities = ${JSON.stringify(capabilities)}\n ${more}\n}\n`;
}

export const GATE = 'control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }';

/** `secret/` has versions, and `old/` has none. */
export function folder(path: string): Folder {
  const [mount = ""] = path.split("/");
  return folderOf({ mount: `${mount}/`, hasVersions: mount !== "old" }, path.slice(mount.length + 1));
}

export class Office {
  readonly cluster: Cluster;
  /** Acts with the root token. */
  readonly api: Api;
  readonly ids: Map<string, string> = new Map();
  readonly #namespace: string;
  readonly #tokens = new Map<string, string>();

  private constructor(cluster: Cluster, namespace: string) {
    this.cluster = cluster;
    this.#namespace = namespace;
    this.api = sharingApi(cluster.nodes[0], namespace);
  }

  /** The caller closes `cluster`. */
  static async start(namespace = ""): Promise<Office> {
    const office = new Office(await Cluster.start(), namespace);
    if (namespace !== "") await office.cluster.send("update", `sys/namespaces/${namespace.slice(0, -1)}`, { body: {} });
    await office.write("sys/mounts/secret", { type: "kv-v2" });
    await office.write("sys/mounts/old", { type: "kv" });
    await office.write("sys/auth/userpass", { type: "userpass" });
    return office;
  }

  /** Starts an office for one test, with secrets in and beside `shop/` of both engines. */
  static async open(namespace = ""): Promise<Office> {
    const office = await Office.start(namespace);
    onTestFinished(() => office.cluster.close());
    for (const name of ["shop/db", "shop/prod/db", "shopping/list", "payroll", "team/a/key", "team/b/key"]) {
      await office.write(`secret/data/${name}`, { data: { password: `first of ${name}` } });
      await office.write(`old/${name}`, { password: `first of ${name}` });
    }
    return office;
  }

  async write(path: string, body: object): Promise<Reply<Record<string, string>>> {
    return present(await this.api.send({ operation: "update", path, body }), `${path} exists`) as Reply<
      Record<string, string>
    >;
  }

  async read<Data = Record<string, string>>(path: string): Promise<Data | undefined> {
    return (await this.api.send({ operation: "read", path }))?.data as Data | undefined;
  }

  async policy(name: string, ...rules: readonly string[]): Promise<void> {
    await this.write(`sys/policies/acl/${name}`, { policy: rules.join("") || "# empty" });
  }

  /** Creates a user with policies of its own, and logs it in. */
  async person(name: string, ...policies: readonly string[]): Promise<void> {
    await this.write(`auth/userpass/users/${name}`, { password: "pw", token_policies: policies });
    await this.logIn(name);
  }

  async logIn(name: string): Promise<void> {
    const { auth } = await this.write(`auth/userpass/login/${name}`, { password: "pw" });
    const token = auth?.client_token ?? "";
    this.#tokens.set(name, token);
    const { data } = (await this.as(name).send({ operation: "read", path: "auth/token/lookup-self" })) ?? {};
    this.ids.set(name, (data as { entity_id: string }).entity_id);
  }

  async group(name: string, policies: readonly string[], ...members: readonly string[]): Promise<void> {
    const { data } = await this.write(`identity/group/name/${name}`, {
      policies,
      member_entity_ids: members.map((each) => this.ids.get(each)),
    });
    if (data?.["id"] !== undefined) this.ids.set(name, data["id"]);
  }

  /** `who` is the name of a person, or a token. */
  tokenOf(who: string): string {
    return this.#tokens.get(who) ?? who;
  }

  as(who: string): Api {
    return sharingApi(this.cluster.nodes[0], this.#namespace, this.tokenOf(who));
  }

  /** Sends a request, and says whether it was allowed. */
  async tries(
    who: string,
    operation: Call["operation"],
    path: string,
    body?: object,
  ): Promise<"allowed" | "gated" | "denied"> {
    try {
      await this.as(who).send({
        operation,
        path,
        ...(operation === "update" && { body: body ?? { data: { password: "new" } } }),
      });
      return "allowed";
    } catch (error) {
      if ((error as { status?: number }).status !== 403) throw error;
      return /approval/.test(String(error)) ? "gated" : "denied";
    }
  }

  async names(who: string, path: string, query = {}): Promise<unknown> {
    const reply = await this.as(who).send({ operation: "list", path, query });
    return (reply?.data as { keys?: string[] } | undefined)?.keys ?? [];
  }

  /** Returns the paths of all shares, and the names of the policies and groups that serve one. */
  async objects(): Promise<readonly string[]> {
    const at = async (path: string) => (await this.names(this.cluster.nodes[0].rootToken, path)) as string[];
    const named = [...(await at("sys/policies/acl/")), ...(await at("identity/group/name/"))];
    return [...(await at("sys/shares/")), ...named.filter((name) => name.startsWith("share/"))];
  }

  /** Returns the ACL with which the other node decides a person's requests. */
  async aclOf(who: string): Promise<CompiledAcl> {
    const { store, services } = this.cluster.other;
    const { authenticator } = services.tokens;
    const { result } = await runTransaction(
      store,
      (tx) => {
        enterNamespace(tx, services.namespaces.tree(tx, "read").all[0] ?? ROOT_NAMESPACE);
        const entry = authenticator.find(
          tx,
          authenticator.present(Buffer.from(this.tokenOf(who))),
          "read",
          store.logTimeMs(),
        );
        return services.policies.aclOf(tx, present(entry, "the token is valid"), "read");
      },
      { mode: "read", deadlineMs: store.clock.monotonicMs() + 60_000 },
    );
    return result;
  }

  /** Returns the subjects of a condition as one text. */
  async condition(kind: string): Promise<string> {
    const { conditions = [] } = (await this.read<{ conditions: { kind: string }[] }>("sys/conditions")) ?? {};
    return conditions.flatMap((each) => (each.kind === kind ? JSON.stringify(each) : [])).join();
  }
}
