/** The laws by which the controller destroys nothing, under random edits, restarts, lost state and replaced objects. */

import { ModelCluster } from "@strongroom/delivery/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { KubeSecret } from "../cluster/objects.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { ModelController } from "../testing/model-controller.ts";
import type { Tenant } from "../testing/tenant.ts";

const STORED = { extract: { key: "app" } };
const GENERATED = { sourceRef: { generatorRef: { kind: "VaultDynamicSecret", name: "password" } } };
/** `user` is stored in Strongroom, and `value` is generated. */
const SHAPES = {
  stored: { dataFrom: [STORED] },
  generated: { dataFrom: [GENERATED] },
  mixed: { dataFrom: [STORED, GENERATED] },
  random: { dataFrom: [STORED], data: { user: "{{ .user }}", salt: "{{ randAlphaNum 20 }}" } },
  copied: {
    dataFrom: [STORED, GENERATED],
    data: { user: "{{ .user }}", value: "{{ .value }}", url: "{{ .user }}:{{ .value }}" },
  },
  hashed: { dataFrom: [GENERATED], data: { hash: "{{ .value | sha256sum }}" } },
};
const REFRESH = {
  periodic: { refreshInterval: "8760h" },
  onChange: { refreshPolicy: "OnChange" },
  once: { refreshPolicy: "CreatedOnce" },
};
const keyIn = <Table extends object>(table: Table) => fc.constantFrom(...(Object.keys(table) as (keyof Table)[]));
const CHOICE = fc.record({
  shape: keyIn(SHAPES),
  refresh: keyIn(REFRESH),
  creationPolicy: fc.constantFrom("Owner", "Orphan", "CreateOrMerge"),
  deletionPolicy: fc.constantFrom("Retain", "Merge", "Delete"),
});
type Choice = typeof CHOICE extends fc.Arbitrary<infer Value> ? Value : never;

interface Scene {
  readonly model: ModelController;
  readonly shop: Tenant;
  readonly choice: Choice;
}

async function sceneOf(given: Choice, seed = 1): Promise<Scene> {
  const choice = { ...given, ...(given.deletionPolicy === "Delete" && { creationPolicy: "Owner" as const }) };
  const { shape, refresh, ...policies } = choice;
  const model = new ModelController(new ModelCluster(seed));
  const shop = await model.tenant("shop");
  const { dataFrom, data } = { data: undefined, ...SHAPES[shape] };
  model.cluster.put("app", { user: "ann" });
  await shop.add("VaultDynamicSecret", "password", { spec: { provider: shop.provider, path: "db/random" } });
  await shop.add("Deployment", "web", { spec: {} });
  const template = data && { data, metadata: { labels: { team: "a" } } };
  const metadata = { labels: { team: "a" }, annotations: { "strongroom.io/restart": "Deployment/web" } };
  await shop.addExternalSecret("web", { ...REFRESH[refresh], dataFrom, target: { ...policies, template } }, metadata);
  await model.start();
  await model.cluster.pass(1);
  return { model, shop, choice };
}

async function replace({ shop }: Scene, kind: string, name: string): Promise<void> {
  const { spec, metadata } = (await shop.get<Custom>(kind, name)) ?? {};
  await shop.delete(kind, name);
  await shop.add(kind, name, {
    spec: spec as object,
    metadata: { labels: metadata?.labels, annotations: metadata?.annotations },
  });
}

async function restart({ model }: Scene, meanwhile?: () => unknown): Promise<void> {
  await model.stop();
  await meanwhile?.();
  await model.start();
}

/** Makes the sources look absent for a while, and has the controller read them. */
async function briefly(scene: Scene, set: (isBroken: boolean) => unknown): Promise<void> {
  await restart(scene, () => set(true));
  await scene.model.cluster.pass(2);
  await set(false);
  await restart(scene);
}

const editSecret =
  (metadata: object) =>
  ({ shop }: Scene) =>
    shop.patch("Secret", "web", { metadata });
const editStore = ({ shop }: Scene, vault: object) =>
  shop.patch("SecretStore", "main", { spec: { provider: { vault } } });

