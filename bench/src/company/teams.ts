/**
 * Builds a company through the API. Each team has ten people, a group, a policy, two AppRoles with five tokens each, and a
 * shared folder with secrets.
 */
import type { HttpsPool } from "../https-pool.ts";
import { inParallel } from "../in-parallel.ts";

export const PEOPLE_OF_A_TEAM = 10;
const ROLES = ["web", "jobs"];
const TOKENS_OF_A_ROLE = 5;
const SECRETS_OF_A_FOLDER = 25;
const PASSWORD = "correct horse battery staple";

/** The fields of the responses that the builder needs. */
interface Reply {
  readonly data: {
    readonly id: string;
    readonly role_id: string;
    readonly secret_id: string;
    readonly accessor: string;
  };
  readonly auth: { readonly client_token: string };
}

export interface CompanyPlan {
  readonly people: number;
  readonly secretsOfATeam: number;
}

export class CompanyBuilder {
  readonly #pool: HttpsPool;
  readonly #address: string;

  constructor(pool: HttpsPool, address: string) {
    this.#pool = pool;
    this.#address = address;
  }

  /** Returns the tokens of an administrator, and of a member and the lead of the first team. */
  async build({ people, secretsOfATeam }: CompanyPlan): Promise<Record<"administrator" | "member" | "lead", string>> {
    for (const type of ["oidc", "userpass", "approle"]) await this.#send(`sys/auth/${type}`, { type });
    const { accessor } = (await this.#send("sys/auth/oidc")).data;
    await inParallel(people / PEOPLE_OF_A_TEAM, async (number) => {
      const team = teamName(number);
      await this.#send(`sys/policies/acl/${team}`, { policy: policyOf(team) });
      await this.#addPeople(team, accessor);
      for (const role of ROLES) await this.#addRole(team, `${team}-${role}`);
      await this.#addSecrets(team, secretsOfATeam);
    });
    const everything = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';
    await this.#send("sys/policies/acl/administrator", { policy: everything });
    const administrator = await this.#send("identity/entity", { name: "administrator", policies: ["administrator"] });
    await this.#send("sys/policies/acl/lead", { policy: leadPolicyOf(teamName(0)) });
    const lead = await this.#send("identity/entity", { name: "lead", policies: ["lead"] });
    const member = await this.#send(`identity/entity/name/${personName(teamName(0), 0)}`);
    return {
      administrator: await this.#logIn("administrator", administrator.data.id),
      lead: await this.#logIn("lead", lead.data.id),
      member: await this.#logIn("member", member.data.id),
    };
  }

  async #addPeople(team: string, accessor: string): Promise<void> {
    const ids: string[] = [];
    for (let number = 0; number < PEOPLE_OF_A_TEAM; number++) {
      const name = personName(team, number);
      const { id } = (await this.#send("identity/entity", { name })).data;
      await this.#send("identity/entity-alias", { name, canonical_id: id, mount_accessor: accessor });
      ids.push(id);
    }
    const group = await this.#send("identity/group", { name: team, policies: [team], member_entity_ids: ids });
    await this.#send(`sys/shares/secret/${team}/editor:group:${group.data.id}`, {});
  }

  async #addRole(team: string, name: string): Promise<void> {
    const path = `auth/approle/role/${name}`;
    await this.#send(path, { token_policies: [team], token_ttl: "24h" });
    const { role_id } = (await this.#send(`${path}/role-id`)).data;
    const { secret_id } = (await this.#send(`${path}/secret-id`, {})).data;
    for (let count = 0; count < TOKENS_OF_A_ROLE; count++)
      await this.#send("auth/approle/login", { role_id, secret_id });
  }

  async #addSecrets(team: string, count: number): Promise<void> {
    const writes = Array.from({ length: count }, (_, number) => {
      const path = `secret/data/${team}/app-${Math.floor(number / SECRETS_OF_A_FOLDER)}/secret-${number}`;
      return [path, { data: { [`KEY_${number}`]: `${team} ${number}` } }] as const;
    });
    await this.#send("sys/batch-write", { writes: Object.fromEntries(writes) });
  }

  /** Gives an entity a password, and returns the token of its login. */
  async #logIn(name: string, entityId: string): Promise<string> {
    const { accessor } = (await this.#send("sys/auth/userpass")).data;
    await this.#send(`auth/userpass/users/${name}`, { password: PASSWORD });
    await this.#send("identity/entity-alias", { name, canonical_id: entityId, mount_accessor: accessor });
    return (await this.#send(`auth/userpass/login/${name}`, { password: PASSWORD })).auth.client_token;
  }

  async #send(path: string, body?: object): Promise<Reply> {
    const text = await this.#pool.send(this.#address, path, body && JSON.stringify(body)).catch((cause: unknown) => {
      throw new Error(`The request for ${path} has failed`, { cause });
    });
    return JSON.parse(text || "{}") as Reply;
  }
}

export function teamName(number: number): string {
  return `team-${number}`;
}

export function personName(team: string, number: number): string {
  return `${team}-person-${number}`;
}

function leadPolicyOf(team: string): string {
  return [
    `path "sys/shares/secret/${team}/*" { capabilities = ["read", "list", "update", "delete"] }`,
    `path "secret/+/${team}/*" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }`,
  ].join("\n");
}

function policyOf(team: string): string {
  return [
    `path "secret/data/${team}/*" { capabilities = ["read"] }`,
    `path "secret/metadata/${team}/*" { capabilities = ["read", "list"] }`,
    `path "database/creds/${team}" { capabilities = ["read"] }`,
  ].join("\n");
}
