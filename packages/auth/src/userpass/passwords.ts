/** The passwords that users choose themselves: the first one after an invitation, and later ones given the old one. */
import { timingSafeEqual } from "node:crypto";
import {
  invalidField,
  type JsonNode,
  LogicalError,
  type LogicalStorage,
  type PasswordHasher,
  type PasswordHooks,
  refused,
} from "@strongroom/logical";
import { Lockout, unlock } from "@strongroom/logical/lockout";
import { nameOf } from "../common/names.ts";
import { passwordOf } from "../common/password-field.ts";
import { DEFAULT_TOKEN_SETTINGS } from "../common/token-settings.ts";
import { endOtherLogins } from "./new-password.ts";
import { type Compared, compare, verifiedUser } from "./path-login.ts";
import { USERS } from "./user-row.ts";

const CHANGE_OPTION = "password_change";
/** The minimum of NIST SP 800-63B for a password that its user chooses. */
const MIN_CHARACTERS = 8;

interface PreparedChange {
  readonly compared: Compared;
  readonly hash: string;
  readonly isSame: boolean;
}

export const USERPASS_PASSWORDS: PasswordHooks = {
  nameOf: (given) => nameOf(given, "username"),
  stateOf(storage, name) {
    // The name of an alias can have slashes, which no user's has.
    const user = name.includes("/") ? undefined : USERS.read(storage, name);
    if (user === undefined) return "absent";
    return user.invited ? "invited" : "taken";
  },
  addInvited: (storage, name) =>
    USERS.write(storage, name, { passwordHash: "", token: DEFAULT_TOKEN_SETTINGS, invited: true }),
  remove(storage, name) {
    USERS.delete(storage, name);
    unlock(storage, name);
  },
  hashChosen,
  setHash,
  whyUnchangeable: ({ options, path }) =>
    options.get(CHANGE_OPTION) === "true"
      ? undefined
      : `${path} does not let users change their passwords: an operator allows it with the mount's option ${CHANGE_OPTION}=true`,
  async prepareChange(context, request, { name, oldPassword, newPassword }): Promise<PreparedChange> {
    if (new Lockout(context, name, true).isLocked()) {
      const text = "permission denied: the user is locked out after too many wrong passwords";
      throw new LogicalError("permission_denied", text, { fromState: true });
    }
    const hash = await hashChosen(context.kdf, newPassword);
    const [old, chosen] = [passwordOf(oldPassword), passwordOf(newPassword)];
    const isSame = old.length === chosen.length && timingSafeEqual(old, chosen);
    chosen.fill(0);
    return { compared: await compare(context, request, name, old), hash, isSame };
  },
  change(context, name) {
    const { compared, hash, isSame } = context.prepared as PreparedChange;
    const user = verifiedUser(context, name, compared);
    if (user === undefined) return { kind: "refusal", error: refused("the old password is wrong") };
    if ("kind" in user) return user;
    setHash(context.storage, name, hash);
    if (!isSame) endOtherLogins(context, name);
    return { kind: "empty" };
  },
};

async function hashChosen(kdf: PasswordHasher, password: JsonNode | undefined): Promise<string> {
  const bytes = passwordOf(password);
  try {
    // Each character of UTF-8 has one byte that continues no other.
    const characters = bytes.reduce((count, byte) => count + Number((byte & 0xc0) !== 0x80), 0);
    if (characters < MIN_CHARACTERS) throw invalidField(`a password needs at least ${MIN_CHARACTERS} characters`);
    return await kdf.hash(bytes);
  } finally {
    bytes.fill(0);
  }
}

/** Failed logins from before the password existed must not lock its user out. */
function setHash(storage: LogicalStorage, name: string, passwordHash: string): void {
  USERS.write(storage, name, { passwordHash, token: USERS.require(storage, name).token });
  unlock(storage, name);
}
