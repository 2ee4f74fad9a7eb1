/** The parts of Google Cloud that the secrets engine changes: accounts, keys and policies, as their references describe them. */
import assert from "node:assert";
import { createHash, X509Certificate } from "node:crypto";
import { nodeClock } from "@strongroom/runtime/node";
import type { TestRequest, TestResponse } from "./api-server.ts";
import { type GoogleAccount, GoogleCloud, googleFailure } from "./google-cloud.ts";
import { Replication } from "./replication.ts";

interface Binding {
  readonly role: string;
  members: string[];
  readonly condition?: object;
}

const ACCOUNTS = /^\/v1\/projects\/([\w-]+)\/serviceAccounts(?:\/([^/:]+)(\/keys(?:\/\w+)?)?(:\w+)?)?$/;
const POLICY = /^\/v[13]\/([^:]+):([gs]et)IamPolicy$/;
const BUCKET_POLICY = /^\/storage\/v1\/(b\/[\w-]+)\/iam$/;
const MAX_KEYS = 10;

export class GoogleIam extends GoogleCloud {
  readonly replication: Replication = new Replication();
  /** The bindings of each resource that exists, by its relative name. */
  readonly policies: Map<string, Binding[]> = new Map([
    ["projects/shop", []],
    ["b/assets", []],
    ["projects/shop/topics/orders", []],
  ]);
  /** The uploaded keys, by ID. */
  readonly #certificates = new Map<string, string>();

  constructor() {
    super();
    this.routes.push(
      (request) => this.#policy(request),
      (request) => this.#accounts(request),
    );
  }

  /** The settings of a mount that calls this server for every service. */
  override fields(): ReturnType<GoogleCloud["fields"]> {
    const { credentials, custom_endpoint } = super.fields();
    const others = ["artifactregistry", "cloudkms", "pubsub", "secretmanager"].map((service) => [service, this.url]);
    return { credentials, custom_endpoint: { ...custom_endpoint, ...Object.fromEntries(others) } };
  }

  /** Lets all objects appear, and names each account, key and binding. */
  objects(): string[] {
    this.replication.advance(Infinity);
    const accounts = [...this.accounts.values()].flatMap(({ email, keys }) => [
      `account ${email}`,
      ...[...keys.keys()].map((id) => `key ${email} ${id}`),
    ]);
    const bindings = [...this.policies].flatMap(([resource, all]) =>
      all.flatMap(({ role, members }) => members.map((member) => `binding ${resource} ${role} ${member}`)),
    );
    return [...accounts, ...bindings].sort();
  }

  protected override answer(request: TestRequest): TestResponse {
    this.replication.advance();
    return super.answer(request);
  }

