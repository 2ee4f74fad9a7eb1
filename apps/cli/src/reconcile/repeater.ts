/** Repeats revocations at the restored cluster, through its API. The cluster remembers those that must be applied only once. */
import { tokenIdOf } from "@strongroom/audit";
import { scan } from "@strongroom/client/commands";
import { shellQuoted } from "@strongroom/runtime";
import { Failures, type PacedApi, put } from "@strongroom/transfer";
import type { History } from "./history.ts";
import { lockOut } from "./lost-logins.ts";
import { type Data, HOLD, type Task } from "./recorded-request.ts";
import { clientIdOf, idOf, isSweeping, OFFBOARD, type Revocation } from "./revocations.ts";

const NAMES_AT_ONCE = 5000;
const HASHES_AT_ONCE = 1000;
/** A token whose children were to stay comes first, since one of its ancestors may have been revoked later. */
const TOKEN_KINDS = ["parent_token", "token", "logout"];
const LOGIN_CHANGE = /(?:^|\/)identity\/(?:entity-alias|alias|persona|entity\/merge)/;
const UNKNOWN_ISSUER = "The records name no ID of an issuer here: revoke the one that was meant, or its certificate";
const NOT_FOUND =
  "This name finds no client here. Offboard it by another name. If its entity is lost, its logins may still work: create the entity and its aliases first";
const MAY_LACK_ALIAS =
  "A change of aliases or a merge was lost. Give the entity each alias that it had at its offboarding";
const LOST_LOGIN =
  "An offboarded client has used this login, which its entity lacks here. If its alias has another name, create that and offboard it too. Run:";
export const MAY_KNOW =
  "An offboarded client may know its value: replace it with a new one, not with that of a lost write. Do so wherever it still exists, also in copies";
const MAY_KNOW_MOVED =
  "Secrets may have been moved or copied, so the client may know restored values from other paths. Leave out no lost write of a secret";
const UNFINISHED =
  "The records show no clean end of it, and this cluster cannot see what the client did before the restore. List that with `strongroom audit search -client=ID FILES`, and replace the secrets and keys that it has seen and the logins that it has set up";
const MAY_BE_MERGED =
  "Its entity is not found here, or a merge was lost. For each entity that was part of a merge, run: strongroom token revoke -mode=batch ID";

interface RepeaterOptions extends Pick<History, "hasUntracedReads" | "logins" | "readPaths" | "writes"> {
  readonly isPlan: boolean;
  /** The IDs of the revocations that earlier reconciliations have applied. Undefined if the server keeps none. */
  readonly earlier: ReadonlySet<string> | undefined;
  /** The start of an offboarding's search. Earlier records have left with the old nodes, so the files are read instead. */
  readonly since: string;
}

export class Repeater {
  /** The revocations that had been undone. A plan lists them without repeating them. */
  readonly repeated: Revocation[] = [];
  /** The revocations that could not be repeated. */
  readonly tasks: Task[] = [];
  /** What offboardings and revocations of batch tokens leave to the operator. */
  readonly followUps: Task[] = [];
  readonly #api: PacedApi;
  readonly #options: RepeaterOptions;
  /** The names in a folder by their HMACs, for each folder that was listed. */
  readonly #names = new Map<string, ReadonlyMap<string, string>>();

  constructor(api: PacedApi, options: RepeaterOptions) {
    this.#api = api;
    this.#options = options;
  }

