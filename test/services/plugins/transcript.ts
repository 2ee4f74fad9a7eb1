/** Sends a script's requests to one server, and keeps the answers without the values that a server chooses at random. */

export type Json = Record<string, unknown>;

export interface Answer {
  readonly status: number;
  readonly data: Json;
  readonly auth: Json;
  readonly lease_id: string;
  readonly lease_duration: number;
  readonly wrap_info: Json;
}

interface Options {
  /** Empty for a request without a token. */
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The members of `data` that are compared. By default, all are. */
  readonly compare?: readonly string[];
  /** The server words this error itself, so only the status is compared. */
  readonly isOwnError?: boolean;
}

/** Only the types of these members are compared. */
const CHOSEN = new Set([
  "accessor",
  "client_token",
  "entity_id",
  "token",
  "creation_time",
  "wrapped_accessor",
  "username",
  "password",
  "last_password",
  "distinguished_names",
  "last_vault_rotation",
  "ttl",
]);

const ENVELOPE = ["lease_id", "lease_duration", "renewable", "data", "auth", "warnings", "wrap_info"];

export class Transcript {
  readonly lines: Json[] = [];
  readonly product: string;
  readonly #address: string;

  constructor(product: string, address: string) {
    this.product = product;
    this.#address = address;
  }

  /** Sends a request such as `GET path`, and records its answer. */
  async ask(line: string, body?: object, options: Options = {}): Promise<Answer> {
    const response = await this.#send(line, body, options);
    const { status } = response;
    const type = response.headers.get("content-type");
    const text = await response.text();
    const json = text !== "" && type?.startsWith("application/json") ? (JSON.parse(text) as Json) : undefined;
    const shown = json === undefined ? { text, ...(text !== "" && { type }) } : comparable(json, options);
    this.lines.push({ line, status, ...shown });
    return { ...json, status } as Answer;
  }

  /** Sends a request that must succeed, and whose answer is the server's own. */
  async prepare(line: string, body?: object): Promise<Answer> {
    const response = await this.#send(line, body, {});
    const text = await response.text();
    if (!response.ok) throw new Error(`${line}: ${response.status} ${text}`);
    return JSON.parse(text || "{}");
  }

  #send(line: string, body: object | undefined, { token = "root", headers }: Options): Promise<Response> {
    const [method = "", path] = line.split(" ");
    return fetch(`${this.#address}/v1/${path}`, {
      method,
      headers: { ...(token !== "" && { "X-Vault-Token": token }), ...headers },
      ...(body && { body: JSON.stringify(body) }),
    });
  }
}

function comparable(json: Json, { compare, isOwnError }: Options): Json {
  if (Array.isArray(json["errors"])) {
    // OpenBao puts some errors into a list of its own.
    const errors = json["errors"].map((error: string) => error.replace(/^1 error occurred:\s+\* /, "").trim());
    return isOwnError ? {} : { errors };
  }
  const shown = pick(json, ENVELOPE);
  // OpenBao's renewal denies that a login's token is an orphan. Its look-up agrees with ours.
  if (shown["auth"] !== null) shown["auth"] = { ...(shown["auth"] as Json), orphan: undefined };
  if (compare !== undefined) shown["data"] = pick(json["data"] as Json, compare);
  return JSON.parse(JSON.stringify(shown, withoutChosen));
}

function pick(json: Json | null, names: readonly string[]): Json {
  return Object.fromEntries(names.map((name) => [name, json?.[name] ?? null]));
}

function withoutChosen(name: string, value: unknown): unknown {
  if (name === "lease_id" && typeof value === "string") return value.replace(/[^/]+$/, "ID");
  return CHOSEN.has(name) && value !== null && value !== "" ? typeof value : value;
}
