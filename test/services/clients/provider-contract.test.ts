/** The responses and error texts that Terraform's Vault provider relies on. */
import { describe, expect, it } from "vitest";
import { DevApi, refusal } from "../dev-api.ts";

const api = new DevApi();
const read = async (path: string) => (await api.send(`GET ${path}`)).data;

describe("an auth method below sys/mounts/auth/", () => {
  it("can be read without sudo, but not changed", async () => {
    await api.write("sys/auth/team/people", { type: "userpass" });
    await api.write("sys/policies/acl/mounts", { policy: 'path "sys/mounts/*" { capabilities = ["read"] }' });
    const { client_token } = (await api.write("auth/token/create", { policies: ["mounts"] })).auth;
    await api.command("login", client_token);
    expect((await api.command("read", "-field=type", "sys/mounts/auth/team/people")).out.trim()).toBe("userpass");
    expect(await read("sys/mounts/auth/token")).toMatchObject({ type: "token" });
    expect(await api.send("GET sys/mounts/auth/none")).toMatchObject(refusal(400, "No secret engine mount at"));
    expect((await api.send("POST sys/mounts/auth/other", { type: "userpass" })).status).toBe(400);
    expect((await api.send("DELETE sys/mounts/auth/team/people")).status).toBe(400);
  });
});

describe("a setting", () => {
  const directory = { url: "ldap://127.0.0.1:9", userdn: "dc=x" };
  it.each([
    ["ldap", "config", { ...directory, userattr: "sAMAccountName" }, { userattr: "samaccountname" }],
    ["aws", "config/client", { endpoint: "http://127.0.0.1:9" }, { endpoint: "http://127.0.0.1:9" }],
    ["approle", "role/r", { local_secret_ids: true }, { local_secret_ids: true }],
  ])("of the %s method is returned as Vault returns it", async (type, path, written, returned) => {
    await api.write(`sys/auth/${type}`, { type });
    await api.write(`auth/${type}/${path}`, written);
    await api.write(`auth/${type}/${path}`, {});
    expect(await read(`auth/${type}/${path}`)).toMatchObject(returned);
  });

  it("of a token role is sorted", async () => {
    await api.write("auth/token/roles/r", { allowed_policies_glob: ["test/*", "dev/*"], allowed_policies: "b,a" });
    const sorted = { allowed_policies_glob: ["dev/*", "test/*"], allowed_policies: ["a", "b"] };
    expect(await read("auth/token/roles/r")).toMatchObject(sorted);
  });

  it("of an audited header is spelled as in the request, and listed in lower case", async () => {
    const path = "sys/config/auditing/request-headers";
    await api.write(`${path}/X-Trace-Id`, { hmac: true });
    expect(await read(`${path}/X-TRACE-Id`)).toEqual({ "X-TRACE-Id": { hmac: true } });
    expect(await read(path)).toEqual({ headers: { "x-trace-id": { hmac: true } } });
  });
});

describe("a reload of mounts", () => {
  const reload = (body: object) => api.send("PUT sys/plugins/reload/backend", body);

  it("succeeds for those that exist", async () => {
    for (const body of [{ mounts: ["secret/", "auth/token"] }, { plugin: "kv", scope: "global" }]) {
      expect((await reload(body)).data).toEqual({ reload_id: expect.stringMatching(/^[0-9a-f-]{36}$/) });
    }
    expect(await reload({ mounts: "none" })).toMatchObject(refusal(400, 'cannot fetch mount entry on "none/"'));
    expect(await reload({})).toMatchObject(refusal(400, "plugin or mounts must be provided"));
  });
});

describe("an error has the text that clients compare", () => {
  it("for an SSH mount without a CA, and a role with a wrong network", async () => {
    await api.write("sys/mounts/ssh", { type: "ssh" });
    expect(await api.send("GET ssh/config/ca")).toMatchObject({
      errors: ["keys haven't been configured yet", expect.stringContaining("no default issuer currently configured")],
    });
    const role = { key_type: "otp", default_user: "u", exclude_cidr_list: "10.0.0.0/8,x/3" };
    const { error } = await api.send("POST ssh/roles/r", role);
    expect(error).toBe("failed to validate exclude_cidr_list entry: invalid CIDR address: x/3");
  });

  it("for a user id that a role forbids", async () => {
    await api.write("sys/mounts/pki", { type: "pki" });
    await api.write("pki/root/generate/internal", { common_name: "root", key_type: "ec", ttl: "48h" });
    await api.write("pki/roles/r", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    const { error } = await api.send("POST pki/issue/r", { common_name: "a", user_ids: "u" });
    expect(error).toBe("user_id u is not allowed by this role");
  });

  it("for a Kubernetes role without namespaces", async () => {
    await api.write("sys/auth/kubernetes", { type: "kubernetes" });
    const { error } = await api.send("POST auth/kubernetes/role/r", { bound_service_account_names: "a" });
    expect(error).toBe(
      '"bound_service_account_namespaces" can not be empty if "bound_service_account_namespace_selector" is not set',
    );
  });
});

describe("the seal status", () => {
  it("names the commit of the server", async () => {
    const [, commit] = /, commit (\w+) of /.exec((await api.command("version")).out) ?? [];
    expect(commit).toMatch(/^([0-9a-f]{8}|unknown)$/);
    expect((await api.command("status")).out).toMatch(new RegExp(`^Commit +${commit}$`, "m"));
  });
});
