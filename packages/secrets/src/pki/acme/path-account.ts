/** `new-account`, `account/:kid` and `key-change` (RFC 8555 §7.3). */
import type { JsonNode } from "@strongroom/logical";
import { type Account, deleteAccount, findAccount, pemOf, writeAccount } from "./account-row.ts";
import { type AccountCall, byAccount, checkUsable, type SignedCall, signed } from "./authentication.ts";
import { redeemBinding } from "./binding-key.ts";
import type { AcmeCall, AcmeReply, Endpoint } from "./endpoint.ts";
import { newId } from "./ids.ts";
import { headerText, isSameKey, parseJwk, parseJws, verifyJws } from "./jws.ts";
import { AcmeProblem } from "./problem.ts";

const MAX_CONTACTS = 10;
const MAILTO = /^mailto:[^\s\p{Cc}@,?]{1,64}@[^\s\p{Cc}@,?]{1,253}$/u;

export const accountEndpoints: readonly Endpoint[] = [
  { pattern: "new-account", summary: "Create an account, or find it by its key.", post: signed(create) },
  { pattern: "account/:kid", summary: "Show, change or deactivate an account.", post: byAccount(update) },
  { pattern: "key-change", summary: "Replace the key of an account.", post: byAccount(changeKey) },
];

async function create(call: SignedCall): Promise<AcmeReply> {
  const { context, directory, key, payload } = call;
  const existing = findAccount(context.storage, directory.path, key);
  if (existing !== undefined) {
    checkUsable(call, existing);
    return accountReply(call, existing);
  }
  if (payload === undefined || payload.at("onlyReturnExisting")?.asBoolean() === true)
    throw new AcmeProblem("accountDoesNotExist", "no account has this key");
  const contact = contactOf(payload) ?? [];
  const binding = payload.at("externalAccountBinding");
  const isBound = binding !== undefined && !binding.isNull();
  if (!isBound && directory.config.settings.eab_policy !== "not-required") {
    throw new AcmeProblem(
      "externalAccountRequired",
      "a new account needs an external account binding: ask the operator for a key",
    );
  }
  const account: Account = {
    id: newId(context.entropy),
    directory: directory.path,
    publicKey: pemOf(key),
    status: "valid",
    contact,
    createdMs: context.nowMs,
    usedUntilMs: context.nowMs,
    bindingId: isBound ? await redeemBinding(call, binding) : "",
  };
  writeAccount(context.storage, account);
  return { ...accountReply(call, account), status: 201 };
}

function update(call: AccountCall): AcmeReply {
  const { context, account, payload, capture } = call;
  if (capture("kid") !== account.id) throw new AcmeProblem("unauthorized", "the request is signed by another account");
  if (payload === undefined) return accountReply(call, account);
  const status = payload.at("status")?.asString() === "deactivated" ? "deactivated" : account.status;
  const changed: Account = { ...account, status, contact: contactOf(payload) ?? account.contact };
  writeAccount(context.storage, changed);
  if (status !== account.status) context.recordEnd?.({ kind: "object", name: `acme/account/${account.id}` });
  return accountReply(call, changed);
}

async function changeKey(call: AccountCall): Promise<AcmeReply> {
  const { context, directory, account } = call;
  const inner = parseJws(call.payload);
  const newKey = parseJwk(inner.header.at("jwk"));
  await verifyJws(inner, newKey);
  const agrees =
    headerText(inner, "url") === call.url &&
    inner.payload?.at("account")?.asString()?.endsWith(`/account/${account.id}`) === true &&
    isSameKey(parseJwk(inner.payload.at("oldKey")), call.key);
  if (!agrees)
    throw new AcmeProblem("malformed", "the inner JWS must have the url, the account and the old key of the request");
  const holder = findAccount(context.storage, directory.path, newKey);
  if (holder !== undefined) {
    const { document } = new AcmeProblem("malformed", "an account has this key already", { status: 409 });
    return { status: document.status, body: document, location: `account/${holder.id}` };
  }
  deleteAccount(context.storage, account);
  writeAccount(context.storage, { ...account, publicKey: pemOf(newKey) });
  context.recordEnd?.({ kind: "object", name: `acme/account/${account.id}` });
  return accountReply(call, account);
}

function contactOf(payload: JsonNode): readonly string[] | undefined {
  const list = payload.at("contact");
  if (list === undefined || list.isNull()) return undefined;
  if (list.kind !== "array" || list.elements().length > MAX_CONTACTS)
    throw new AcmeProblem("malformed", `contact must be a list of at most ${MAX_CONTACTS} URLs`);
  return list.elements().map((node) => {
    const url = node.asString() ?? "";
    if (MAILTO.test(url)) return url;
    throw new AcmeProblem(
      url.startsWith("mailto:") ? "invalidContact" : "unsupportedContact",
      "a contact must be mailto: and one address",
    );
  });
}

function accountReply({ directory }: AcmeCall, { id, status, contact }: Account): AcmeReply {
  return { location: `account/${id}`, body: { status, contact, orders: `${directory.url}orders` } };
}
