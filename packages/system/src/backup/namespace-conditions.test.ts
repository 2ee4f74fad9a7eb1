import { describe, expect, it } from "vitest";
import { backupScene } from "../testing/scenes/backups.ts";
import { whyInNamespace } from "./namespace-conditions.ts";

describe("whyInNamespace", () => {
  it.each([
    ["minio:9000", true],
    ["http://minio.secrets:9000", true],
    ["https://minio.secrets.svc", true],
    ["https://minio-0.minio.secrets.svc.cluster.local", true],
    ["https://minio.storage.svc.cluster.local", false],
    ["https://s3.secrets.example.com", false],
    ["http://[fd00::1]:9000", false],
    [undefined, false],
  ])("knows whether %s is in the namespace", (endpoint, isInside) => {
    const bucket = { type: "aws-s3", bucket: "b", pathPrefix: "", endpoint } as const;
    expect(whyInNamespace(bucket, "secrets") !== undefined).toBe(isInside);
  });
});

describe("a folder of backups on Kubernetes", () => {
  it.each([2 ** 30, Number.POSITIVE_INFINITY])("is a warning on any volume (room: %d)", async (room) => {
    const scene = await backupScene();
    const { leader } = scene.members.world;
    Object.assign(leader.dependencies.backups, { roomIn: async () => room });
    const core = leader.openCore({ kubernetesNamespace: "secrets" });
    const open = async () => (await scene.members.list({ core })).filter((line) => line.startsWith("open"));
    await scene.later(open).toEqual(["open backup_in_namespace daily"]);
  });
});
