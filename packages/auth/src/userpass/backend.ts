/** The userpass auth method: users with passwords, which are stored as slow hashes. */
import { type Backend, type BackendFactory, defineBackend, refused } from "@strongroom/logical";
import { bridged } from "@strongroom/logical/bridge";
import { lockedNames, unlock } from "@strongroom/logical/lockout";
import { roleHooks } from "../common/login-roles.ts";
import { grantOf, withSamePolicies } from "../common/token-settings.ts";
import { USERPASS_BRIDGE } from "./bridge.ts";
import { USERPASS_PASSWORDS } from "./passwords.ts";
import { pathLogin } from "./path-login.ts";
import { pathUserPassword, pathUserPolicies } from "./path-user-password.ts";
import { pathUsers, pathUsersList } from "./path-users.ts";
import { USERS } from "./user-row.ts";

const userpass: Backend = defineBackend({
  type: "userpass",
  title: "Username and password",
  users: "stored",
  help: 'The "userpass" method lets users log in with a name and a password.',
  paths: [pathUsersList, pathUsers, pathUserPassword, pathUserPolicies, pathLogin],
  ...roleHooks(
    USERS,
    "users/",
    ({ metadata }) => metadata.get("username"),
    (_user, name) => ({ alias: { name, metadata: new Map() } }),
  ),
  ...bridged(USERPASS_BRIDGE),
  importedLogin(_storage, { metadata }) {
    const name = metadata.get("username")?.toLowerCase();
    return name ? { rolePath: `users/${name}`, internal: { name } } : { internal: undefined };
  },
  rehearsal: {
    changed: async (storage) =>
      (await USERS.all(storage)).flatMap(([name, { hashFrom }]) => (hashFrom === undefined ? `users/${name}` : [])),
  },
  passwords: USERPASS_PASSWORDS,
  renewLogin({ storage }, login) {
    const { internal } = login;
    const name = internal["name"] as string;
    const user = USERS.read(storage, name);
    if (user === undefined) throw refused("the user no longer exists, so its token cannot be renewed");
    const metadata = new Map([["username", name]]);
    return withSamePolicies(login, grantOf(user.token, { displayName: name, aliasName: name, metadata, internal }));
  },
  aliasNameOf: (name) => name.toLowerCase(),
  lockedNames,
  unlock: (context, name) => unlock(context.storage, name),
});

export const userpassFactory: BackendFactory = { type: "userpass", category: "auth", create: () => userpass };
