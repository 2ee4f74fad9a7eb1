/** The pod's scripts run in this process, with a temporary folder as the root of its files. */
import fs from "node:fs";
import path from "node:path";
import { text } from "node:stream/consumers";
import { temporaryDirectory } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { PODS } from "../cluster/objects.ts";
import { objectOf } from "../testing/memory-api.ts";
import { memoryRelease } from "../testing/memory-release.ts";
import { runScript, servePods } from "../testing/pod-server.ts";
import { OfflinePod } from "./offline-pod.ts";

const VOLUME = "var/lib/strongroom";
const TEMPLATE = {
  containers: [{ name: "strongroom", image: "strongroom:1", volumeMounts: [{ name: "audit", mountPath: "/audit" }] }],
};
const HELD = { initContainerStatuses: [{ name: "gate", state: { running: {} } }] };
const POD = { namespace: "secrets", name: "vault-0" };
const RUNNING = { containerStatuses: [{ name: "strongroom", state: { running: {} } }] };
const AUDIT_CLAIM = objectOf("PersistentVolumeClaim", { namespace: "secrets", name: "audit-vault-0" });

function filesIn(folder: string): Record<string, string> {
  const names = fs.globSync("**", { cwd: folder }).filter((name) => fs.statSync(path.join(folder, name)).isFile());
  return Object.fromEntries(names.map((name) => [name, fs.readFileSync(path.join(folder, name), "utf8")]));
}

async function start(files: Record<string, string> = {}, status: object = HELD) {
  const root = temporaryDirectory();
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    fs.writeFileSync(path.join(root, name), content);
  }
  const { api, release } = await memoryRelease({
    access: await servePods((stream) => runScript(root, stream)),
    template: TEMPLATE,
    onPause: ({ objects }) => {
      if (!objects.some(({ kind }) => kind === "Pod")) objects.push(objectOf("Pod", POD, { status }));
    },
  });
  return {
    api,
    root,
    pod: new OfflinePod(release, "vault-0"),
    live: () => api.get(PODS, POD),
  };
}

describe("OfflinePod", () => {
  it("ends a server that has passed the gate, removes the work of an interrupted run, and resumes only a pod that waits", async () => {
    const { api, root, pod, live } = await start({
      [`${VOLUME}/data.work/state`]: "half",
      [`${VOLUME}/data/wal`]: "log",
    });
    api.objects.push(objectOf("Pod", POD, { status: RUNNING }));
    await pod.resume();
    expect(await live()).toMatchObject({ status: RUNNING });
    await pod.untilHeld();
    expect(await live()).toMatchObject({ status: HELD });
    expect(filesIn(root)).toEqual({ [`${VOLUME}/data/wal`]: "log" });
    expect(await text(pod.strongroom("version"))).toBe("strongroom version");
    await pod.resume();
    expect(await live()).toBeUndefined();
  });

  it("names the flag for a lost volume if it cannot be scheduled", async () => {
    const { pod } = await start({}, { conditions: [{ type: "PodScheduled", status: "False", message: "no volume" }] });
    await expect(pod.untilHeld()).rejects.toThrow("no volume\nIf its volume is lost, add -lost=vault-0.");
  });

  it("has no log if its server was stopped before the first segment was complete", async () => {
    const { pod } = await start({ [`${VOLUME}/data/wal/next.tmp`]: "" });
    expect(await pod.hasLog()).toBe(false);
  });

  it("sets the data aside, and lends a file only while it is used", async () => {
    const { root, pod } = await start({ [`${VOLUME}/data/wal/1.wal`]: "log" });
    expect(await pod.hasLog()).toBe(true);
    for (const _ of [1, 2]) await pod.setDataAside();
    expect(await pod.hasLog()).toBe(false);
    const [file, content] = [path.join(temporaryDirectory(), "snapshot"), "0123456789".repeat(10_000)];
    fs.writeFileSync(file, content);
    const seen: boolean[] = [];
    await pod.withFile(file, async (at) => seen.push(fs.readFileSync(root + at, "utf8") === content));
    expect([seen, filesIn(root)]).toEqual([[true], { [`${VOLUME}/data.old-20300101T000000000Z/wal/1.wal`]: "log" }]);
  });

  it("saves the audit records of the node, of earlier nodes and of the device, for their owner alone", async () => {
    const { api, pod } = await start({
      [`${VOLUME}/data/audit/worker/1`]: "now",
      [`${VOLUME}/data/wal`]: "log",
      [`${VOLUME}/data.old-1/before-recovery-2/audit/1`]: "earlier",
      "audit/device.log": "device",
    });
    const target = temporaryDirectory();
    const ofNodes = { "vault-0-data/worker/1": "now", "vault-0-data.old-1-before-recovery-2/1": "earlier" };
    await pod.saveAudit(target);
    expect(filesIn(target)).toEqual(ofNodes);
    api.objects.push(AUDIT_CLAIM);
    await pod.saveAudit(target);
    expect(filesIn(target)).toEqual({ ...ofNodes, "vault-0-device/device.log": "device" });
    expect(fs.statSync(path.join(target, "vault-0-device/device.log")).mode & 0o777).toBe(0o600);
  });

  it("writes no file outside the target, whatever name the pod lists", async () => {
    const access = await servePods(({ url, send, exit }) => {
      send(1, url.search.includes("before-recovery") ? '["data/audit"]' : '["../vault-0-data2"]');
      exit(0);
    });
    const { release } = await memoryRelease({ access, template: TEMPLATE });
    await expect(new OfflinePod(release, "vault-0").saveAudit(temporaryDirectory())).rejects.toThrow(
      "names a file outside",
    );
  });
});
