/** The field `seal` of a new namespace: a seal stanza in HCL or JSON. */
import { type HclEntry, HclError, type HclNode, parseHcl } from "@strongroom/hcl";
import { checkSealConfig, type SealConfig, SealConfigError } from "@strongroom/seal";

const MAX_LENGTH = 4096;
const EXAMPLE = 'seal "shamir" { shares = 5, threshold = 3 }';

/** Parses the seal stanza of a namespace. Throws `SealConfigError` unless it is one valid Shamir seal. */
export function parseSealConfig(text: string): SealConfig {
  const stanza = onlyEntry(parse(text));
  const seal = stanza?.key === "seal" ? onlyEntry(stanza.value) : undefined;
  if (seal === undefined) throw new SealConfigError(`the seal config must be one stanza, such as ${EXAMPLE}`);
  if (seal.key !== "shamir") throw new SealConfigError("namespaces currently only support shamir seals");
  const config = { shares: numberAt(seal.value, "shares"), threshold: numberAt(seal.value, "threshold") };
  checkSealConfig(config);
  return config;
}

function parse(text: string): HclNode {
  if (text.length > MAX_LENGTH) throw new SealConfigError(`the seal config may have ${MAX_LENGTH} characters`);
  try {
    return parseHcl(text);
  } catch (cause) {
    if (!(cause instanceof HclError)) throw cause;
    throw new SealConfigError(`unable to parse seal config: ${cause.message}`, { cause });
  }
}

/** JSON may write a block as a list of objects. */
function entriesOf(node: HclNode): readonly HclEntry[] {
  if (node.kind === "list") return node.items.flatMap(entriesOf);
  return node.kind === "object" ? node.entries : [];
}

function onlyEntry(node: HclNode): HclEntry | undefined {
  const entries = entriesOf(node);
  return entries.length === 1 ? entries[0] : undefined;
}

function numberAt(block: HclNode, name: string): number {
  const node = entriesOf(block).find(({ key }) => key === name)?.value;
  return node?.kind === "number" || node?.kind === "string" ? Number(node.value) : Number.NaN;
}
