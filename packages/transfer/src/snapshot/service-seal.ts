/** Opens the seal blobs of a source with auto-unseal, through the key service that its `seal` block names. */
import { ConfigError, interpretSources, ObjectReader } from "@strongroom/hcl/config";
import { present, silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import {
  KEY_SERVICE_KINDS,
  type KeyService,
  KeyServiceError,
  KeyServiceSettings,
  readStaticKey,
  withEnvironment,
} from "@strongroom/seal";
import { SnapshotError } from "./errors.ts";
import { gcmOpen } from "./gcm.ts";
import type { Message } from "./message.ts";
import type { Seal, SealSources } from "./seal.ts";

const TIMEOUT_MS = 60_000;
const TYPES = ["awskms", "azurekeyvault", "gcpckms", "static", "transit"];
const MIGRATE = "migrate the source to unseal shares, and save a new snapshot";
/** In this command, these variables describe the destination. Its token must not reach the source's transit server. */
const OF_DESTINATION =
  /^(?:VAULT|BAO)_(?:ADDR|TOKEN|NAMESPACE|CACERT|CLIENT_CERT|CLIENT_KEY|TLS_SERVER_NAME|SKIP_VERIFY)$/;

/** `type` is that of the snapshot's seal. Throws `SnapshotError`. */
export async function serviceSeal(type: string, { sealConfig, environment = {} }: SealSources): Promise<Seal> {
  if (!TYPES.includes(type)) {
    throw new SnapshotError(`Strongroom cannot open a snapshot with the seal ${JSON.stringify(type)}: ${MIGRATE}.`);
  }
  if (sealConfig === undefined) {
    throw new SnapshotError(
      `The source unseals itself with ${type}, so its shares are recovery shares, which decrypt nothing. Give its \`seal\` block with -seal-config=FILE. Without access to that key service, ${MIGRATE}.`,
    );
  }
  const kind = present(KEY_SERVICE_KINDS.get(type), "Strongroom has each of these seals");
  const own = Object.fromEntries(Object.entries(environment).filter(([name]) => !OF_DESTINATION.test(name)));
  const given = withEnvironment(blockOf(type, sealConfig), kind.settings, { environment: own, sole: false });
  const settings = new KeyServiceSettings({ ...given, disable_renewal: "true" }, own);
  const explained = async <T>(work: () => Promise<T>): Promise<T> => {
    try {
      return await work();
    } catch (cause) {
      if (!(cause instanceof KeyServiceError)) throw cause;
      throw new SnapshotError(`The seal "${type}" of ${sealConfig.name} did not open the snapshot: ${cause.message}.`, {
        cause,
      });
    }
  };
  const service = await explained(() =>
    kind.connect({
      settings,
      clock: nodeClock,
      timers: nodeTimers,
      entropy: nodeEntropy,
      logger: silentLogger,
      startPkcs11Process: () => present<never>(undefined, "none of these seals uses PKCS #11"),
    }),
  );
  return {
    open: (blob) => explained(() => openBlob(blob, { type, service, settings })),
    wrongKey: `The seal "${type}" of ${sealConfig.name} has another key than the snapshot.`,
    close: () => service.close(),
  };
}

/** Returns the settings of the first block of that type. The file may be the source's whole configuration. */
function blockOf(type: string, file: NonNullable<SealSources["sealConfig"]>): Record<string, string> {
  try {
    return interpretSources([file], ([tree]) => {
      const blocks = new ObjectReader(present(tree, "one file has one tree"), "the configuration", []).blocks("seal");
      const block = blocks.find(({ label }) => label === type);
      if (block === undefined) throw new ConfigError(`the snapshot needs a block seal "${type}", which is missing`);
      return Object.fromEntries(
        block.body.entries.flatMap(({ key, value }) => ("value" in value ? [[key, `${value.value}`]] : [])),
      );
    });
  } catch (cause) {
    throw cause instanceof ConfigError ? new SnapshotError(`${cause.message}.`, { cause }) : cause;
  }
}

/** A blob has a ciphertext (1), a nonce (2), and its key (5): a mechanism (1), an ID (3), and a wrapped data key (5). */
async function openBlob(
  blob: Message,
  { type, service, settings }: { type: string; service: KeyService; settings: KeyServiceSettings },
): Promise<Buffer | undefined> {
  const [key, sealed] = [blob.message(5), Buffer.concat([blob.bytes(2), blob.bytes(1)])];
  if (type === "static") {
    const keys = ["current_key", "previous_key"].flatMap((name) => readStaticKey(settings, name) ?? []);
    return keys.map((each) => gcmOpen(each.key, sealed)).find((plaintext) => plaintext !== undefined);
  }
  const isAzure = type === "azurekeyvault";
  const keyId = isAzure ? (key.text(3).split("/").at(-1) ?? "") : key.text(3) || (settings.text("kms_key_id") ?? "");
  const decrypt = (ciphertext: Uint8Array): Promise<Uint8Array> =>
    service.decrypt({ keyId, ciphertext }, AbortSignal.timeout(TIMEOUT_MS));
  if (type === "transit" || !key.has(5)) return Buffer.from(await decrypt(blob.bytes(1)));
  const isText = isAzure && /^[\w-]+={0,2}$/.test(key.text(5));
  const dataKey = await decrypt(isText ? Buffer.from(key.text(5), "base64url") : key.bytes(5));
  const plaintext = gcmOpen(dataKey, sealed);
  dataKey.fill(0);
  return plaintext;
}