  #accounts({ method, url, body }: TestRequest): TestResponse | undefined {
    const [route, project = "", email, keys = "", verb = ""] = ACCOUNTS.exec(decodeURIComponent(url.pathname)) ?? [];
    if (route === undefined || verb === ":signJwt") return undefined;
    if (!["shop", "-"].includes(project)) return googleFailure(403, "PERMISSION_DENIED");
    if (email === undefined) return this.#create(project, body);
    const account = this.account(email);
    if (account === undefined)
      return project === "-" ? googleFailure(403, "PERMISSION_DENIED") : googleFailure(404, "NOT_FOUND");
    if (keys !== "") return this.#keys(account, { method, url, body, id: keys.slice("/keys/".length) || verb });
    if (verb === ":generateAccessToken") {
      const { scope, lifetime = "3600s" } = JSON.parse(body);
      const seconds = Number(lifetime.slice(0, -1));
      if (project !== "-" || scope.length === 0 || !(seconds <= 3600)) return googleFailure(400, "INVALID_ARGUMENT");
      const expireTime = new Date(nodeClock.wallMs() + 1000 * seconds).toISOString();
      return { status: 200, json: { accessToken: `ya29.${account.uniqueId}`, expireTime } };
    }
    if (method !== "DELETE") return undefined;
    this.accounts.delete(account.email);
    const [member, deleted] = [
      `serviceAccount:${account.email}`,
      `deleted:serviceAccount:${account.email}?uid=${account.uniqueId}`,
    ];
    for (const binding of [...this.policies.values()].flat())
      binding.members = binding.members.map((each) => (each === member ? deleted : each));
    return { status: 200, json: {} };
  }

  #create(project: string, body: string): TestResponse {
    const { accountId } = JSON.parse(body);
    if (!/^[a-z][a-z\d-]{4,28}[a-z\d]$/.test(accountId)) return googleFailure(400, "INVALID_ARGUMENT");
    if (this.accounts.has(`${accountId}@${project}.iam.gserviceaccount.com`))
      return googleFailure(409, "ALREADY_EXISTS");
    const account = this.addAccount(accountId, project);
    const { email, uniqueId, projectId } = account;
    this.accounts.delete(email);
    this.replication.later(() => this.accounts.set(email, account));
    return { status: 200, json: { name: `projects/${project}/serviceAccounts/${email}`, email, uniqueId, projectId } };
  }

  #keys(
    account: GoogleAccount,
    { method, url, body, id }: Omit<TestRequest, "headers"> & { id: string },
  ): TestResponse {
    const described = (key: string) => ({
      name: `projects/${account.projectId}/serviceAccounts/${account.email}/keys/${key}`,
      keyType: "USER_MANAGED",
      keyOrigin: this.#certificates.has(key) ? "USER_PROVIDED" : "GOOGLE_PROVIDED",
    });
    if (id === ":upload") {
      if (account.keys.size >= MAX_KEYS) return googleFailure(400, "FAILED_PRECONDITION");
      const { publicKeyData } = JSON.parse(body);
      const certificate = new X509Certificate(Buffer.from(publicKeyData, "base64").toString());
      assert(certificate.publicKey.asymmetricKeyType === "rsa" && certificate.verify(certificate.publicKey));
      const key = createHash("sha1").update(certificate.raw).digest("hex");
      this.#certificates.set(key, publicKeyData);
      this.replication.later(() => account.keys.set(key, certificate.publicKey));
      return { status: 200, json: described(key) };
    }
    if (id === "") {
      assert.equal(method, "GET");
      return { status: 200, json: account.keys.size === 0 ? {} : { keys: [...account.keys.keys()].map(described) } };
    }
    if (!account.keys.has(id)) return googleFailure(404, "NOT_FOUND");
    if (method === "DELETE") {
      account.keys.delete(id);
      return { status: 200, json: {} };
    }
    const isWanted = url.searchParams.get("publicKeyType") === "TYPE_X509_PEM_FILE";
    return { status: 200, json: { ...described(id), ...(isWanted && { publicKeyData: this.#certificates.get(id) }) } };
  }

  #policy({ method, url, body }: TestRequest): TestResponse | undefined {
    const [, resource, verb = method === "PUT" ? "set" : "get"] =
      POLICY.exec(url.pathname) ?? BUCKET_POLICY.exec(url.pathname) ?? [];
    if (resource === undefined) return undefined;
    const [bindings, isBucket] = [this.policies.get(resource), resource.startsWith("b/")];
    if (bindings === undefined) return googleFailure(404, "NOT_FOUND");
    const given = JSON.parse(body || "{}");
    const hasConditions = bindings.some(({ condition }) => condition !== undefined);
    if (verb === "get") {
      const inQuery = url.searchParams.get(
        isBucket ? "optionsRequestedPolicyVersion" : "options.requestedPolicyVersion",
      );
      if (hasConditions && Number(inQuery ?? given.options?.requestedPolicyVersion) !== 3)
        return googleFailure(400, "INVALID_ARGUMENT");
      return shown(bindings);
    }
    const policy: { etag?: string; version?: number; bindings?: Binding[] } = isBucket ? given : given.policy;
    if (policy.etag !== undefined && policy.etag !== etagOf(bindings))
      return isBucket ? googleFailure(412, "FAILED_PRECONDITION") : googleFailure(409, "ABORTED");
    assert(!hasConditions || policy.version === 3);
    const unknown = (policy.bindings ?? [])
      .flatMap(({ members }) => members)
      .flatMap((member) => /^serviceAccount:(.+)/.exec(member)?.[1] ?? [])
      .find((email) => !this.accounts.has(email));
    if (unknown !== undefined) {
      const error = { code: 400, status: "INVALID_ARGUMENT", message: `Service account ${unknown} does not exist.` };
      return { status: 400, json: { error } };
    }
    if (policy.bindings?.some(({ role }) => role === "roles/unknown")) return googleFailure(400, "INVALID_ARGUMENT");
    this.policies.set(resource, policy.bindings ?? []);
    return shown(policy.bindings ?? []);
  }
}

function shown(bindings: readonly Binding[]): TestResponse {
  const version = bindings.some(({ condition }) => condition !== undefined) ? 3 : 1;
  return { status: 200, json: { version, etag: etagOf(bindings), ...(bindings.length > 0 && { bindings }) } };
}

function etagOf(bindings: readonly Binding[]): string {
  return createHash("sha256").update(JSON.stringify(bindings)).digest("base64").slice(0, 12);
}
