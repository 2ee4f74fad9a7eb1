import { codeOf, fromBase32, periodAt } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { MemoryCluster } from "@strongroom/system/testing";
import { authOf, identityScene, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

let world: MemoryCluster;
let methodId: string;
let secret: Uint8Array;

/** The code that an authenticator app shows, `periods` later or earlier. */
function appCode(periods = 0): string {
  const period = Math.floor(world.time.wallMs() / 30_000) + periods;
  return codeOf({ secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 }, period);
}

async function pending(headers?: Readonly<Record<string, readonly string[]>>): Promise<ReturnType<typeof authOf>> {
  const options = { token: null, body: { password: "pw" }, ...(headers && { headers }) };
  return authOf(await world.node.call("update", "auth/userpass/login/alice", options));
}

async function requestId(): Promise<string> {
  return present((await pending()).mfaRequirement, "the login is not complete").requestId;
}

function validate(id: string, code: string, node: 0 | 1 = 1): Promise<Parameters<typeof authOf>[0]> {
  const body = { mfa_request_id: id, mfa_payload: { [methodId]: [code] } };
  return world.nodeAt(node).call("update", "sys/mfa/validate", { token: null, body });
}

beforeEach(async () => {
  world = await identityScene();
  const { entityId } = await world.logInAs("alice");
  const method = await world.write("identity/mfa/method/totp", { issuer: "Test", method_name: "app" });
  methodId = String(method?.["method_id"]);
  const enrolled = { method_id: methodId, entity_id: entityId };
  const made = await world.write("identity/mfa/method/totp/admin-generate", enrolled);
  const text = /secret=([A-Z2-7]+)/.exec(String(made?.["url"]))?.[1] ?? "";
  secret = present(fromBase32(text), "the URL has the secret");
  const rule = { mfa_method_ids: methodId, auth_method_types: "userpass" };
  await world.write("identity/mfa/login-enforcement/all", rule);
});

describe("a login with a second factor", () => {
  it("gets its token on any node after the code was validated, once", async () => {
    const first = await pending();
    expect(first.token).toBe("");
    const id = present(first.mfaRequirement, "the login is not complete").requestId;
    const { token, entityId } = authOf(await validate(id, appCode()));
    expect(await world.other.code("read", "auth/token/lookup-self", { token })).toBe("ok");
    expect(entityId).not.toBe("");
    expect(await wireCode(validate(id, appCode(1)))).toContain("invalid request ID");
  });

  it.each([
    ["update", "auth/userpass/users/alice/password"],
    ["delete", "auth/userpass/users/alice"],
    ["update", "sys/leases/revoke-prefix/auth/userpass/login/alice"],
  ] as const)("is refused if it has waited during the %s of %s", async (operation, path) => {
    const id = await requestId();
    await world.call(operation, path, { body: { password: "another one", sync: false } });
    await expect(validate(id, appCode())).rejects.toThrow("log in again");
  });

  it("follows clocks that were set back, and remembers the codes from before", async () => {
    const code = appCode();
    authOf(await validate(await requestId(), code));
    world.time.jumpWall(3_600_000);
    authOf(await validate(await requestId(), appCode()));
    world.time.jumpWall(-3_600_000);
    expect(await wireCode(validate(await requestId(), code))).toContain("failed to satisfy");
    expect(authOf(await validate(await requestId(), appCode(1))).token).not.toBe("");
  });

  it("can have the code in a header", async () => {
    expect((await pending({ "x-vault-mfa": [`app:${appCode()}`] })).token).not.toBe("");
    const wrong = pending({ "x-vault-mfa": [`${methodId}:1`] });
    expect(await wireCode(wrong)).toBe("permission_denied: permission denied");
  });

  it("accepts a code only once, and only as it is shown", async () => {
    const code = appCode();
    for (const spelled of [` ${code}`, `${code} `, `${code.slice(0, 3)} ${code.slice(3)}`, ""]) {
      expect(await wireCode(validate(await requestId(), spelled))).toContain("failed to satisfy enforcement all");
    }
    authOf(await validate(await requestId(), code));
    expect(await wireCode(validate(await requestId(), code))).toContain("failed to satisfy enforcement");
  });

  it("fails for five minutes after five wrong codes, however many logins and nodes they are spread over", async () => {
    const ids = [await requestId(), await requestId()];
    const wrong = Array.from({ length: 20 }, (_, i) =>
      wireCode(validate(ids[i % 2] ?? "", "000000", (i % 2) as 0 | 1)),
    );
    for (const outcome of await Promise.all(wrong)) expect(outcome).toMatch(/failed to satisfy|invalid request ID/);
    expect(await wireCode(validate(await requestId(), appCode()))).toContain("failed to satisfy");
    world.time.advance(300_000);
    expect(authOf(await validate(await requestId(), appCode())).token).not.toBe("");
  });

  it("names the field that a validation lacks", async () => {
    const send = (body: object) => wireCode(world.node.call("update", "sys/mfa/validate", { token: null, body }));
    expect(await send({ mfa_payload: { [methodId]: [appCode()] } })).toContain("missing request ID");
    expect(await send({ mfa_request_id: await requestId() })).toContain("missing mfa_payload");
  });

  it.each([{ algorithm: "SHA256" }, { digits: 8 }, { period: 60 }])(
    "works after the method has changed to %j",
    async (body) => {
      const path = `identity/mfa/method/totp/${methodId}`;
      await world.write(path, { issuer: "Other", digits: 6 });
      for (const change of [body, { period: 90 }]) await world.write(path, change);
      expect(authOf(await validate(await requestId(), appCode())).token).not.toBe("");
    },
  );

  it("keeps the settings of an enrolment between two changes of the method", async () => {
    const path = "identity/mfa/method/totp";
    const { entityId } = authOf(await validate(await requestId(), appCode()));
    const enrolment = { method_id: methodId, entity_id: entityId };
    await world.write(`${path}/${methodId}`, { digits: 8, period: 60 });
    await world.write(`${path}/admin-destroy`, enrolment);
    const url = new URL(String((await world.write(`${path}/admin-generate`, enrolment))?.["url"]));
    await world.write(`${path}/${methodId}`, { algorithm: "SHA512" });
    secret = present(fromBase32(url.searchParams.get("secret") ?? ""), "the URL has the secret");
    const app = { secret, algorithm: "SHA1", digits: 8, periodSeconds: 60 } as const;
    expect(await wireCode(validate(await requestId(), appCode()))).toContain("failed to satisfy");
    const code = codeOf(app, periodAt(app, world.time.wallMs()));
    expect(authOf(await validate(await requestId(), code)).token).not.toBe("");
  });

  it("expires after five minutes", async () => {
    const id = await requestId();
    world.time.advance(300_000);
    expect(await wireCode(validate(id, appCode()))).toContain("invalid request ID");
  });

  it("is refused for users without a secret", async () => {
    const options = { token: null, body: { password: "pw" } };
    const bob = authOf(await world.node.call("update", "auth/userpass/login/bob", options));
    const id = present(bob.mfaRequirement, "the login is not complete").requestId;
    expect(await wireCode(validate(id, appCode()))).toContain("failed to satisfy");
  });
});

describe("a TOTP method", () => {
  it.each([
    [{ issuer: "" }, "issuer must be set"],
    [{ period: 0 }, "period must be greater than zero"],
    [{ key_size: 9 }, "key_size must be between"],
    [{ qr_size: 4097 }, "qr_size must be between"],
    [{ skew: 2 }, "skew can only be"],
  ])("is refused with %j", async (settings, message) => {
    const written = world.write("identity/mfa/method/totp", { issuer: "Test", ...settings });
    await expect(written).rejects.toThrow(message);
  });
});

describe("a method of another provider", () => {
  const shown = async (type: string, settings: Readonly<Record<string, unknown>>) => {
    const method = await world.write(`identity/mfa/method/${type}`, settings);
    return world.read(`identity/mfa/method/${type}/${String(method?.["method_id"])}`);
  };

  it("has an empty mount_accessor, as in Vault", async () => {
    const duo = { api_hostname: "duo.test", integration_key: "id", secret_key: "key" };
    expect(await shown("duo", duo)).toMatchObject({ mount_accessor: "" });
  });

  it.each([true, false])("shows use_signature=%s of PingID's settings file", async (use_signature) => {
    const file = `use_base64_key=a2V5\ntoken=t\norg_alias=o\nidp_url=https://ping.test\nuse_signature=${use_signature}`;
    expect(await shown("pingid", { settings_file_base64: btoa(file) })).toMatchObject({ use_signature });
  });
});
