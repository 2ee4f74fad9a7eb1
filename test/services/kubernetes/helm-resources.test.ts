/** Renders the chart with all its parts, and looks at the resources of each container. */
import { execFileSync } from "node:child_process";
import { PLUGIN_DIRECTORY } from "@strongroom/os";
import { beforeAll, describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { CHART } from "./installed-chart.ts";
import { tool } from "./kubernetes-clients.ts";

interface Container {
  readonly name: string;
  readonly resources: object;
}

let helm: string;
beforeAll(async () => {
  helm = await tool("helm");
}, 600_000);

function containersOf(values: object): readonly Container[] {
  const input = JSON.stringify(values);
  const text = execFileSync(helm, ["template", "strongroom", CHART, "-f", "-"], { input, encoding: "utf8" });
  return containersIn(parseAllDocuments(text).map((document) => document.toJS()));
}

function containersIn(value: unknown): readonly Container[] {
  return Object.entries(typeof value === "object" ? (value ?? {}) : {}).flatMap(([key, member]) =>
    key === "containers" || key === "initContainers" ? member : containersIn(member),
  );
}

describe("the resources of a container", () => {
  it("come from a value, in every part of the chart", () => {
    const resources = { requests: { cpu: "7m", memory: "700Mi" }, limits: { cpu: "70m", memory: "700Mi" } };
    const part = { enabled: true, resources };
    const containers = [
      { server: { resources, jobResources: resources }, controller: part, injector: part, csi: part },
      { global: { externalVaultAddr: "https://vault.example.com" }, kms: part },
    ].flatMap(containersOf);
    expect(new Set(containers.map(({ name }) => name))).toEqual(
      new Set(["gate", "strongroom", "prepare", "restart", "controller", "injector", "csi", "kms"]),
    );
    for (const container of containers) expect(container.resources, container.name).toEqual(resources);
  });

  it("have a default in the Jobs", () => {
    expect(containersOf({}).find(({ name }) => name === "prepare")?.resources).toEqual({
      requests: { cpu: "25m", memory: "96Mi" },
      limits: { cpu: "1", memory: "256Mi" },
    });
  });
});

it("the server's container has the volume of the plugins as its default plugin_directory", () => {
  const containers = containersOf({ server: { plugins: { persistentVolumeClaim: { claimName: "plugins" } } } });
  expect(containers.find(({ name }) => name === "strongroom")).toMatchObject({
    volumeMounts: expect.arrayContaining([{ name: "plugin-directory", mountPath: PLUGIN_DIRECTORY, readOnly: true }]),
  });
});
