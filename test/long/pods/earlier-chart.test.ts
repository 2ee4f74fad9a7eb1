/** A release of the chart of 0.5.0, which rendered its CA. It has one server, of this version. The tests build on each other. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { VERSION } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Machine, releaseFolder } from "./machine.ts";
import { IMAGE, PREPARED, SEAL, Shop, soon, UPGRADE } from "./shop.ts";

const RELEASE_0_5_0 = "0497c5c6";
const RENEW = "strongroom kubernetes renew-certificate -n secrets";
const SETTLED =
  "kubectl -n secrets rollout status statefulset,deployment; kubectl -n kube-system rollout status daemonset";

let machine: Machine;

const caIn = async (secret: string) => atob(await machine.field(secret, ".data.ca\\.crt"));
const servedCa = () => caIn("-n secrets secret/strongroom-tls");
const secrets = () => machine.field("-n secrets secrets strongroom-tls strongroom-tls-ca", "..data");

/** Returns what the controller's pod and the CSI provider's copy trust. */
const trusted = async () => [
  await machine.shell(
    `kubectl -n secrets exec deployment/strongroom-controller -- node -e 'fs.createReadStream("/etc/strongroom-ca/ca.crt").pipe(process.stdout)'`,
  ),
  await caIn("-n kube-system secret/strongroom-csi-ca"),
];

beforeAll(async () => {
  machine = await Machine.start();
});
afterAll(() => machine?.stop());

describe("a release of the chart of 0.5.0", () => {
  it("is installed", async () => {
    await machine.loadImage(`${IMAGE}:${VERSION}`);
    const values = {
      server: { seal: SEAL, ha: { replicas: 1 }, image: { tag: VERSION } },
      csi: { enabled: true, namespace: "kube-system", providersDir: join(machine.folder, "csi") },
    };
    writeFileSync(join(machine.home, "earlier.json"), JSON.stringify(values));
    const shop = new Shop(machine);
    const chart = `${await releaseFolder(RELEASE_0_5_0)}/packaging/helm/strongroom`;
    await shop.install({ chart, flags: "-f earlier.json --set injector.enabled=false" });
    expect(await shop.init()).toContain("Revoke the root token");
  });

  it("keeps its CA, its definitions and its pods' trust through an upgrade and a rollback", async () => {
    const kept = async () => [await secrets(), await machine.field("crds", "..uid"), await trusted()];
    const before = await kept();
    for (const command of [
      `${UPGRADE}; ${PREPARED}`,
      "helm rollback strongroom 1 -n secrets",
      `${UPGRADE}; ${PREPARED}`,
    ]) {
      await machine.shell(`${command}; ${SETTLED}`);
      expect(await kept()).toEqual(before);
    }
  });

  it("gets no dropped CA back from any rollback", async () => {
    const old = await servedCa();
    expect(await machine.shell(`${RENEW} -new-ca`)).toMatch(/Helm's revision 1.*\n.*Helm's revision 3/);
    const [ca, before] = [await servedCa(), await secrets()];
    expect(ca).not.toContain(old.trim());
    for (const revision of [1, 3])
      await expect(machine.shell(`helm rollback strongroom ${revision} -n secrets`)).rejects.toThrow("has no");
    await machine.shell(`helm rollback strongroom 2 -n secrets; ${PREPARED}`);
    expect(await secrets()).toBe(before);
    await soon(trusted).toEqual([ca, ca]);
  });

  it("moves from a Secret that cert-manager has marked to the operator's own, with an overlap", async () => {
    const old = await servedCa();
    const own = await machine.shell(`{
      kubectl -n secrets annotate secret strongroom-tls cert-manager.io/certificate-name=a cert-manager.io/issuer-name=a
      openssl req -x509 -nodes -newkey rsa:2048 -subj /CN=own -keyout tls.key -out tls.crt \\
        -addext 'subjectAltName=DNS:strongroom.secrets.svc,DNS:*.strongroom-internal.secrets.svc'
      kubectl -n secrets create secret generic own --from-file=tls.key,tls.crt,ca.crt=tls.crt; } >&2; cat tls.crt`);
    const move = `${UPGRADE} --set server.tls.secretName=own`;
    for (const command of [
      move,
      `${UPGRADE} --set server.tls.certManager.enabled=true,server.tls.certManager.issuerRef.name=b`,
    ])
      await expect(machine.shell(command)).rejects.toThrow("-trust=FILE");
    await machine.shell(`${RENEW} -trust=tls.crt`);
    expect([await servedCa(), ...(await trusted())]).toEqual([old, old + own, old + own]);
    await machine.shell(`${move}; ${PREPARED}; ${SETTLED}`);
    expect(await trusted()).toEqual([old + own, old + own]);
    await machine.shell(RENEW);
    await soon(trusted).toEqual([own, own]);
  });
});
