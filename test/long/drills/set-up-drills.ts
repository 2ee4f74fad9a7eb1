/** Drills of a node's set-up: its initialization, its certificates, its key service and its peers. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createServerCertificates } from "@strongroom/cluster";
import { freePort } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { DevServer } from "../../services/dev-process.ts";
import { installNextRelease } from "../../services/guarantees/installation.ts";
import type { Drill } from "./drill.ts";
import { ONE_NODE, startAlone } from "./plans.ts";
import type { Site } from "./site.ts";

const HOSTS = ["127.0.0.1", "localhost"];

/** Writes a certificate that has spent a share of its lifetime into the files of one of the node's listeners. */
function issue(site: Site, { hosts = HOSTS, spent = 0, listener = 0 } = {}): void {
  const { tls_cert_file = "", tls_key_file = "" } = site.configOf(0).listener[listener]?.tcp ?? {};
  const common = { hosts: HOSTS, clock: nodeClock, entropy: nodeEntropy };
  const ca = createServerCertificates({ ...common, directory: join(site.directory, "tls") });
  const { validFromDate, validToDate } = new X509Certificate(ca.certPem);
  const issuedMs = Date.now() - spent * (validToDate.getTime() - validFromDate.getTime());
  const clock = { wallMs: () => issuedMs, monotonicMs: () => nodeClock.monotonicMs() };
  const directory = mkdtempSync(join(site.directory, "issued-"));
  const { certPem, keyPem } = createServerCertificates({ ...common, hosts, clock, ca, directory });
  writeFileSync(tls_key_file, keyPem);
  writeFileSync(tls_cert_file, certPem);
}

/** Replaces a certificate, and makes the node load it. */
function install(site: Site, fault?: Parameters<typeof issue>[1]): void {
  issue(site, fault);
  process.kill(present(site.node(0).pid, "the node runs"), "SIGHUP");
}

function certificateDrill(kind: string, name: string, fault: Parameters<typeof install>[1], advice: string): Drill {
  return {
    name,
    kinds: [kind],
    plan: ONE_NODE,
    async run(site, onCall) {
      install(site, fault);
      const remedy = await onCall.paged(kind);
      remedy.says(advice);
      install(site);
      await remedy.cleared();
    },
  };
}

const expiringCertificate: Drill = {
  name: "a certificate is near its end",
  kinds: ["certificate_expiring"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const { cluster } = site;
    install(site, { spent: 0.9 });
    const remedy = await onCall.paged("certificate_expiring");
    await cluster.kill(0, "SIGTERM");
    await cluster.startNode(0);
    const values = { 8200: new URL(site.node(0).apiAddress).port };
    for (const share of cluster.unsealKeys) await remedy.run("operator unseal", { values, input: `${share}\n` });
    // A drill has no Kubernetes, so this shows only that the command exists. test/long/pods runs it on a release.
    await assert.rejects(remedy.run("kubernetes renew-certificate"), /no kubeconfig/);
    remedy.says("Renew the files");
    install(site);
    await remedy.cleared();
  },
};

const unusableCertificate: Drill = {
  name: "a node starts with a certificate that has expired",
  kinds: ["member_unusable"],
  plan: ONE_NODE,
  async run(site, onCall) {
    // Prometheus must still reach the node, so the announced address gets a listener of its own.
    const { listener, api_addr } = site.configOf(0);
    const address = `127.0.0.1:${await freePort()}`;
    const files = { tls_cert_file: join(site.directory, "own.crt"), tls_key_file: join(site.directory, "own.key") };
    site.configure(0, {}, { api_addr: `https://${address}`, listener: [...listener, { tcp: { address, ...files } }] });
    issue(site, { listener: listener.length, spent: 1.1 });
    await site.restartWith(0, {});
    const remedy = await onCall.paged("member_unusable");
    assert.match(remedy.finding, /CERT_HAS_EXPIRED/);
    remedy.says("put a valid one");
    install(site, { listener: listener.length });
    await remedy.cleared();
    site.configure(0, {}, { api_addr, listener });
    await site.restartWith(0, {});
  },
};

