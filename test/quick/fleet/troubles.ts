/**
 * The events of the year that are no machine's fault: its files are good, so it must go on with a database user that works.
 * Each event ends its trouble before it returns.
 */
import type { Cluster } from "./cluster.ts";
import { type ModelDatabase, PLUGIN } from "./database.ts";
import type { Machine } from "./machine.ts";
import { MAIL } from "./programs.ts";

interface Scene {
  readonly cluster: Cluster;
  readonly database: ModelDatabase;
  readonly machines: readonly Machine[];
  /** Starts `run` without `-on-change`, which can only renew the user that its program has. */
  readonly startJob: () => Promise<Machine>;
  /** Changes the secret, and checks that each machine gets the new value and has a user that works. */
  readonly expectServed: () => Promise<void>;
  readonly violate: (law: string, detail: string) => void;
}

const USUAL_TTL = "1h";
/** A lease of this many seconds is renewed after 68 to 80 of them. */
const SHORT_TTL_S = 120;
const STEP_S = 6;

export class Troubles {
  readonly #scene: Scene;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  async prepare(): Promise<void> {
    const { cluster } = this.#scene;
    await cluster.write("sys/mounts/database", { type: "database" });
    await cluster.write("database/config/shop", {
      plugin_name: PLUGIN,
      connection_url: "postgresql://{{username}}:{{password}}@127.0.2.1/shop",
      username: "strongroom",
      password: "unused",
      allowed_roles: "shop",
    });
    await cluster.write("database/roles/shop", {
      db_name: "shop",
      creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
      default_ttl: USUAL_TTL,
      max_ttl: "24h",
    });
    await this.#writeMail("password");
  }

  /** All machines need a new user while each takes `seconds`, which is less than the server waits. */
  async slowEngine(seconds: number): Promise<void> {
    const { database, machines, violate } = this.#scene;
    const before = database.created;
    database.delayMs = seconds * 1000;
    await this.#revokeUsers();
    await this.#pass(2 * seconds + 10, 1);
    for (const machine of machines) if (!this.#hasUser(machine)) violate("gives up early", machine.kind);
    if (database.created - before > machines.length)
      violate("too many users", `${database.created - before} for ${machines.length} machines`);
    database.delayMs = 0;
    await this.#pass(seconds, 1);
  }

  /** The database is away when the leases are due for renewal, and returns well before they end. */
  awayAtRenewal(): Promise<void> {
    const { database } = this.#scene;
    return this.#withShortLives(async () => {
      await this.#pass(60);
      database.isAway = true;
      await this.#pass(24);
      database.isAway = false;
    });
  }

  lowerUserTtl(): Promise<void> {
    return this.#withShortLives(() => this.#setTtls({ user: SHORT_TTL_S / 2, token: SHORT_TTL_S }));
  }

  lowerTokenTtl(): Promise<void> {
    return this.#withShortLives(() => this.#setTtls({ user: SHORT_TTL_S, token: SHORT_TTL_S / 2 }));
  }

  /** The open streams stay, so only the node's refusals can send its clients to another. */
  async fillAuditDisk(host: string): Promise<void> {
    const { cluster, expectServed } = this.#scene;
    cluster.unaudited = host;
    await this.#revokeUsers();
    await expectServed();
    cluster.unaudited = undefined;
  }

  deleteSecret(): Promise<void> {
    return this.#withoutMail(() => this.#scene.cluster.node.call("delete", "kv/data/mail"));
  }

  renameKey(): Promise<void> {
    return this.#withoutMail(() => this.#writeMail("passphrase"));
  }

  /** The other sources must go on, and the broken one keeps its last value. */
  async #withoutMail(breakIt: () => Promise<unknown>): Promise<void> {
    const { machines, expectServed, violate } = this.#scene;
    await breakIt();
    await this.#pass(2, 1);
    await this.#revokeUsers();
    await expectServed();
    for (const { kind, program } of machines)
      if (program?.mail !== undefined && program.mail() !== MAIL) violate("last value lost", kind);
    await this.#writeMail("password");
  }

  /** Gives all machines and a job new tokens and users with short TTLs. No user in use may end for the next two of those. */
  async #withShortLives(disturb: () => Promise<void>): Promise<void> {
    const { cluster, machines, startJob, expectServed, violate } = this.#scene;
    await this.#setTtls({ user: SHORT_TTL_S, token: SHORT_TTL_S });
    await cluster.write("sys/leases/revoke-prefix/auth/approle/login", {});
    await expectServed();
    const job = await startJob();
    await this.#pass(1, 1);
    await disturb();
    for (let seconds = 0; seconds < 2 * SHORT_TTL_S; seconds += STEP_S) {
      for (const machine of [...machines, job]) if (!this.#hasUser(machine)) violate("user ended", machine.kind);
      await cluster.leap(STEP_S * 1000);
    }
    job.kill();
    await this.#setTtls({ user: USUAL_TTL, token: USUAL_TTL });
    await cluster.write("sys/leases/revoke-prefix/auth/approle/login", {});
  }

  #hasUser({ program }: Machine): boolean {
    return this.#scene.database.users.has(program?.user() ?? "");
  }

  async #setTtls({ user, token }: Readonly<Record<"user" | "token", number | string>>): Promise<void> {
    await this.#scene.cluster.write("database/roles/shop", { default_ttl: user });
    await this.#scene.cluster.write("auth/approle/role/shop", { token_ttl: token });
  }

  #revokeUsers(): Promise<void> {
    return this.#scene.cluster.write("sys/leases/revoke-prefix/database/creds/shop", { sync: false });
  }

  #writeMail(key: string): Promise<void> {
    return this.#scene.cluster.write("kv/data/mail", { data: { [key]: MAIL } });
  }

  async #pass(seconds: number, step: number = STEP_S): Promise<void> {
    for (let passed = 0; passed < seconds; passed += step) await this.#scene.cluster.leap(step * 1000);
  }
}
