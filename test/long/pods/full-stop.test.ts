/** A release of 0.5.0, whose chart rendered its CA, goes up by the manual's full stop. The tests build on each other. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { present, VERSION } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { blocksOf } from "../../services/docs/guide.ts";
import { Machine, releaseFolder } from "./machine.ts";
import { Repository } from "./repository.ts";
import { firstDay, IMAGE, PASSWORD, PREPARED, SEAL, Shop, soon, UPGRADE } from "./shop.ts";

const RELEASE_0_5_0 = "0497c5c6";
const RENEW = "strongroom kubernetes renew-certificate -n secrets";
const SETTLED = `${PREPARED}; kubectl -n secrets rollout status deployment; kubectl -n kube-system rollout status daemonset
  kubectl -n secrets wait --for=jsonpath={.status.readyReplicas}=3 --timeout=5m statefulset/strongroom`;
const STEPS = blocksOf("kubernetes/operate.md", { heading: "Upgrade by a full stop" });
const step = (number: number) => present(STEPS[number], "the page has this step").trim();
const [SAVE, MARK, STOP_AND_START, FORGET] = [step(0), step(1), step(2), step(3)];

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

describe("a release of 0.5.0", () => {
  it("is installed", async () => {
    const old = await releaseFolder(RELEASE_0_5_0);
    await machine.loadImage(`${IMAGE}:old`, old);
    const values = {
      server: { seal: SEAL, image: { tag: "old" } },
      controller: { aggregateRoles: false },
      csi: { enabled: true, namespace: "kube-system", providersDir: join(machine.folder, "csi") },
    };
    writeFileSync(join(machine.home, "earlier.json"), JSON.stringify(values));
    const shop = new Shop(machine);
    await shop.install({
      chart: `${old}/packaging/helm/strongroom`,
      flags: "-f earlier.json --set injector.enabled=false",
    });
    const init = firstDay("kubernetes init").trim().replace("strongroom", `node ${old}/lib/bin/strongroom.js`);
    expect(await machine.shell(`${init} -yes`, [PASSWORD])).toContain("Revoke the root token");
    await shop.logIn();
    await machine.shell("strongroom kv put secret/a b=c");
  });

  it("is not upgraded while its pods run", async () => {
    await expect(machine.shell(`${UPGRADE} --set server.image.tag=${VERSION}`)).rejects.toThrow(
      "Upgrade by a full stop",
    );
  });

  it("keeps its data, its CA, its definitions and its pods' trust through the full stop", async () => {
    await machine.loadImage(`${IMAGE}:${VERSION}`);
    const kept = async () => [await secrets(), await machine.field("-n secrets crds,pvc", "..uid"), await trusted()];
    const before = await kept();
    expect(await machine.shell([SAVE, MARK, STOP_AND_START].join("\n"))).toContain("All pods serve");
    await machine.shell(`${FORGET}; ${SETTLED}`);
    expect(await kept()).toEqual(before);
    await soon(() => machine.shell("strongroom kv get -field=b secret/a")).toBe("c");
  });

  it("gets no dropped CA back from any rollback", async () => {
    const old = await servedCa();
    await machine.shell(`${UPGRADE}; ${RENEW} -new-ca`);
    const [ca, before] = [await servedCa(), await secrets()];
    expect(ca).not.toContain(old.trim());
    await expect(machine.shell("helm rollback strongroom 1 -n secrets")).rejects.toThrow("has no 1 version");
    await machine.shell(`helm rollback strongroom -n secrets; ${SETTLED}`);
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
    await machine.shell(`${move}; ${SETTLED}`);
    expect(await trusted()).toEqual([old + own, old + own]);
    await machine.shell(RENEW);
    await soon(trusted).toEqual([own, own]);
  });
});

describe("a release that was synced from the chart of 0.5.0", () => {
  it("keeps its CA through a pruning sync after the manual's marks", async () => {
    const server = { image: { repository: IMAGE }, ha: { replicas: 0 } };
    const values = { server, controller: { enabled: false }, injector: { enabled: false } };
    writeFileSync(join(machine.home, "values.yaml"), JSON.stringify(values));
    await machine.shell(`command helm uninstall strongroom -n secrets --ignore-not-found
      kubectl -n secrets delete secrets strongroom-tls strongroom-tls-ca
      kubectl -n secrets delete jobs --all
      echo -f values.yaml >commits`);
    const repository = await Repository.open(machine, "label");
    onTestFinished(() => repository.close());
    repository.checkOut(await releaseFolder(RELEASE_0_5_0));
    await machine.shell("sync_release");
    const before = await secrets();
    repository.checkOut();
    await machine.shell(`${MARK}\nsync_release; ${PREPARED}`);
    expect(await secrets()).toBe(before);
  });
});
