/** The parts of Azure that the secrets engine changes: applications, groups and role assignments, as their references describe them. */
import assert from "node:assert";
import { randomBytes, randomUUID } from "node:crypto";
import type { TestRequest, TestResponse } from "./api-server.ts";
import { AzureTenant, azureFailure } from "./azure-tenant.ts";
import { pageAt } from "./provider-server.ts";
import { Replication } from "./replication.ts";

interface Password {
  readonly keyId: string;
  readonly displayName: string;
  readonly hint: string;
  readonly endDateTime: string;
  readonly secretText: string;
}

interface DirectoryObject {
  readonly id: string;
  readonly type: string;
  readonly displayName: string;
  readonly appId: string;
  passwords: Password[];
  readonly members: Set<string>;
  settings: object;
  isDeleted: boolean;
}

const AUTHORIZATION = /^(.*)\/providers\/Microsoft\.Authorization\/(roleDefinitions|roleAssignments)(?:\/([\w-]+))?$/;
const ROLE_NAMES = ["Owner", "Contributor", "Twin", "Twin", "Reader"];
const MISSING = azureFailure(404, "Request_ResourceNotFound");

export class AzureGraph extends AzureTenant {
  readonly replication: Replication = new Replication();
  readonly directory: Map<string, DirectoryObject> = new Map();
  /** The role assignments, by their whole ID. */
  readonly assignments: Map<string, { principalId: string; roleDefinitionId: string }> = new Map();
  /** The only scope, with those below it, at which the caller may assign roles. */
  readonly scope: string = `/subscriptions/${this.subscriptionId}`;

  constructor() {
    super();
    const { client_id: appId = "", client_secret: secretText = "" } = this.fields();
    const password = { keyId: randomUUID(), displayName: "first", endDateTime: "2099-01-01T00:00:00Z", secretText };
    this.add("application", "strongroom", appId).passwords.push({ ...password, hint: secretText.slice(0, 3) });
    this.routes.push((request) =>
      request.url.pathname.startsWith("/v1.0/") ? this.#graph(request) : this.#roles(request),
    );
  }

  add(type: string, displayName: string, appId: string = randomUUID()): DirectoryObject {
    const state = { passwords: [], members: new Set<string>(), settings: {}, isDeleted: false };
    const object = { id: randomUUID(), type, displayName, appId, ...state };
    this.replication.later(() => this.directory.set(object.id, object));
    return object;
  }

  /** Lets all objects appear, and names each one. Of a deleted object only the object itself counts. */
  objects(): string[] {
    this.replication.advance(Infinity);
    const objects = [...this.directory.values()].flatMap(({ type, displayName, passwords, members, isDeleted }) =>
      isDeleted
        ? [`deleted ${type} ${displayName}`]
        : [
            `${type} ${displayName}`,
            ...passwords.map((password) => `password ${displayName} ${password.displayName}`),
            ...[...members].map((id) => `member ${displayName} ${id}`),
          ],
    );
    return [...objects, ...[...this.assignments.keys()].map((id) => `assignment ${id}`)].sort();
  }

  protected override answer(request: TestRequest): TestResponse {
    this.replication.advance();
    return super.answer(request);
  }

