/** The login methods of `strongroom run`, in each library. Every address of a cloud is that of a server of the test. */

import { auth } from "@strongroom/client";
import { keysOf } from "@strongroom/cloud/aws";
import { AzureTenant, GithubServer, GoogleCloud } from "@strongroom/cloud/testing";
import { LOGIN_TYPES } from "@strongroom/delivery";
import { ACCOUNT, Moto, policyAllowing } from "@strongroom/secrets/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { serve } from "../../../quick/logins/login-mount.ts";
import type { Connection, Library, Login } from "./library.ts";
import { SELF } from "./steps.ts";
import type { World } from "./world.ts";

export function methodScenarios(world: World): void {
  const moto = new Moto();
  const logsIn = async (library: Library, login: Login, env: Connection["env"] = {}) => {
    const client = await world.connect(library, { env, login });
    expect((await client.read(SELF))["path"]).toContain(`auth/${login.method}/login`);
  };

  it("are those of the command run", () => {
    expect(Object.keys(auth).sort()).toEqual(Object.keys(LOGIN_TYPES).sort());
  });

  it("send a password, or a token of GitHub", async () => {
    const github = new GithubServer();
    await github.listen();
    onTestFinished(() => github.close());
    github.addMember("hunter2", "ada");
    await world.write("sys/auth/github", { type: "github" });
    await world.write("auth/github/config", github.fields());
    // For a client, these differ only in their default mount.
    const methods = ["userpass", "ldap", "okta", "radius"] as const;
    for (const method of methods) {
      await world.write(`sys/auth/${method}`, { type: "userpass" });
      await world.write(`auth/${method}/users/ada`, { password: "hunter2" });
    }
    const file = world.file("hunter2\n");
    await world.each(async (library) => {
      for (const method of [...methods, "github"] as const) await logsIn(library, { method, role: "ada", file });
    });
  });

  it("unwrap a secret ID once, and only if it is from the expected path", () =>
    world.each(async (library) => {
      const { role = "" } = await world.approle();
      const wrappedBy = `auth/approle/role/${role}/secret-id`;
      const { wrapInfo } = await world.root.logical.write(wrappedBy, {}, { wrapTtlSeconds: 600 });
      const login = { method: "approle", roleFile: world.file(role), secret: String(wrapInfo?.["token"]) } as const;
      await expect(logsIn(library, { ...login, wrappedBy: "other" })).rejects.toThrow("was not created at other");
      const client = await world.connect(library, { login: { ...login, wrappedBy } });
      const { accessor } = await client.read(SELF);
      await world.write("auth/token/revoke-accessor", { accessor });
      expect(await client.read(SELF)).not.toMatchObject({ accessor });
    }));

  it("sign with the credentials that the SDK of AWS finds", async () => {
    const user = await moto.createUser("web");
    const RoleArn = `${ACCOUNT}:role/job`;
    const trust = { RoleName: "job", AssumeRolePolicyDocument: "{}" };
    await moto.iam((iam) => iam.createRole(trust));
    await moto.iam((iam) =>
      iam.putRolePolicy({ RoleName: "job", PolicyName: "all", PolicyDocument: policyAllowing("*") }),
    );
    const job = keysOf((await moto.sts((sts) => sts.assumeRole({ RoleArn, RoleSessionName: "job" }))).Credentials);
    await world.write("sys/auth/aws", { type: "aws" });
    await world.write("auth/aws/config/client", { ...moto.fields(user), iam_server_id_header_value: "shop" });
    await world.write("auth/aws/role/web", { bound_iam_principal_arn: [`${ACCOUNT}:user/web`, RoleArn] });
    onTestFinished(() => void vi.unstubAllEnvs());
    const profileOf = ({ accessKey, secretKey, sessionToken }: typeof user) =>
      `[default]\naws_access_key_id=${accessKey}\naws_secret_access_key=${secretKey}\n${sessionToken ? `aws_session_token=${sessionToken}\n` : ""}`;
    const variablesWith = (profile: string) => {
      const env = {
        AWS_EC2_METADATA_DISABLED: "true",
        AWS_ENDPOINT_URL: `http://127.0.0.1:${moto.port}`,
        AWS_REGION: "eu-west-1",
        AWS_CONFIG_FILE: world.file(""),
        AWS_SHARED_CREDENTIALS_FILE: world.file(profile),
      };
      // The SDK for Node reads the variables of this process.
      for (const name of Object.keys(process.env)) if (name.startsWith("AWS_")) vi.stubEnv(name, undefined);
      for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
      return env;
    };
    const login = { method: "aws", headerValue: "shop" } as const;
    await moto.strictly(async () => {
      let env = variablesWith(profileOf(user));
      await world.each((library) => logsIn(library, login, env));
      await world.each((library) =>
        expect(logsIn(library, { ...login, region: "a/b" }, env)).rejects.toThrow(/region/i),
      );
      env = variablesWith(profileOf(job));
      await world.each((library) => logsIn(library, { ...login, role: "web", region: "auto" }, env));
      env = variablesWith(profileOf({ ...user, secretKey: "wrong" }));
      await world.each((library) => expect(logsIn(library, login, env)).rejects.toThrow("SignatureDoesNotMatch"));
      env = variablesWith("");
      await world.each((library) => expect(logsIn(library, login, env)).rejects.toThrow("finds no credentials"));
    });
  });

  it("use the identity of a machine, a service account or a key file of Google Cloud", async () => {
    const google = new GoogleCloud();
    await google.listen();
    onTestFinished(() => google.close());
    const account = "web@shop.iam.gserviceaccount.com";
    const keyFile = { method: "gcp", role: "iam", file: world.file(google.addKey(account, 2048)) } as const;
    await world.write("sys/auth/gcp", { type: "gcp" });
    await world.write("auth/gcp/config", google.fields());
    await world.write("auth/gcp/role/gce", { type: "gce", bound_projects: "shop" });
    await world.write("auth/gcp/role/iam", { type: "iam", bound_service_accounts: account });
    await world.each(async (library) => {
      const tries = (login: Login) => logsIn(library, { ...login, endpoint: google.url }, google.environment());
      await tries({ method: "gcp", role: "gce" });
      await tries({ method: "gcp", role: "iam", account });
      await tries(keyFile);
      await expect(tries({ ...keyFile, account: "other" })).rejects.toThrow("another service account");
      await expect(tries({ ...keyFile, file: world.file("[]") })).rejects.toThrow("must be the JSON key file");
    });
  });

  it("use the identity of a machine, a pod or a web app of Azure", async () => {
    const azure = new AzureTenant();
    await azure.listen();
    onTestFinished(() => azure.close());
    await world.write("sys/auth/azure", { type: "azure" });
    await world.write("auth/azure/config", { ...azure.fields(), resource: "https://management.azure.com/" });
    const bound = { bound_service_principal_ids: azure.machine.principalId };
    await world.write("auth/azure/role/vm", { ...bound, bound_resource_groups: "shop" });
    await world.write("auth/azure/role/any", bound);
    const throttled = new Set<unknown>();
    azure.fault = ({ url, headers: { "user-agent": library } }) => {
      if (!url.pathname.startsWith("/metadata/") || throttled.has(library)) return undefined;
      throttled.add(library);
      return { status: 429, json: {} };
    };
    const IDENTITY_ENDPOINT = await serve(({ headers }, response) => {
      const body = JSON.stringify({ access_token: azure.token(), expires_in: 3600 });
      response.writeHead(headers["x-identity-header"] === "proof" ? 200 : 401).end(body);
    });
    const pod = {
      AZURE_AUTHORITY_HOST: azure.url,
      AZURE_TENANT_ID: String(azure.fields()["tenant_id"]),
      AZURE_CLIENT_ID: azure.machine.clientId,
    };
    await world.each(async (library) => {
      await logsIn(library, { method: "azure", role: "vm" }, azure.environment());
      await logsIn(library, { method: "azure", role: "any", file: world.file(azure.federatedToken) }, pod);
      await logsIn(library, { method: "azure", role: "any" }, { IDENTITY_ENDPOINT, IDENTITY_HEADER: "proof" });
    });
    expect(throttled.size).toBeGreaterThan(0);
  });
}
