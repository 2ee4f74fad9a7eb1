import { createSecretKey, hash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { present } from "@strongroom/runtime";
import { newCertificate, newRequest } from "@strongroom/x509/testing";
import fc from "fast-check";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { EffectMount } from "../../testing/effect-mount.ts";
import { faultContract } from "../../testing/faults/fault-contract.ts";
import { HttpProxy } from "../../testing/faults/http-proxy.ts";
import { pkiFactory } from "../backend.ts";
import { AcmeClient, jwkOf, jws, MOUNT_URL, newKey, type Resource } from "./testing/acme-client.ts";
import { dnsServer } from "./testing/dns-server.ts";

const DAY_MS = 86_400_000;
const NAME = "www.shop.test";
const LEAF_KEY = newKey();
const LEAF_PEM = LEAF_KEY.export({ type: "pkcs8", format: "pem" }).toString();

let mount: EffectMount;
let client: AcmeClient;
let texts: string[];
let serve: RequestListener;
let visits: number;

const resolver = dnsServer({
  addressOf: (name) => (name === "excluded.test" ? "127.0.0.2" : "127.0.0.1"),
  textsOf: () => texts,
});
const visit: RequestListener = (request, response) => {
  visits++;
  serve(request, response);
};
const prove: RequestListener = ({ url = "" }, response) =>
  response.end(`${client.keyAuthorization(url.split("/").at(-1) ?? "")}\n`);
const [web, excludedWeb] = [createServer(visit), createServer(visit)];
const tls = createTlsServer({ ALPNProtocols: ["acme-tls/1"] }, prove);
const portOf = (server: Server): number => (server.address() as AddressInfo).port;

beforeAll(async () => {
  for (const server of [web, tls]) await once(server.listen(0, "127.0.0.1"), "listening");
  await once(excludedWeb.listen(portOf(web), "127.0.0.2"), "listening");
});

afterAll(() => {
  for (const server of [web, excludedWeb, tls]) server.close();
});

beforeEach(async () => {
  [texts, serve, visits] = [[], prove, 0];
  mount = new EffectMount(pkiFactory);
  mount.config = { defaultLeaseTtlSeconds: 365 * 86_400, maxLeaseTtlSeconds: 365 * 86_400 };
  await write("root/generate/internal", { common_name: "Root", key_type: "ec", issuer_name: "root" });
  await write("roles/shop", { allowed_domains: "shop.test", allow_subdomains: true, key_type: "any", ttl: "24h" });
  await write("config/cluster", { path: MOUNT_URL });
  await write("config/acme", {
    enabled: true,
    dns_resolver: resolver(),
    challenge_permitted_ip_ranges: "127.0.0.1",
    http_challenge_port: portOf(web),
    tls_alpn_challenge_port: portOf(tls),
  });
  client = await registered();
});

async function write(path: string, body: object): Promise<void> {
  expect((await mount.ask(`POST ${path}`, body)).error).toBe(undefined);
}

async function registered(directory?: string): Promise<AcmeClient> {
  const created = new AcmeClient(mount, directory);
  expect(await created.register()).toMatchObject({ status: "valid" });
  return created;
}

async function challengeOf(order: Resource, wanted = "http-01") {
  const { challenges } = await client.post(order.authorizations[0]);
  return present(
    challenges.find(({ type }) => type === wanted),
    "the challenge is offered",
  );
}

const answer = async (order: Resource) => client.post((await challengeOf(order)).url, {});
const finalize = (order: Resource, subject = `/CN=${NAME}`, ...extensions: string[]) =>
  client.post(order.finalize, { csr: newRequest(subject, extensions, LEAF_PEM).toString("base64url") });
const download = async ({ certificate }: Resource) => new X509Certificate((await client.post(certificate)).text);

async function readyOrder(value = NAME, type = "dns"): Promise<Resource> {
  const order = await client.order(value, type);
  expect(await answer(order)).toMatchObject({ status: "valid" });
  return order;
}

async function pass(ms: number): Promise<void> {
  mount.nowMs += ms;
  await mount.tick();
}

describe("a request", () => {
  it("is accepted once, by any node, and only while its nonce is fresh", async () => {
    const [nonce, late] = [await client.nonce(), await client.nonce()];
    for (const problem of ["", "badNonce"]) {
      mount.restart();
      await pass(7 * 60_000);
      expect(await client.post("orders", undefined, { nonce })).toMatchObject({ problem });
    }
    await pass(60_000);
    expect(await client.post("orders", undefined, { nonce: late })).toMatchObject({ problem: "badNonce" });
  });

  it.each([
    [{ nonce: "_".repeat(48) }, "badNonce"],
    [{ url: `${MOUNT_URL}acme/orders` }, "unauthorized"],
    [{ alg: "none" }, "badSignatureAlgorithm"],
    [{ alg: "HS256" }, "badSignatureAlgorithm"],
    [{ kid: "both" }, "malformed"],
    [{ kid: "..", jwk: undefined }, "accountDoesNotExist"],
    [{ jwk: { kty: "RSA", n: "_".repeat(171), e: "AQAB" } }, "badPublicKey"],
    [{ jwk: jwkOf(LEAF_KEY) }, "malformed"],
  ])("with the wrong header %# is refused and stores nothing", async (header, problem) => {
    const rows = mount.storage.rows.size;
    expect(await new AcmeClient(mount).post("new-account", {}, header)).toMatchObject({ problem });
    expect(mount.storage.rows.size).toBe(rows);
  });

  it("with members of any shape gets a problem document", async () => {
    const paths = fc.constantFrom("new-order", "key-change", "revoke-cert", (await readyOrder()).finalize);
    const members = fc.constantFrom("identifiers", "csr", "certificate", "reason", "protected", "payload", "signature");
    const property = fc.asyncProperty(
      paths,
      fc.dictionary(members, fc.jsonValue({ maxDepth: 3 })),
      async (path, payload) => {
        expect((await client.post(path, payload)).problem).not.toBe("");
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 200 });
  });
});

describe("an account", () => {
  it("sees nothing of another account or directory", async () => {
    const order = await client.order(NAME);
    const other = await registered();
    for (const url of [order.location, order.authorizations[0], (await challengeOf(order)).url])
      expect(await other.post(url, {})).toMatchObject({ status: 404 });
    expect(await other.post(client.kid, { status: "deactivated" })).toMatchObject({ problem: "unauthorized" });
    expect(await client.post("../roles/shop/acme/orders")).toMatchObject({ problem: "accountDoesNotExist" });
  });

  it("changes its key, but not to that of another account", async () => {
    const change = ({ key }: AcmeClient) =>
      client.post(
        "key-change",
        jws(
          key,
          { url: client.urlOf("key-change"), jwk: jwkOf(key) },
          { account: client.kid, oldKey: jwkOf(client.key) },
        ),
      );
    expect(await change(await registered())).toMatchObject({ status: 409 });
    const next = new AcmeClient(mount);
    await change(next);
    expect(await next.register({ onlyReturnExisting: true })).toMatchObject({ location: client.kid });
    expect(await client.order(NAME)).toMatchObject({ problem: "malformed" });
  });

  it("orders nothing while it is revoked, or after it is deactivated", async () => {
    const path = `acme/mgmt/account/keyid/${client.kid.split("/").at(-1)}`;
    await write(path, { status: "revoked" });
    expect(await client.order(NAME)).toMatchObject({ problem: "unauthorized" });
    await write(path, { status: "valid" });
    await client.order(NAME);
    await client.post(client.kid, { status: "deactivated" });
    expect(await client.order(NAME)).toMatchObject({ problem: "unauthorized" });
    expect(await mount.data(`GET ${path}`)).toMatchObject({ status: "deactivated", orders: [{ identifiers: [NAME] }] });
  });

  it("needs a binding if the policy says so, whose key works once and in one directory", async () => {
    await write("config/acme", { eab_policy: "new-account-required" });
    expect(await new AcmeClient(mount).register()).toMatchObject({ problem: "externalAccountRequired" });
    expect(await client.order(NAME)).toMatchObject({ status: "pending" });
    await write("config/acme", { eab_policy: "always-required" });
    expect(await client.order(NAME)).toMatchObject({ problem: "externalAccountRequired" });
    const { id, key } = (await mount.data("POST roles/shop/acme/new-eab")) as { id: string; key: string };
    const bind = async (directory: string, secret = key) => {
      const bound = new AcmeClient(mount, directory);
      const externalAccountBinding = jws(
        createSecretKey(secret, "base64url"),
        { kid: id, url: bound.urlOf("new-account") },
        jwkOf(bound.key),
      );
      return (await bound.register({ externalAccountBinding })).problem;
    };
    expect([await bind("acme/"), await bind("roles/shop/acme/", `AAAA${key}`)]).toEqual([
      "unauthorized",
      "unauthorized",
    ]);
    expect(await mount.data("LIST eab/")).toMatchObject({ keys: [id] });
    expect([await bind("roles/shop/acme/"), await bind("roles/shop/acme/")]).toEqual(["", "unauthorized"]);
  });
});

describe("an order", () => {
  it("gives one certificate, with nothing of the CSR that was not validated", async () => {
    const order = await readyOrder();
    const leaf = await download(
      await finalize(
        order,
        `/CN=${NAME}/O=Bank/serialNumber=7`,
        "basicConstraints=CA:TRUE",
        "extendedKeyUsage=codeSigning",
      ),
    );
    expect([leaf.subject, leaf.subjectAltName, leaf.ca, leaf.keyUsage]).toEqual([
      `CN=${NAME}`,
      `DNS:${NAME}`,
      false,
      ["1.3.6.1.5.5.7.3.1"],
    ]);
    expect(leaf.validToDate.getTime()).toBe(mount.nowMs + 90 * DAY_MS);
    expect(await finalize(order)).toMatchObject({ problem: "orderNotReady" });
  });

  it("may be for an address", async () => {
    const leaf = await download(
      await finalize(await readyOrder("127.0.0.1", "ip"), "/O=Shop", "subjectAltName=IP:127.0.0.1"),
    );
    expect(leaf.subjectAltName).toBe("IP Address:127.0.0.1");
  });

  it("is finalized only for its own names, after all are validated and before it expires", async () => {
    const partial = await client.post("new-order", {
      identifiers: [NAME, "bank.test"].map((value) => ({ type: "dns", value })),
    });
    await answer(partial);
    expect(await finalize(partial)).toMatchObject({ problem: "orderNotReady" });
    const order = await readyOrder();
    for (const name of ["DNS:bank.test", "email:a@shop.test", "URI:spiffe://shop.test"]) {
      expect(await finalize(order, `/CN=${NAME}`, `subjectAltName=${name}`)).toMatchObject({ problem: "badCSR" });
    }
    await pass(DAY_MS);
    expect(await finalize(order)).toMatchObject({ problem: "orderNotReady" });
  });

  it.each(["", "a.test/b", "a.test:81", "a.*.test", "127.0.0.1", "0x7f.1", "ü.test"])(
    "is refused for the name %j",
    async (name) => {
      expect(await client.order(name)).toMatchObject({ problem: "rejectedIdentifier" });
    },
  );

  it("follows the role of its directory, as it is when the order is finalized", async () => {
    client = await registered("issuer/root/roles/shop/acme/");
    expect(await client.order("bank.test")).toMatchObject({ problem: "rejectedIdentifier" });
    const leaf = await download(await finalize(await readyOrder()));
    expect([leaf.validToDate.getTime(), leaf.keyUsage.length]).toEqual([mount.nowMs + DAY_MS, 1]);
    const order = await readyOrder();
    await write("roles/shop", { allowed_domains: "bank.test", key_type: "any" });
    expect(await finalize(order)).toMatchObject({ problem: "badCSR" });
  });

  it("leaves no rows after its certificate has expired and its account is tidied", async () => {
    const kinds = () =>
      [...new Set([...mount.storage.rows.keys()].flatMap((path) => /^acme\/(\w+)\//.exec(path)?.[1] ?? []))].sort();
    await finalize(await readyOrder());
    for (const left of [["accounts", "certificates", "expiry", "keys"], []]) {
      await pass(70 * DAY_MS);
      await write("tidy", { tidy_acme: true });
      await pass(0);
      expect(kinds()).toEqual(left);
    }
  });
});

describe("a validation", () => {
  it("fails after six wrong responses in over a minute, and does not repeat them", async () => {
    serve = (_request, response) => response.end("internal page");
    const order = await client.order(NAME);
    expect(await answer(order)).toMatchObject({ status: "processing", retryAfter: "5" });
    for (let ticks = 0; ticks < 14; ticks++) await pass(5000);
    expect(await client.post(order.authorizations?.[0] ?? "")).toMatchObject({ status: "pending", retryAfter: "5" });
    await pass(5000);
    const { status, text } = await client.post(order.location);
    expect([status, visits]).toEqual(["invalid", 6]);
    expect(text).not.toContain("internal page");
  });

  it("is made by the leader if the node that received the answer dies", async () => {
    const order = await client.order(NAME);
    mount.beforeEffect = () => Promise.reject(new Error("the node has died"));
    await expect(answer(order)).rejects.toThrow("died");
    mount.restart();
    await pass(15_000);
    expect(await client.post(order.location)).toMatchObject({ status: "ready" });
  });

  it("does not connect to loopback by default", async () => {
    await write("config/acme", { challenge_permitted_ip_ranges: "" });
    for (const type of ["http-01", "tls-alpn-01"]) {
      const { url } = await challengeOf(await client.order(NAME), type);
      expect((await client.post(url, {})).error?.detail).toContain("challenge_permitted_ip_ranges");
    }
    expect(visits).toBe(0);
  });

  it.each([
    ["other.test", web, '"status":"valid"', 2],
    ["excluded.test", web, "challenge_permitted_ip_ranges", 1],
    ["port.test", tls, "a redirect must lead", 1],
    [NAME, web, "more than 10 times", 11],
  ])("checks a redirect to %s like the first address", async (host, server, outcome, expectedVisits) => {
    serve = (request, response) => {
      if (request.headers.host?.startsWith(NAME))
        response.writeHead(302, { location: `http://${host}:${portOf(server)}${request.url}` }).end();
      else prove(request, response);
    };
    expect((await answer(await client.order(NAME))).text).toContain(outcome);
    expect(visits).toBe(expectedVisits);
  });

  it("follows a redirect to HTTPS, whatever the certificate", async () => {
    tls.setSecureContext(newCertificate("/CN=placeholder"));
    serve = ({ url }, response) => response.writeHead(301, { location: `https://${NAME}:${portOf(tls)}${url}` }).end();
    expect(await answer(await client.order(NAME))).toMatchObject({ status: "valid" });
  });

  it("of a wildcard needs a TXT record, which may appear late", async () => {
    const order = await client.order("*.shop.test");
    const { url, token } = await challengeOf(order, "dns-01");
    expect(await client.post(url.replace("dns-01", "http-01"), {})).toMatchObject({ status: 404 });
    texts = ["other"];
    expect(await client.post(url, {})).toMatchObject({ status: "processing" });
    texts.push(hash("sha256", client.keyAuthorization(token), "base64url"));
    await pass(5000);
    expect(await client.post(order.authorizations[0])).toMatchObject({ status: "valid", wildcard: true });
  });

  it.each([
    [`DNS:${NAME}`, "critical,", "", "valid"],
    [`DNS:${NAME}`, "critical,", "wrong", "processing"],
    [`DNS:${NAME}`, "", "", "processing"],
    [`DNS:${NAME},DNS:bank.test`, "critical,", "", "processing"],
  ])("by TLS with %s and a %j %j proof is %s", async (names, critical, suffix, status) => {
    const { url, token } = await challengeOf(await client.order(NAME), "tls-alpn-01");
    const proof = `1.3.6.1.5.5.7.1.31=${critical}DER:0420${hash("sha256", client.keyAuthorization(token) + suffix)}`;
    tls.setSecureContext(newCertificate("/CN=challenge", { extensions: [`subjectAltName=${names}`, proof] }));
    expect(await client.post(url, {})).toMatchObject({ status });
  });
});

describe("a revocation", () => {
  it.each(["account", "key", "names"])("needs the certificate's %s", async (proof) => {
    const leaf = await download(await finalize(await readyOrder()));
    const revoke = async (by: AcmeClient) =>
      (await by.post("revoke-cert", { certificate: leaf.raw.toString("base64url") })).problem;
    const [anonymous, other] = [new AcmeClient(mount), await registered()];
    await other.order(NAME);
    expect([await revoke(anonymous), await revoke(other)]).toEqual(["unauthorized", "unauthorized"]);
    if (proof === "key") client = Object.assign(anonymous, { key: LEAF_KEY });
    if (proof === "names") {
      client = other;
      await readyOrder();
    }
    expect([await revoke(client), await revoke(client)]).toEqual(["", "alreadyRevoked"]);
  });
});

describe("an account of another server", () => {
  const ID = "0f6a82bc-9afb-a2d8-96e7-d14860383bca";
  const send = (body: object) => mount.ask(`POST acme/import/account/${ID}`, { jwk: jwkOf(client.key), ...body });

  beforeEach(() => {
    client = Object.assign(new AcmeClient(mount), { kid: `${MOUNT_URL}acme/account/${ID}` });
  });

  it("revokes the certificates that came with it", async () => {
    const { certificate, serial_number } = (await mount.data("POST issue/shop", {
      common_name: NAME,
      key_type: "ec",
    })) as Record<string, string>;
    const request = { certificate: new X509Certificate(certificate ?? "").raw.toString("base64url") };
    expect(await send({ serial_numbers: "01" })).toMatchObject({ error: expect.stringContaining("not stored here") });
    await send({});
    expect(await client.post("revoke-cert", request)).toMatchObject({ status: 404 });
    await send({ serial_numbers: serial_number });
    expect(await client.post("revoke-cert", request)).toMatchObject({ problem: "" });
  });

  it("follows its source until it is changed here", async () => {
    await send({});
    await send({ contacts: ["mailto:ada@shop.test"] });
    expect(await client.post(client.kid, { status: "deactivated" })).toMatchObject({
      contact: ["mailto:ada@shop.test"],
    });
    expect(await send({ contacts: ["mailto:ada@shop.test"] })).toMatchObject({ status: 204 });
    expect(await send({})).toMatchObject({ error: expect.stringContaining("changed here") });
    expect(await client.order(NAME)).toMatchObject({ problem: "unauthorized" });
  });
});

describe("config/acme", () => {
  it.each([
    [{ enabled: false }, "", 404],
    [{ default_directory_policy: "forbid" }, "issuer/root/", 403],
    [{ default_directory_policy: "forbid" }, "roles/shop/", 200],
    [{ allowed_roles: "other" }, "roles/shop/", 403],
    [{ allowed_issuers: "other" }, "", 403],
    [{ allowed_issuers: "other" }, "issuer/other/", 200],
  ])("with %j answers %sacme/directory with %i", async (settings, prefix, status) => {
    await write("roles/other", {});
    await write("root/rotate/internal", { common_name: "Other", key_type: "ec", issuer_name: "other" });
    await write("config/acme", settings);
    expect(await mount.ask(`GET ${prefix}acme/directory`)).toMatchObject({ status });
  });

  it.each([
    { eab_policy: "required" },
    { default_directory_policy: "role:none" },
    { allowed_roles: "" },
    { dns_resolver: "127.0.0.1:0" },
    { challenge_excluded_ip_ranges: "10/8" },
  ])("refuses %j", async (settings) => {
    expect(await mount.ask("POST config/acme", settings)).toMatchObject({ status: 400 });
  });
});

describe("an order for a name that the CA excludes", () => {
  it("is rejected before any challenge", async () => {
    const root = { common_name: "Root", key_type: "ec", issuer_name: "narrow", excluded_dns_domains: "pay.shop.test" };
    await write("root/generate/internal", root);
    await write("config/issuers", { default: "narrow" });
    expect(await client.order("pay.shop.test")).toMatchObject({ problem: "rejectedIdentifier" });
    expect(await client.order(NAME)).not.toMatchObject({ problem: "rejectedIdentifier" });
  });
});

describe("a host behind a proxy", () => {
  const proxy = new HttpProxy({ url: () => `http://127.0.0.1:${portOf(web)}` });
  const validation = async () => {
    await write("config/acme", { http_challenge_port: proxy.port });
    client = await registered();
    const order = await client.order(NAME, "dns");
    return {
      async run() {
        const { status, error } = await answer(order);
        if (status !== "valid") throw new Error(JSON.stringify(error));
      },
      async check() {
        await pass(60_000);
        expect(await challengeOf(order)).toMatchObject({ status: "valid" });
        expect([...mount.storage.rows.keys()].filter((path) => path.startsWith("acme/validations/"))).toEqual([]);
      },
    };
  };
  faultContract({ covers: "pki", proxy, operations: { "validates a challenge": validation } });
});