/** None of these changes a source, asks for new values or edits the data. */
const ACCIDENTS = {
  relabel: editSecret({ labels: { team: "b" } }),
  stripLabels: editSecret({ labels: null }),
  stripAnnotations: editSecret({ annotations: null }),
  upgrade: (scene: Scene) =>
    restart(scene, async () => {
      const { annotations = {} } = (await scene.shop.get("Secret", "web"))?.metadata ?? {};
      const receipts = Object.entries(annotations).filter(([name]) => name.startsWith("strongroom.io/receipt-"));
      // The first format has four fields.
      await editSecret({
        annotations: Object.fromEntries(receipts.map(([name, text]) => [name, text.split(",", 4).join()])),
      })(scene);
    }),
  restart: (scene: Scene) => restart(scene),
  loseState: (scene: Scene) => restart(scene, () => scene.model.loseState()),
  restore: (scene: Scene) =>
    restart(scene, () => replace(scene, "ExternalSecret", "web").then(() => scene.model.loseState())),
  replaceObject: (scene: Scene) => replace(scene, "ExternalSecret", "web"),
  replaceStore: (scene: Scene) => replace(scene, "SecretStore", "main"),
  replaceGenerator: (scene: Scene) => replace(scene, "VaultDynamicSecret", "password"),
  editProvider: ({ shop, model }: Scene) =>
    shop.patch("VaultDynamicSecret", "password", {
      spec: { provider: { headers: { a: `${model.api.changes.length}` } } },
    }),
  relabelObject: ({ shop, model, choice }: Scene) =>
    choice.refresh !== "onChange" &&
    shop.patch("ExternalSecret", "web", { metadata: { labels: { n: `${model.api.changes.length}` } } }),
  rewriteSource: async ({ model }: Scene) => model.cluster.put("other", { n: "1" }),
  outage: (scene: Scene) => briefly(scene, (isDown) => scene.model.cluster.setDown(isDown)),
  refusal: (scene: Scene) =>
    briefly(scene, (isDenied) => Object.assign(scene.model.cluster, { denied: isDenied ? ["kv/"] : [] })),
  wrongVersion: (scene: Scene) => briefly(scene, (isWrong) => editStore(scene, { version: isWrong ? "v1" : "v2" })),
  wrongMount: (scene: Scene) => briefly(scene, (isWrong) => editStore(scene, { path: isWrong ? "db" : "kv" })),
};
const ACCIDENT = keyIn(ACCIDENTS);

/** Lists every state of the Secret's data so far, without repetitions. A deletion is undefined. */
function history({ model }: Scene): unknown[] {
  const changes = model.api.changes.filter(({ object }) => object.kind === "Secret" && object.metadata.name === "web");
  const all = changes.map(({ type, object }) =>
    type === "DELETED" ? undefined : JSON.stringify((object as KubeSecret).data),
  );
  return all.filter((data, i) => i === 0 || data !== all[i - 1]);
}

const rollouts = async ({ shop }: Scene) => ((await shop.get("Deployment", "web"))?.metadata.generation ?? 0) - 1;

describe("the data of a Secret", () => {
  it("changes only when its source changed, its owner asked, or it was edited", async () => {
    const step = fc.oneof({ weight: 3, arbitrary: ACCIDENT }, fc.constantFrom("write", "force", "edit"));
    const property = fc.asyncProperty(
      CHOICE,
      fc.array(step, { minLength: 3, maxLength: 7 }),
      fc.nat(),
      async (choice, steps, seed) => {
        const scene = await sceneOf(choice, seed);
        const { model, shop } = scene;
        for (const [i, name] of steps.entries()) {
          const [before, states, rolled] = [
            (await shop.data("web")) ?? {},
            history(scene).length,
            await rollouts(scene),
          ];
          const [first = ""] = Object.keys(before);
          if (name === "write") model.cluster.put("app", { user: `user-${i}` });
          else if (name === "force")
            await shop.patch("ExternalSecret", "web", { metadata: { annotations: { "force-sync": `${i}` } } });
          else if (name === "edit") await shop.patch("Secret", "web", { data: { [first]: btoa("edited") } });
          else await ACCIDENTS[name](scene);
          await model.cluster.pass(name === "edit" ? 12 : 3);
          const after = (await shop.data("web")) ?? {};
          if (name === "edit") expect(after[first]).not.toBe("edited");
          else if (name === "force") {
            const isGenerated = ("value" in before || "hash" in before) && choice.refresh !== "once";
            if (isGenerated) expect(after).not.toEqual(before);
          } else if (name === "write" && choice.refresh === "periodic" && "user" in before) {
            expect([after["user"], after["value"], await rollouts(scene)]).toEqual([
              `user-${i}`,
              before["value"],
              rolled + 1,
            ]);
          } else expect([history(scene).length, await rollouts(scene)]).toEqual([states, rolled]);
          // Without an owner reference, only the annotations say whose Secret it is.
          if (name === "stripAnnotations" && choice.creationPolicy !== "Owner") break;
          // After three repairs the next one pauses, and the condition says so.
          if (/keeps changing/.test(await shop.ready("web"))) break;
          expect(await shop.ready("web")).toMatch(/^True/);
          expect((await shop.get("Secret", "web"))?.metadata.labels).toMatchObject({ team: "a" });
        }
        await model.stop();
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 30 });
  }, 120_000);

  it("is removed only when its source is proven absent, and never under Retain", async () => {
    const stored = CHOICE.map((choice) => ({ ...choice, shape: "stored", refresh: "periodic" }) as const);
    const property = fc.asyncProperty(stored, fc.array(ACCIDENT, { maxLength: 4 }), async (choice, steps) => {
      const scene = await sceneOf(choice);
      const { model, shop } = scene;
      for (const name of steps) {
        await ACCIDENTS[name](scene);
        await model.cluster.pass(4);
      }
      expect(history(scene)).toHaveLength(1);
      model.cluster.put("app", undefined);
      await model.cluster.pass(2);
      expect(await shop.data("web")).toEqual(
        { Retain: { user: "ann" }, Merge: {}, Delete: undefined }[choice.deletionPolicy],
      );
      await model.stop();
    });
    await fc.assert(property, { seed: 1, numRuns: 10 });
  }, 120_000);

  it("is repaired after growing pauses while another writer keeps changing it", async () => {
    const attacks = {
      data: ({ shop }: Scene, n: number) =>
        shop.patch("Secret", "web", { data: { user: btoa(`${n}`), value: "", hash: "" } }),
      labels: ACCIDENTS.relabel,
      deletion: ({ shop }: Scene) => shop.delete("Secret", "web"),
    };
    const property = fc.asyncProperty(CHOICE, keyIn(attacks), fc.nat(), async (choice, attack, seed) => {
      const scene = await sceneOf(choice, seed);
      const { model } = scene;
      const repairs: number[] = [];
      let attacked: string | undefined;
      const versionNow = () =>
        model.api.objects.find(({ kind, metadata }) => kind === "Secret" && metadata.name === "web")?.metadata
          .resourceVersion;
      for (let second = 0; second < 130; second++) {
        if (versionNow() !== attacked) {
          repairs.push(second);
          const attacking = attacks[attack](scene, second);
          // The API in memory applies a change at once, and the controller has not run yet.
          attacked = versionNow();
          await attacking;
        }
        await model.cluster.pass(1);
      }
      const pauses = repairs.slice(1).map((second, i) => second - (repairs[i] ?? 0));
      expect(repairs.length).toBeLessThanOrEqual(11);
      expect(pauses.at(-1)).toBeGreaterThanOrEqual(16);
      expect(model.events("UpdateFailed").at(-1)).toMatch(/another writer keeps changing .*the Secret "web"/);
      await model.stop();
    });
    await fc.assert(property, { seed: 1, numRuns: 5 });
  }, 120_000);
});

