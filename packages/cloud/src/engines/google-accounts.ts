/**
 * Service accounts of Google Cloud, their keys and their tokens. A key is generated here and uploaded in a certificate
 * that carries a mark, because a key that Google generates could not be told from others after a crash (ADR 63).
 */
import { X509Certificate } from "node:crypto";
import { boundedWait, LogicalError, OutsideChange, refused, type SingleRow } from "@strongroom/logical";
import { isLinkLocal } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { type AccessToken, type Json, objectsOf, type ProviderApi, textOf } from "@strongroom/network/provider";
import { asError, orUndefined } from "@strongroom/runtime";
import {
  algorithmFor,
  commonNameSubject,
  generateRsaKey,
  keyHashOf,
  privateKeyOf,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";
import { googleTokenFrom } from "../tokens/google-credentials.ts";
import { accepted, isMark, ProviderCalls, requiredText, searched, type Work } from "./provider-calls.ts";
import { type GoogleAccess, googleApi, googleEndpoint } from "./providers/google-access.ts";
import { keyFileOf, serviceAccountOf } from "./providers/service-account.ts";
import { RootRotation, type RotationState } from "./root-rotation.ts";

export type GoogleAccount = { readonly email: string; readonly project: string; readonly uniqueId: string };

type AccountName = Pick<GoogleAccount, "email" | "project">;

type NewKey = { readonly mark: string; readonly isNewAccount?: boolean };

/** Like Google's own keys, an uploaded one does not expire. It is valid at once, whatever the clocks say. */
const VALIDITY = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(9999, 11, 31, 23, 59, 59) };
const ALL_SCOPES = ["https://www.googleapis.com/auth/cloud-platform"];

/** Each method throws `LogicalError`. */
export class GoogleAccounts {
  readonly #calls: ProviderCalls;
  readonly #access: GoogleAccess;
  readonly #work: Work;

  constructor(api: ProviderApi, access: GoogleAccess, work: Work) {
    this.#calls = new ProviderCalls(api, work);
    this.#access = access;
    this.#work = work;
  }

  /** The project `-` stands for any. Google then reports a missing account as a missing permission. */
  async find(name: AccountName): Promise<GoogleAccount | undefined> {
    const json = await this.#calls.find(`read the account ${name.email}`, { method: "GET", url: this.#url(name) });
    return json && accountOf(json);
  }

