/** The chart and `kubernetes check` beside the releases of other tools. `move.test.ts` has the whole move, with controllers. */
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { blocksOf } from "../docs/guide.ts";
import { portBlock } from "../port-block.ts";
import { CHART } from "./installed-chart.ts";
import { addSynced, installOldTools, type OldCharts, theirDefinitions } from "./move/old-tools.ts";
import { World } from "./move/world.ts";

const API = "external-secrets.io/v1";
const basePort = portBlock({ nodes: 1 });
let world: World;
let charts: OldCharts;

beforeAll(async () => {
  world = await World.start(await basePort());
  charts = await installOldTools(world);
}, 400_000);
afterAll(() => world?.stop());

describe("kubernetes check", () => {
  it("changes no object of a cluster, issues no token, and prints no value", async () => {
    const auth = { tokenSecretRef: { name: "token", key: "token" } };
    const store = { provider: { vault: { server: world.address, path: "secret", auth } } };
    await world.apply(
      {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: "token" },
        stringData: { token: world.environment["VAULT_TOKEN"] },
      },
      { apiVersion: API, kind: "SecretStore", metadata: { name: "main" }, spec: store },
    );
    const spec = { secretStoreRef: { name: "main" }, dataFrom: [{ extract: { key: "db" } }] };
    const object = { apiVersion: API, kind: "ExternalSecret", metadata: { name: "db" }, spec };
    await addSynced(world.plane, object, { password: "hidden-old" });
    await world.strongroom("kv", "put", "secret/db", "password=hidden-new");
    const versions = "-o=custom-columns=:metadata.name,:metadata.resourceVersion";
    const state = () =>
      Promise.all([
        world.plane.kubectl(["get", "secrets,externalsecrets,secretstores", "-n", "shop", versions]),
        world.strongroom("list", "auth/token/accessors"),
      ]);
    const before = await state();
    const { out, err } = await world.command(["kubernetes", "check"]);
    expect(out, err).toMatch(/shop\/db .* changed +another value for password/);
    expect(out + err).not.toContain("hidden");
    expect(await state()).toEqual(before);
  });
});

describe("the guide for the move", () => {
  it("has no Helm command that changes another tool's definitions, and no other command that names one", async () => {
    const commands = blocksOf("kubernetes/move.md")
      .flatMap((block) => block.replaceAll("\\\n", "").split(/\s*(?:&&)?\n\s*/))
      .filter(Boolean);
    const ofHelm = commands.filter((command) => command.startsWith("helm "));
    expect(ofHelm).toContainEqual(expect.stringContaining("helm uninstall external-secrets"));
    const before = await theirDefinitions(world.plane);
    for (const command of ofHelm) {
      const OLD_CHART = charts[command.includes("upgrade sealed-secrets") ? "sealed-secrets" : "external-secrets"];
      await world.shell(command, { OLD_CHART });
    }
    expect(await theirDefinitions(world.plane)).toBe(before);
    const others = commands.filter((command) => !ofHelm.includes(command));
    expect(others.filter((command) => /crd|customresource|kubectl .*(?:apply|delete|replace) /i.test(command))).toEqual(
      [],
    );
  });
});

describe("the chart", () => {
  it("turns on no kind, provider or aggregated role in an upgrade, with and without --reuse-values", async () => {
    const older = join(world.plane.folder, "older");
    cpSync(CHART, older, { recursive: true });
    rmSync(join(older, "templates/aggregated-roles.yaml"));
    const values = parse(readFileSync(join(older, "values.yaml"), "utf8")) as Record<string, object>;
    const added =
      /^(?:only|aggregate|serviceAccountT|external|cluster|push|password|openBao|annot|extraL|volume|host|port|metrics|agent|health)/;
    for (const part of ["controller", "injector", "csi", "kms"]) {
      values[part] = Object.fromEntries(Object.entries(values[part] ?? {}).filter(([key]) => !added.test(key)));
    }
    writeFileSync(join(older, "values.yaml"), stringify(values));
    const on = `-n bank --set controller.enabled=true,csi.enabled=true,kms.enabled=true,global.externalVaultAddr=${world.address}`;
    await world.shell(`helm install older ${older} ${on}`);
    const upgrades = ["-n bank --reuse-values", on].map((flags) => `helm upgrade older $CHART ${flags}`);
    for (const upgrade of upgrades) await expect(world.shell(upgrade)).rejects.toThrow("Set controller.aggregateRoles");
    const upgraded = await world.shell(
      upgrades
        .map((upgrade) => `${upgrade} --set controller.aggregateRoles=false; helm get manifest older -n bank`)
        .join("\n"),
    );
    expect(upgraded.match(/serviceaccounts\/token/g)).toHaveLength(2);
    expect(upgraded).not.toMatch(
      /aggregate-to|passwords|-(?:push-secrets|cluster-external-secrets|password-generator|openbao-provider)/,
    );
    expect(await world.shell(`helm install fresh $CHART ${on} --dry-run=server`)).toContain("aggregate-to-edit");
  });
});