const newRelease: Drill = {
  name: "another release is installed under the server",
  kinds: ["restart_due"],
  plan: { ...ONE_NODE, isInstalled: true },
  async run(site, onCall) {
    installNextRelease(site.directory);
    const remedy = await onCall.paged("restart_due");
    remedy.says("Restart the server");
    await site.restartWith(0, {});
    await remedy.cleared();
  },
};

async function otherServer(site: Site): Promise<DevServer> {
  const server = await DevServer.start(site.directory);
  site.onClose(() => server.close());
  return server;
}

const fresh: Drill = {
  name: "a first node is not initialized",
  kinds: ["not_initialized"],
  plan: { nodes: 1, prepare: (site) => site.cluster.startNode(0) },
  async run(_site, onCall) {
    const remedy = await onCall.paged("not_initialized");
    await remedy.run("operator init");
    await remedy.cleared();
  },
};

const unusedCa: Drill = {
  name: "a node with data restarts with a CA beside plain HTTP",
  kinds: ["ca_unused"],
  plan: ONE_NODE,
  async run(site, onCall) {
    // This is not a loopback address, but it leads to the node itself.
    const leader = {
      leader_api_addr: `http://0.0.0.0:${new URL(site.node(0).apiAddress).port}`,
      leader_ca_cert_file: site.cluster.caCertificateFile,
    };
    site.configure(0, { retry_join: [leader] });
    await site.restartWith(0, {});
    const remedy = await onCall.paged("ca_unused");
    remedy.says("remove the CA");
    site.configure(0, { retry_join: undefined });
    await site.restartWith(0, {});
    await remedy.cleared();
  },
};

const strangePeer: Drill = {
  name: "retry_join names a node of another cluster",
  kinds: ["peer_of_other_cluster"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const other = await otherServer(site);
    await site.cluster.kill(0, "SIGTERM");
    site.configure(0, { retry_join: [{ leader_api_addr: other.address }] });
    await site.start(0);
    const remedy = await onCall.paged("peer_of_other_cluster");
    remedy.says("Stop the node of the wrong cluster");
    await other.close();
    await remedy.cleared();
    site.configure(0, { retry_join: undefined });
  },
};

const keyService: Drill = {
  name: "the key service loses its engine",
  kinds: ["key_service_failing"],
  plan: { nodes: 1, prepare: async () => {} },
  async run(site, onCall) {
    const service = await otherServer(site);
    await service.ask("POST", "sys/mounts/transit", { type: "transit" });
    await service.ask("POST", "transit/keys/unseal", {});
    site.configure(0, {}, { seal: [{ transit: { address: service.address, token: "root", key_name: "unseal" } }] });
    await startAlone(site);
    // The first check comes soon after an unseal, and the second only ten minutes later.
    await site.cluster.kill(0, "SIGTERM");
    await site.start(0);
    await service.ask("POST", "sys/remount", { from: "transit", to: "moved" });
    const remedy = await onCall.paged("key_service_failing");
    remedy.says("Repair the key service");
    await service.ask("POST", "sys/remount", { from: "moved", to: "transit" });
    await remedy.cleared();
  },
};

const recoveryKey: Drill = {
  name: "a recovery key lies in the data directory",
  kinds: ["recovery_key_uncollected"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const file = join(site.dataPath(0), "recovery-key");
    await site.cluster.kill(0, "SIGTERM");
    writeFileSync(file, "key\n");
    await site.start(0);
    const remedy = await onCall.paged("recovery_key_uncollected");
    remedy.says(file);
    rmSync(file);
    await remedy.cleared();
  },
};

export const SET_UP_DRILLS: readonly Drill[] = [
  expiringCertificate,
  certificateDrill("certificate_refused", "a new certificate has expired", { spent: 1.1 }, "Put a valid chain"),
  certificateDrill(
    "certificate_name_lost",
    "a new certificate lacks a host",
    { hosts: ["localhost"] },
    "with that host",
  ),
  unusableCertificate,
  newRelease,
  unusedCa,
  strangePeer,
  recoveryKey,
  fresh,
  keyService,
];