  /** Throws `RemoteError` if the server is unavailable. */
  async repeat(revocations: readonly Revocation[], done: (count: number) => void): Promise<void> {
    for (const kind of TOKEN_KINDS) {
      const ofKind = revocations.filter((one) => one.kind === kind);
      for (const [place, all] of Map.groupBy(ofKind, (one) => one.place)) {
        for (let at = 0; at < all.length; at += NAMES_AT_ONCE)
          await this.#tokens(all.slice(at, at + NAMES_AT_ONCE), { kind, within: place });
        done(all.length);
      }
    }
    for (const revocation of revocations.filter(({ kind }) => !TOKEN_KINDS.includes(kind))) {
      const failures = new Failures();
      if (await failures.attempt("request", () => this.#once(revocation))) this.repeated.push(revocation);
      for (const reason of failures.reasons.values()) this.#fail(revocation, `It could not be repeated: ${reason}`);
      done(1);
    }
  }

  async #tokens(
    revocations: readonly Revocation[],
    { kind, within }: Record<"kind" | "within", string>,
  ): Promise<void> {
    const names = revocations.map(({ name }) => name);
    const closing = kind === "logout" ? { log_out: true } : { keep_children: kind === "parent_token" };
    const data = await put(this.#api, `${HOLD}/tokens`, { names, within, ...closing, plan: this.#options.isPlan });
    const [revoked, own] = ["revoked", "own"].map((list) => new Set(data[list] as readonly string[]));
    for (const revocation of revocations) {
      if (revoked?.has(revocation.name)) this.repeated.push(revocation);
      if (own?.has(revocation.name))
        this.#fail(revocation, "It would end this command's token: reconcile again with another one");
    }
  }

  /** Returns false if there is nothing to revoke, or if an earlier reconciliation has applied the revocation. */
  async #once(revocation: Revocation): Promise<boolean> {
    const before = this.followUps.length;
    await this.#knownSecrets(revocation);
    if (!isSweeping(revocation) || this.#options.earlier === undefined) return this.#other(revocation);
    const id = idOf(revocation);
    if (this.#options.earlier.has(id)) return false;
    const count = this.followUps.length;
    const hasRevoked = await this.#other(revocation);
    if (revocation.kind === "offboarding") await this.#lostLogins(revocation);
    await this.#markDue(this.followUps.slice(before));
    // No later run finds these tasks again, so they are stored together with the ID.
    await this.#write(`${HOLD}/tasks`, { repeated: [id], tasks: this.followUps.slice(count), finished: false });
    return hasRevoked;
  }

  /** Returns false if there is nothing to revoke. */
  async #other(revocation: Revocation): Promise<boolean> {
    const { kind, place, name, path, time } = revocation;
    if (kind === "certificate") return this.#certificate(revocation);
    if (kind === "offboarding") return this.#offboarding(revocation);
    if (revocation.subject !== undefined) {
      const id = await this.#inClear(revocation.subject, `${place}issuers`);
      const issuer = id === undefined ? undefined : await this.#read(`${place}issuer/${id}`);
      if (issuer === undefined || issuer["issuer_id"] !== id) return this.#fail(revocation, UNKNOWN_ISSUER);
      return issuer["revoked"] !== true && this.#write(`${place}issuer/${id}/revoke`, {});
    }
    // A revocation by prefix that waits fails if one of its leases is parked, although it is committed.
    if (kind === "request")
      return this.#write(place + name, {}).catch(() => this.#write(place + name, { sync: false }));
    if (kind === "secret_id") {
      const accessor = await this.#inClear(name, `${place}/secret-id`);
      const body = { secret_id_accessor: accessor };
      const found = accessor && (await this.#read(`${place}/secret-id-accessor/lookup`, { body }));
      return Boolean(found) && this.#write(`${place}/secret-id-accessor/destroy`, body);
    }
    if (kind === "lease") {
      const body = { lease_id: await this.#inClear(name, `${place}sys/leases/lookup/`) };
      const lease = body.lease_id === undefined ? undefined : await this.#read(`${place}sys/leases/lookup`, { body });
      // Only a lease that has ended has a state. During the hold, the leader calls no other system.
      const isLive = lease !== undefined && lease["state"] === undefined;
      return isLive && this.#write(`${place}sys/leases/revoke`, { ...body, sync: false });
    }
    if (kind === "batch") {
      const id = await this.#inClear(name, `${place}identity/entity/id`);
      const isMerged = this.#options.writes.some((write) => write.path === `${place}identity/entity/merge`);
      if (id === undefined || isMerged) this.followUps.push({ kind: "withdrawn", path, time, remedy: MAY_BE_MERGED });
      return id !== undefined && this.#write(`${place}auth/token/revoke-batch`, { entity_id: id });
    }
    return this.#fail(revocation, "The records do not show what it ended: add earlier ones, or ask its client");
  }

  /** It rotates nothing, because the hold leaves other systems alone. */
  async #offboarding({ path, place, time, name, subject, last }: Revocation): Promise<boolean> {
    const { isPlan, since } = this.#options;
    const remind = (remedy: string): void => void this.followUps.push({ kind: "withdrawn", path, time, remedy });
    const plan = await this.#read(path, { query: { since } });
    if (plan === undefined) {
      remind(NOT_FOUND);
      return false;
    }
    const id = clientIdOf(plan) ?? "";
    if (subject === undefined && name !== OFFBOARD + id) {
      remind("The records do not show whose name this was. Offboard the client that was meant");
      return false;
    }
    if (subject !== undefined && subject !== id && !(await this.#byHmac([id])).has(subject)) {
      remind("This name has another ID here, as after a rename or a merge. Offboard the client that was meant");
      return false;
    }
    const held = ["logins", "tokens", "leases", "standing"].flatMap((list) => plan[list] as readonly Data[]);
    const { problems } = isPlan ? plan : await put(this.#api, path, { since });
    const reasons = problems as readonly string[];
    const command = this.#offboardCommand(place, name.slice(OFFBOARD.length));
    const remedies = reasons.length > 0 ? [`Run ${command} until it is clean: ${reasons.join("; ")}`] : [];
    if (!last?.wasClean) remedies.push(UNFINISHED);
    if (this.#options.writes.some((write) => LOGIN_CHANGE.test(write.path))) remedies.push(MAY_LACK_ALIAS);
    if (this.#options.hasUntracedReads) remedies.push(MAY_KNOW_MOVED);
    if (remedies.length > 0) remind(remedies.join(". "));
    await this.#restoredValues(place, id, time);
    return held.some(({ state }) => state !== "disabled" && state !== "stopped");
  }

  #offboardCommand(place: string, name: string): string {
    const namespace = place === "" ? "" : `-namespace=${shellQuoted(place)} `;
    return `strongroom offboard ${namespace}-since=${this.#options.since} ${shellQuoted(name)}`;
  }

  async #lostLogins({ place, time, subject = "" }: Revocation): Promise<void> {
    const within = [...this.#options.logins.values()].filter(({ namespace }) => namespace.startsWith(place));
    const byClient = Map.groupBy(within, ({ namespace, entityId }) => namespace.slice(place.length) + entityId);
    for (const login of byClient.get((await this.#byHmac([...byClient.keys()])).get(subject) ?? subject) ?? []) {
      const entity = await this.#read(`${login.namespace}identity/entity/id/${login.entityId}`);
      const aliases = (entity?.["aliases"] ?? []) as readonly Data[];
      if (aliases.some((alias) => alias["mount_accessor"] === login.mountAccessor)) continue;
      const name = (this.#options.isPlan ? undefined : await lockOut(this.#api, login)) ?? login.displayName;
      const remedy = `${LOST_LOGIN} ${this.#offboardCommand(login.namespace, name)}`;
      this.followUps.push({ kind: "withdrawn", path: login.namespace + login.displayName, time, remedy });
    }
  }

  /** The restored cluster lacks the old trail, and an offboarding's record has only HMACs. The paths that were read resolve them. */
  async #knownSecrets({ place, path, time, known = [] }: Revocation): Promise<void> {
    if (known.length === 0) return;
    const read = [...this.#options.readPaths.keys()].filter((one) => one.startsWith(place));
    const names = await this.#byHmac(read.map((one) => one.slice(place.length)));
    const found = known.flatMap((hmac) => names.get(hmac) ?? []);
    for (const name of found) this.#mayKnow(place + name, time);
    const unnamed = `The records do not name ${known.includes("") ? "all" : known.length - found.length} of the secrets that the client knew: add earlier ones, or replace those in the report of the offboarding`;
    if (found.length < known.length) this.#mayKnow(path, time, unnamed);
  }

  /** The old report omits a secret that was replaced before the offboarding, and whose earlier value is back. */
  async #restoredValues(place: string, client: string, time: string): Promise<void> {
    // Records name a role by its whole path, and an entity or a token without its namespace.
    const own = client.slice(client.lastIndexOf("/") + 1);
    const [hmac = ""] = (await this.#byHmac([own])).keys();
    const home = place + client.slice(0, -own.length);
    const entity = /(?:^|\/)auth\//.test(home) ? undefined : await this.#read(`${home}identity/entity/id/${own}`);
    const ids = [client, own, tokenIdOf(hmac) ?? own, entity?.["merged_entity_ids"] ?? []].flat();
    for (const [path, readers] of this.#options.readPaths)
      if (ids.some((id) => readers?.has(id))) this.#mayKnow(path, time);
  }

  /** A mark follows the copies and rollbacks that tasks repeat. If it is refused, the secret still has its task. */
  async #markDue(tasks: readonly Task[]): Promise<void> {
    for (const { path, remedy } of this.#options.isPlan ? [] : tasks)
      if (remedy === MAY_KNOW)
        await this.#api.call({ method: "PUT", path: `sys/expiring/mark/${path}`, body: "{}" }, [400, 403, 404]);
  }

  #mayKnow(path: string, time: string, remedy = MAY_KNOW): void {
    if (!this.followUps.some((task) => task.path === path && task.remedy === remedy))
      this.followUps.push({ kind: "password", path, time, remedy });
  }

  async #certificate(revocation: Revocation): Promise<boolean> {
    const { place: mount, name, issuer, time } = revocation;
    const serial = await this.#inClear(name, `${mount}certs`);
    const stored = serial === undefined ? undefined : await this.#read(`${mount}cert/${serial}`);
    const revoke = (subject: Data) => this.#write(`${mount}certs/import`, { ...subject, revocation_time: time });
    if (Number(stored?.["revocation_time"]) > 0) return false;
    if (stored !== undefined) return revoke({ certificate: stored["certificate"] });
    if (serial !== undefined && (await this.#isListed(`${mount}certs/revoked`, serial))) return false;
    if (issuer === undefined) return this.#fail(revocation, "The certificate is not stored here: revoke it as a file");
    // A mount or an issuer from after the backup has no CRL here.
    if ((await this.#read(`${mount}issuer/${issuer}`)) === undefined) return false;
    return revoke({ serial_number: serial, issuer_ref: issuer });
  }

  /** Finds the name that has an HMAC among those below a folder. */
  async #inClear(name: string, folder: string): Promise<string | undefined> {
    if (!name.startsWith("hmac-sha256:")) return name;
    if (!this.#names.has(folder)) {
      const listed = ((await scan(this.#api, folder)).body.data?.["keys"] ?? []) as readonly string[];
      // Clients write serial numbers in several ways.
      const spellings = folder.endsWith("/certs")
        ? listed.flatMap((one) => [one, one.replaceAll(":", "-"), one.toUpperCase()])
        : listed;
      this.#names.set(folder, await this.#byHmac(spellings));
    }
    return this.#names.get(folder)?.get(name);
  }

  async #byHmac(all: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const names = new Map<string, string>();
    for (let at = 0; at < all.length; at += HASHES_AT_ONCE) {
      const inputs = all.slice(at, at + HASHES_AT_ONCE);
      const hashes = (await put(this.#api, `${HOLD}/hashes`, { inputs }))["hashes"] as readonly string[];
      for (const [i, hash] of hashes.entries()) names.set(hash, inputs[i] ?? "");
    }
    return names;
  }

  #fail({ path, time }: Revocation, remedy: string): false {
    this.tasks.push({ kind: "revocation", path, time, remedy });
    return false;
  }

  /** A lookup with a body is a PUT. Returns undefined if there is no such object. */
  async #read(path: string, { query = {}, body }: { query?: Record<string, string>; body?: Data } = {}) {
    const request = body ? ({ method: "PUT", body: JSON.stringify(body) } as const) : ({ method: "GET" } as const);
    const { status, json } = await this.#api.call({ ...request, path, query }, [400, 404]);
    return status === 200 ? (json?.data ?? {}) : undefined;
  }

  /** Reads only the place in a sorted list at which `name` would be. */
  async #isListed(path: string, name: string): Promise<boolean> {
    const query = { after: name.slice(0, -1), limit: "16" };
    const { json } = await this.#api.call({ method: "LIST", path, query }, [404]);
    return [json?.data?.["keys"]].flat().includes(name);
  }

  async #write(path: string, body: Data): Promise<true> {
    if (!this.#options.isPlan) await put(this.#api, path, body);
    return true;
  }
}
