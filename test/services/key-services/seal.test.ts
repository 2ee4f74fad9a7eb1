/** The checks of `npm run long -- key-services` as tests. */

import { Readable } from "node:stream";
import { KEY_SERVICE_CONTRACT, withKeyService } from "@strongroom/seal/testing";
import { faultContract, HttpProxy } from "@strongroom/secrets/testing";
import { archiveOf, gcmSeal, openSnapshot, protobuf, readArchive, SnapshotWriter } from "@strongroom/transfer/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { RunningKeyService } from "./running-service.ts";
import { KEY_SERVICES } from "./services.ts";

/** The first run installs the services. */
const START_MS = 300_000;

/** The services that are reached over the network. */
const REMOTE: Readonly<Record<string, { readonly covers: string }>> = {
  awskms: { covers: "key-services/awskms" },
  azurekeyvault: { covers: "key-services/azurekeyvault" },
  gcpckms: { covers: "key-services/gcpckms" },
  "transit-openbao": { covers: "key-services/transit" },
};
const UNSEAL_KEY = new Uint8Array(32).fill(7);

describe.each(Object.entries(KEY_SERVICES))("the key service %s", (name, start) => {
  let service: RunningKeyService;
  beforeAll(async () => {
    service = await start();
  }, START_MS);
  afterAll(() => service.close());

  it.each(KEY_SERVICE_CONTRACT.map(({ name, run }) => [name, run] as const))(
    "%s",
    async (_check, run) => {
      await run(service);
    },
    60_000,
  );

  if (REMOTE[name] !== undefined) {
    it("opens a snapshot of Vault that it has sealed", async () => {
      const writer = new SnapshotWriter({ type: service.type });
      const members = await writer.members((plaintext) => sealBlob(service, plaintext));
      const source = JSON.stringify({ seal: { [service.type]: service.settings } });
      const snapshot = await openSnapshot(await readArchive(Readable.from([archiveOf(members)])), {
        askShare: async () => "",
        sealConfig: { name: "vault.json", source },
        environment: service.environment ?? {},
      });
      expect(snapshot.clusterId).toBe("the-cluster");
    });
  }

  if (REMOTE[name] !== undefined) sealFaults(REMOTE[name].covers, () => service);
});

/** Seals as Vault does: transit encrypts the value itself, and a cloud's service wraps a data key. */
function sealBlob(service: RunningKeyService, plaintext: Buffer): Promise<Buffer> {
  return withKeyService(service, {}, async (client, signal) => {
    if (service.type === "transit") return protobuf([1, (await client.encrypt(plaintext, signal)).ciphertext]);
    const [sealed, { keyId, ciphertext }] = [gcmSeal(UNSEAL_KEY, plaintext), await client.encrypt(UNSEAL_KEY, signal)];
    const wrapped = service.type === "azurekeyvault" ? Buffer.from(ciphertext).toString("base64url") : ciphertext;
    return protobuf(
      [1, sealed.subarray(12)],
      [2, sealed.subarray(0, 12)],
      [5, protobuf([1, 1], [3, keyId], [5, wrapped])],
    );
  });
}

/** After a fault, the same client must work again: a sealed node has no other. */
function sealFaults(covers: string, service: () => RunningKeyService): void {
  const url = () => service().settings[service().urlSetting ?? ""] ?? "";
  const proxy = new HttpProxy({ url, hasLateCredentials: true });
  const operation = (encrypts: boolean) => async () => {
    const encrypted = await withKeyService(service(), {}, (other, signal) => other.encrypt(UNSEAL_KEY, signal));
    const proxied: RunningKeyService = JSON.parse(JSON.stringify(service()).replaceAll(url(), proxy.url));
    const [failed, repaired] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let ended: Promise<unknown> | undefined;
    return {
      run() {
        ended = withKeyService(proxied, {}, async (client) => {
          const use = async () => {
            const signal = AbortSignal.timeout(20_000);
            const stored = encrypts ? await client.encrypt(UNSEAL_KEY, signal) : encrypted;
            expect(await client.decrypt(stored, signal)).toEqual(UNSEAL_KEY);
          };
          await use().then(failed.resolve, async (error: unknown) => {
            // A key that refuses to encrypt must still unseal.
            if (/AccessDenied|answered 403/.test(String(error)))
              expect(await client.decrypt(encrypted, AbortSignal.timeout(20_000))).toEqual(UNSEAL_KEY);
            failed.reject(error);
          });
          await repaired.promise;
          await use();
        });
        return Promise.race([failed.promise, ended]);
      },
      async check() {
        repaired.resolve();
        await ended;
      },
    };
  };
  faultContract({ covers, proxy, operations: { "encrypts a key": operation(true), unseals: operation(false) } });
}
