/** The manual's first day on real pods, and the death of the leader. The tests build on each other. */
import { VERSION } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Machine } from "./machine.ts";
import { firstDay, IMAGE, Shop, soon } from "./shop.ts";

let machine: Machine;
let shop: Shop;

beforeAll(async () => {
  machine = await Machine.start();
  shop = new Shop(machine);
  await machine.loadImage(`${IMAGE}:${VERSION}`);
});
afterAll(() => machine?.stop());

describe("a new release", () => {
  it("has pods that wait for their join token, alive and not ready, and that refuse init", async () => {
    const printed = await shop.install();
    expect(printed).not.toContain("PodSecurity");
    expect(printed.match(/^ {2}\S.*$/gm)).toEqual([
      "  strongroom kubernetes init -namespace=secrets -release=strongroom",
    ]);
    const status = () =>
      machine.field(
        "-n secrets pod/strongroom-1",
        ".status.containerStatuses[0].started} {.status.containerStatuses[0].ready",
      );
    await soon(status).toBe("true false");
    const init = machine.shell("kubectl -n secrets exec strongroom-1 -- strongroom write -f sys/init");
    await expect(init).rejects.toThrow("this node waits for a join token");
  });

  it("is fit for use after one command, with no token or share on the machine's disks", async () => {
    await shop.init();
    await shop.logIn();
    await shop.expectSize(3);
    expect(shop.shares).toHaveLength(3);
    const search = `grep -rlsFf - '${machine.folder}/volumes' /var/lib/kubelet /var/log || true`;
    expect(await machine.shell(search, [...shop.shares, await machine.shell("cat .vault-token")])).toBe("");
    expect(await machine.shell(firstDay("kubernetes init"))).toContain("set up already");
  });

  it("delivers a password to a pod and a Secret, also while its leader is killed", async () => {
    await shop.deploy();
    const leader = await shop.leader();
    await shop.whileWriting(async () => {
      await machine.kill(leader);
      await soon(() => shop.leader()).not.toBe(leader);
      expect(await machine.shell("strongroom kubernetes unseal -n secrets", shop.shares)).toContain("All pods serve");
    });
  });
});
