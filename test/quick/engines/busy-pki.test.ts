/** Concurrent requests to PKI mounts, through the whole pipeline. */
import { pkiFactory } from "@strongroom/secrets";
import { openCluster } from "@strongroom/system/testing";
import { crlContents } from "@strongroom/x509/testing";
import { expect, it } from "vitest";

it("keeps no CRL that was signed behind a revocation whose shared commit is lost", async () => {
  const cluster = await openCluster({ backends: [pkiFactory] });
  await cluster.fill({
    "sys/mounts/pki": { type: "pki" },
    "pki/root/generate/internal": { common_name: "root", key_type: "ec" },
    "pki/roles/web": { allow_any_name: true, key_type: "ec", ttl: "1h" },
  });
  // Serial numbers with the same last digit share a lane of the CRL's log.
  const lanes = new Map<string, string[]>();
  let serials: string[] = [];
  while (serials.length < 4) {
    const serial = String((await cluster.write("pki/issue/web", { common_name: "a.test" }))["serial_number"]);
    serials = [...(lanes.get(serial.slice(-1)) ?? []), serial];
    lanes.set(serial.slice(-1), serials);
  }
  const [old, winner, lost, next] = serials;
  const revoke = (serial_number?: string) => cluster.code("update", "pki/revoke", { body: { serial_number } });
  await revoke(old);

  // A revocation and a wrapped read both lose to `winner`, and then share a commit.
  const { store } = cluster;
  const commit = store.commit.bind(store);
  const won = Promise.withResolvers<void>();
  let wrapped: Promise<string> | undefined;
  const steps = [
    () => {
      wrapped = cluster.code("read", "pki/issuer/default/crl", { wrapTtlSeconds: 60 });
      return won.promise;
    },
    () => revoke(winner).then(() => won.resolve()),
    undefined,
    async () => store.failCommits("unknown-lost"),
  ];
  store.commit = async (draft, wait) => {
    await steps.shift()?.();
    return commit(draft, wait);
  };
  expect(await revoke(lost)).toMatch(/^outcome_unknown/);
  expect(await wrapped).toMatch(/^outcome_unknown/);

  expect(await revoke(next)).toBe("ok");
  const { crl } = await cluster.read("pki/issuer/default/crl");
  expect(crlContents(String(crl)).serials.toSorted()).toEqual([old, winner, next].map(String).toSorted());
});

it("runs a tenant's long CEL program before those that wait in another tenant", async () => {
  const cluster = await openCluster({ backends: [pkiFactory] });
  const cel_program = { expression: "string(request.items.all(a, request.items.all(b, true)))" };
  const body = { items: Array(100).fill(0) };
  const ended: string[] = [];
  const tenant = async (namespace: string, mounts: readonly string[]) => {
    await cluster.fill({
      [`sys/namespaces/${namespace}`]: {},
      [`${namespace}/sys/policies/acl/issue`]: { policy: 'path "+/cel/issue/web" { capabilities = ["update"] }' },
    });
    for (const mount of mounts) {
      await cluster.write(`${namespace}/sys/mounts/${mount}`, { type: "pki" });
      await cluster.write(`${namespace}/${mount}/cel/roles/web`, { cel_program });
    }
    const { token } = await cluster.createToken({ policies: ["issue"] }, { namespace });
    return () =>
      mounts.map(async (mount) => {
        expect(await cluster.code("update", `${mount}/cel/issue/web`, { namespace, token, body })).toMatch(/: true$/);
        ended.push(namespace);
      });
  };
  const [busy, quiet] = [await tenant("busy", "abcdefg".split("")), await tenant("quiet", ["a"])];
  const burst = busy();
  await Promise.race(burst);
  await Promise.all([...burst, ...quiet()]);
  expect(ended.indexOf("quiet")).toBeLessThan(4);
});
