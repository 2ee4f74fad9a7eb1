/** The chart's Job and the change of its volumes, with Helm and the real controllers. No pod runs. The tests build on each other. */
import { execFile, spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { run } from "@strongroom/cli/testing";
import { findAccess, parseVolumeValues, Release, swapStatefulSet } from "@strongroom/kubernetes/release";
import { ControlPlane } from "@strongroom/kubernetes/testing";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { eventually } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { blocksOf } from "../docs/guide.ts";
import { CHART, installChart, NAMESPACE, runJob } from "./installed-chart.ts";
import { tool } from "./kubernetes-clients.ts";

const LARGER = "server.dataStorage.size=20Gi";
const RESTART_JOB = "jobs -l app.kubernetes.io/name=strongroom-restart";

let plane: ControlPlane;

const field = (objects: string, path: string) =>
  plane.kubectl(["get", "-n", NAMESPACE, ...objects.split(" "), `-o=jsonpath={${path}}`]);

async function helm(verb: string, ...flags: readonly string[]): Promise<string> {
  const args = [verb, "strongroom", CHART, "-n", NAMESPACE, ...flags];
  const env = { ...CHILD_ENVIRONMENT, HOME: plane.folder, KUBECONFIG: plane.kubeconfig };
  return (await promisify(execFile)(await tool("helm"), args, { env })).stdout;
}

/** Runs commands with Helm and kubectl, and rejects at the first that fails. */
async function shell(commands: string): Promise<void> {
  const folders = (await Promise.all(["helm", "kubectl"].map(tool))).map(dirname);
  const env = { ...CHILD_ENVIRONMENT, HOME: plane.folder, KUBECONFIG: plane.kubeconfig };
  await promisify(execFile)("bash", ["-ec", `PATH='${folders.join(":")}':$PATH\n${commands}`], { env });
}

const upgrade = (...values: readonly string[]) => helm("upgrade", "--reuse-values", `--set=${values.join(",")}`);
const unmark = () => plane.kubectl(["annotate", "-n", NAMESPACE, "pvc", "--all", "argocd.argoproj.io/sync-options-"]);

async function expectMarked(): Promise<void> {
  const options = await field("pvc", ".items[*].metadata.annotations.argocd\\.argoproj\\.io/sync-options");
  expect(options.split(" ")).toEqual(Array(3).fill("Prune=false,Delete=false"));
}

beforeAll(async () => {
  plane = await ControlPlane.start({ controllers: ["statefulset", "garbagecollector"] });
  await plane.kubectl(["create", "namespace", NAMESPACE]);
  await installChart(plane, ["server.backupStorage.claimName=backups"]);
  await eventually(async () => expect((await field("pods", ".items[*].metadata.name")).split(" ")).toHaveLength(3));
});
afterAll(() => plane?.stop());

describe("a release on the real controllers", () => {
  it("gets its claims marked by the Job, whatever a tool has made of its labels", async () => {
    const label = (name: string, instance: string) =>
      plane.kubectl([
        "label",
        "-n",
        NAMESPACE,
        "--overwrite",
        "sts/strongroom",
        `app.kubernetes.io/name=${name}`,
        `app.kubernetes.io/instance=${instance}`,
      ]);
    await unmark();
    await label("alias", "application");
    await runJob(plane);
    await label("strongroom", "strongroom");
    await expectMarked();
  });

  it("holds a server back by a note that no sync writes, unless the note names its pod", async () => {
    const gate = await field("sts/strongroom", '.spec.template.spec.initContainers[?(@.name=="gate")]');
    const { command, env } = JSON.parse(gate) as { command: string[]; env: object[] };
    const secretKeyRef = { name: "strongroom-state", key: "only-pod", optional: true };
    expect(env).toContainEqual({ name: "ONLY_POD", valueFrom: { secretKeyRef } });
    expect(await helm("template")).not.toMatch(/^kind: Secret$/m);
    // The gate stays closed as long as its script has a timer.
    const script = `${command.at(-1)}; process.exit(process.getActiveResourcesInfo().includes("Timeout") ? 7 : 0)`;
    const statusWith = (note: object) =>
      spawnSync(process.execPath, ["-e", script], { env: { POD_NAME: "strongroom-1", ...note } }).status;
    const notes = ["strongroom-1", "strongroom-2", "none"].map((pod) => ({ ONLY_POD: pod }));
    expect([{}, ...notes].map(statusWith)).toEqual([0, 0, 7, 7]);
  });

  it("is upgraded from a release before 0.7.0 only by the manual's full stop, which keeps its claims and its CA", async () => {
    const kept = () => field("pvc/data-strongroom-2 secret/strongroom-tls-ca", ".items[*].metadata.uid");
    const before = await kept();
    const chart = join(plane.folder, "before");
    cpSync(CHART, chart, { recursive: true });
    const description = join(chart, "Chart.yaml");
    writeFileSync(description, readFileSync(description, "utf8").replace(/^appVersion: .*/m, "appVersion: 0.6.0"));
    await shell(`helm upgrade strongroom ${chart} -n ${NAMESPACE} --reuse-values`);
    await expect(upgrade("server.workers=2")).rejects.toThrow(/release 0\.6\.0.*Upgrade by a full stop/);
    const [, , steps = ""] = blocksOf("kubernetes/operate.md", { heading: "Upgrade by a full stop" });
    const pods = await field("pods", ".items[*].metadata.uid");
    await shell(steps.replaceAll("packaging/helm/strongroom", CHART).replace(/^strongroom .*/m, ""));
    await eventually(async () => expect((await field("pods", ".items[*].metadata.uid")).split(" ")).toHaveLength(3));
    const started = await field("pods", ".items[*].metadata.uid");
    expect(pods.split(" ").filter((uid) => started.includes(uid))).toEqual([]);
    expect(await kept()).toBe(before);
  });

  it("is not upgraded while Helm would delete a certificate that it has rendered", async () => {
    const label = (...labels: readonly string[]) =>
      plane.kubectl(["label", "-n", NAMESPACE, "secret/strongroom-tls", ...labels]);
    await label("helm.sh/chart=strongroom-0.4.0", "strongroom.io/release-");
    await expect(upgrade("upgradeHook=false")).rejects.toThrow("has rendered the secret strongroom-tls");
    await shell(blocksOf("kubernetes/operate.md", { heading: "Upgrade by a full stop" })[1] ?? "");
    // This default of 0.7.0 comes along with `--reuse-values`.
    await upgrade("upgradeHook=false");
  });

  it("keeps its pods through a change of the volumes, which Helm then accepts", async () => {
    const before = await field("pods,pvc", ".items[*].metadata.uid");
    await expect(upgrade(LARGER)).rejects.toThrow("strongroom kubernetes volumes");
    const args = ["kubernetes", "volumes", "-n", NAMESPACE, "-release=strongroom", "-keep-claims", LARGER];
    expect(await run(args, { environment: { KUBECONFIG: plane.kubeconfig } })).toMatchObject({ code: 0, err: "" });
    expect(await field("pods,pvc", ".items[*].metadata.uid")).toBe(before);
    expect(await field("sts/strongroom --show-managed-fields", "..manager")).not.toContain("strongroom-operator");
    await upgrade(LARGER, "server.extraEnvironmentVars.A=b");
  });

  it("names the set-up in the notes of an upgrade, which may correct a release that never ran", async () => {
    expect(await helm("upgrade", "--reuse-values", "--dry-run")).toMatch(
      /never been set up.*\s+strongroom kubernetes init /,
    );
  });

  it("gets the audit volume exactly as the chart renders it, so that the pods restart only once", async () => {
    const values = ["enabled=true", "size=1Gi", "storageClass=fast", "annotations.example\\.com/a=b"].map(
      (value) => `server.auditStorage.${value}`,
    );
    const access = await findAccess({ environment: { KUBECONFIG: plane.kubeconfig } }, nodeClock);
    const parts = { access, clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy, timeoutMs: 60_000 };
    const release = await Release.find({ namespace: NAMESPACE }, { ...parts, onWait() {} });
    await swapStatefulSet(release, parseVolumeValues(values));
    const { spec } = await release.statefulSet();
    await upgrade(...values);
    expect((await release.statefulSet()).spec).toEqual(spec);
  });

  it("starts the Job that replaces pods only while the certificate's Secret exists, and mounts no key in it", async () => {
    const pod = JSON.parse(await field(RESTART_JOB, ".items[0].spec.template.spec"));
    const items = [{ key: "tls.crt", path: "tls.crt" }];
    expect(pod.volumes).toMatchObject([{ name: "certificate", secret: { secretName: "strongroom-tls", items } }]);
    expect(pod.containers[0].volumeMounts).toMatchObject([{ name: "certificate" }]);
    const plain = await helm("template", "--show-only=templates/server/restart.yaml", "--set=global.tlsDisable=true");
    expect(plain).not.toContain("volume");
  });

  it("has a Job that replaces the pods which never started, with its own permissions", async () => {
    const args = JSON.parse(await field(RESTART_JOB, ".items[0].spec.template..args")) as string[];
    const KUBECONFIG = await plane.kubeconfigOf({ namespace: NAMESPACE, name: "strongroom-restart" });
    await eventually(async () => {
      const { err } = await run(args.with(-1, "-timeout=1s"), { environment: { KUBECONFIG } });
      expect(err).toContain("Timed out waiting for all pods to serve: ");
    });
    await eventually(async () =>
      expect(await field("pods", ".items[*].spec.volumes[?(@.name=='audit')]..claimName")).toBe(
        "audit-strongroom-0 audit-strongroom-1 audit-strongroom-2",
      ),
    );
  });

  it("has an admission policy that refuses fewer replicas, and warns that a rollout restarts nothing", async () => {
    await upgrade("server.ha.admissionPolicy=true");
    const kubectl = (command: string) => shell(`kubectl -n ${NAMESPACE} --warnings-as-errors ${command}`);
    await eventually(() =>
      expect(kubectl("scale sts/strongroom --replicas=2 --dry-run=server")).rejects.toThrow("Fewer replicas"),
    );
    await eventually(() =>
      expect(kubectl("rollout restart sts/strongroom")).rejects.toThrow(
        "To restart them, run: strongroom kubernetes restart",
      ),
    );
    await kubectl("label sts/strongroom team=security");
  });
});
