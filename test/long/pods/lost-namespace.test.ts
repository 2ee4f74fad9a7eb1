/** A default release gets a bucket in a real S3 server, and then loses its namespace. The tests build on each other. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SEAWEED_KEYS } from "@strongroom/backup/testing";
import { present, VERSION } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { blocksOf } from "../../services/docs/guide.ts";
import { Machine } from "./machine.ts";
import { IMAGE, PASSWORD, SEAL, Shop, soon, UPGRADE } from "./shop.ts";

const [RESTORE = "", WITH_SHARES = "", FINISH = ""] = blocksOf("kubernetes/operate.md", {
  heading: "The namespace is gone",
});
/** The machine's address in the network of the pods. */
const STORE = "http://10.244.0.1:8333";
const AT_STORE = `--set server.backups.endpoint=${STORE},server.backups.forcePathStyle=true`;
const ONLY_SERVERS = "--set injector.enabled=false,controller.enabled=false";
const PODS = ["strongroom-0", "strongroom-1", "strongroom-2"];
const [CREATE_KEY = "", ...ADD_BUCKET] = present(
  blocksOf("kubernetes/chart.md", { heading: "Back up and restore" })[0],
  "the page has it",
)
  .trim()
  .split("\n");
const storeFolder = mkdtempSync(join(tmpdir(), "seaweedfs-"));

let machine: Machine;
let shop: Shop;

const conditions = async () =>
  (JSON.parse(await machine.shell("strongroom status -format=json")).conditions as { kind: string }[])
    .map(({ kind }) => kind)
    .join(" ");
const logOfFirst = () => machine.shell("kubectl -n secrets logs strongroom-0 2>&1 || true");
const secretIn = (flags = "") =>
  machine.shell(`strongroom read -format=json ${flags} secret/data/app`).then((json) => JSON.parse(json).data.data);

/** The server ends with the machine, whose network leads nowhere else. */
async function startStore(): Promise<void> {
  const { accessKey, secretKey } = SEAWEED_KEYS;
  chmodSync(storeFolder, 0o755);
  writeFileSync(join(storeFolder, "options"), "-ip.bind=0.0.0.0\n");
  writeFileSync(
    join(machine.home, "bucket-key.env"),
    `AWS_ACCESS_KEY_ID=${accessKey}\nAWS_SECRET_ACCESS_KEY=${secretKey}\n`,
  );
  const script = join(import.meta.dirname, "../../programs/seaweedfs.sh");
  const put = `curl -fsS -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user ${accessKey}:${secretKey}`;
  await machine.shell(`setsid '${script}' '${storeFolder}' 8333 >seaweedfs.log 2>&1 </dev/null &
    for _ in $(seq 180); do ${put} ${STORE}/backups 2>/dev/null && exit; sleep 1; done; tail seaweedfs.log; exit 1`);
}

/** Deletes the namespace, and installs the release again with its values and these flags. */
async function loseNamespace(flags = ""): Promise<void> {
  await machine.shell(`helm get values strongroom -n secrets -o yaml >values.yaml; rm -f profile
    kubectl delete namespace secrets --timeout=10m`);
  await shop.install({ flags: `-f values.yaml ${ONLY_SERVERS} ${flags}` });
  await machine.shell(CREATE_KEY);
}

beforeAll(async () => {
  machine = await Machine.start();
  shop = new Shop(machine);
  await machine.loadImage(`${IMAGE}:${VERSION}`);
  await startStore();
});
afterAll(async () => {
  await machine?.stop();
  rmSync(storeFolder, { recursive: true, force: true });
});

