import { GoogleIam } from "@strongroom/cloud/testing";
import { describe, expect, it } from "vitest";
import { CloudWorld } from "../testing/cloud-world.ts";
import { gcpFactory } from "./backend.ts";

const world = new CloudWorld(gcpFactory, () => new GoogleIam());
const WEB = { service_account_email: "web@shop.iam.gserviceaccount.com" };
const TOKENS = { token_scopes: ["email"], bindings: 'resource "projects/shop" { roles = ["roles/viewer"] }' };

describe("wherever a node dies", { timeout: 240_000 }, () => {
  it("a key ends with its lease", async () => {
    await world.must("POST static-account/web", { ...WEB, secret_type: "service_account_key" });
    const before = world.cloud.objects();
    world.cloud.replication.lag = 1;
    const deaths = await world.killAtEachStep(
      async () => {
        await world.must("GET static-account/web/key");
        world.cloud.replication.advance(Infinity);
        await world.mount.revoke(world.mount.lease);
      },
      async () => expect([world.mount.leases.size, world.cloud.objects()]).toEqual([0, before]),
    );
    expect(deaths).toBe(11);
  });

  it.each([
    ["roleset/app", { project: "shop" }, 3],
    ["static-account/app", WEB, 2],
  ])("%s is whole or has left nothing", async (path, fields, count) => {
    const before = world.cloud.objects();
    world.cloud.replication.lag = 1;
    const deaths = await world.killAtEachStep(
      async () => {
        await world.must(`POST ${path}`, { ...fields, ...TOKENS });
        await world.must(`DELETE ${path}`);
      },
      async () => {
        if ((await world.mount.ask(`GET ${path}`)).status === 200) {
          expect(world.cloud.objects()).toHaveLength(before.length + count);
          await world.must(`GET ${path}/token`);
          await world.must(`DELETE ${path}`);
        }
        expect(world.cloud.objects()).toEqual(before);
      },
    );
    expect(deaths).toBeGreaterThan(25);
  });

  it("a roleset that is rotated has one account, which works", async () => {
    await world.must("POST roleset/app", { project: "shop", ...TOKENS });
    const { length } = world.cloud.objects();
    const deaths = await world.killAtEachStep(
      () => world.must("POST roleset/app/rotate"),
      async () => {
        const { service_account_email: email = "" } = await world.must("GET roleset/app");
        expect(world.cloud.objects()).toHaveLength(length);
        expect(world.cloud.objects().filter((object) => object.includes(email))).toHaveLength(3);
        await world.must("GET roleset/app/token");
      },
    );
    expect(deaths).toBeGreaterThan(25);
  });

  it("the mount's own account has one key, which the mount holds", async () => {
    await world.must("POST impersonated-account/web", { ...WEB, token_scopes: ["email"] });
    const { length } = world.cloud.objects();
    world.cloud.replication.lag = 1;
    const deaths = await world.killAtEachStep(
      () => world.must("POST config/rotate-root"),
      async () => {
        expect(world.cloud.objects()).toHaveLength(length);
        await world.must("GET impersonated-account/web/token");
      },
    );
    expect(deaths).toBeGreaterThan(15);
  });
});
