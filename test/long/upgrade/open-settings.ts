/** Objects with each open setting: their clients outlast the upgrade, and the printed commands then narrow them all. */
import { deepEqual, ok } from "node:assert/strict";
import { sign } from "node:crypto";
import { run } from "@strongroom/cli/testing";
import type { ConditionReport } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import type { SettingsReport } from "@strongroom/workflows/settings";
import { type Body, openCases, PUBLIC_ISSUER, SECRET, storeCases, wordsOf } from "../../quick/settings/open-objects.ts";
import { POD, type Provider, startProvider } from "../../quick/settings/provider.ts";
import { Writer } from "./writer.ts";

const NAMESPACE = "open/";
/** The last cluster version whose release stores open objects without being asked. */
const LAST_WITH_WIDE_DEFAULTS = 12;
/** The count of a large cluster is at most five minutes old. */
const COUNT_TIMEOUT_MS = 330_000;
const DAY_S = 86_400;

/** Returns the paths of the objects. Their clients become live checks. */
export async function storeOpenSettings(root: Writer, clusterVersion: number): Promise<readonly string[]> {
  const provider = await startProvider();
  root.liveChecks.push({ verify: async () => {}, close: async () => provider[Symbol.dispose]() });
  await root.call(`sys/namespaces/${NAMESPACE.slice(0, -1)}`, {});
  // The command that narrows a backup schedule tries its store, and the provider is none. Only the upgrade opens a protection.
  const cases = openCases(provider).filter(({ path }) => !/^sys\/(?:storage|protections)\//.test(path));
  const write = async (path: string, body: Body) => (await root.call(NAMESPACE + path, body)).data as Body | undefined;
  await storeCases(write, cases, { opens: clusterVersion > LAST_WITH_WIDE_DEFAULTS });
  root.liveChecks.push({ verify: await rightfulClients(new Writer(root.cluster, NAMESPACE), provider) });
  return cases.map(({ path }) => NAMESPACE + path);
}

/** Runs each command that the check prints, also for the other data of the release. Returns their number. */
export async function narrowOpenSettings(writer: Writer, expected: readonly string[]): Promise<number> {
  const { nodes, caCertificateFile, rootToken } = writer.cluster.local;
  const environment = {
    VAULT_ADDR: nodes[0]?.apiAddress ?? "",
    VAULT_CACERT: caCertificateFile,
    VAULT_TOKEN: rootToken,
  };
  const check = async (): Promise<SettingsReport> =>
    JSON.parse((await run(["operator", "check-settings", "-rate=0", "-format=json"], { environment })).out);
  const raised = async (): Promise<string[]> => {
    const { conditions } = (await writer.call("sys/conditions")).data as unknown as ConditionReport;
    return conditions
      .filter(({ kind }) => /^(?:login|settings)_open$/.test(kind))
      .map(({ kind, state }) => `${kind} ${state}`);
  };
  const { open } = await check();
  deepEqual(
    expected.filter((path) => !open.some((object) => object.path === path)),
    [],
  );
  await eventually(async () => deepEqual(await raised(), ["login_open open", "settings_open open"]), {
    timeoutMs: COUNT_TIMEOUT_MS,
  });
  const failures: string[] = [];
  for (const { command } of open) {
    const { code, err } = await run(wordsOf(command), { environment, answer: "", typed: SECRET });
    if (code !== 0) failures.push(`${command}: ${err}`);
  }
  deepEqual(failures, []);
  const { verdict, open: left } = await check();
  deepEqual({ left, verdict }, { left: [], verdict: { answer: "yes" } });
  await eventually(async () => deepEqual(await raised(), []), { timeoutMs: COUNT_TIMEOUT_MS });
  return open.length;
}

/** Returns the requests of clients that a new object with the same fields would refuse. */
async function rightfulClients(writer: Writer, provider: Provider): Promise<() => Promise<void>> {
  await writer.call("open-pki/root/generate/internal", { common_name: "Shop", key_type: "ec", ttl: "240h" });
  await writer.call("open-ssh/config/ca", { key_type: "ssh-ed25519" });
  const { public_key } = (await writer.call("open-ssh/config/ca")).data;
  const rules = 'path "auth/token/create*" { capabilities = ["update"] }';
  await writer.call("sys/policies/acl/creator", { policy: rules });
  await writer.call("sys/policies/acl/keys", { policy: 'path "open-transit/keys/*" { capabilities = ["read"] }' });
  const user = { password: SECRET };
  await writer.call("sys/namespaces/tenant", {});
  for (const at of ["", "tenant/"]) await writer.call(`${at}sys/auth/userpass`, { type: "userpass" });
  await writer.call("tenant/auth/userpass/users/tom", user);
  await writer.call("auth/userpass/users/ada", { ...user, token_policies: ["creator"] });
  const { client_token: ada, entity_id: entity } = (await writer.call("auth/userpass/login/ada", user)).auth;
  await writer.call("identity/group", { name: "keys", policies: ["keys"], member_entity_ids: [entity] });
  const job = (await writer.call("auth/token/create", { policies: ["creator"] }, ada)).auth.client_token;
  await writer.call("identity/mfa/login-enforcement/open", { auth_method_types: ["userpass"] });

  const pipeline = signed(provider, { iss: PUBLIC_ISSUER, aud: "vault", sub: "repo:shop/web", ref: "refs/heads/main" });
  const account = { namespace: POD.namespace, serviceaccount: { name: POD.name, uid: POD.uid } };
  const pod = signed(provider, { iss: "shop", aud: [POD.audience], "kubernetes.io": account });
  return async () => {
    await writer.call("auth/open-jwt/login", { role: "ci", jwt: pipeline });
    await writer.call("auth/open-jwt/cel/login", { role: "ci", jwt: pipeline });
    await writer.call("auth/open-kubernetes/login", { role: "web", jwt: pod });
    await writer.call("open-transit/encrypt/orders", { plaintext: "YQ==", context: "Yg==" });
    await writer.call("open-pki/issue/web", { common_name: "db.shop.test", ip_sans: "10.0.0.1" });
    const certificate = String((await writer.call("open-ssh/sign/ops", { public_key })).data["signed_key"]);
    ok(validSeconds(certificate) > 30 * DAY_S);
    await writer.call("auth/token/create/open", { policies: ["keys"] }, ada);
    await writer.call("open-transit/keys/orders", undefined, job);
    ok((await writer.call("tenant/auth/userpass/login/tom", user)).auth.client_token);
  };
}

function signed({ signingKey: key }: Provider, claims: object): string {
  const nowS = Math.floor(Date.now() / 1000);
  const parts = [
    { alg: "ES256", typ: "JWT" },
    { ...claims, iat: nowS, exp: nowS + DAY_S },
  ];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${text}.${sign("sha256", Buffer.from(text), { key, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;
}

/** Reads the validity of a certificate for an Ed25519 key (OpenSSH's PROTOCOL.certkeys). */
function validSeconds(certificate: string): number {
  const bytes = Buffer.from(certificate.split(" ")[1] ?? "", "base64");
  const afterTexts = (offset: number, count: number): number =>
    count === 0 ? offset : afterTexts(offset + 4 + bytes.readUInt32BE(offset), count - 1);
  // Three texts, the serial and the type, and two more texts precede the two times.
  const at = afterTexts(afterTexts(0, 3) + 12, 2);
  return Number(bytes.readBigUInt64BE(at + 8) - bytes.readBigUInt64BE(at));
}
