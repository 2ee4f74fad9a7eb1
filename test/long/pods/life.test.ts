/**
 * The life of a release on real pods, with the manual's commands. Each step leaves three members, so that a kept cluster can go
 * on at any of them. The plain life uses Helm and key shares. The other two have a key service, and come from Git:
 * Argo CD tracks their objects by label or by annotation, and prunes and heals throughout.
 */
import { X509Certificate } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present, VERSION } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { blocksOf, exampleOf } from "../../services/docs/guide.ts";
import { Machine, PREVIOUS_COMMIT, releaseFolder } from "./machine.ts";
import { Repository } from "./repository.ts";
import {
  firstDay,
  IMAGE,
  PASSWORD,
  PREPARED,
  procedure,
  RESTRICTED,
  SEAL,
  SERVERS,
  Shop,
  soon,
  UPGRADE,
} from "./shop.ts";

/** An upgrade that ignored the other members would have stopped a pod within this time. */
const TEMPTATION_MS = 30_000;
const UNATTENDED = "Set up without a person";
const RESTARTER = "kubectl -n secrets get pods -l app.kubernetes.io/name=strongroom-restart";
const PAGE = "kubernetes/operate.md";

let machine: Machine;
let shop: Shop;

const asAdmin = (command: string) =>
  machine.shell(`strongroom kubernetes ${command} -n secrets -username=admin`, [PASSWORD]);
const served = async (key: string) =>
  atob(await machine.field("-n secrets secret/strongroom-tls", `.data.${key}\\.crt`));
const daysOf = (pem: string) => {
  const { validFrom, validTo } = new X509Certificate(pem);
  return Math.round((Date.parse(validTo) - Date.parse(validFrom)) / 86_400_000);
};

/** Returns the pods of the release and their restarts. */
const pods = () =>
  machine.field("-n secrets pods -l '!job-name' --field-selector=status.phase=Running", "..uid} {..restartCount");

/** The pods start again with empty volumes. */
async function loseData(...names: readonly string[]): Promise<void> {
  for (const pod of names) await machine.shell(`cd '${await machine.volumeOf(`data-${pod}`)}' && mv data lost-$RANDOM`);
  await Promise.all(names.map((pod) => machine.kill(pod)));
}

