import type { Network } from "@strongroom/test/network";

export interface ClusterOptions {
  readonly directory: string;
  readonly basePort: number;
  /** Default 3. */
  readonly nodes?: number;
  /** Proxies through which the nodes reach each other. By default they connect directly. */
  readonly network?: Network;
  readonly pluginDirectory?: string;
}

/** A server or cluster under load. */
export interface Servers {
  readonly name: string;
  /** `https://host:port` of each node. */
  readonly targets: readonly string[];
  /** Of all its processes. */
  pids(): readonly number[];
  close(): Promise<void>;
}

/** Servers that `prepare` has set up. */
export interface Subject extends Servers {
  /** The CA of the nodes' certificates, in PEM. */
  readonly ca: string;
  /** The gRPC listeners, which only Strongroom has. */
  readonly addresses?: readonly string[];
  readonly asRoot: Call;
  /** A token whose one policy allows what the benchmark does. */
  readonly token: string;
  readonly roleId: string;
  readonly secretId: string;
}

/** The policy of the benchmark's token and role. */
const POLICY = `path "secret/data/*" { capabilities = ["create", "read", "update"] }
path "auth/token/create" { capabilities = ["update"] }`;

export type Call = (method: "GET" | "POST", path: string, body?: object) => Promise<Readonly<Record<string, unknown>>>;

/** Sets up an audit file, a policy, a token and a role with that policy, by the same requests for every subject. */
export async function prepare(
  call: Call,
  auditFile: string | undefined,
): Promise<Pick<Subject, "asRoot" | "token" | "roleId" | "secretId">> {
  if (auditFile !== undefined) {
    await call("POST", "sys/audit/file", { type: "file", options: { file_path: auditFile } });
  }
  await call("POST", "sys/policies/acl/bench", { policy: POLICY });
  await call("POST", "sys/auth/approle", { type: "approle" });
  await call("POST", "auth/approle/role/bench", { token_policies: ["bench"], token_ttl: "1h" });
  const role = await call("GET", "auth/approle/role/bench/role-id");
  const secret = await call("POST", "auth/approle/role/bench/secret-id", {});
  const made = await call("POST", "auth/token/create", { policies: ["bench"], ttl: "24h" });
  const dataOf = (answer: Readonly<Record<string, unknown>>) => answer["data"] as Readonly<Record<string, string>>;
  const auth = made["auth"] as Readonly<Record<string, string>>;
  return {
    asRoot: call,
    token: String(auth["client_token"]),
    roleId: String(dataOf(role)["role_id"]),
    secretId: String(dataOf(secret)["secret_id"]),
  };
}

/** Returns the subject with as many targets, of which its present leader is the first. */
export async function leaderFirst(subject: Subject): Promise<Subject> {
  const { leader_address: leader } = await subject.asRoot("GET", "sys/leader");
  if (typeof leader !== "string" || leader === "") throw new Error(`${subject.name} has no leader`);
  return { ...subject, targets: [...new Set([leader, ...subject.targets])].slice(0, subject.targets.length) };
}
