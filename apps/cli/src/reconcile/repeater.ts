/** Repeats revocations at the restored cluster, through its API. The cluster remembers those that must be applied only once. */
import { scan } from "@strongroom/client/commands";
import { shellQuoted } from "@strongroom/runtime";
import { Failures, type PacedApi, put } from "@strongroom/transfer";
import { type Data, HOLD, type Task } from "./recorded-request.ts";
import { clientIdOf, idOf, isSweeping, type Revocation } from "./revocations.ts";

const NAMES_AT_ONCE = 5000;
const HASHES_AT_ONCE = 1000;
/** A token whose children were to stay comes first, since one of its ancestors may have been revoked later. */
const TOKEN_KINDS = ["parent_token", "token", "logout"];
const UNKNOWN_ISSUER = "The records name no ID of an issuer here: revoke the one that was meant, or its certificate";
const NOT_FOUND =
  "This name finds no client here. Offboard it by another name. If its entity is lost, its logins may still work: create the entity and its aliases first";
const MAY_KNOW =
  "The secrets that the client knows are not marked here. After the release, offboard it again, which searches the archived records. Without those, replace the secrets in the report of its first offboarding";
const NO_ENTITY =
  "Its entity is not found here. If it was merged from others, run for each: strongroom token revoke -mode=batch ID";

interface RepeaterOptions {
  readonly isPlan: boolean;
  /** The IDs of the revocations that earlier reconciliations have applied. Undefined if the server keeps none. */
  readonly earlier: ReadonlySet<string> | undefined;
  /** The start of an offboarding's search. A later offboarding searches the old nodes' records. */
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
    if (!isSweeping(revocation) || this.#options.earlier === undefined) return this.#other(revocation);
    const id = idOf(revocation);
    if (this.#options.earlier.has(id)) return false;
    const count = this.followUps.length;
    const hasRevoked = await this.#other(revocation);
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
      if (id === undefined) this.followUps.push({ kind: "withdrawn", path, time, remedy: NO_ENTITY });
      return id !== undefined && this.#write(`${place}auth/token/revoke-batch`, { entity_id: id });
    }
    return this.#fail(revocation, "The records do not show what it ended: add earlier ones, or ask its client");
  }

  /** It rotates nothing, because the hold leaves other systems alone. */
  async #offboarding({ path, place, time, client = "", subject }: Revocation): Promise<boolean> {
    const { isPlan, since } = this.#options;
    const leave = (remedy: string): false => {
      this.followUps.push({ kind: "withdrawn", path, time, remedy });
      return false;
    };
    const plan = await this.#read(path, { query: { since } });
    if (plan === undefined) return leave(NOT_FOUND);
    const id = clientIdOf(plan) ?? "";
    if (subject === undefined && client !== id)
      return leave("The records do not show whose name this was. Offboard the client that was meant");
    if (subject !== undefined && subject !== id && !(await this.#byHmac([id])).has(subject))
      return leave("This name has another ID here, as after a rename or a merge. Offboard the client that was meant");
    const problems = isPlan ? [] : ((await put(this.#api, path, { since }))["problems"] as readonly string[]);
    if (problems.length > 0) {
      const namespace = place === "" ? "" : `-namespace=${shellQuoted(place)} `;
      leave(`Something of it still works. Run: strongroom offboard ${namespace}-since=${since} ${shellQuoted(client)}`);
    }
    this.followUps.push({ kind: "password", path, time, remedy: MAY_KNOW });
    return true;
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
