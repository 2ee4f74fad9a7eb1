/** An HSM in software. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { RunningKeyService } from "./running-service.ts";

const SCRIPT = resolve(import.meta.dirname, "../../programs/softhsm.sh");

/** SoftHSM knows OAEP only with SHA-1. */
const RSA = { key_label: "rsa", key_id: "0x0A", rsa_oaep_hash: "sha1" };

export async function startSoftHsm(kind: "AES" | "RSA"): Promise<RunningKeyService> {
  const folder = mkdtempSync(join(tmpdir(), "strongroom-softhsm-"));
  const lib = execFileSync(SCRIPT, [folder, "0"], { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
  // Its library reads the variable itself.
  process.env["SOFTHSM2_CONF"] = join(folder, "softhsm2.conf");
  return {
    name: `PKCS #11 with ${kind} (SoftHSM)`,
    type: "pkcs11",
    settings: { lib, token_label: "parts", pin: "1234", ...(kind === "AES" ? { key_label: "unseal" } : RSA) },
    problems: [
      { problem: "denied", settings: { pin: "0000" } },
      { problem: "wrong_key", settings: { key_label: "another" } },
      { problem: "unreachable", settings: { token_label: "another" } },
      { problem: "misconfigured", settings: { lib: "/nonexistent.so" } },
      { problem: "misconfigured", settings: { mechanism: "CKM_DES_ECB" } },
    ],
    secrets: ["1234", "0000"],
    ...(kind === "AES" ? { otherKey: async () => ({ key_label: "next" }) } : {}),
    close: async () => {
      delete process.env["SOFTHSM2_CONF"];
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