  /** It is done when the account is visible. */
  create(name: AccountName, displayName: string): OutsideChange<GoogleAccount> {
    const url = `${googleEndpoint(this.#access, "iam")}/v1/projects/${name.project}/serviceAccounts`;
    const body = { accountId: name.email.slice(0, name.email.indexOf("@")), serviceAccount: { displayName } };
    return new OutsideChange(async () => {
      await this.#calls.require(`create an account in ${name.project}`, { method: "POST", url, body });
      const read = { method: "GET", url: this.#url(name), waitsOn: isMissing } as const;
      return accountOf(await this.#calls.require("read the new account", read));
    });
  }

  /** Deletes an account with its keys. The result is false if there is none. */
  delete(name: AccountName): OutsideChange<boolean> {
    return new OutsideChange(() => this.#delete(`delete the account ${name.email}`, this.#url(name)));
  }

  /** The result is the key file. With `isNewAccount`, it waits for a server that does not know the account yet. */
  createKey(account: GoogleAccount, key: NewKey): OutsideChange<string> {
    return new OutsideChange(() => this.#uploadKey(account, key));
  }

  /** Returns the ID of the key that has `selector` as its mark or ID. */
  async findKey(account: AccountName, selector: string): Promise<string | undefined> {
    const [action, keys] = [`read the keys of ${account.email}`, `${this.#url(account)}/keys`];
    const listed = await this.#calls.find(action, { method: "GET", url: `${keys}?keyTypes=USER_MANAGED` });
    const all = objectsOf(listed?.["keys"]);
    if (all.map(keyIdOf).includes(selector)) return selector;
    for (const id of all.filter((key) => key["keyOrigin"] === "USER_PROVIDED").map(keyIdOf)) {
      const url = `${keys}/${encodeURIComponent(id)}?publicKeyType=TYPE_X509_PEM_FILE`;
      const key = await this.#calls.find(action, { method: "GET", url });
      if (subjectOf(textOf(key?.["publicKeyData"])) === `CN=${selector}`) return id;
    }
    return undefined;
  }

  /** Deletes the key that has `selector` as its ID or mark. The result is false if there is none. */
  deleteKey(account: AccountName, selector: string): OutsideChange<boolean> {
    const marked = async (): Promise<readonly string[]> => [(await this.findKey(account, selector)) ?? []].flat();
    return new OutsideChange(async () => {
      const [id] = isMark(selector) ? await searched(this.#work, marked) : [selector];
      if (id === undefined) return false;
      return this.#delete(`delete a key of ${account.email}`, `${this.#url(account)}/keys/${encodeURIComponent(id)}`);
    });
  }

  /** Exchanges a key file for an access token. */
  async tokenOfKey(file: string, requestedScopes: readonly string[]): Promise<AccessToken> {
    const http = new HttpClient({ keepsConnections: false, forbids: isLinkLocal });
    const { signal } = boundedWait(this.#work.signal);
    return googleTokenFrom({ ...serviceAccountOf(file), requestedScopes }, signal, http).catch((error: unknown) => {
      throw new LogicalError("external_error", `Google Cloud: ${asError(error).message}`);
    });
  }

  /** Resolves when Google accepts a new key. */
  async awaitKey(file: string, scopes: readonly string[] = ALL_SCOPES): Promise<void> {
    await accepted(this.#work, () => this.tokenOfKey(file, scopes), /invalid_grant/);
  }

  /** Returns an access token of another account. */
  async impersonate(
    email: string,
    { scopes, ttlSeconds }: { readonly scopes: readonly string[]; readonly ttlSeconds: number },
  ): Promise<string> {
    const account = `${googleEndpoint(this.#access, "iamcredentials")}/v1/projects/-/serviceAccounts/${email}`;
    const json = await this.#calls.require(`impersonate ${email}`, {
      method: "POST",
      url: `${account}:generateAccessToken`,
      body: { scope: scopes, lifetime: `${ttlSeconds}s` },
      isRepeatable: true,
    });
    return requiredText(json, "accessToken");
  }

  async #uploadKey(account: GoogleAccount, { mark, isNewAccount }: NewKey): Promise<string> {
    const pair = await generateRsaKey(2048);
    const [key, subject] = [privateKeyOf(pair.secret), commonNameSubject(mark)];
    const signer = { key, algorithm: algorithmFor(pair), subject, keyIdentifier: keyHashOf(pair.spki) };
    const certificate = writeCertificate(
      "01",
      { subject, spki: pair.spki, extensions: [], validity: VALIDITY },
      signer,
    );
    const answer = await this.#calls.send({
      method: "POST",
      url: `${this.#url(account)}/keys:upload`,
      body: { publicKeyData: Buffer.from(toPem("CERTIFICATE", certificate)).toString("base64") },
      waitsOn: isNewAccount ? isMissing : undefined,
    });
    const advice = answer.code === "FAILED_PRECONDITION" ? ", which may have ten keys or a policy against uploads" : "";
    const uploaded = this.#calls.bodyOf(`add a key to ${account.email}${advice}`, answer);
    const { credentials } = this.#access;
    return JSON.stringify({
      type: "service_account",
      project_id: account.project,
      private_key_id: keyIdOf(uploaded),
      private_key: key.export({ type: "pkcs8", format: "pem" }),
      client_email: account.email,
      client_id: account.uniqueId,
      token_uri: credentials === "" ? "https://oauth2.googleapis.com/token" : serviceAccountOf(credentials).token_uri,
    });
  }

  async #delete(action: string, url: string): Promise<boolean> {
    return (await this.#calls.find(action, { method: "DELETE", url, isRepeatable: true })) !== undefined;
  }

  #url({ project, email }: AccountName): string {
    const name = `${encodeURIComponent(project)}/serviceAccounts/${encodeURIComponent(email)}`;
    return `${googleEndpoint(this.#access, "iam")}/v1/projects/${name}`;
  }
}

/** Returns `config/rotate-root` and its job. */
export function googleRootRotation<Config extends GoogleAccess & RotationState>(
  row: SingleRow<Config>,
): RootRotation<Config> {
  const accounts = (work: Work, config: Config) => new GoogleAccounts(googleApi(config, work.mount), config, work);
  const ownAccount = ({ credentials }: Config): GoogleAccount => {
    const file = serviceAccountOf(credentials);
    return { email: file.client_email, project: file.project_id || "-", uniqueId: file.client_id };
  };
  return new RootRotation(row, {
    pattern: "config/rotate-root",
    field: "credentials",
    secretOf: ({ credentials }) => credentials,
    identityOf: (config) => keyFileOf(config.credentials)?.client_email ?? "",
    async find(work, config) {
      const { private_key_id: given } = serviceAccountOf(config.credentials);
      const id = await accounts(work, config).findKey(ownAccount(config), given);
      if (id === undefined) throw refused("the account has no key with the private_key_id of the credentials");
      return { id };
    },
    create: (work, config, { mark }) =>
      new OutsideChange(async () => {
        const credentials = await accounts(work, config).createKey(ownAccount(config), { mark }).orUndone();
        const { private_key_id: id } = serviceAccountOf(credentials);
        const change = { credentials } as Partial<Config>;
        return { id, change, response: { kind: "data", data: { private_key_id: id } } };
      }),
    verify: (work, config) => accounts(work, config).awaitKey(config.credentials),
    remove: (work, config, selector) => accounts(work, config).deleteKey(ownAccount(config), selector),
  });
}

function isMissing({ status }: { readonly status: number }): boolean {
  return status === 404;
}

function accountOf(json: Json): GoogleAccount {
  return {
    email: requiredText(json, "email"),
    project: requiredText(json, "projectId"),
    uniqueId: textOf(json["uniqueId"]),
  };
}

function keyIdOf(key: Json): string {
  const name = requiredText(key, "name");
  return name.slice(name.lastIndexOf("/") + 1);
}

function subjectOf(base64: string): string | undefined {
  return orUndefined(() => new X509Certificate(Buffer.from(base64, "base64")).subject);
}