describe("a release", () => {
  it("loads a moment at each pod after a change of the leader, and warns of its namespace", async () => {
    await shop.install({ flags: ONLY_SERVERS });
    expect(await shop.init()).toContain("backup_in_namespace");
    await shop.logIn();
    const leader = await shop.leader();
    await machine.shell("strongroom kv put secret/app password=old; strongroom operator step-down");
    await soon(() => shop.leader()).not.toBe(leader);
    const time = await machine.shell(`strongroom kv put secret/app password=new >/dev/null; sleep 1
      date -u +%FT%T.%3NZ; sleep 1; strongroom kv metadata delete secret/app >/dev/null; sleep 5`);
    for (const pod of PODS) {
      const at = `-address=https://${await machine.field(`-n secrets pod/${pod}`, ".status.podIP")}:8200`;
      const load = `strongroom operator raft snapshot load ${at} -auto-snapshot-name=main -field=snapshot_id`;
      const id = (await machine.shell(`${load} -until=${time.trim()}`)).trim();
      expect(await secretIn(`-snapshot-id=${id}`), pod).toEqual({ password: "new" });
      await machine.shell(`strongroom operator raft snapshot unload ${id}`);
    }
    expect(await conditions()).not.toContain("backup_shares_disk");
  });

  it("gets a bucket by its values, which ends the warning", async () => {
    await machine.shell(`${CREATE_KEY}\n${ADD_BUCKET.join("\n")} ${AT_STORE}`);
    expect(await machine.shell("strongroom kubernetes unseal -n secrets", shop.shares)).toContain("All pods serve");
    await shop.expectUpgraded();
    const status = "strongroom read -field=last_snapshot_url sys/storage/raft/snapshot-auto/status/main";
    await soon(() => machine.shell(status)).toContain(`${STORE}/backups/strongroom/`);
    await soon(conditions).not.toMatch(/\b(?:backup|archive)_/);
  });

  it("starts no new cluster after its namespace was deleted, and is restored as the guide says", async () => {
    const { shares } = shop;
    await machine.shell("strongroom kv put secret/app password=last");
    await loseNamespace();
    await soon(() => shop.init().catch(String)).toContain("has the backups of an earlier cluster");

    await machine.shell(RESTORE);
    await soon(logOfFirst).toContain("restored a backup");
    const [unseal = "", scale = ""] = WITH_SHARES.split("\n");
    await expect(machine.shell(unseal, shares)).rejects.toThrow(/exit code 3.*A new pod joins with/s);
    await machine.shell(scale, [PASSWORD]);
    await shop.logIn();
    await shop.expectSize(3);
    expect(await secretIn()).toEqual({ password: "last" });

    const [reconcile = "", release = "", removeValue = ""] = FINISH.split("\n");
    // The pods have ended at some time during the deletion, and the archive knows it best.
    const end = await machine.shell("strongroom read -field=complete_time sys/storage/raft/hold");
    await machine.shell(reconcile.replace("2027-01-31T14:19:05Z", end.trim()));
    // A release waits until the old cluster has been silent for a while.
    await soon(() => machine.shell(release).catch(String)).toContain("Success");
    await machine.shell(removeValue);
    await soon(conditions).not.toMatch(/\b(?:backup|archive|restore)_/);
  });

  it("does not set itself up beside the backups, and begins anew only with their time", async () => {
    const [values] = blocksOf("kubernetes/chart.md", { heading: "Set up without a person", language: "yaml" });
    writeFileSync(join(machine.home, "unattended.yaml"), `${values}  seal: ${JSON.stringify(SEAL)}\n`);
    await loseNamespace("-f unattended.yaml");
    await machine.shell(`kubectl -n secrets create secret generic first-admin --from-literal=password='${PASSWORD}'`);
    let anew: string | undefined;
    await soon(async () => (anew ??= /server\.backups\.beginAnew=\S+/.exec(await logOfFirst())?.[0])).toBeDefined();

    await machine.shell(`${UPGRADE} --set server.extraConfig= --set ${anew}
      kubectl -n secrets delete pods -l app.kubernetes.io/name=strongroom`);
    expect(await shop.init()).toContain("Schedule backups: the first is saved and verified");
  });
});
