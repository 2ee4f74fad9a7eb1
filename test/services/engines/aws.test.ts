/** The aws auth method and the use of the node's credentials, against moto. */

import { awsAuthFactory } from "@strongroom/auth";
import { keysOf, signIdentityRequest } from "@strongroom/cloud/aws";
import {
  ACCOUNT,
  EffectMount,
  EngineTrials,
  faultContract,
  HttpProxy,
  type Keys,
  loginTrials,
  Moto,
  policyAllowing,
} from "@strongroom/secrets/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { DevApi, refusal } from "../dev-api.ts";
import { commandsOf, exampleOf, fieldsOf, runScript } from "../docs/guide.ts";

const SERVER_ID = "secrets.test";
const OTHER_ACCOUNT = "arn:aws:iam::222222222222";

const moto = new Moto();
const api = new DevApi({ AWS_ACCESS_KEY_ID: "node", AWS_SECRET_ACCESS_KEY: "node" });
let ada: Keys;

async function logIn(role: string, keys: Keys) {
  const signed = await signIdentityRequest({ ...keys, region: "", serverId: SERVER_ID }, AbortSignal.timeout(50_000));
  return api.send("POST auth/aws/login", { role, ...signed });
}

const bind = (role: string, arn: string, more: object = {}) =>
  api.write(`auth/aws/role/${role}`, { bound_iam_principal_arn: arn, policies: "app", ...more });
const createRole = (Path: string, keys?: Keys) =>
  moto.iam((iam) => iam.createRole({ RoleName: "web", Path, AssumeRolePolicyDocument: "{}" }), keys);
const assume = async (RoleArn: string) =>
  keysOf((await moto.sts((sts) => sts.assumeRole({ RoleArn, RoleSessionName: "job" }))).Credentials);

beforeAll(async () => {
  ada = await moto.createUser("Ada");
  await createRole("/apps/");
  await api.write("sys/auth/aws", { type: "aws" });
  await api.write("auth/aws/config/client", {
    ...moto.fields(await moto.createUser("method")),
    iam_server_id_header_value: SERVER_ID,
  });
  await bind("ada", `${ACCOUNT}:user/Ada`);
});

