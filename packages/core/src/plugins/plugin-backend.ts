/**
 * The backend of a plugin's mount, in every worker. It routes by the special paths that are stored with the mount. Its handler
 * only says that the plugin must be called, which the pipeline does once, after the commit (`pipeline/plugin-call.ts`).
 */
import {
  type Backend,
  type BackendFactory,
  checkPath,
  definePath,
  type EffectResponse,
  type LogicalResponse,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  refused,
  type TokenGrant,
} from "@strongroom/logical";
import { lockedNames } from "@strongroom/logical/lockout";
import { isAuthMount, type MountEntry, type MountedPlugin } from "../mounts/mount-entry.ts";
import { expected, invalidAnswer } from "./failures.ts";
import { lockoutOf } from "./login-lockout.ts";
import type { PluginCalls } from "./plugin-calls.ts";
import { grantOf, keptOfVault, renewalOf } from "./plugin-logins.ts";
import { accessTo, type PathAccess } from "./special-paths.ts";

type Calls = () => Pick<PluginCalls, "call">;

const CALL_PLUGIN: EffectResponse = {
  kind: "effect",
  run: () => Promise.reject(refused("a plugin answers only a request of its own")),
};

const OPERATION = {
  summary: "Call the plugin.",
  longestMs: OUTSIDE_LIMIT_MS,
  handler: (): LogicalResponse => CALL_PLUGIN,
};

const ROUTES = { secret: routesOf("setting"), auth: routesOf("access") };

/** `calls` is first used by a renewal or a revocation. */
export function pluginFactory(entry: MountEntry, plugin: MountedPlugin, calls: Calls): BackendFactory {
  const { type } = entry;
  const category = isAuthMount(entry) ? "auth" : "secret";
  const routes = ROUTES[category];
  const create = (): Backend => ({
    type,
    help: `The plugin ${plugin.name}.`,
    paths: [routes.token],
    route(path) {
      checkPath(path);
      return { route: routes[accessTo(plugin.running.paths, path)], captures: new Map([["path", path]]) };
    },
    ...(category === "auth" ? loginHooks(calls) : leaseHooks(calls)),
  });
  return { type, category, create };
}

/** Returns what a client must prove for a route of a plugin. */
export function accessOfRoute({ access, sudo }: PathDefinition): PathAccess {
  if (sudo) return "sudo";
  return access === "login" ? "unauthenticated" : "token";
}

function routesOf(effect: "setting" | "access"): Readonly<Record<PathAccess, PathDefinition>> {
  const route = definePath({
    pattern: "*path",
    fields: { path: { type: "string", description: "The path below the mount." } },
    takesArbitraryInput: true,
    withoutTrash: "the server cannot know what a plugin deletes",
    // The pipeline has asked the plugin.
    existence: ({ prepared }) => prepared !== false,
    operations: {
      read: OPERATION,
      list: { ...OPERATION, scans: true },
      create: OPERATION,
      update: OPERATION,
      patch: OPERATION,
      delete: OPERATION,
    },
    synopsis: "A path of a plugin.",
    description: "The plugin describes its paths in its own help.",
  });
  const token = { ...route, effect };
  return { token, sudo: { ...token, sudo: true }, unauthenticated: { ...route, effect: "session", access: "login" } };
}

function leaseHooks(calls: Calls): Partial<Backend> {
  return {
    async renewOutside(context, lease) {
      const renewed = expected("data", await calls().call(context.mount.uuid, { kind: "renew", lease }, context)).lease;
      if (renewed === undefined) throw invalidAnswer("no lease");
      return renewed;
    },
    async revoke(context, lease) {
      expected("empty", await calls().call(context.mount.uuid, { kind: "revoke", lease }, context));
    },
    importedLeases: {
      add: (_context, { data, response }) => ({ internalData: data.json(), data: response?.json() ?? "{}" }),
    },
  };
}

function loginHooks(calls: Calls): Partial<Backend> {
  return {
    async prepareRenewal(context, held): Promise<TokenGrant> {
      const renewal = renewalOf(held);
      return grantOf(expected("auth", await calls().call(context.mount.uuid, renewal, context)).login, renewal.path);
    },
    renewLogin: ({ prepared }) => (prepared as TokenGrant | undefined) ?? NEEDS_PREPARE,
    // The pipeline asks the plugin for the role, before the login.
    roleOfLogin: () => undefined,
    importedLogin: (_storage, login) => ({ internal: keptOfVault(login) }),
    lockedNames,
    unlock: (context, name) => lockoutOf(context, name).succeeded(context.storage),
  };
}
