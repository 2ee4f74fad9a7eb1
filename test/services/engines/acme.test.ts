/** lego and certbot get certificates from a cluster, through a balancer that sends each request to the next node. */

import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "@strongroom/api/testing";
import type { LocalCluster } from "@strongroom/cli";
import { sendHttp } from "@strongroom/logical/http";
import { freePort } from "@strongroom/network/testing";
import { dnsServer, jwkOf, jws, newKey } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { commandsOf, runScript } from "../docs/guide.ts";
import { environmentAt, threeNodes } from "../three-nodes.ts";

/** The clients listen on a loopback address of their own, where no other test takes their port. */
const CLIENT_ADDRESS = "127.0.0.80";
const INSTALL_MS = 600_000;

const execute = promisify(execFile);
const folder = mkdtempSync(join(tmpdir(), "strongroom-acme-"));
const read = (file: string): string => readFileSync(resolve(folder, file), "utf8");
const resolver = dnsServer({
  addressOf: () => CLIENT_ADDRESS,
  textsOf: (name) => (existsSync(join(folder, `${name}.txt`)) ? [read(`${name}.txt`)] : []),
});
let cluster: LocalCluster;
let mountUrl: string;
let port: number;
let turn = 0;

const balancer = createServer({ cert: LOCALHOST_CERTIFICATE, key: LOCALHOST_KEY }, (incoming, outgoing) => {
  const { method, url, headers } = incoming;
  const options = { method, headers, ca: read(cluster.caCertificateFile), agent: false };
  const forwarded = request(`${cluster.nodes[turn++ % 3]?.apiAddress}${url}`, options, (response) => {
    response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
  });
  incoming.pipe(forwarded).on("error", () => outgoing.destroy());
});

async function call(path: string, body?: object): Promise<Readonly<Record<string, unknown>>> {
  const { json } = await cluster.request(
    0,
    body === undefined ? { method: "GET", path } : { method: "POST", path, body: JSON.stringify(body) },
  );
  expect(json?.errors).toBe(undefined);
  return json?.data ?? {};
}

/** No argument of `line` contains a blank. */
function run(line: string) {
  const [program = "", ...args] = line.split(" ");
  const env = {
    PATH: process.env["PATH"],
    HOME: folder,
    LEGO_CA_CERTIFICATES: "balancer.pem",
    REQUESTS_CA_BUNDLE: "balancer.pem",
    EXEC_PATH: "./set-record",
    EXEC_POLLING_INTERVAL: "1",
  };
  return execute(program, args, { cwd: folder, env, timeout: 150_000 });
}

const lego = (line: string) =>
  run(
    `lego --server ${mountUrl}/acme/directory --dns.resolvers ${resolver()} --accept-tos --email ops@shop.test ${line}`,
  );
const certbot = (line: string) =>
  run(
    `certbot ${line} --server ${mountUrl}/roles/shop/acme/directory -n --config-dir certbot --work-dir work --logs-dir logs`,
  );

/** Checks a certificate as a client of TLS would, with the mount's CRL. Returns its names. */
async function verify(file: string): Promise<string | undefined> {
  writeFileSync(join(folder, "crl.pem"), String((await call("pki/cert/crl"))["certificate"]));
  await run(`openssl verify -purpose sslserver -CAfile root.pem -crl_check -CRLfile crl.pem ${file}`);
  return new X509Certificate(read(file)).subjectAltName;
}

beforeAll(async () => {
  for (const client of ["lego", "certbot"])
    await execute(resolve(import.meta.dirname, "../../programs/install.sh"), [client, client]);
  writeFileSync(join(folder, "balancer.pem"), LOCALHOST_CERTIFICATE);
  writeFileSync(join(folder, "set-record"), '#!/bin/sh\nprintf %s "$3" >"$2"txt\n', { mode: 0o755 });
  await once(balancer.listen(0, "127.0.0.1"), "listening");
  mountUrl = `https://127.0.0.1:${(balancer.address() as AddressInfo).port}/v1/pki`;
  port = await freePort();
}, INSTALL_MS);