describe("a login with IAM", () => {
  it("works from the command line, only with the right secret key", () =>
    moto.strictly(async () => {
      const command = (secret: string) =>
        api.command(
          "login",
          "-method=aws",
          "-format=json",
          `header_value=${SERVER_ID}`,
          `aws_access_key_id=${ada.accessKey}`,
          `aws_secret_access_key=${secret}`,
        );
      const { out, err, code } = await command(ada.secretKey);
      expect(code, err).toBe(0);
      expect(JSON.parse(out).auth).toMatchObject({
        policies: ["app", "default"],
        metadata: { account_id: "123456789012", auth_type: "iam" },
      });
      expect((await command("wrong")).err).toContain("SignatureDoesNotMatch");
    }));

  it("can be renewed while the role admits the caller", async () => {
    await bind("staff", `${ACCOUNT}:user/A*`);
    const token = (await logIn("staff", ada)).auth.client_token;
    await api.write("auth/token/renew", { token });
    await bind("staff", `${ACCOUNT}:user/B*`);
    expect(await api.send("POST auth/token/renew", { token })).toMatchObject(refusal(400, "does not belong"));
  });

  it("cannot be renewed once IAM has no user with the caller's unique ID", async () => {
    const keys = await moto.createUser("Leaver");
    await bind("leaver", `${ACCOUNT}:user/Leaver`);
    const token = (await logIn("leaver", keys)).auth.client_token;
    const renew = () => api.send("POST auth/token/renew", { token });
    expect(await renew()).toMatchObject({ status: 200 });
    await moto.iam((iam) => iam.updateUser({ UserName: "Leaver", NewUserName: "Left" }));
    expect(await renew()).toMatchObject(refusal(400, "no longer exists"));
    await moto.iam((iam) => iam.createUser({ UserName: "Leaver" }));
    expect(await renew()).toMatchObject(refusal(400, "no longer exists"));
  });

  it.each([
    ["role/apps/web", true, 200],
    ["role/web", false, 200],
    ["role/apps/web", false, 200],
    ["role/other/web", false, 400],
    ["*", true, 200],
    ["role/apps/*", true, 200],
    ["role/web*", true, 400],
    ["user/*", true, 400],
  ])(
    "of an assumed role, bound as %s with unique IDs %s, gives %i",
    async (resource, resolve_aws_unique_ids, status) => {
      await api.send("DELETE auth/aws/role/web");
      await bind("web", `${ACCOUNT}:${resource}`, { resolve_aws_unique_ids });
      expect(await logIn("", await assume(`${ACCOUNT}:role/apps/web`))).toMatchObject({ status });
    },
  );

  it("counts against the rate limit of a role that it does not name", async () => {
    const keys = await moto.createUser("busy");
    await bind("busy", `${ACCOUNT}:user/busy`);
    await api.write("sys/quotas/rate-limit/busy", { path: "auth/aws", role: "busy", rate: 1, interval: "1h" });
    expect(await logIn("", keys)).toMatchObject({ status: 200 });
    expect(await logIn("", keys)).toMatchObject(refusal(429, "rate limit quota exceeded"));
  });

  it("is refused for a new user with the name of a bound one", async () => {
    await moto.createUser("bob");
    await bind("bob", `${ACCOUNT}:user/bob`);
    await moto.iam((iam) => iam.updateUser({ UserName: "bob", NewUserName: "former" }));
    const successor = await moto.createUser("bob");
    await api.write("auth/aws/role/bob", { token_ttl: "1h" });
    expect(await logIn("bob", successor)).toMatchObject(refusal(400, "does not belong"));
  });

  it("distinguishes roles of the same name in two accounts", async () => {
    await createRole("/", await assume(`${OTHER_ACCOUNT}:role/lookup`));
    const stranger = await assume(`${OTHER_ACCOUNT}:role/web`);
    for (const arn of [`${ACCOUNT}:role/apps/web`, `${ACCOUNT}:role/apps/*`, "arn:aws:iam::*:role/apps/*"]) {
      await bind("own", arn);
      expect(await logIn("own", stranger)).toMatchObject({ status: 400 });
    }
    const role = { bound_iam_principal_arn: `${OTHER_ACCOUNT}:role/web` };
    expect(await api.send("POST auth/aws/role/other", role)).toMatchObject(refusal(400, "config/sts/222222222222"));
    await api.write("auth/aws/config/sts/222222222222", { sts_role: `${OTHER_ACCOUNT}:role/lookup` });
    await api.write("auth/aws/role/other", role);
    expect(await logIn("other", stranger)).toMatchObject({ status: 200 });
    expect(await logIn("other", await assume(`${ACCOUNT}:role/apps/web`))).toMatchObject({ status: 400 });
  });

  it("has the alias that config/identity chooses", async () => {
    await api.write("auth/aws/config/identity", { iam_alias: "canonical_arn", iam_metadata: "client_arn" });
    const { data } = await api.send(`GET identity/entity/id/${(await logIn("ada", ada)).auth.entity_id}`);
    expect(data).toMatchObject({
      aliases: [{ name: `${ACCOUNT}:user/Ada`, metadata: { client_arn: `${ACCOUNT}:user/Ada` } }],
    });
  });

  it("works with a key of the secrets engine until its lease ends, also after both have rotated their own", async () => {
    await api.write("sys/mounts/aws", { type: "aws" });
    await api.write("aws/config/root", moto.fields(await moto.createUser("engine")));
    await api.write("aws/roles/app", { credential_type: "iam_user" });
    await moto.strictly(async () => {
      await Promise.all(["aws", "auth/aws"].map((mount) => api.write(`${mount}/config/rotate-root`)));
      await bind("leased", `${ACCOUNT}:user/Ada,${ACCOUNT}:user/vault-*`);
      const { data, lease_id } = await api.send("GET aws/creds/app");
      const keys = { accessKey: `${data["access_key"]}`, secretKey: `${data["secret_key"]}` };
      expect(await logIn("leased", keys)).toMatchObject({ status: 200 });
      await api.write("sys/leases/renew", { lease_id });
      await api.write("sys/leases/revoke", { lease_id });
      expect(await logIn("leased", keys)).toMatchObject(refusal(400, "InvalidClientTokenId"));
    });
  });

  it.each([
    { auth_type: "ec2" },
    { bound_vpc_id: ["vpc-1"] },
    { bound_iam_principal_arn: "" },
    { resolve_aws_unique_ids: false },
  ])("has no role with %j", async (fields) => {
    expect(await api.send("POST auth/aws/role/ada", fields)).toMatchObject({ status: 400 });
  });
});

