/** Releases from Git beside those of `life.test.ts`. The tests of each release build on each other. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { VERSION } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Machine, PREVIOUS_COMMIT, releaseFolder } from "./machine.ts";
import { type Deployer, Repository } from "./repository.ts";
import { IMAGE, PREPARED, procedure, SEAL, SERVERS, Shop, soon, UPGRADE } from "./shop.ts";

let machine: Machine;
let shop: Shop;
let repository: Repository;

function deployWith(deployer: Deployer, name?: string): void {
  beforeAll(async () => {
    machine = await Machine.start();
    shop = new Shop(machine);
    repository = await Repository.open(machine, deployer, name);
    await machine.loadImage(`${IMAGE}:${VERSION}`);
  });
  afterAll(async () => {
    await repository?.close();
    await machine?.stop();
  });
}

/** Syncs for the first time, and types the manual's first day. */
async function install(flags = ""): Promise<void> {
  writeFileSync(join(machine.home, "seal.json"), JSON.stringify({ server: { seal: SEAL } }));
  await machine.shell(`kubectl create namespace secrets; ${UPGRADE} -f seal.json ${flags}`);
  await shop.init();
  await shop.logIn();
  await shop.deploy();
}

/** The step fails no write, and keeps the cluster and its claims. */
async function expectHarmless(step: () => Promise<unknown>): Promise<void> {
  const before = await shop.identity();
  await shop.whileWriting(() => step().then(() => repository.expectSettled()));
  expect(await shop.identity()).toEqual(before);
}

describe("the HelmRelease", () => {
  deployWith("flux");

  it("is installed before its cluster is set up", async () => {
    await install();
    await shop.expectSize(3);
  });

  it("has replaced all pods when an upgrade ends", async () => {
    await expectHarmless(async () => {
      await machine.shell(`${UPGRADE} --set server.annotations.commit=second`);
      await shop.expectUpgraded();
    });
  });

  it("takes a new size once the volumes are enlarged", async () => {
    await expect(machine.shell(`${UPGRADE} --set server.dataStorage.size=20Gi`)).rejects.toThrow("kubernetes volumes");
    await expectHarmless(() => machine.shell(procedure("Enlarge the volumes")));
    expect(await machine.field("-n secrets pvc", ".items[*].spec..storage")).toBe("20Gi 20Gi 20Gi");
  });
});

describe("an Application with another name than its release", () => {
  deployWith("label", "platform");

  it("is set up and upgraded, although Argo CD rewrites the label of the release", async () => {
    await install();
    await expectHarmless(() => machine.shell(`${UPGRADE} --set server.annotations.commit=second`));
    await shop.expectUpgraded();
  });
});

function testUpgrade(deployer: Deployer): void {
  deployWith(deployer);

  it("is installed", async () => {
    const old = await releaseFolder(PREVIOUS_COMMIT);
    await machine.loadImage(`${IMAGE}:old`, old);
    repository.checkOut(old);
    await install("--set server.image.tag=old");
  });

  it("is upgraded with its values, and has marked claims", async () => {
    repository.checkOut();
    await expectHarmless(async () => {
      await machine.shell(`${UPGRADE} --set server.image.tag=${VERSION}; ${PREPARED}`);
      const options = await machine.field("-n secrets pvc", "..argocd\\.argoproj\\.io/sync-options");
      expect(options.split(" ")).toEqual(Array(3).fill("Prune=false,Delete=false"));
    });
    await shop.expectUpgraded();
    expect(await machine.field(SERVERS, ".items[*].spec.containers[0].image")).not.toContain(":old");
  });
}

describe("a HelmRelease of the previous release", () => testUpgrade("flux"));

describe("an Application of the previous release", () => {
  testUpgrade("label");

  it("keeps its data and keys through a sync while its StatefulSet is missing", async () => {
    const secrets = () => machine.field("-n secrets secrets strongroom-{state,tls,tls-ca}", ".items[*].metadata.uid");
    const before = [await shop.identity(), await secrets()];
    await machine.shell("kubectl -n secrets delete statefulset strongroom --cascade=orphan; sync_release");
    await soon(() => machine.shell("ask_argo status")).toBe("");
    await shop.expectDelivery();
    expect([await shop.identity(), await secrets()]).toEqual(before);
  });
});
