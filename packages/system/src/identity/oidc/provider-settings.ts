/** `identity/oidc/assignment`, `scope`, `client` and `provider`: who may log in to which application, and with which claims. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import {
  type Assignment,
  allows,
  checkedTemplate,
  EMPTY_IDENTITY,
  type OidcClient,
  type Provider,
} from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import { type LogicalResponse, refused } from "@strongroom/logical";
import { IMPORTED_ID } from "@strongroom/logical/bridge";
import type { Transaction } from "@strongroom/storage";
import { chosenId } from "../../common/chosen-id.ts";
import { nameListPath } from "../../common/name-list.ts";
import {
  DAY_SECONDS,
  DEFAULT_KEY,
  fullIssuer,
  issuerOf,
  keyNamed,
  nameIn,
  namesOf,
  randomText,
  refuseReferenced,
  SETTINGS_EFFECT,
} from "./oidc-common.ts";
import { trashedAssignment, trashedClient, trashedProvider, trashedScope } from "./trashed-settings.ts";

type Services = Pick<CoreServices, "dependencies" | "identities">;

export const ALLOW_ALL = "allow_all";
const DEFAULT_PROVIDER = "default";
export const OPENID = "openid";

const EVERYBODY: Assignment = { entityIds: ["*"], groupIds: ["*"] };
const PLAIN_PROVIDER: Provider = { issuer: "", allowedClientIds: ["*"], scopes: [] };

const CLIENT_ID_LENGTH = 32;
const SECRET_PREFIX = "hvo_secret_";
const SECRET_LENGTH = 64;

export function providerSettingsPaths(services: Services): readonly SystemPath[] {
  return [...assignmentPaths(services), ...scopePaths(services), ...clientPaths(services), ...providerPaths(services)];
}

function assignmentPaths(services: Services): readonly SystemPath[] {
  const { oidc } = services.identities;
  const trash = trashedAssignment(services);
  return [
    nameListPath({
      pattern: "oidc/assignment",
      access: "policy",
      names: async (tx) => namesOf([ALLOW_ALL, ...(await oidc.assignments.all(tx)).keys()]),
      summary: "List the names of all assignments.",
      synopsis: "The names of all assignments.",
      description: 'The assignment "allow_all" always exists.',
    }),
    defineSystemPath({
      pattern: "oidc/assignment/:name",
      object: { noun: "OIDC assignment", list: "oidc/assignment" },
      trash,
      effect: SETTINGS_EFFECT,
      access: "policy",
      fields: {
        name: { type: "string", description: "The assignment's name." },
        entity_ids: { type: "comma-string-slice", refersTo: "entity", description: "Entities that may log in." },
        group_ids: { type: "comma-string-slice", refersTo: "group", description: "Groups whose members may log in." },
      },
      operations: {
        read: {
          summary: "Show an assignment.",
          handler: ({ transaction }, fields) => {
            const name = fields.get("name") ?? "";
            const assignment = name === ALLOW_ALL ? EVERYBODY : oidc.assignments.get(transaction, name);
            if (assignment === undefined) return { kind: "not-found" };
            return { kind: "data", data: { entity_ids: assignment.entityIds, group_ids: assignment.groupIds } };
          },
        },
        update: {
          summary: "Create or change an assignment.",
          handler: async ({ transaction }, fields) => {
            const name = nameIn(fields.get("name"));
            if (name === ALLOW_ALL) throw refused(`modification of assignment "${name}" not allowed`);
            const known = oidc.assignments.get(transaction, name);
            oidc.assignments.put(transaction, name, {
              entityIds: fields.get("entity_ids") ?? known?.entityIds ?? [],
              groupIds: fields.get("group_ids") ?? known?.groupIds ?? [],
            });
            return { kind: "empty" };
          },
        },
        delete: {
          summary: "Delete an assignment.",
          handler: async (context, fields) => {
            const { transaction } = context;
            const name = fields.get("name") ?? "";
            if (name === ALLOW_ALL) throw refused(`deletion of assignment "${name}" not allowed`);
            const clients = await oidc.clients.all(transaction);
            const uses = ({ assignments }: OidcClient): boolean => assignments.includes(name);
            refuseReferenced(`assignment ${JSON.stringify(name)}`, "clients", clients, uses);
            trash.keep(context, name);
            if (oidc.assignments.get(transaction, name) !== undefined) oidc.assignments.delete(transaction, name);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Entities and groups that may log in to an application.",
      description: 'The assignment "allow_all" contains all entities.',
    }),
  ];
}

function scopePaths(services: Services): readonly SystemPath[] {
  const { oidc } = services.identities;
  const trash = trashedScope(services);
  return [
    nameListPath({
      pattern: "oidc/scope",
      access: "policy",
      names: async (tx) => [...(await oidc.scopes.all(tx)).keys()],
      summary: "List the names of all scopes.",
      synopsis: "The names of all scopes.",
      description: 'The scope "openid" always exists and is not listed.',
    }),
    defineSystemPath({
      pattern: "oidc/scope/:name",
      object: { noun: "OIDC scope", list: "oidc/scope" },
      trash,
      effect: SETTINGS_EFFECT,
      access: "policy",
      fields: {
        name: { type: "string", description: "The scope's name." },
        template: {
          type: "string",
          size: "medium",
          description: "Claims that the scope adds: JSON with {{…}}, plain or in base64.",
        },
        description: { type: "string", restricts: false, size: "medium", description: "A description for operators." },
      },
      operations: {
        read: {
          summary: "Show a scope.",
          handler: ({ transaction }, fields) => {
            const scope = oidc.scopes.get(transaction, fields.get("name") ?? "");
            if (scope === undefined) return { kind: "not-found" };
            return { kind: "data", data: { description: scope.description, template: scope.template } };
          },
        },
        update: {
          summary: "Create or change a scope.",
          handler: async ({ transaction }, fields) => {
            const name = nameIn(fields.get("name"));
            if (name === OPENID) throw refused(`the "${name}" scope name is reserved`);
            const known = oidc.scopes.get(transaction, name);
            const template = fields.get("template");
            oidc.scopes.put(transaction, name, {
              template: template === undefined ? (known?.template ?? "") : checkedTemplate(template, EMPTY_IDENTITY),
              description: fields.get("description") ?? known?.description ?? "",
            });
            return { kind: "empty" };
          },
        },
        delete: {
          summary: "Delete a scope.",
          handler: async (context, fields) => {
            const { transaction } = context;
            const name = fields.get("name") ?? "";
            const providers = await oidc.providers.all(transaction);
            const uses = ({ scopes }: Provider): boolean => scopes.includes(name);
            refuseReferenced(`scope ${JSON.stringify(name)}`, "providers", providers, uses);
            trash.keep(context, name);
            if (oidc.scopes.get(transaction, name) !== undefined) oidc.scopes.delete(transaction, name);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Claims that an application can request.",
      description: "A provider offers the scopes that its scopes_supported contains.",
    }),
  ];
}

function clientPaths(services: Services): readonly SystemPath[] {
  const { oidc } = services.identities;
  const trash = trashedClient(services, ALLOW_ALL);
  return [
    defineSystemPath({
      pattern: "oidc/client",
      access: "policy",
      operations: {
        list: {
          summary: "List all applications.",
          handler: async ({ transaction }) => withInfo(await oidc.clients.all(transaction), clientBody),
        },
      },
      synopsis: "List all applications that log people in through this server.",
      description: "The list does not contain their secrets.",
    }),
    defineSystemPath({
      pattern: "oidc/client/:name",
      object: { noun: "OIDC application", list: "oidc/client" },
      trash,
      effect: { ...SETTINGS_EFFECT, revealsKey: (_captures, operation) => operation === "read" },
      returnsSecrets: ["client_secret"],
      access: "policy",
      fields: {
        name: { type: "string", description: "The application's name." },
        key: {
          type: "string",
          // The name of a key.
          secret: false,
          description: "The key that signs its ID tokens (default: default). Cannot be changed.",
        },
        redirect_uris: { type: "comma-string-slice", description: "Where people return to after the login." },
        assignments: { type: "comma-string-slice", description: "Assignments of entities that may log in." },
        client_type: {
          type: "string",
          choices: ["confidential", "public"],
          description: "The type of the application: confidential (default) or public. It cannot be changed.",
        },
        id_token_ttl: { type: "duration", description: "TTL of ID tokens (default: 24h)." },
        access_token_ttl: { type: "duration", description: "TTL of access tokens (default: 24h)." },
        imported_id: {
          ...IMPORTED_ID,
          description: "The client ID at the source, set by `strongroom import -complete`. It replaces the one here.",
        },
        imported_secret: {
          type: "string",
          secret: true,
          shownBy: false,
          description: "The client secret that belongs to imported_id.",
          default: "",
        },
      },
      operations: {
        read: {
          summary: "Show an application with its client secret.",
          handler: ({ transaction }, fields) => {
            const client = oidc.clients.get(transaction, fields.get("name") ?? "");
            if (client === undefined) return { kind: "not-found" };
            const secret = client.clientSecret === "" ? undefined : { client_secret: client.clientSecret };
            return { kind: "data", data: { ...clientBody(client), ...secret } };
          },
        },
        update: {
          summary: "Create or change an application.",
          handler: async (context, fields) => {
            const { transaction, entropy } = context;
            const name = nameIn(fields.get("name"));
            const known = oidc.clients.get(transaction, name);
            const key = fields.get("key") ?? known?.key ?? DEFAULT_KEY;
            const type = typeOf(fields.get("client_type") ?? known?.type ?? "confidential");
            if (known !== undefined && known.key !== key) throw refused("key modification is not allowed");
            if (known !== undefined && known.type !== type) throw refused("client_type modification is not allowed");
            const signing = await keyNamed(services, context, key);
            if (signing === undefined) throw refused(`key ${JSON.stringify(key)} does not exist`);
            const assignments = fields.get("assignments") ?? known?.assignments ?? [];
            for (const each of assignments) {
              if (each === ALLOW_ALL || oidc.assignments.get(transaction, each) !== undefined) continue;
              throw refused(`assignment ${JSON.stringify(each)} does not exist`);
            }
            const idTokenTtlSeconds = fields.get("id_token_ttl") ?? known?.idTokenTtlSeconds ?? DAY_SECONDS;
            if (idTokenTtlSeconds > signing.verificationTtlSeconds) {
              throw refused(
                "the client's ID tokens would outlast their key: id_token_ttl exceeds the key's verification_ttl",
              );
            }
            const clientId = chosenId(context, fields.get("imported_id"));
            const clientSecret = fields.get("imported_secret");
            if ((clientSecret !== "") !== (Boolean(clientId) && type === "confidential")) {
              throw refused("imported_secret belongs to the imported_id of a confidential application, which needs it");
            }
            if ((oidc.clientById(transaction, clientId ?? "")?.name ?? name) !== name) {
              throw refused("another application has this client ID");
            }
            const client: OidcClient = {
              key,
              type,
              redirectUris: redirectsOf(fields.get("redirect_uris") ?? known?.redirectUris ?? []),
              assignments: namesOf(assignments),
              idTokenTtlSeconds,
              accessTokenTtlSeconds: fields.get("access_token_ttl") ?? known?.accessTokenTtlSeconds ?? DAY_SECONDS,
              clientId: known?.clientId ?? randomText(entropy, CLIENT_ID_LENGTH),
              clientSecret:
                known?.clientSecret ?? (type === "public" ? "" : SECRET_PREFIX + randomText(entropy, SECRET_LENGTH)),
              ...(clientId && { clientId, clientSecret }),
              restoredAt: known?.restoredAt,
            };
            if (known !== undefined && known.clientId !== client.clientId) oidc.deleteClient(transaction, name, known);
            oidc.clients.put(transaction, name, client);
            oidc.indexClient(transaction, name, client);
            return { kind: "empty" };
          },
        },
        delete: {
          summary: "Delete an application.",
          handler: (context, fields) => {
            const { transaction } = context;
            const name = fields.get("name") ?? "";
            const client = oidc.clients.get(transaction, name);
            trash.keep(context, name);
            if (client !== undefined) oidc.deleteClient(transaction, name, client);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "An application that logs people in through this server.",
      description: "A public application has no secret and must use PKCE.",
    }),
  ];
}

function providerPaths(services: Services): readonly SystemPath[] {
  const { oidc } = services.identities;
  const trash = trashedProvider(services);
  const bodyOf = async (tx: Transaction, name: string, provider: Provider): Promise<JsonMembers> => ({
    allowed_client_ids: provider.allowedClientIds,
    issuer: await fullIssuer(services, tx, provider.issuer, `identity/oidc/provider/${name}`),
    scopes_supported: provider.scopes,
  });
  return [
    defineSystemPath({
      pattern: "oidc/provider",
      access: "policy",
      fields: {
        allowed_client_id: { type: "string", description: "List only providers that allow this client.", default: "" },
      },
      operations: {
        list: {
          summary: "List all providers.",
          handler: async ({ transaction }, fields) => {
            const client = fields.get("allowed_client_id");
            const all = new Map([[DEFAULT_PROVIDER, PLAIN_PROVIDER], ...(await oidc.providers.all(transaction))]);
            const allowed = [...all].filter(([, each]) => client === "" || allows(each, client));
            const bodies = await Promise.all(
              allowed.map(async ([name, each]) => [name, await bodyOf(transaction, name, each)] as const),
            );
            return withInfo(new Map(bodies), (body) => body);
          },
        },
      },
      synopsis: "List all OpenID Connect providers.",
      description: 'The provider "default" always exists.',
    }),
    defineSystemPath({
      pattern: "oidc/provider/:name",
      object: { noun: "OIDC provider", list: "oidc/provider" },
      trash,
      effect: SETTINGS_EFFECT,
      access: "policy",
      fields: {
        name: { type: "string", description: "The provider's name." },
        issuer: { type: "string", description: "Scheme, host and port (default: of the cluster's first member)." },
        allowed_client_ids: { type: "comma-string-slice", description: "Ids of applications; * for all." },
        scopes_supported: { type: "comma-string-slice", description: "Scopes that applications can request." },
      },
      operations: {
        read: {
          summary: "Show a provider.",
          handler: async ({ transaction }, fields) => {
            const name = fields.get("name") ?? "";
            const provider = oidc.providers.get(transaction, name) ?? builtIn(name);
            if (provider === undefined) return { kind: "not-found" };
            return { kind: "data", data: await bodyOf(transaction, name, provider) };
          },
        },
        update: {
          summary: "Create or change a provider.",
          handler: async ({ transaction }, fields) => {
            const name = nameIn(fields.get("name"));
            const known = oidc.providers.get(transaction, name) ?? builtIn(name);
            const scopes = fields.get("scopes_supported") ?? known?.scopes ?? [];
            if (scopes.includes(OPENID)) throw refused(`the "${OPENID}" scope name is reserved`);
            const missing = scopes.find((scope) => oidc.scopes.get(transaction, scope) === undefined);
            if (missing !== undefined) throw refused(`scope ${JSON.stringify(missing)} does not exist`);
            const issuer = fields.get("issuer");
            oidc.providers.put(transaction, name, {
              issuer: issuer === undefined ? (known?.issuer ?? "") : issuerOf(issuer),
              allowedClientIds: namesOf(fields.get("allowed_client_ids") ?? known?.allowedClientIds ?? []),
              scopes: namesOf(scopes),
            });
            return { kind: "empty" };
          },
        },
        delete: {
          summary: "Delete a provider.",
          handler: (context, fields) => {
            const { transaction } = context;
            const name = fields.get("name") ?? "";
            if (name === DEFAULT_PROVIDER) throw refused(`deletion of OIDC provider "${name}" not allowed`);
            trash.keep(context, name);
            if (oidc.providers.get(transaction, name) !== undefined) oidc.providers.delete(transaction, name);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "An OpenID Connect provider, with which applications log people in.",
      description: 'The provider "default" allows all applications.',
    }),
  ];
}

/** The provider that exists without being created. */
export function builtIn(name: string): Provider | undefined {
  return name === DEFAULT_PROVIDER ? PLAIN_PROVIDER : undefined;
}

