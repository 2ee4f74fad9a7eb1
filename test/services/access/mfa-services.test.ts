/** Logins with Duo, Okta and PingID. The server is a process of its own, because it must trust the emulators' certificate. */
import { dirname } from "node:path";
import { run } from "@strongroom/cli/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";
import { MfaServices, PASSCODE, SECRET } from "../logins/mfa-services.ts";
import { Openssl } from "../logins/openssl.ts";

const openssl = new Openssl();
const certificate = openssl.issue("/CN=services", { extensions: ["subjectAltName=IP:127.0.0.1"] });
const services = new MfaServices(certificate);
let settings: Readonly<Record<string, object>>;
let server: DevServer;

beforeAll(async () => {
  settings = await services.listen();
  const environment = { NODE_EXTRA_CA_CERTS: certificate.certFile };
  server = await DevServer.start(dirname(certificate.certFile), undefined, { environment });
  await server.ask("POST", "sys/auth/userpass", { type: "userpass" });
  await server.ask("POST", "auth/userpass/users/ada", { password: "pw" });
}, 180_000);
beforeEach(() => {
  Object.assign(services, { rung: [], approves: true, secret: SECRET });
});
afterAll(async () => {
  await server.close();
  services.close();
  openssl.close();
});

/** Requires a new method for all logins, and returns its id. */
async function enforce(type: string, more: object = {}): Promise<string> {
  const method = { ...settings[type], username_format: "{{alias.name}}@example.com", ...more };
  const { method_id: id = "" } = await server.ask("POST", `identity/mfa/method/${type}`, method);
  await server.ask("POST", "identity/mfa/login-enforcement/all", {
    mfa_method_ids: [id],
    auth_method_types: ["userpass"],
  });
  return id;
}

function login(flags: readonly string[] = [], { password = "pw", typed = "" } = {}) {
  const args = ["login", "-token-only", "-method=userpass", ...flags, "username=ada", `password=${password}`];
  return run(args, { environment: { VAULT_ADDR: server.address }, typed });
}

const LOGGED_IN = { code: 0, out: expect.stringMatching(/s\.\w/) };
const failure = (reason: string) => ({ code: 2, out: "", err: expect.stringContaining(reason) });

describe.each(["duo", "okta", "pingid"])("a login with %s", (type) => {
  it("rings the phone once after the right password, in one step or two", async () => {
    const id = await enforce(type);
    expect(await login([`-mfa=${id}`], { password: "wrong" })).toMatchObject(failure("400"));
    expect(await login([`-mfa=${id}`])).toMatchObject(LOGGED_IN);
    expect(await login()).toMatchObject(LOGGED_IN);
    services.approves = false;
    expect(await login()).toMatchObject(failure("403"));
    expect(services.rung).toEqual(Array.from({ length: 3 }, () => "ada@example.com"));
  });

  it("fails if the service does not have the secret, which no read shows", async () => {
    const id = await enforce(type);
    services.secret = "another";
    expect(await login()).toMatchObject(failure("check the settings"));
    const shown = await server.ask("GET", `identity/mfa/method/${type}/${id}`);
    expect(shown).toMatchObject({ type, id });
    expect(JSON.stringify(shown)).not.toMatch(new RegExp(`${SECRET}|base64`));
    await expect(server.ask("POST", `identity/mfa/method/totp/${id}`, { issuer: "x" })).rejects.toThrow(
      "does not exist",
    );
    await expect(server.ask("POST", `identity/mfa/method/${type}`, {})).rejects.toThrow("400");
  });
});

describe("a method of a service", () => {
  it("can take a passcode of Duo", async () => {
    const id = await enforce("duo", { use_passcode: true });
    expect(await login([], { typed: PASSCODE })).toMatchObject(LOGGED_IN);
    expect(await login([`-mfa=${id}:passcode=${PASSCODE}`])).toMatchObject(LOGGED_IN);
    expect(await login([], { typed: "1&factor=push" })).toMatchObject(failure("403"));
    expect(services.rung).toEqual([]);
  });

  it("refuses a person whose name lacks a value", async () => {
    await enforce("duo", { username_format: "admin{{entity.metadata.suffix}}" });
    expect(await login()).toMatchObject(failure("403"));
    expect(services.rung).toEqual([]);
  });
});
