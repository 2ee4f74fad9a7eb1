/**
 * `identity/invitation/:name/lookup` and `accept`: the requests of a link's holder, who has no token. The password and the
 * second factors are stored in the command that spends the link, so a person who gives up halfway can begin again.
 */
import { defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { TotpMethod } from "@strongroom/core/identity";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import {
  codeOf,
  type FieldSchemas,
  type Fields,
  formatTimestamp,
  fromBase32,
  type LogicalResponse,
  periodAt,
  refused,
  toBase32,
} from "@strongroom/logical";
import { equalBytes, present, utf8 } from "@strongroom/runtime";
import { sha256Hex } from "@strongroom/runtime/node";
import {
  findInvitation,
  type Invitation,
  type InvitationServices,
  stateOfInvitation,
  storeInvitation,
} from "./invitation-row.ts";
import { shownKey } from "./mfa-totp.ts";

const LINK_FIELDS = {
  name: { type: "string", description: "The name of the invited person.", default: "" },
  secret: { type: "string", secret: true, description: "The part of the link after the #.", default: "" },
} as const satisfies FieldSchemas;

const ACCEPT_FIELDS = {
  ...LINK_FIELDS,
  password: { type: "json", secret: true, description: "The person's password, of at least 8 characters." },
  totp_keys: { type: "kv-pairs", secret: true, description: "The keys from a lookup, by the ID of their method." },
  passcodes: { type: "kv-pairs", secret: true, description: "A current code of each key, by the ID of its method." },
} as const satisfies FieldSchemas;

const ASK_AGAIN = "ask for a new link";

export function acceptInvitationPaths(services: InvitationServices): readonly SystemPath[] {
  return [
    defineSystemPath({
      pattern: "invitation/:name/lookup",
      caseless: true,
      effect: "none",
      returnsSecrets: ["barcode", "key", "url"],
      access: "login",
      fields: LINK_FIELDS,
      operations: {
        update: {
          summary: "Check a link, and show what its acceptance needs.",
          handler: (context, fields) => lookUp(services, context, openInvitation(services, context, fields)),
        },
      },
      synopsis: "Check the link of an invitation without spending it.",
      description:
        "second_factors has a new key for each TOTP method that the person's login will need. None is stored yet.",
    }),
    defineSystemPath({
      pattern: "invitation/:name/accept",
      caseless: true,
      effect: "access",
      access: "login",
      fields: ACCEPT_FIELDS,
      operations: {
        update: {
          summary: "Set the first password, and spend the link.",
          prepare: async (context, fields) =>
            await openInvitation(services, context, fields).hooks.hashChosen(context.kdf, fields.get("password")),
          handler: (context, fields) => accept(services, context, fields),
        },
      },
      synopsis: "Accept an invitation.",
      description: "Returns no token: the person then logs in as usual, and may use the same codes for that once.",
    }),
  ];
}

/** Throws `LogicalError`. Without the secret, the error does not tell whether the name is invited. */
function openInvitation(
  services: InvitationServices,
  { transaction: tx, nowMs }: SystemContext,
  fields: Fields<typeof LINK_FIELDS>,
): Invitation {
  const hash = utf8(sha256Hex(fields.get("secret")));
  const found = findInvitation(services, tx, fields.get("name").toLowerCase());
  if (found === undefined || !equalBytes(hash, utf8(found.row.secretHash)))
    throw refused(
      `this link is used, replaced, withdrawn or incomplete: log in if you have a password, or ${ASK_AGAIN}`,
    );
  const { state } = stateOfInvitation(services, tx, found, nowMs);
  if (state !== "open") throw refused(`this invitation has ${state}: ${ASK_AGAIN}`);
  return found;
}

async function lookUp(
  services: InvitationServices,
  context: SystemContext,
  invitation: Invitation,
): Promise<LogicalResponse> {
  const { name, row, mount } = invitation;
  const factors = [];
  for (const method of methodsToEnrol(services, context, invitation)) {
    const key = context.entropy.bytes(method.keyBytes);
    const { id, issuer } = method;
    factors.push({ ...(await shownKey(method, key, name)), issuer, key: toBase32(key), method_id: id });
  }
  const data = {
    expire_time: formatTimestamp(row.expiresMs),
    invited_by: row.inviter,
    mount: mount.entry.path.slice(AUTH_PREFIX.length, -1),
    name,
    second_factors: factors,
  };
  return { kind: "data", data };
}

function accept(
  services: InvitationServices,
  context: SystemContext,
  fields: Fields<typeof ACCEPT_FIELDS>,
): LogicalResponse {
  const { transaction: tx, nowMs } = context;
  const { mfa, rows } = services.identities;
  const invitation = openInvitation(services, context, fields);
  const { name, row, hooks, storage } = invitation;
  for (const method of methodsToEnrol(services, context, invitation)) {
    const key = fromBase32(fields.get("totp_keys")?.get(method.id) ?? "");
    if (key?.length !== method.keyBytes)
      throw refused(`this login needs a second factor for ${method.issuer}: open the link again to get its key`);
    if (!isCurrentCode(method, key, fields.get("passcodes")?.get(method.id) ?? "", nowMs))
      throw refused(`the code for ${method.issuer} is wrong: enter the one that the authenticator app shows now`);
    mfa.setSecret(tx, method, row.entityId, key);
  }
  hooks.setHash(storage, name, String(context.prepared));
  storeInvitation(rows.view(tx), name, undefined);
  return { kind: "empty" };
}

/** Returns a TOTP method for each enforcement that has one, unless the entity has a key for it or gets one. */
function methodsToEnrol(
  { identities }: InvitationServices,
  { transaction: tx }: SystemContext,
  { row, mount }: Invitation,
): readonly TotpMethod[] {
  const { mfa } = identities;
  const identity = present(identities.of(tx, row.entityId), "an open invitation has an enabled entity");
  const chosen = new Map<string, TotpMethod>();
  for (const methods of mfa.requirements(tx, mount.info, identity).values()) {
    const totp = methods.filter((method) => method.type === "totp");
    const isMet = totp.some((method) => chosen.has(method.id) || mfa.secret(tx, method, row.entityId) !== undefined);
    if (!isMet && totp[0] !== undefined) chosen.set(totp[0].id, totp[0]);
  }
  return [...chosen.values()];
}

/** The client knows the key, so the code only shows that an app has it too. Wrong ones need no count. */
function isCurrentCode(method: TotpMethod, secret: Uint8Array, code: string, nowMs: number): boolean {
  const now = periodAt(method, nowMs);
  return [now - method.skew, now, now + method.skew].some((period) => codeOf({ ...method, secret }, period) === code);
}