function clientBody(client: OidcClient): JsonMembers {
  return {
    access_token_ttl: client.accessTokenTtlSeconds,
    assignments: client.assignments,
    client_id: client.clientId,
    client_type: client.type,
    id_token_ttl: client.idTokenTtlSeconds,
    key: client.key,
    redirect_uris: client.redirectUris,
  };
}

/** Throws `LogicalError` for an address that a browser would run as a script, and for an incomplete one. */
function redirectsOf(given: readonly string[]): readonly string[] {
  for (const uri of given) {
    const url = URL.parse(uri);
    if (url === null || url.hash !== "" || /^(?:javascript|data|vbscript|blob):$/.test(url.protocol)) {
      throw refused(`the redirect URI ${JSON.stringify(uri)} is not a complete address without a fragment`);
    }
  }
  return namesOf(given);
}

function typeOf(given: string): OidcClient["type"] {
  if (given === "confidential" || given === "public") return given;
  throw refused(`invalid client_type ${JSON.stringify(given)}`);
}

function withInfo<T>(rows: ReadonlyMap<string, T>, bodyOf: (row: T) => JsonMembers): LogicalResponse {
  if (rows.size === 0) return { kind: "not-found" };
  const info = new Map([...rows].map(([name, row]) => [name, bodyOf(row)]));
  return { kind: "data", data: { key_info: info, keys: [...rows.keys()].sort() } };
}