describe.each(["label", "annotation", "plain"] as const)("the %s life of a release", (life) => {
  const isSynced = life !== "plain";
  let repository: Repository | undefined;
  const settle = () => repository?.expectSettled() ?? machine.shell(PREPARED);
  const random = new SeededRandom(Number(process.env["STRONGROOM_SEED"] ?? 1));

  /** The upgrade and its rollback each run the Job. */
  async function failUpgrade(): Promise<void> {
    const state = () =>
      machine.field("-n secrets secrets strongroom-tls strongroom-tls-ca --ignore-not-found", "..data");
    const before = await state();
    const bad = `${UPGRADE} --set controller.nodeSelector.machine=none,server.tls.allowNewCA=true`;
    if (isSynced) await machine.shell(`${bad}; sed -i '$d' commits`);
    else await expect(machine.shell(`${bad} --rollback-on-failure --timeout=15s`)).rejects.toThrow("rolled back");
    await settle();
    expect(await state()).toBe(before);
  }

  /** Git gets the number first. */
  async function commitSize(count: number, { grows = false } = {}): Promise<void> {
    const ready = `kubectl -n secrets wait --for=jsonpath={.status.readyReplicas}=${count} --timeout=10m sts/strongroom`;
    if (!isSynced) return;
    const syncing = machine.shell(`${UPGRADE} --set server.ha.replicas=${count}; ${ready}`);
    await (grows ? syncing : expect(syncing).rejects.toThrow("Fewer replicas"));
  }

  beforeAll(async () => {
    machine = await Machine.start();
    shop = new Shop(machine);
    if (life !== "plain") repository = await Repository.open(machine, life);
  });
  afterAll(async () => {
    await repository?.close();
    await machine?.stop();
  });

  it.runIf(isSynced)("sets itself up without a command, once a wrong image is corrected", async () => {
    await machine.loadImage(`${IMAGE}:${VERSION}`);
    const [values] = blocksOf("kubernetes/chart.md", { heading: UNATTENDED, language: "yaml" });
    writeFileSync(join(machine.home, "values.yaml"), `${values}  seal: ${JSON.stringify(SEAL)}\n`);
    shop.shares = [];
    await machine.shell(`${UPGRADE} -f values.yaml --set server.image.tag=wrong
      kubectl label namespace secrets ${RESTRICTED}
      kubectl -n secrets create secret generic first-admin --from-literal=password='${PASSWORD}'
      kubectl -n secrets wait --for=create --timeout=5m pod/strongroom-2
      ${UPGRADE} --set server.image.tag=${VERSION}`);
    await settle();
    await shop.expectUpgraded();
    await shop.logIn();
    await machine.shell("strongroom secrets enable -path=secret kv-v2");
    await shop.deploy();
  });

  it.skipIf(isSynced)("injects a pod with the previous release", async () => {
    const old = await releaseFolder(PREVIOUS_COMMIT);
    await machine.loadImage(`${IMAGE}:old`, old);
    await shop.install({ chart: `${old}/packaging/helm/strongroom`, flags: "--set server.image.tag=old" });
    await shop.init();
    await shop.logIn();
    await shop.deploy();
    await shop.expectDelivery();
  });

  it.skipIf(isSynced)("is upgraded with the shares given once", async () => {
    await machine.loadImage(`${IMAGE}:${VERSION}`);
    const ca = await served("ca");
    await shop.whileWriting(async () => {
      expect(await machine.shell(procedure("Unseal and upgrade"), shop.shares)).toContain("All pods serve");
      await machine.shell("kubectl -n secrets rollout status deployment");
    });
    expect(await machine.field(SERVERS, ".items[*].spec.containers[0].image")).not.toContain(":old");
    expect(await served("ca")).toBe(ca);
    await shop.expectSize(3);
  });

  it.skipIf(isSynced)("changes its CA with a pause, beside a pod that the previous release has injected", async () => {
    const before = await served("ca");
    await shop.whileWriting(async () => {
      await machine.shell(procedure("Change the CA"));
      expect(new X509Certificate(await served("tls")).checkIssued(new X509Certificate(before))).toBe(true);
      await machine.shell(procedure("Change the CA", 1));
    });
    expect((await served("ca")).match(/BEGIN/g)).toHaveLength(1);
    expect(await served("ca")).not.toBe(before);
  });

  describe("in operation", () => {
    /** The claims that a step replaces on purpose, and `cluster` if it founds a new one. */
    let replaced: string[];

    // In a kept cluster, Argo has yet to learn what it must heal.
    beforeAll(() => isSynced && machine.shell("sync_release"));

    beforeEach(async ({ task }) => {
      replaced = [];
      const before = Object.entries(await shop.identity());
      return async () => {
        if (task.result?.state === "fail") return;
        await (random.below(4) === 0 ? failUpgrade() : settle());
        const kept = before.filter(([name]) => !replaced.includes(name));
        expect(await shop.identity()).toMatchObject(Object.fromEntries(kept));
        await shop.expectAllWrites();
      };
    });

    it.runIf(isSynced)("prunes no Secret that the controller writes without owning it", async () => {
      const policies = ["Merge", "Orphan", "CreateOrMerge"];
      const names = policies.map((policy) => policy.toLowerCase());
      const { apiVersion, kind, spec } = parseAllDocuments(firstDay("kind: ExternalSecret", "yaml"))[1]?.toJS() ?? {};
      const secrets = (path: string) => machine.field(`-n shop secrets ${names.join(" ")}`, `.items[*]${path}`);
      await machine.shell("kubectl -n shop create secret generic merge --from-literal=own=key");
      repository?.addManifests(
        ...policies.map((creationPolicy, index) => ({
          apiVersion,
          kind,
          metadata: { name: names[index], namespace: "shop" },
          spec: { ...spec, target: { creationPolicy } },
        })),
      );
      await machine.shell(`sync_release
        kubectl -n shop wait --for=condition=Ready --timeout=5m externalsecrets ${names.join(" ")}`);
      const before = await secrets(".metadata.uid");
      await settle();
      expect([await secrets(".metadata.uid"), await secrets(".data.own")]).toEqual([before, btoa("key")]);
    });

    it("stops no sound pod for a new template while one is down, and goes on when that is back", async () => {
      const sound = () => machine.field("-n secrets pods strongroom-1 strongroom-2", ".items[*].metadata.uid");
      const [before, volume] = [await sound(), await machine.volumeOf("data-strongroom-0")];
      await machine.shell(`mv '${volume}' '${volume}.away'; kubectl -n secrets delete pod strongroom-0`);
      await shop.whileWriting(async () => {
        await machine.shell(`${UPGRADE} --set server.annotations.commit=c$RANDOM`);
        await soon(() => machine.shell(RESTARTER)).toContain("Running");
        await sleep(TEMPTATION_MS);
        expect(await sound()).toBe(before);
        await machine.shell(`mv '${volume}.away' '${volume}'`);
        if (!isSynced) await machine.shell("strongroom kubernetes unseal -n secrets", shop.shares);
        await settle();
      });
      await shop.expectUpgraded();
    });

    it.runIf(isSynced)("keeps its only recovery key until that is handed over", async () => {
      const status = () => machine.shell("kubectl -n secrets exec strongroom-0 -- strongroom status || true");
      const collect = present(blocksOf("kubernetes/chart.md", { heading: UNATTENDED })[0], "the page has it").trim();
      expect(await status()).toContain("recovery_key_uncollected");
      await expect(asAdmin("replace -yes strongroom-0")).rejects.toThrow(/only recovery key.*kubernetes recovery-key/);
      const key = await machine.shell(`cat '${await machine.volumeOf("data-strongroom-0")}/data/recovery-key'`);
      expect(await machine.shell(`${collect} -yes`)).toContain(`Recovery Key: ${key}`);
      await soon(status).not.toContain("recovery_key_uncollected");
      expect(await asAdmin("replace -plan strongroom-0")).toContain("Only the claim of strongroom-0 has");
    });

    it("changes its CA again, and restarts no pod", async () => {
      const [before, running] = [await served("ca"), await pods()];
      await shop.whileWriting(() => machine.shell(`${procedure("Change the CA")}\n${procedure("Change the CA", 1)}`));
      const ca = await served("ca");
      expect(ca).not.toBe(before);
      await soon(() => machine.field("-n shop pod/web", ".metadata.annotations.strongroom\\.io/ca")).toBe(ca);
      expect(await pods()).toBe(running);
      await failUpgrade();
    });

    it("renews its certificate under the same CA, by the command and by an upgrade", async () => {
      const [ca, running] = [await served("ca"), await pods()];
      const renews = async (commands: string) => {
        const before = await served("tls");
        await machine.shell(`${commands}\n${PREPARED}`);
        expect([await served("tls"), await served("ca")]).toEqual([expect.not.stringContaining(before), ca]);
        return daysOf(await served("tls"));
      };
      await shop.whileWriting(async () => {
        expect(await renews(procedure("Renew the certificate"))).toBe(3650);
        expect(await renews(`${UPGRADE} --set server.tls.days=365`)).toBe(365);
        const [again] = blocksOf("kubernetes/chart.md", { heading: "Deploy from Git" });
        expect(await renews(`kubectl -n secrets delete secret strongroom-tls; ${again}${UPGRADE}`)).toBe(365);
        const kept = await served("tls");
        await machine.shell(`kubectl -n secrets create job renewal-$RANDOM --from=cronjob/strongroom-renew; ${PREPARED}
          ${UPGRADE}; kubectl annotate --overwrite ${SERVERS} refresh=$RANDOM`);
        expect(await served("tls")).toBe(kept);
        await soon(() => machine.shell('openssl s_client -connect "$(basename "$VAULT_ADDR")" 2>&1')).toContain(kept);
      });
      expect(await pods()).toBe(running);
      if (!isSynced)
        await expect(machine.shell(`${UPGRADE} --set server.tls.secretName=other`)).rejects.toThrow("-trust=FILE");
    });

    it("grows, refuses fewer replicas from any tool, and shrinks", async () => {
      await shop.whileWriting(async () => {
        await commitSize(5, { grows: true });
        await machine.shell(exampleOf(PAGE), [PASSWORD]);
        await shop.expectSize(5);
        expect(await machine.field("-n secrets pdb/strongroom", ".spec.maxUnavailable")).toBe("2");
        if (!isSynced) await expect(machine.shell(UPGRADE)).rejects.toThrow(/server.ha.replicas=5.*kubernetes scale/);
        await machine.shell(`${UPGRADE} --set server.ha.replicas=5`);
        for (const command of [
          isSynced ? `${UPGRADE} --set server.ha.replicas=3` : "helm rollback strongroom -n secrets",
          "kubectl -n secrets scale sts/strongroom --replicas=1",
        ])
          await expect(machine.shell(command)).rejects.toThrow("kubernetes scale");
        await machine.shell("strongroom operator raft transfer-leader strongroom-4");
        await machine.shell(procedure("Grow and shrink"), [PASSWORD]);
      });
      await shop.expectSize(3);
    });

    it("shrinks to one pod, and grows again", async () => {
      replaced = ["data-strongroom-1", "data-strongroom-2"];
      await shop.whileWriting(async () => {
        await commitSize(1);
        await asAdmin("scale 1");
        await shop.expectSize(1);
        await expect(asAdmin("replace strongroom-0")).rejects.toThrow("the only voter");
        await commitSize(3, { grows: true });
        await asAdmin("scale 3");
      });
      await shop.expectSize(3);
      expect(await asAdmin("scale 3")).toContain("Nothing is left to do");
    });

    it("takes a pod back whose member was removed by hand", async () => {
      replaced = ["data-strongroom-2"];
      await machine.shell(`strongroom operator raft remove-peer strongroom-2
      kubectl -n secrets wait --for=condition=Ready=false --timeout=5m pod/strongroom-2`);
      await shop.whileWriting(() => asAdmin("scale 3"));
      await shop.expectSize(3);
    });

    it("enlarges its volumes, and keeps its pods and its notes", async () => {
      const kept = async () => [
        await machine.field(SERVERS, ".items[*].metadata.uid} {..restartCount"),
        await machine.field("-n secrets secret/strongroom-state", ".data"),
      ];
      const before = await kept();
      await expect(machine.shell(`${UPGRADE} --set server.dataStorage.size=20Gi`)).rejects.toThrow(
        isSynced ? "updates to statefulset spec" : "kubernetes volumes",
      );
      await shop.whileWriting(() => machine.shell(procedure("Enlarge the volumes")));
      expect(await kept()).toEqual(before);
      await shop.expectSize(3);
    });

    it("replaces a sound leader, whose new claim has that size", async () => {
      replaced = ["data-strongroom-1"];
      const claim = () => machine.field("-n secrets pvc/data-strongroom-1", ".metadata.uid");
      const before = await claim();
      if ((await shop.leader()) !== "strongroom-1")
        await machine.shell("strongroom operator raft transfer-leader strongroom-1");
      await shop.whileWriting(async () => {
        const printed = await machine.shell(procedure("Replace a node"), [PASSWORD]);
        expect(printed).toMatch(/\[ok\] +The certificate.*Failures: 0/s);
      });
      expect(await claim()).not.toBe(before);
      expect(await machine.field("-n secrets pvc", ".items[*].spec..storage")).toBe("20Gi 20Gi 20Gi");
      await shop.expectSize(3);
    });

    it.skipIf(isSynced)(
      "lets pod 0 wait after it has lost its volume, found no second cluster, and be replaced",
      async () => {
        replaced = ["data-strongroom-0"];
        await shop.whileWriting(async () => {
          await loseData("strongroom-0");
          await soon(() => machine.shell("kubectl -n secrets logs strongroom-0")).toContain(
            "this node waits for a join token",
          );
          expect(await machine.shell(`${firstDay("kubernetes init").trim()} || true`)).toContain("set up already");
          await expect(asAdmin("replace strongroom-2")).rejects.toThrow("strongroom-0 has no data");
          await expect(asAdmin("recover -yes")).rejects.toThrow("needs no recovery");
          await asAdmin("replace strongroom-0");
        });
        await shop.expectSize(3);
      },
    );

    it("recovers from a lost majority with all writes, also after an interruption", async () => {
      replaced = ["cluster", "data-strongroom-0", "data-strongroom-1"];
      // As fsGroup does at a later mount.
      await machine.shell(`chmod -R g+rwX '${await machine.volumeOf("data-strongroom-2")}'`);
      const broken = await machine.volumeOf("data-strongroom-1");
      await machine.shell(`mv '${broken}' '${broken}.broken'; kubectl -n secrets delete pod strongroom-1`);
      await loseData("strongroom-0");
      await soon(() => machine.field("-n secrets statefulset/strongroom", ".status.readyReplicas")).toBe("");

      const recover = `${procedure("Recover from a lost majority")} -yes`;
      await expect(machine.shell(`${recover} -timeout=40s`, [PASSWORD])).rejects.toThrow("-lost=strongroom-1");
      await machine.shell(UPGRADE);
      expect(await machine.field(SERVERS, ".items[*].status.phase")).toBe("Pending Pending Pending");
      await expect(asAdmin("scale 1")).rejects.toThrow("A recovery is under way");
      const printed = await machine.shell(`${recover} -lost=strongroom-1`, [PASSWORD, ...shop.shares]);
      expect(printed).toMatch(/The most advanced survivor is \S+strongroom-2/);
      await machine.shell(procedure("Recover from a lost majority", 3));
      await shop.expectSize(3);
      await shop.expectDelivery();
      await machine.shell(UPGRADE);
    });

    it("takes empty volumes for lost data, restores a backup from the operator's machine, and reconciles it", async () => {
      replaced = ["cluster", "data-strongroom-1", "data-strongroom-2"];
      await machine.shell(`strongroom token create -policy=default -field=token >token
      strongroom operator raft snapshot save backup.snap
      strongroom token revoke "$(cat token)"`);
      const restore = () =>
        machine.shell(`${procedure("Recover from a lost majority", 1)} -yes`, [PASSWORD, ...shop.shares]);
      const lookUp = () => machine.shell('strongroom token lookup "$(cat token)"');
      expect(await restore()).toContain("only copies of later values");
      await lookUp();
      const [reconcile = "", release = ""] = [2, 3].map((at) => procedure("Recover from a lost majority", at));
      // The volumes that earlier steps have lost belonged to no member of the backup, so no records are missing.
      expect(await machine.shell(reconcile)).toMatch(/Revoked again:\n.*responses: 1\n/);
      await machine.shell(release);
      await expect(lookUp()).rejects.toThrow("exit code 2");

      await loseData("strongroom-0", "strongroom-1", "strongroom-2");
      if (isSynced) {
        // This release would otherwise set itself up again.
        await soon(() => machine.shell("kubectl -n secrets logs strongroom-0")).toContain("waits for a join token");
      } else {
        // Only the claims are left to tell.
        await machine.shell(
          `kubectl -n secrets delete --cascade=orphan statefulset/strongroom secret/strongroom-state; ${UPGRADE}`,
        );
      }
      await expect(machine.shell(firstDay("kubernetes init"))).rejects.toThrow(/its data is lost.*-snapshot=FILE/);
      rmSync(join(machine.home, "strongroom-recovery"), { recursive: true });
      await restore();
      await shop.expectSize(3);
      await shop.expectDelivery();
    });

    it("gives each pod an audit volume, also after an interruption, and still replaces a deleted pod", async () => {
      const steps = procedure("Add the audit volume");
      const command = present(steps.match(/^strongroom .*$/m)?.[0], "the procedure has a command");
      await shop.whileWriting(async () => {
        const interrupted = `${command} <shares & kubectl -n secrets wait --for=create --timeout=5m pvc/audit-strongroom-0
          kill -KILL $!`;
        await machine.shell(interrupted);
        await machine.shell(steps, shop.shares);
      });
      const claims = await machine.field(SERVERS, "..persistentVolumeClaim.claimName");
      expect(claims.match(/audit-\S+/g)).toEqual([0, 1, 2].map((ordinal) => `audit-strongroom-${ordinal}`));
      await machine.shell(`kubectl -n secrets delete pod strongroom-2
        kubectl -n secrets wait --for=create --timeout=2m pod/strongroom-2`);
      await machine.shell("strongroom kubernetes unseal -n secrets", shop.shares);
      await shop.expectUpgraded();
    });
  });
});
