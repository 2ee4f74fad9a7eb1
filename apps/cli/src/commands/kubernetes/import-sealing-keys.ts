import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { IMPORTED_BITS, importedKeyName } from "@strongroom/kubernetes/sealing-keys";
import { parseKeyName } from "@strongroom/kubernetes/upstream";
import { parseAllDocuments } from "yaml";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { readInputSecret, readText } from "../../input/text-input.ts";
import { wrap } from "../transit/import-command.ts";

/** The parts of a Secret, or of a list of them, that are read. */
interface Manifest {
  readonly items?: readonly (Manifest | null)[];
  readonly metadata?: {
    readonly name?: string;
    readonly creationTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly data?: Readonly<Record<string, string>>;
}

interface Found {
  readonly source: string;
  /** Undefined for a key that the controller no longer uses. */
  readonly key: KeyObject | undefined;
}

const DEFAULT_KEY = "transit/sealed-secrets";
const LABEL = "sealedsecrets.bitnami.com/sealed-secrets-key";

export const kubernetesImportSealingKeys: Command = defineCommand({
  usage: "[options] (FILE | -)",
  description: `Imports the private keys of a Sealed Secrets controller into transit, so that existing SealedSecrets open. The input is its Secrets in YAML or JSON, or one key in PEM. Keys that are there already are skipped.

  kubectl get secrets -n kube-system -o yaml \\
    -l ${LABEL} |
    strongroom kubernetes import-sealing-keys -

The keys are encrypted for the engine before they leave this machine. They only decrypt: new values are sealed with the sealing key itself.`,
  flags: {
    "sealing-key": { kind: "string", value: "MOUNT/NAME", help: "The controller's sealing key.", default: DEFAULT_KEY },
    ...CONNECTION_FLAGS,
  },
  async run(context, { flags, positional: [file = ""] }) {
    const { mount, name } = parseKeyName(flags["sealing-key"] ?? DEFAULT_KEY);
    const found = keysIn(file === "-" ? await readInputSecret(context, "the keys") : readText(file, "the keys"));
    const api = new ServerApi(connectionFrom(context, flags));
    const { json } = await api.call({ method: "GET", path: `${mount}/wrapping_key`, preflight: true });
    const wrappingKey = String(json?.data?.["public_key"]);
    for (const { source, key } of found) {
      const path = key && `${mount}/keys/${importedKeyName(name, bitsOf(key))}`;
      const result = key && path ? await importKey(api, key, { path, wrappingKey }) : "skipped, since it is not active";
      context.terminal.out(`${source}: ${result}\n`);
    }
    return EXIT.ok;
  },
});

async function importKey(
  api: ServerApi,
  key: KeyObject,
  { path, wrappingKey }: { readonly path: string; readonly wrappingKey: string },
): Promise<string> {
  const { status, json } = await api.call({ method: "GET", path, preflight: true }, [404]);
  const versions = Object.values((json?.data?.["keys"] ?? {}) as Record<string, { readonly public_key?: string }>);
  const publicKey = createPublicKey(key).export({ type: "spki", format: "pem" });
  if (versions.some((version) => version.public_key === publicKey)) return `already in ${path}`;
  const der = key.export({ type: "pkcs8", format: "der" });
  const ciphertext = wrap(der, wrappingKey);
  der.fill(0);
  const isNew = status === 404;
  const body = { ciphertext, ...(isNew && { type: `rsa-${bitsOf(key)}` }) };
  await api.put(`${path}/${isNew ? "import" : "import_version"}`, body);
  return `imported into ${path}`;
}

/** Returns the oldest key first. Nothing is imported unless all keys are valid. */
function keysIn(text: string): Found[] {
  if (text.trimStart().startsWith("-----BEGIN ")) return [{ source: "The key", key: keyOf(text, "The key") }];
  const documents = parseAllDocuments(text, { logLevel: "silent" });
  // The parser's message would quote the input.
  if (documents.some(({ errors }) => errors.length > 0)) throw new LocalError("The input is not YAML, JSON or PEM.");
  const secrets = documents.flatMap((document) => {
    const manifest = document.toJS() as Manifest | null;
    return (manifest?.items ?? [manifest]).filter((one) => one !== null);
  });
  if (secrets.length === 0) throw new LocalError("The input contains no Secret. Check the namespace and the label.");
  const created = ({ metadata }: Manifest): number => Date.parse(metadata?.creationTimestamp ?? "") || 0;
  secrets.sort((a, b) => created(a) - created(b));
  return secrets.map(({ metadata, data }) => {
    const source = `Secret ${metadata?.name ?? "without a name"}`;
    const isActive = (metadata?.labels?.[LABEL] ?? "active") === "active";
    const pem = Buffer.from(String(data?.["tls.key"]), "base64").toString();
    return { source, key: isActive ? keyOf(pem, `The tls.key of the ${source}`) : undefined };
  });
}

function keyOf(pem: string, what: string): KeyObject {
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: pem, passphrase: "" });
  } catch (cause) {
    throw new LocalError(`${what} is not a private key in PEM without a password.`, { cause });
  }
  if (key.asymmetricKeyType === "rsa" && IMPORTED_BITS.includes(bitsOf(key))) return key;
  throw new LocalError(`${what} is not an RSA key of ${IMPORTED_BITS.join(", ")} bits.`);
}

function bitsOf(key: KeyObject): number {
  return key.asymmetricKeyDetails?.modulusLength ?? 0;
}
