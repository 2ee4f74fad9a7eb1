/** AWS KMS, emulated by moto. It takes every signature; the AWS SDK's own tests cover those. */
import {
  CreateAliasCommand,
  CreateKeyCommand,
  KMSClient,
  ListKeysCommand,
  UpdateAliasCommand,
} from "@aws-sdk/client-kms";
import { startService } from "@strongroom/network/testing";
import type { RunningKeyService } from "./running-service.ts";

const credentials = { accessKeyId: "test", secretAccessKey: "secret-of-test" };

const clientOf = (port: number): KMSClient =>
  new KMSClient({ endpoint: `http://127.0.0.1:${port}`, region: "eu-west-1", credentials, maxAttempts: 1 });

export async function startAwsKms(): Promise<RunningKeyService> {
  const moto = await startService("moto", (port) => clientOf(port).send(new ListKeysCommand({})));
  const endpoint = `http://127.0.0.1:${moto.port}`;
  const client = clientOf(moto.port);
  const createKey = async (): Promise<string> =>
    (await client.send(new CreateKeyCommand({}))).KeyMetadata?.KeyId ?? "no key was created";
  const AliasName = "alias/unseal";
  await client.send(new CreateAliasCommand({ AliasName, TargetKeyId: await createKey() }));
  return {
    name: "AWS KMS (moto)",
    type: "awskms",
    urlSetting: "endpoint",
    settings: {
      kms_key_id: AliasName,
      endpoint,
      region: "eu-west-1",
      access_key: credentials.accessKeyId,
      secret_key: credentials.secretAccessKey,
    },
    problems: [{ problem: "wrong_key", settings: { kms_key_id: "00000000-0000-0000-0000-000000000000" } }],
    secrets: [credentials.secretAccessKey],
    // An alias that leads to a new key is how keys are rotated by hand.
    rotate: async () => void (await client.send(new UpdateAliasCommand({ AliasName, TargetKeyId: await createKey() }))),
    otherKey: async () => ({ kms_key_id: await createKey() }),
    close: async () => {
      client.destroy();
      await moto.stop();
    },
  };
}