afterAll(() => {
  balancer.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

threeNodes(async (up) => {
  cluster = up;
  await call("sys/mounts/pki", { type: "pki" });
  const root = await call("pki/root/generate/internal", { common_name: "Root", key_type: "ec" });
  writeFileSync(join(folder, "root.pem"), String(root["certificate"]));
  await call("pki/roles/shop", { allowed_domains: "shop.test", allow_subdomains: true, key_type: "any" });
  await call("pki/config/cluster", { path: mountUrl });
  await call("pki/config/acme", {
    enabled: true,
    dns_resolver: resolver(),
    challenge_permitted_ip_ranges: CLIENT_ADDRESS,
    http_challenge_port: port,
    tls_alpn_challenge_port: port,
  });
});

describe("ACME through all nodes of a cluster", { timeout: 180_000 }, () => {
  it.each(["http", "tls"])("gives lego a certificate for a challenge over %s, and revokes it", async (kind) => {
    const file = `.lego/certificates/${kind}.shop.test.crt`;
    await lego(`--${kind} --${kind}.port ${CLIENT_ADDRESS}:${port} -d ${kind}.shop.test -d shop.test run`);
    expect(await verify(file)).toBe(`DNS:${kind}.shop.test, DNS:shop.test`);
    await lego(`-d ${kind}.shop.test revoke --keep`);
    await expect(verify(file)).rejects.toThrow("certificate revoked");
  });

  it("gives lego a wildcard for a TXT record", async () => {
    await lego("--dns exec --dns.disable-cp -d *.shop.test run");
    expect(await verify(".lego/certificates/_.shop.test.crt")).toBe("DNS:*.shop.test");
  });

  it("lets another account revoke a certificate once it has proven the name", async () => {
    const order = `--http --http.port ${CLIENT_ADDRESS}:${port} -d sold.shop.test`;
    const file = ".lego/certificates/sold.shop.test.crt";
    await lego(`${order} run`);
    const sellers = read(file);
    await lego(`--email buyer@shop.test ${order} run`);
    writeFileSync(join(folder, file), sellers);
    await lego("--email buyer@shop.test -d sold.shop.test revoke --keep");
    await expect(verify(file)).rejects.toThrow("certificate revoked");
  });

  it("accepts a nonce once, even if all nodes receive it at the same time", async () => {
    const options = { tls: { ca: LOCALHOST_CERTIFICATE }, signal: AbortSignal.timeout(120_000) };
    const { headers } = await sendHttp({ ...options, method: "HEAD", url: `${mountUrl}/acme/new-nonce` });
    const url = `${mountUrl}/acme/new-account`;
    const attempts = cluster.nodes.map(async () => {
      const key = newKey();
      const body = JSON.stringify(jws(key, { url, nonce: headers["replay-nonce"], jwk: jwkOf(key) }, {}));
      return (await sendHttp({ ...options, method: "POST", url, body })).status;
    });
    expect((await Promise.all(attempts)).sort((one, other) => one - other)).toEqual([201, 400, 400]);
  });

  it("gives certbot a certificate with the commands of the guide", async () => {
    const challenges = `dns_resolver=${resolver()} challenge_permitted_ip_ranges=${CLIENT_ADDRESS} http_challenge_port=${port}`;
    const unattended = "-n --agree-tos --register-unsafely-without-email --config-dir . --work-dir . --logs-dir .";
    const script = commandsOf("engines/acme.md", {
      "87600h pki": "87600h -path=guide pki",
      " pki/": " guide/",
      "https://secrets.example.com:8200/v1/pki": mountUrl.replace(/pki$/, "guide"),
      "enabled=true": `enabled=true ${challenges}`,
      "--standalone": `--standalone --http-01-address ${CLIENT_ADDRESS} --http-01-port ${port} ${unattended}`,
    });
    const environment = { ...environmentAt(cluster, 0), REQUESTS_CA_BUNDLE: join(folder, "balancer.pem") };
    const printed = await runScript(`${script}cat live/*/cert.pem`, { environment });
    expect(new X509Certificate(printed).subjectAltName).toBe("DNS:www.example.com");
  });

  it("gives certbot a certificate of a role with an external account binding", async () => {
    await call("pki/config/acme", { eab_policy: "always-required" });
    const { id, key } = (await call("pki/roles/shop/acme/new-eab", {})) as { id: string; key: string };
    await certbot(`register --agree-tos --register-unsafely-without-email --eab-kid ${id} --eab-hmac-key ${key}`);
    await certbot(
      `certonly --standalone --http-01-address ${CLIENT_ADDRESS} --http-01-port ${port} -d a.shop.test -d b.shop.test`,
    );
    const live = "certbot/live/a.shop.test";
    expect(await verify(`${live}/cert.pem`)).toBe("DNS:a.shop.test, DNS:b.shop.test");
    await certbot(`revoke --cert-path ${live}/cert.pem --key-path ${live}/privkey.pem --no-delete-after-revoke`);
    await expect(verify(`${live}/cert.pem`)).rejects.toThrow("certificate revoked");
  });
});
