/** The field `bindings`: the roles that an account gets on each resource. */
import { parseResource } from "@strongroom/cloud/engines";
import { HclError, type HclNode, type HclObject, parseHcl } from "@strongroom/hcl";
import { invalidField } from "@strongroom/logical";

/** The sorted roles, by resource. */
export type Bindings = Readonly<Record<string, readonly string[]>>;

const MAX_ROLES = 250;
const FORM = 'bindings must have the form resource "NAME" { roles = ["roles/…"] }';

/** Reads HCL or JSON, which may be in base64. Throws `LogicalError`. */
export function parseBindings(text: string): Bindings {
  const bindings = new Map<string, readonly string[]>();
  let count = 0;
  for (const { key: resource, value } of membersNamed(parsed(text), "resource").flatMap(entriesOf)) {
    parseResource(resource);
    const roles = membersNamed(value, "roles").flatMap(itemsOf).map(roleOf);
    if (roles.length === 0) throw invalidField(FORM);
    count += roles.length;
    if (count > MAX_ROLES) throw invalidField(`bindings can have at most ${MAX_ROLES} roles`);
    bindings.set(resource, [...new Set([...(bindings.get(resource) ?? []), ...roles])].sort());
  }
  return Object.fromEntries(bindings);
}

function parsed(text: string): HclObject {
  try {
    return parseHcl(/^[\w+/=\r\n]+$/.test(text) ? Buffer.from(text, "base64").toString() : text);
  } catch (error) {
    throw error instanceof HclError ? invalidField(`bindings: ${error.message}`) : error;
  }
}

/** Any other member, such as a condition, would look like a restriction and have no effect. */
function membersNamed(node: HclNode, name: string): readonly HclNode[] {
  const entries = entriesOf(node);
  if (entries.some(({ key }) => key !== name)) throw invalidField(FORM);
  return entries.map(({ value }) => value);
}

/** Returns the entries of a block, or of the list that stands for repeated blocks in JSON. */
function entriesOf(node: HclNode): HclObject["entries"] {
  if (node.kind === "list") return node.items.flatMap(entriesOf);
  if (node.kind !== "object") throw invalidField(FORM);
  return node.entries;
}

function itemsOf(node: HclNode): readonly HclNode[] {
  if (node.kind !== "list") throw invalidField(FORM);
  return node.items;
}

function roleOf(node: HclNode): string {
  if (node.kind === "string" && /^(?:(?:projects|organizations)\/[\w.:-]+\/)?roles\/[\w.]+$/.test(node.value))
    return node.value;
  throw invalidField("bindings: a role is roles/NAME, projects/ID/roles/NAME or organizations/ID/roles/NAME");
}