  #graph({ method, url, body }: TestRequest): TestResponse {
    const path = url.pathname.slice("/v1.0/".length).split("/");
    const isDeleted = path[0] === "directory";
    const [collection = "", id, action, member] = isDeleted ? path.slice(1) : path;
    const type = isDeleted ? /^microsoft\.graph\.(\w+)$/.exec(id ?? "")?.[1] : collection.slice(0, -1);
    const all = [...this.directory.values()].filter((each) => each.isDeleted === isDeleted);
    const ofType = all.filter((each) => each.type === (type ?? each.type));
    const given = JSON.parse(body || "{}");
    if (id === undefined && method === "POST") return this.#create(collection, given);
    if (id === undefined || (isDeleted && type !== undefined))
      return this.#list(url, ofType.map(shown), "@odata.nextLink");
    const object = ofType.find((each) => each.id === id);
    if (object === undefined) return MISSING;
    switch (`${method} ${action ?? ""}`) {
      case "GET ":
        return { status: 200, json: shown(object) };
      case "PATCH ":
        object.settings = { ...object.settings, ...given };
        break;
      case "DELETE ":
        if (isDeleted) this.directory.delete(id);
        else for (const each of all.filter(({ appId }) => appId === object.appId)) this.#delete(each);
        break;
      case "POST addPassword":
        return this.#addPassword(object, given.passwordCredential);
      case "POST removePassword": {
        const password = object.passwords.find(({ keyId }) => keyId === given.keyId);
        if (password === undefined) return azureFailure(400, "InvalidKeyId");
        object.passwords = object.passwords.filter((each) => each !== password);
        this.secrets.get(object.appId)?.delete(password.secretText);
        break;
      }
      case "POST members": {
        const added = String(given["@odata.id"]).replace(`${this.url}/v1.0/directoryObjects/`, "");
        if (!all.some((each) => each.id === added)) return MISSING;
        if (object.members.has(added)) return badRequest("One or more added object references already exist.");
        object.members.add(added);
        break;
      }
      default:
        // Without `$ref`, Graph would delete the member itself.
        assert(method === "DELETE" && action === "members" && path.at(-1) === "$ref");
        if (!object.members.delete(member ?? "")) return MISSING;
    }
    return { status: 204, text: "" };
  }

  #create(
    collection: string,
    { displayName, appId, ...settings }: { displayName: string; appId: string },
  ): TestResponse {
    if (collection === "applications") {
      const created = Object.assign(this.add("application", displayName), { settings });
      return { status: 201, json: shown(created) };
    }
    assert.equal(collection, "servicePrincipals");
    const application = [...this.directory.values()].find((each) => each.appId === appId && !each.isDeleted);
    if (application === undefined) return badRequest("The appId does not reference a valid application object.");
    return { status: 201, json: shown(this.add("servicePrincipal", application.displayName, appId)) };
  }

  #delete(object: DirectoryObject): void {
    object.isDeleted = true;
    this.secrets.delete(object.appId);
    for (const { members } of this.directory.values()) members.delete(object.id);
  }

  #addPassword(application: DirectoryObject, given: Pick<Password, "displayName" | "endDateTime">): TestResponse {
    const secretText = randomBytes(30).toString("base64url");
    const password = { ...given, keyId: randomUUID(), hint: secretText.slice(0, 3), secretText };
    this.replication.later(() => {
      if (application.isDeleted) return;
      application.passwords.push(password);
      this.secrets.set(application.appId, new Set([...(this.secrets.get(application.appId) ?? []), secretText]));
    });
    return { status: 200, json: password };
  }

  /** Role definitions are filtered after the page is cut, so a page can be empty although a later one is not. */
  #list(url: URL, all: readonly Record<string, unknown>[], link: string): TestResponse {
    const [, member, value = ""] = /^(\w+) eq '((?:[^']|'')*)'$/.exec(url.searchParams.get("$filter") ?? "") ?? [];
    assert(member !== undefined || !url.searchParams.has("$filter"));
    const matches = (each: Record<string, unknown>): boolean =>
      member === undefined || Object(each["properties"] ?? each)[member] === value.replaceAll("''", "'");
    const { items, next } = pageAt(link === "nextLink" ? all : all.filter(matches), url.searchParams.get("$skiptoken"));
    const following = new URL(url.pathname + url.search, this.url);
    following.searchParams.set("$skiptoken", next ?? "");
    return { status: 200, json: { value: items.filter(matches), [link]: next && following.href } };
  }

  #roles({ method, url, body }: TestRequest): TestResponse | undefined {
    const [id, scope = "", collection, name] = AUTHORIZATION.exec(url.pathname) ?? [];
    if (id === undefined) return undefined;
    if (!url.searchParams.has("api-version")) return azureFailure(400, "MissingApiVersionParameter");
    const definitions = ROLE_NAMES.map((roleName, at) => ({
      id: `${this.scope}/providers/Microsoft.Authorization/roleDefinitions/00000000-0000-4000-8000-00000000000${at}`,
      properties: { roleName },
    }));
    if (collection === "roleDefinitions") {
      if (name === undefined) return this.#list(url, definitions, "nextLink");
      const json = definitions.find((each) => each.id.endsWith(`/${name}`));
      return json ? { status: 200, json } : azureFailure(404, "RoleDefinitionDoesNotExist");
    }
    const stored = this.assignments.get(id);
    const found = stored && { status: 200, json: { id, name, properties: { ...stored, scope } } };
    if (method === "GET") return found ?? azureFailure(404, "RoleAssignmentNotFound");
    if (!scope.startsWith(this.scope)) return azureFailure(403, "AuthorizationFailed");
    if (method === "DELETE") {
      this.assignments.delete(id);
      return found ?? { status: 204, text: "" };
    }
    const { principalId, roleDefinitionId } = JSON.parse(body).properties;
    assert(/^[\da-f-]{36}$/.test(name ?? "") && definitions.some((each) => each.id === roleDefinitionId));
    if (stored !== undefined) return azureFailure(409, "RoleAssignmentExists");
    if (!this.directory.has(principalId)) return azureFailure(400, "PrincipalNotFound");
    this.assignments.set(id, { principalId, roleDefinitionId });
    return { status: 201, json: { id, name, properties: { principalId, roleDefinitionId, scope } } };
  }
}

function shown({ id, appId, displayName, passwords, settings }: DirectoryObject): Record<string, unknown> {
  const passwordCredentials = passwords.map((password) => ({ ...password, secretText: null }));
  return { ...settings, id, appId, displayName, passwordCredentials };
}

function badRequest(message: string): TestResponse {
  return { status: 400, json: { error: { code: "Request_BadRequest", message } } };
}
