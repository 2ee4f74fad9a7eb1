/** Renders the values of a release's bucket, and reads the configuration of its first pod as the server does. */
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { parseServerConfig } from "@strongroom/server/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { tool } from "./kubernetes-clients.ts";

const CHART = join(resolve(import.meta.dirname, "../../.."), "packaging/helm/strongroom");

let helm: string;
beforeAll(async () => {
  helm = await tool("helm");
}, 600_000);

function render(server: object) {
  const input = JSON.stringify({ server });
  const text = execFileSync(helm, ["template", "strongroom", CHART, "-f", "-"], {
    input,
    encoding: "utf8",
    stdio: "pipe",
  });
  const objects = parseAllDocuments(text).map((document) => document.toJS());
  const { data } = objects.find(({ kind }) => kind === "ConfigMap");
  const pods = objects.find(({ kind }) => kind === "StatefulSet").spec.template;
  return { pods, config: parseServerConfig(data["strongroom.hcl"] + data["strongroom-0.hcl"]) };
}

describe("the value server.backups", () => {
  it("reaches the schedule and the restore, with the key of a Secret", () => {
    const store = { region: "eu-west-1", endpoint: "https://s3.example.com", forcePathStyle: true };
    const keys = { caCertificate: "one\ntwo", kmsKey: "alias/backups" };
    const schedule = { interval: "6h", retain: 1_000_000, logWindow: 0 };
    const { config, pods } = render({
      backups: { bucket: "s3://safe/a b/c", secretName: "bucket-key", ...store, ...keys, ...schedule },
      restore: { from_backups: true },
    });
    const bucket = { bucket: "safe", pathPrefix: "a b/c", ...store, ...keys };
    expect(config.backups).toMatchObject({ bucket, intervalSeconds: 21_600, retain: 1_000_000, logWindowSeconds: 0 });
    expect(config.storage.restore?.source).toMatchObject({ bucket });
    const { name } = pods.spec.containers[0].volumeMounts.find(
      ({ mountPath }: { mountPath: string }) => mountPath === config.backups?.credentialsDirectory,
    );
    expect(pods.spec.volumes).toContainEqual({ name, secret: expect.objectContaining({ secretName: "bucket-key" }) });
  });

  it("needs only the bucket, also without the chart's defaults, and then uses the pod's identity", () => {
    const { config } = render({ backups: { bucket: "s3://safe" } });
    expect(config.backups).toMatchObject({ bucket: { pathPrefix: "" }, credentialsDirectory: undefined });
    const reused = render({ backups: { bucket: "s3://safe", interval: null, retain: null, logWindow: null } });
    expect(reused.config.backups).toEqual(config.backups);
    expect(render({ backups: null }).config.backups).toBeUndefined();
  });

  it("restores nothing once from_backups is false, and keeps no moment for the next restore", () => {
    const after = (until: string) =>
      render({ backups: { bucket: "s3://safe" }, restore: { from_backups: false, until } });
    expect(after("").config.storage.restore).toBeUndefined();
    expect(() => after("2027-01-31T14:02:59Z")).toThrow("server.restore.until");
  });

  it("replaces no pod for beginAnew", () => {
    const { config, pods } = render({ backups: { beginAnew: "2027-01-31T14:02:59.123Z" } });
    expect([config.beginAnewMs, pods]).toEqual([Date.UTC(2027, 0, 31, 14, 2, 59, 123), render({}).pods]);
  });

  it("is refused without s3://, and is needed for from_backups", () => {
    expect(() => render({ backups: { bucket: "safe" } })).toThrow("bucket");
    expect(() => render({ restore: { from_backups: true } })).toThrow("needs server.backups.bucket");
  });
});
