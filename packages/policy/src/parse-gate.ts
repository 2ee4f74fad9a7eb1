/** Parses the block `control_group` of a rule. It refuses every gate that could be passed without another person. */
import type { HclEntry, HclObject } from "@strongroom/hcl";
import { PolicyParseError } from "./errors.ts";
import { membersOf, objectsOf, quote, secondsOf, stringsOf } from "./hcl-values.ts";
import type { Capability, Factor, Gate } from "./policy.ts";

const DAY_SECONDS = 86_400;
const MAX_TTL_DAYS = 30;
const MAX_APPROVALS = 32;
const CONTROLLED: readonly Capability[] = ["create", "delete", "list", "patch", "read", "recover", "scan", "update"];

/** Throws `PolicyParseError`. */
export function parseGate(entry: HclEntry): Gate {
  const block = blockOf(entry);
  const settings = block.entries.filter(({ key }) => key !== "factor");
  const members = membersOf(entry.key, settings, ["ttl", "max_ttl", "self_auth_allowed", "factor"]);
  const self = members.get("self_auth_allowed")?.value;
  if (self !== undefined && (self.kind !== "boolean" || self.value)) {
    throw new PolicyParseError("self_auth_allowed must be false: a requester never approves its own request", self.at);
  }
  const limits = [members.get("ttl"), members.get("max_ttl")].map(secondsOf).filter((seconds) => seconds > 0);
  const ttlSeconds = limits.length === 0 ? DAY_SECONDS : Math.min(...limits);
  if (ttlSeconds > MAX_TTL_DAYS * DAY_SECONDS) {
    throw new PolicyParseError(`the ttl of control_group is at most ${MAX_TTL_DAYS} days`, entry.at);
  }
  const wanted = 'control_group needs a factor with a name: factor "NAME" { … }';
  const factors = block.entries
    .filter(({ key }) => key === "factor")
    .flatMap(({ value }) => objectsOf(value, wanted))
    .flatMap(({ entries }) => entries.map(factorOf));
  if (factors.length === 0) throw new PolicyParseError(wanted, entry.at);
  return { ttlSeconds, factors };
}

function factorOf(entry: HclEntry): Factor {
  const where = `factor ${quote(entry.key)}`;
  const members = membersOf(where, blockOf(entry).entries, ["identity", "controlled_capabilities"]);
  const block = members.get("identity");
  const known = ["group_names", "group_ids", "approvals"];
  const identity = membersOf(where, block === undefined ? [] : blockOf(block).entries, known);
  const [groupNames, groupIds] = [textsOf(identity.get("group_names")), textsOf(identity.get("group_ids"))];
  if (groupNames.length + groupIds.length === 0 || [...groupNames, ...groupIds].includes("")) {
    throw new PolicyParseError(`${where} needs identity { group_names = ["…"] approvals = 1 }`, entry.at);
  }
  const count = identity.get("approvals")?.value;
  const approvals = count?.kind === "number" ? count.value : 0;
  if (!Number.isInteger(approvals) || approvals < 1 || approvals > MAX_APPROVALS) {
    throw new PolicyParseError(`${where} needs approvals, a number from 1 to ${MAX_APPROVALS}`, (count ?? entry).at);
  }
  const capabilities = textsOf(members.get("controlled_capabilities")).map((text) => {
    const capability = CONTROLLED.find((each) => each === text);
    if (capability !== undefined) return capability;
    throw new PolicyParseError(`${where} cannot control ${quote(text)}; use ${CONTROLLED.join(", ")}`, entry.at);
  });
  return { name: entry.key, groupNames, groupIds, approvals, ...(capabilities.length > 0 && { capabilities }) };
}

function blockOf({ key, value }: HclEntry): HclObject {
  const wanted = `${quote(key)} must be one block: { … }`;
  const [block, other] = objectsOf(value, wanted);
  if (block === undefined || other !== undefined) throw new PolicyParseError(wanted, value.at);
  return block;
}

function textsOf(entry: HclEntry | undefined): readonly string[] {
  return entry === undefined ? [] : [...new Set(stringsOf(entry).map(({ value }) => value))];
}