describe("the node's credentials", () => {
  const needsKey = refusal(400, "configure access_key and secret_key");
  const withoutKey = () => moto.fields({ accessKey: "", secretKey: "" });
  const countUsers = async () => (await moto.iam((iam) => iam.listUsers())).Users?.length;

  beforeAll(async () => {
    await api.write("sys/namespaces/shop");
    for (const namespace of ["", "shop/"]) {
      await api.write(`${namespace}sys/mounts/keyless`, { type: "aws" });
      await api.write(`${namespace}keyless/config/root`, withoutKey());
      await api.write(`${namespace}keyless/roles/user`, {
        credential_type: "iam_user",
        policy_document: policyAllowing("s3:*"),
      });
      await api.write(`${namespace}keyless/roles/session`, { credential_type: "session_token" });
      await api.write(`${namespace}sys/auth/keyless`, { type: "aws" });
      await api.write(`${namespace}auth/keyless/config/client`, withoutKey());
    }
  });

  it("create credentials only in the root namespace", async () => {
    const before = await countUsers();
    for (const role of ["user", "session"]) {
      const { lease_id } = await api.write(`keyless/creds/${role}`);
      await api.write("sys/leases/revoke", { lease_id, sync: true });
      expect(await api.send(`POST shop/keyless/creds/${role}`)).toMatchObject(needsKey);
    }
    expect(await countUsers()).toBe(before);
  });

  it("resolve unique IDs only in the root namespace", async () => {
    const role = { bound_iam_principal_arn: `${ACCOUNT}:user/method` };
    await api.write("auth/keyless/role/app", role);
    expect(await api.send("POST shop/auth/keyless/role/app", role)).toMatchObject(needsKey);
  });

  it.each(["keyless", "shop/keyless", "shop/auth/keyless"])("are not rotated by %s", async (mount) => {
    expect(await api.send(`POST ${mount}/config/rotate-root`)).toMatchObject(needsKey);
  });

  it("revoke no lease of a tenant that has removed its key", async () => {
    const own = moto.fields(await moto.createUser("shop"));
    await api.write("shop/keyless/config/root", own);
    const { lease_id } = await api.write("shop/keyless/creds/user");
    const before = await countUsers();
    // The removed key is kept for the lease, so it must be one that AWS refuses.
    await api.write("shop/keyless/config/root", { ...own, secret_key: "wrong" });
    await api.write("shop/keyless/config/root", withoutKey());
    // The request comes from the root namespace, but the mount's namespace decides.
    await moto.strictly(async () => {
      const { error } = await api.send("POST sys/leases/revoke", { lease_id, sync: true });
      expect(error).toContain("configure access_key and secret_key");
    });
    expect(await countUsers()).toBe(before);
  });
});

describe("the guide", () => {
  it("of the auth method admits a session of a role", async () => {
    await moto.iam((iam) => iam.createRole({ RoleName: "web-1", AssumeRolePolicyDocument: "{}" }));
    const { accessKey, secretKey, sessionToken } = await assume(`${ACCOUNT}:role/web-1`);
    const keys = { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey, AWS_SESSION_TOKEN: sessionToken };
    const script = commandsOf("logins/aws.md", { "config/client": `config/client ${fieldsOf(moto.fields(ada))}` });
    const environment = { ...api.environment, ...keys };
    expect(await runScript(`strongroom auth disable aws\n${script}`, { environment })).toMatch(/^policies .*web/m);
  });

  it("of the engine gets a session", async () => {
    const script = commandsOf("engines/aws.md", {
      "config/root": `config/root sts_endpoint=http://127.0.0.1:${moto.port} iam_endpoint=http://127.0.0.1:${moto.port}`,
    });
    const printed = await runScript(`strongroom secrets disable aws\n${script}`, { environment: api.environment });
    for (const field of ["access_key", "secret_key", "session_token"]) expect(printed).toContain(`\n${field} `);
  });

  it("of a static role gets a key", async () => {
    await moto.createUser("batch");
    expect(await runScript(exampleOf("engines/aws.md", {}, 1), { environment: api.environment })).toMatch(
      /^secret_key /m,
    );
  });
});

describe("the auth method behind a proxy", () => {
  const proxy = new HttpProxy({ url: () => `http://127.0.0.1:${moto.port}`, hasStaleReads: true });
  const listKeys = () => moto.iam((iam) => iam.listAccessKeys({ UserName: "faults" }));
  const mount = Object.assign(new EffectMount(awsAuthFactory), { nowMs: Date.now() });
  const trials = new EngineTrials({
    mount,
    objects: async () => (await listKeys()).AccessKeyMetadata?.map(({ AccessKeyId = "" }) => AccessKeyId) ?? [],
  });
  const role = { bound_iam_principal_arn: `${ACCOUNT}:user/faults` };
  const use = () =>
    moto.strictly(async () => {
      await trials.must("POST role/app", role);
      await trials.must("DELETE role/app");
    });
  beforeAll(async () => trials.must("POST config/client", moto.fields(await moto.createUser("faults"), proxy.port)));
  const operations = loginTrials(async () => {
    await trials.must("POST role/ada", { bound_iam_principal_arn: `${ACCOUNT}:user/Ada` });
    const signed = await signIdentityRequest({ ...ada, region: "", serverId: SERVER_ID }, AbortSignal.timeout(50_000));
    mount.nowMs = Date.now();
    return async () =>
      expect(await mount.respond("POST login", { role: "ada", ...signed })).toMatchObject({ kind: "auth" });
  });
  faultContract({ covers: "auth/aws", proxy, sample: 0, operations });
  faultContract({ covers: "aws", proxy, sample: 1, operations: trials.root("POST config/rotate-root", use) });
});
