import { describe, expect, it } from "vitest";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import { allowsCreateOrMerge, installableDefinitions } from "./installed-definitions.ts";

/** These descriptions identify the definitions that Strongroom has installed, so they must not change. */
const RELEASED = {
  "externalsecrets.external-secrets.io": "Keeps a Secret equal to secrets in Strongroom.",
  "secretstores.external-secrets.io": "A server and a login, for the ExternalSecrets of one namespace.",
  "clustersecretstores.external-secrets.io": "A server and a login, for the ExternalSecrets of several namespaces.",
  "vaultdynamicsecrets.generators.external-secrets.io":
    "A request that issues a leased credential or a certificate for an ExternalSecret.",
  "sealedsecrets.bitnami.com": "A Secret whose values kubeseal has encrypted for a key in Strongroom.",
};

const definition = (name: string, openAPIV3Schema: object) =>
  objectOf(
    "CustomResourceDefinition",
    { name },
    { spec: { versions: [{ served: true, schema: { openAPIV3Schema } }] } },
  );

describe("the installed definitions", () => {
  it("that are installed can be updated", async () => {
    const installed = Object.entries(RELEASED).map(([name, description]) => definition(name, { description }));
    expect((await installableDefinitions(new MemoryApi(installed))).foreign).toEqual([]);
  });

  it("of another tool are left out", async () => {
    const name = "sealedsecrets.bitnami.com";
    const { installable, foreign } = await installableDefinitions(new MemoryApi([definition(name, {})]));
    expect(foreign).toEqual([name]);
    expect(installable).not.toContainEqual(expect.objectContaining({ metadata: { name } }));
    expect(installable).toContainEqual(
      expect.objectContaining({ metadata: { name: "secretstores.external-secrets.io" } }),
    );
  });

  it("decide whether an adopted Secret can be created again", async () => {
    const target = { properties: { creationPolicy: { enum: ["Owner", "Merge"] } } };
    const older = definition("externalsecrets.external-secrets.io", {
      properties: { spec: { properties: { target } } },
    });
    expect(await allowsCreateOrMerge(new MemoryApi([older]))).toBe(false);
    expect(await allowsCreateOrMerge(new MemoryApi())).toBe(true);
  });
});