describe("a generated value", () => {
  const choice = { shape: "hashed", refresh: "periodic", creationPolicy: "Owner", deletionPolicy: "Retain" } as const;

  it("lasts for its interval although the state is lost, and is then replaced once", async () => {
    const scene = await sceneOf(choice);
    await scene.shop.patch("ExternalSecret", "web", { spec: { refreshInterval: "60s" } });
    await scene.model.cluster.pass(40);
    await ACCIDENTS.loseState(scene);
    await scene.model.cluster.pass(5);
    expect(history(scene)).toHaveLength(1);
    await scene.model.cluster.pass(30);
    expect(history(scene)).toHaveLength(2);
    await scene.model.cluster.pass(60);
    expect(history(scene)).toHaveLength(3);
  });

  it("lasts for an interval that is longer than a timer can wait", async () => {
    const scene = await sceneOf(choice);
    await restart(scene, () => scene.model.cluster.time.advance(26 * 86_400_000));
    await scene.model.cluster.pass(3);
    expect([await scene.shop.ready("web"), history(scene).length]).toEqual([expect.stringMatching(/^True/), 1]);
  });

  it("that only the Secret has is not given up for an edit of the template", async () => {
    const scene = await sceneOf(choice);
    const { shop, model } = scene;
    await ACCIDENTS.loseState(scene);
    await shop.patch("ExternalSecret", "web", { spec: { target: { template: { data: { more: "1" } } } } });
    await model.cluster.pass(2);
    expect([await shop.ready("web"), history(scene).length]).toEqual([expect.stringMatching("force-sync"), 1]);
    await shop.patch("ExternalSecret", "web", { metadata: { annotations: { "force-sync": "1" } } });
    await model.cluster.pass(2);
    expect(await shop.data("web")).toMatchObject({ more: "1" });
  });
});

describe("a replaced ExternalSecret", () => {
  it.each([false, true])(
    "keeps its old credential for the overlap, and rolls its workload (restart: %s)",
    async (restarts) => {
      const scene = await sceneOf({
        shape: "generated",
        refresh: "periodic",
        creationPolicy: "Owner",
        deletionPolicy: "Retain",
      });
      const { shop, model } = scene;
      await shop.patch("VaultDynamicSecret", "password", { spec: { path: "db/creds/web" } });
      await model.cluster.pass(10);
      const [{ user } = {}, rolled] = [await shop.data("web"), await rollouts(scene)];
      const replaceBoth = () => replace(scene, "ExternalSecret", "web").then(() => shop.delete("Secret", "web"));
      await (restarts ? restart(scene, replaceBoth) : replaceBoth());
      await model.cluster.pass(2);
      const next = (await shop.data("web"))?.["user"];
      expect([model.cluster.live("db"), await rollouts(scene)]).toEqual([[user, next], rolled + 1]);
      await model.cluster.pass(6);
      expect(model.cluster.live("db")).toEqual(restarts ? [user, next] : [next]);
    },
  );
});
