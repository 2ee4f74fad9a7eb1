/** AWS KMS, emulated by moto. It takes every signature; the AWS SDK's own tests cover those. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { CreateKeyCommand, KMSClient, ListKeysCommand } from "@aws-sdk/client-kms";
import { freePort } from "../../../packages/secrets/src/testing/free-port.ts";
import { type RunningKeyService, startProgram } from "./running-service.ts";

const SCRIPT = resolve(import.meta.dirname, "../../services/moto.sh");

export async function startAwsKms(): Promise<RunningKeyService> {
  const port = await freePort();
  const endpoint = `http://127.0.0.1:${port}`;
  const credentials = { accessKeyId: "test", secretAccessKey: "secret-of-test" };
  const client = new KMSClient({ endpoint, region: "eu-west-1", credentials, maxAttempts: 1 });
  const folder = mkdtempSync(join(tmpdir(), "strongroom-moto-"));
  const close = await startProgram(SCRIPT, [folder, String(port)], {
    probe: () => client.send(new ListKeysCommand({})),
  });
  const createKey = async (): Promise<string> =>
    (await client.send(new CreateKeyCommand({}))).KeyMetadata?.KeyId ?? "no key was created";
  const keyId = await createKey();
  return {
    name: "AWS KMS (moto)",
    type: "awskms",
    urlSetting: "endpoint",
    settings: {
      kms_key_id: keyId,
      endpoint,
      region: "eu-west-1",
      access_key: credentials.accessKeyId,
      secret_key: credentials.secretAccessKey,
    },
    problems: [{ problem: "wrong_key", settings: { kms_key_id: "00000000-0000-0000-0000-000000000000" } }],
    secrets: [credentials.secretAccessKey],
    // An alias that leads to a new key is how keys are rotated by hand.
    rotate: async () => ({ kms_key_id: await createKey() }),
    close: async () => {
      client.destroy();
      await close();
    },
  };
}
