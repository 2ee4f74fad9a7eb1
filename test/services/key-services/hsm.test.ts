/** HSMs that differ from SoftHSM, played by `hsm-shim.c` in front of it. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { withKeyService } from "@strongroom/seal/testing";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import type { RunningKeyService } from "./running-service.ts";
import { startSoftHsm } from "./soft-hsm.ts";

const SCRIPT = resolve(import.meta.dirname, "../../programs/hsm-shim.sh");
const KEY = Uint8Array.from({ length: 32 }, (_, i) => i);
const folder = mkdtempSync(join(tmpdir(), "strongroom-hsm-"));
let hsm: RunningKeyService;
let lib: string;

beforeAll(async () => {
  hsm = await startSoftHsm("AES");
  lib = execFileSync(SCRIPT, [folder, "0"], { encoding: "utf8" }).trim();
}, 300_000);
afterEach(() => vi.unstubAllEnvs());
afterAll(async () => {
  await hsm.close();
  rmSync(folder, { recursive: true });
});

function throughShim<T>(settings: Readonly<Record<string, string>>, action: Parameters<typeof withKeyService<T>>[2]) {
  vi.stubEnv("SHIM_LIBRARY", hsm.settings["lib"]);
  return withKeyService(hsm, { lib, ...settings }, action);
}

const roundTrip = (settings: Readonly<Record<string, string>> = {}) =>
  throughShim(settings, async (service, signal) => service.decrypt(await service.encrypt(KEY, signal), signal));

describe("an HSM whose library exports only its function list", { timeout: 60_000 }, () => {
  it.each([
    { slot: "2305843009213693953", mechanism: "AES_GCM" },
    { slot: "0x2000000000000001", mechanism: "0x1087" },
    { key_label: "rsa", rsa_oaep_hash: "sha1", mechanism: "RSA_PKCS_OAEP" },
  ])("works with %o", async (settings) => {
    expect(await roundTrip(settings)).toEqual(KEY);
  });

  it.each(["18446744073709551616", "-1", "0x", "1e3"])("is not asked for the slot %s", async (slot) => {
    await expect(roundTrip({ slot })).rejects.toThrow(/slot must be a number of at most 64 bits/);
  });

  it.each(["written", "appended"])("may draw the nonce itself, and return it %s", async (mode) => {
    vi.stubEnv("SHIM_NONCE", mode);
    expect(await roundTrip()).toEqual(KEY);
  });

  it("never encrypts with a nonce of zeros", async () => {
    vi.stubEnv("SHIM_NONCE", "zero");
    await expect(roundTrip()).rejects.toThrow(/use an RSA key/);
  });

  it("is loaded again after it failed to initialize", async () => {
    const away = join(folder, "away");
    writeFileSync(away, "");
    vi.stubEnv("SHIM_AWAY", away);
    await throughShim({}, async (service, signal) => {
      await expect(service.encrypt(KEY, signal)).rejects.toThrow("C_Initialize failed: CKR_DEVICE_ERROR");
      rmSync(away);
      expect(await service.decrypt(await service.encrypt(KEY, signal), signal)).toEqual(KEY);
    });
  });
});
