/** The mounts, roles and tokens that several kinds need. Each is created at its first use, so a selection starts quickly. */

import { StrongroomClient } from "@strongroom/client";
import { type Connection, connectionsTo } from "../connection.ts";
import { inParallel } from "../in-parallel.ts";
import { enableJwt, JWT_ROLE, POD_CLAIMS } from "../jwt-login.ts";
import { leaderFirst, type Subject } from "../subject.ts";
import { KEYS } from "../wrk.ts";
import type { Postgres } from "./postgres.ts";

const PERSON_GROUPS = 20;

/** Returns the body of a write whose value has 512 bytes. */
export function secretOf(n: number): { readonly data: { readonly value: string } } {
  return { data: { value: String(n).padEnd(512, "v") } };
}

export class Fixtures {
  readonly subject: Subject;
  readonly postgres: Postgres;
  readonly #created = new Map<string, unknown>();
  #connections: readonly Connection[] = [];
  #clients: readonly StrongroomClient[] = [];

  constructor(subject: Subject, postgres: Postgres) {
    this.subject = subject;
    this.postgres = postgres;
  }

  /** Returns the connections of one kind, which `disconnect` closes. */
  async connections(count: number, leaderOnly: boolean): Promise<readonly Connection[]> {
    const subject = await leaderFirst(this.subject);
    this.#connections = connectionsTo(
      leaderOnly ? { ...subject, targets: subject.targets.slice(0, 1) } : subject,
      count,
    );
    return this.#connections;
  }

  /** Returns a gRPC client of each node, which `disconnect` closes; none for a product without gRPC. */
  async grpcClients(token: string): Promise<readonly StrongroomClient[]> {
    const { addresses = [], ca: caCert } = this.subject;
    const connecting = addresses.map((address) =>
      StrongroomClient.connect({ address, discover: false, caCert, token }),
    );
    this.#clients = await Promise.all(connecting);
    return this.#clients;
  }

  disconnect(): void {
    for (const client of this.#clients) client.close();
    this.#clients = [];
    for (const connection of this.#connections) connection.close();
  }

  /** Writes as root, and returns the response's `auth` or `data`. */
  async write(path: string, body: object = {}): Promise<Readonly<Record<string, unknown>>> {
    const { auth, data } = await this.subject.asRoot("POST", path, body);
    return (auth ?? data ?? {}) as Record<string, unknown>;
  }

  mount(type: string): Promise<unknown> {
    return this.#once(type, () => this.write(`sys/mounts/${type}`, { type }));
  }

  /** Fills the folder `secret/bench`. */
  secrets(): Promise<unknown> {
    return this.#once("secrets", () => inParallel(KEYS, (n) => this.write(`secret/data/bench/${n}`, secretOf(n))));
  }

  async newToken(fields: object = {}): Promise<string> {
    const auth = await this.write("auth/token/create", { policies: ["bench"], ttl: "24h", ...fields });
    return String(auth["client_token"]);
  }

  manyTokens(): Promise<readonly string[]> {
    return this.#once("tokens", () => inParallel(KEYS, () => this.newToken()));
  }

  /** Returns the body of a login for a token of this type. */
  async jwtLogin(type: "service" | "batch"): Promise<object> {
    const jwt = (await this.#signer())(POD_CLAIMS);
    await this.write(`auth/jwt/role/${type}`, { ...JWT_ROLE, token_type: type, token_policies: ["application"] });
    return { role: type, jwt };
  }

  /** Returns the body of a login by a person whose groups, which the provider names, each have a policy. */
  personLogin(): Promise<object> {
    return this.#once("person", async () => {
      const signed = await this.#signer();
      const { data } = await this.subject.asRoot("GET", "sys/auth");
      const mount_accessor = (data as Record<string, { readonly accessor: string }>)["jwt/"]?.accessor;
      const groups = await inParallel(PERSON_GROUPS, async (i) => {
        const [name, folder] = [`department-${i}`, i === 0 ? "bench" : `department-${i}`];
        const policy = `path "secret/data/${folder}/*" { capabilities = ["read"] }`;
        await this.write(`sys/policies/acl/${name}`, { policy });
        const { id } = await this.write("identity/group", { name, type: "external", policies: [name] });
        await this.write("identity/group-alias", { name, mount_accessor, canonical_id: id });
        return name;
      });
      const claims = {
        user_claim: "email",
        groups_claim: "groups",
        bound_claims: {},
        claim_mappings: { name: "name" },
      };
      await this.write("auth/jwt/role/person", { ...JWT_ROLE, ...claims });
      const person = { sub: crypto.randomUUID(), email: "ada@bench.test", email_verified: true, name: "Ada", groups };
      return { role: "person", jwt: signed(person) };
    });
  }

  /** Returns the token of most kinds. It comes from a login, so it has an entity. */
  applicationToken(): Promise<string> {
    return this.#once("application", async () => {
      const policy = 'path "*" { capabilities = ["list", "read", "create", "update"] }';
      await this.write("sys/policies/acl/application", { policy });
      return String((await this.write("auth/jwt/login", await this.jwtLogin("service")))["client_token"]);
    });
  }

  /** Returns the key's name. */
  async transitKey(type: string): Promise<string> {
    await this.mount("transit");
    await this.#once(type, () => this.write(`transit/keys/${type}`, { type }));
    return type;
  }

  /** Returns the role's name. */
  async pkiRole(name: "stored" | "unstored"): Promise<string> {
    await this.mount("pki");
    const root = { key_type: "ec", common_name: "Bench CA", ttl: "720h" };
    await this.#once("root", () => this.write("pki/root/generate/internal", root));
    const role = { key_type: "ec", ttl: "24h", allow_any_name: true, no_store: name === "unstored" };
    await this.write(`pki/roles/${name}`, role);
    return name;
  }

  #signer(): ReturnType<typeof enableJwt> {
    return this.#once("jwt", () => enableJwt((path, body) => this.write(path, body)));
  }

  /** A failure is not kept, so the next kind tries again. */
  async #once<T>(name: string, create: () => Promise<T>): Promise<T> {
    if (!this.#created.has(name)) this.#created.set(name, await create());
    return this.#created.get(name) as T;
  }
}
