/** A library that is not served says why, harms no other client, and recovers when its files are mended. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { CA, type Issued, newCertificate } from "@strongroom/x509/testing";
import { expect, it } from "vitest";
import type { Library } from "./library.ts";
import { scriptedCluster, variablesOf } from "./scripted-cluster.ts";
import { codeOf, SELF } from "./steps.ts";
import type { World } from "./world.ts";

/** Longer than two of the pauses that a library makes between attempts in an outage. */
const RETRIES_MS = 2500;

const newCa = (name: string) => newCertificate(`/CN=${name}`, { extensions: [CA] });
const certificateOf = (by: Issued, name = "IP:127.0.0.1") =>
  newCertificate("/CN=node", { by, extensions: [`subjectAltName=${name}`] });
const linesOf = ({ log }: Library, ...texts: string[]) =>
  log.split("\n").filter((line) => texts.every((text) => line.includes(text)));

/** These can run beside other scenarios. */
export function mendingScenarios(world: World): void {
  it("follows the file of the CAs, and keeps the last good one", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const [old, next] = [newCa("old"), newCa("next")];
      const { node } = await scriptedCluster({ node: { certificate: certificateOf(old) } }, onTestFinished);
      const file = world.file(old.cert);
      // Of its two nodes, one is down.
      const down = (await scriptedCluster({ node: {} }, onTestFinished)).node;
      down.stop();
      const env = { ...variablesOf(node, file), STRONGROOM_GRPC_ADDR: `${node.address},${down.address}` };
      const client = await world.connect(library, { env, timeoutMs: 1500, stays: true }, onTestFinished);
      const outcome = () => client.read({ path: "any" }).then(() => "served", String);
      await expect.poll(outcome).toBe("served");
      await node.restart(certificateOf(next));
      await expect.poll(outcome).toMatch(/certificate/i);
      writeFileSync(file, `${old.cert}\n${next.cert}`);
      await expect.poll(outcome).toBe("served");
      for (const broken of ["", next.cert.slice(0, 100)]) {
        writeFileSync(file, broken);
        // The libraries look at the files once a second.
        await sleep(1100);
        await node.restart(certificateOf(old));
        await expect.poll(outcome).toBe("served");
      }
    }));

  it("says once that it cannot verify a member, or has learned none", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const ca = newCa("ours");
      const { given, proxy, foreign, misnamed, sealed } = await scriptedCluster(
        {
          given: { certificate: certificateOf(ca) },
          proxy: { certificate: certificateOf(ca), isListed: false },
          foreign: { certificate: certificateOf(newCa("other")) },
          misnamed: { certificate: certificateOf(ca, "DNS:other.example") },
          sealed: { certificate: certificateOf(ca), health: { sealed: true } },
        },
        onTestFinished,
      );
      const file = world.file(ca.cert);
      const client = await world.connect(library, { env: variablesOf(given, file) }, onTestFinished);
      await world.connect(library, { env: variablesOf(proxy, file) }, onTestFinished);
      const counts = () => [
        linesOf(library, "no members were learned", proxy.address, given.address).length,
        ...[foreign, misnamed, sealed].map(({ address }) => linesOf(library, `${address} is not used`).length),
      ];
      await expect.poll(counts).toEqual([1, 1, 1, 0]);
      // The round that finds this member mended also tries the others again.
      await misnamed.restart(certificateOf(ca));
      await expect.poll(() => client.addresses()).toContain(misnamed.address);
      expect(counts()).toEqual([1, 1, 1, 0]);
    }));

  it("adopts a new token in its file, and the stored one after a refusal", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const { token } = await world.root.tokens.create({ policies: ["app"] });
      const HOME = mkdtempSync(join(world.folder, "home-"));
      const file = join(HOME, ".vault-token");
      writeFileSync(file, token);
      const follower = await world.connect(library, { login: { method: "token", file } }, onTestFinished);
      const stored = await world.connect(library, { env: { HOME, VAULT_TOKEN: "" } }, onTestFinished);
      writeFileSync(file, world.token);
      await expect.poll(() => follower.read(SELF), { interval: 500 }).toMatchObject({ id: world.token });
      expect(await stored.read(SELF)).toMatchObject({ id: token });
      await world.write("auth/token/revoke", { token });
      expect(await stored.read(SELF)).toMatchObject({ id: world.token });
    }));
}

/** Ends one of two custom secret IDs of a role. The server counts each failed login with such an ID against the role. */
export async function endOneSecretId(world: World, old: LocalCluster): Promise<void> {
  const post = async (path: string, body: object = {}) => {
    const { status, json } = await old.request(0, { method: "POST", path, body: JSON.stringify(body) });
    expect(status, path).toBeLessThan(300);
    return json;
  };
  await post("sys/auth/approle/tune", { user_lockout_config: { lockout_threshold: "2" } });
  const env = { VAULT_ADDR: old.nodes[0]?.apiAddress ?? "", VAULT_CACERT: old.caCertificateFile };
  await world.each(async (library) => {
    const [role, path] = [library.name, `auth/approle/role/${library.name}`];
    await post(path, { role_id: role, token_ttl: 3, token_max_ttl: 3 });
    const [ended, other] = [`${role}-ended`, `${role}-other`];
    for (const id of [ended, other]) await post(`${path}/custom-secret-id`, { secret_id: id });
    const file = world.file(ended);
    const refusals = () => linesOf(library, "invalid role or secret ID").length;
    const before = refusals();
    const client = await world.connect(library, { env, login: { method: "approle", role, file } });
    await post(`${path}/secret-id/destroy`, { secret_id: ended });
    await expect.poll(() => codeOf(client.read(SELF)), { interval: 250 }).toBe("invalid_request");
    await sleep(RETRIES_MS);
    await expect(client.read(SELF)).rejects.toThrow("invalid role or secret ID");
    await post("auth/approle/login", { role_id: role, secret_id: other });
    await expect.poll(refusals).toBe(before + 1);
    writeFileSync(file, other);
    await expect.poll(() => client.read(SELF), { interval: 250 }).toHaveProperty("accessor");
  });
}
