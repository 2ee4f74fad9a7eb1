/** Drills in which scheduled work of an engine fails, or comes too late. */
import assert from "node:assert/strict";
import { Receiver } from "@strongroom/secrets/testing";
import type { Drill } from "./drill.ts";
import { ONE_NODE } from "./plans.ts";

const ROOT = { common_name: "Drill", key_type: "ec" };

const rotation: Drill = {
  name: "the webhook of a rotation fails",
  kinds: ["rotation_failing"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const receiver = new Receiver();
    site.onClose(() => receiver.close());
    receiver.respondWith(500);
    await site.write("secret/data/app", { data: { password: "first" } });
    await site.write("secret/rotation/app", { period: "5s", key: "password", webhook_url: await receiver.listen() });
    const remedy = await onCall.paged("rotation_failing");
    assert.match(await remedy.run("expiring"), /secret\/app/);
    remedy.says("Remove the cause");
    receiver.respondWith(200);
    await remedy.cleared();
    await site.cluster.request(0, { method: "DELETE", path: "secret/rotation/app" });
  },
};

const revocation: Drill = {
  name: "a lease ends in a sealed namespace",
  kinds: ["revocation_failing"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const created = await site.shell(0, "strongroom namespace create -key-shares=1 -key-threshold=1 bank");
    const key = /^Unseal Key 1: (\S+)/m.exec(created)?.[1];
    await site.write("sys/namespaces/bank/unseal", { key });
    await site.write("bank/sys/mounts/pki", { type: "pki" });
    await site.write("bank/pki/root/generate/internal", { ...ROOT, ttl: "1000h" });
    await site.write("bank/pki/roles/web", { allow_any_name: true, key_type: "ec", generate_lease: true });
    await site.write("bank/pki/issue/web", { common_name: "www.example.com", ttl: "5s" });
    await site.write("sys/namespaces/bank/seal");
    const remedy = await onCall.paged("revocation_failing");
    assert.match(remedy.finding, /bank\//);
    await remedy.run("read sys/leases");
    remedy.says("unseal its namespace");
    await site.write("sys/namespaces/bank/unseal", { key });
    await remedy.cleared();
  },
};

const oldCa: Drill = {
  name: "a CA is near its end",
  kinds: ["ca_expiring"],
  plan: ONE_NODE,
  async run(site, onCall) {
    await site.write("sys/mounts/pki", { type: "pki" });
    await site.write("pki/root/generate/internal", { ...ROOT, not_before_duration: "100h", ttl: "1h" });
    const remedy = await onCall.paged("ca_expiring");
    assert.match(await remedy.run("read"), /BEGIN CERTIFICATE/);
    remedy.says("create a new issuer and make it the default");
    await site.write("pki/root/rotate/internal", { ...ROOT, ttl: "1000h", issuer_name: "next" });
    await site.write("pki/config/issuers", { default: "next" });
    await remedy.cleared();
  },
};

export const ENGINE_DRILLS: readonly Drill[] = [rotation, revocation, oldCa];
