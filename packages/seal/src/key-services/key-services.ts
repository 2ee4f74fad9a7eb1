/**
 * The key services that a node's configuration names. Each of them encrypts the unseal key, so that the loss of one is
 * not the loss of the cluster.
 */
import { endingIn } from "@strongroom/network";
import { asError, assert, type Cancel, type Entropy, equalBytes, SecretBytes, type Timers } from "@strongroom/runtime";
import type { AutoSealKey } from "../create-seal.ts";
import { KeyServiceError, type KeyServiceProblem, UnsealFailedError } from "../errors.ts";
import { openRootKey } from "../open-seal.ts";
import type { KeyWrap, SealedUnsealKey, SealRecord } from "../seal-record.ts";
import { UNSEAL_KEY_BYTES } from "../shamir.ts";
import type { KeyService, LocalKey } from "./key-service.ts";

/** One `seal` of the configuration. */
export interface ConfiguredKeyService {
  readonly type: string;
  readonly name: string;
  /** A disabled service still decrypts, but the next change of the seal leaves it out. */
  readonly disabled: boolean;
  /** Called once, when the service is first used. */
  readonly connect: () => Promise<KeyService>;
}

export interface KeyServicesParts {
  readonly keyWrap: KeyWrap;
  readonly timers: Timers;
  /** True if enough recovery keys shall also open the cluster without a key service. */
  readonly sharesOpen?: boolean;
}

/** The keys of an auto seal. The caller wipes both. */
export interface OpenedSeal {
  readonly unsealKey: SecretBytes;
  readonly rootKey: SecretBytes;
  /** The name of the service that decrypted the unseal key. */
  readonly openedBy: string;
}

type SealName = Pick<ConfiguredKeyService, "type" | "name">;

/** Selects some of a cluster's seals. */
export type SealFilter = (seal: SealName) => boolean;

/** Each member has its own copy of a static key, whereas all members reach the same key in any other service. */
export const isStaticSeal: SealFilter = ({ type }) => type === "static";

/** The key of a configured service, compared with the one that has encrypted a ciphertext. */
type KeyRelation = "same" | "newer-version" | "other";

const CALL_TIMEOUT_MS = 10_000;
/** How long a service has to answer before the next one is tried as well. */
const HEAD_START_MS = 2_000;

export class KeyServices {
  readonly #configured: readonly ConfiguredKeyService[];
  readonly #parts: KeyServicesParts;
  readonly #connected = new Map<ConfiguredKeyService, Promise<KeyService>>();

  /** `configured` is in the order in which services are tried. */
  constructor(configured: readonly ConfiguredKeyService[], parts: KeyServicesParts) {
    this.#configured = configured;
    this.#parts = parts;
  }

  /** The services that a new seal uses. Without any, the seal is a Shamir seal. */
  get enabled(): readonly ConfiguredKeyService[] {
    return this.#configured.filter(({ disabled }) => !disabled);
  }

  /**
   * A new unseal key for an auto seal, encrypted by every enabled service; undefined if the configuration has none. The
   * caller wipes it. Throws `KeyServiceError`.
   */
  async newSealKey(entropy: Entropy): Promise<AutoSealKey | undefined> {
    if (this.enabled.length === 0) return undefined;
    const unsealKey = entropy.bytes(UNSEAL_KEY_BYTES);
    try {
      return { unsealKey, sealedKeys: await this.encrypt(unsealKey), sharesOpen: this.#parts.sharesOpen ?? false };
    } catch (error) {
      unsealKey.fill(0);
      throw error;
    }
  }

  /** True if a service is disabled and another has its name, as during a change of the key. It calls no service. */
  get hasNamesakes(): boolean {
    return this.#configured.some((configured) => configured.disabled && this.#enabledFor(configured) !== undefined);
  }

  /** True if a migration would change which services open the cluster. `replacesKeyOf` compares their keys. */
  differsFrom(record: SealRecord): boolean {
    const names = (seals: readonly SealName[]): string =>
      seals
        .map(({ type, name }) => `${type} ${name}`)
        .sort()
        .join("\n");
    if (record.type === "shamir") return this.enabled.length > 0;
    const sharesOpen = this.#parts.sharesOpen ?? false;
    return names(this.enabled) !== names(record.sealedKeys) || sharesOpen !== record.sharesOpen;
  }

  /**
   * True if the enabled service with the name of `sealed` has another key, which only a migration may put in its place.
   * Throws `KeyServiceError` if that is unknown.
   */
  async replacesKeyOf(sealed: SealedUnsealKey): Promise<boolean> {
    const configured = this.#enabledFor(sealed);
    return configured !== undefined && (await this.#succession(configured, sealed)) === "other";
  }

  /**
   * Throws `KeyServiceError` if `record` has a key that this node is configured to give up. The leader has then made it from
   * an older configuration, and an operator who took it for the new seal would delete that key.
   */
  async requireKept(record: SealRecord): Promise<void> {
    for (const sealed of record.type === "auto" ? record.sealedKeys : []) {
      const candidates = this.#candidates(sealed);
      const isDisabled = candidates.length > 0 && candidates.every(({ disabled }) => disabled);
      // A service that does not answer says nothing about its key.
      if (isDisabled || (await this.replacesKeyOf(sealed).catch(() => false)))
        throw new KeyServiceError("misconfigured", `the configuration gives up the key of ${describe(sealed)}`);
    }
  }

  /**
   * Has every enabled service encrypt `unsealKey`, which the caller keeps, and decrypt it again: credentials that allow
   * only the first would lose the cluster at its next start. Throws `KeyServiceError` if one does not.
   */
  encrypt(unsealKey: Uint8Array): Promise<readonly SealedUnsealKey[]> {
    return Promise.all(this.enabled.map((configured) => this.#encryptBy(configured, unsealKey)));
  }

  /** Like `encrypt`, but leaves out the services that fail, or that lag behind the first. Throws only if all fail. */
  async encryptByAny(secret: Uint8Array): Promise<readonly SealedUnsealKey[]> {
    const late = Promise.withResolvers<undefined>();
    const errors: KeyServiceError[] = [];
    let cancel: Cancel | undefined;
    const attempt = async (configured: ConfiguredKeyService): Promise<SealedUnsealKey | undefined> => {
      try {
        const sealed = await this.#encryptBy(configured, secret);
        cancel ??= this.#parts.timers.after(HEAD_START_MS, () => late.resolve(undefined));
        return sealed;
      } catch (error) {
        if (!(error instanceof KeyServiceError)) throw error;
        errors.push(error);
        return undefined;
      }
    };
    const results = await Promise.all(this.enabled.map((each) => Promise.race([attempt(each), late.promise])));
    cancel?.();
    if (errors.length > 0 && errors.length === results.length) throw allFailed(errors);
    return results.filter((sealed) => sealed !== undefined);
  }

  /** Throws `KeyServiceError` if the enabled service of `sealed` does not encrypt. An expired key may still decrypt. */
  async checkEncryption(sealed: SealedUnsealKey): Promise<void> {
    const configured = this.#enabledFor(sealed);
    if (configured !== undefined)
      await this.#call(configured, (service, signal) => service.encrypt(new Uint8Array(UNSEAL_KEY_BYTES), signal));
  }

  /** Decrypts what another node encrypted, with the first service that can. Throws `KeyServiceError`. */
  async decrypt(sealed: readonly SealedUnsealKey[]): Promise<SecretBytes> {
    const errors: KeyServiceError[] = [];
    for (const each of sealed) {
      for (const configured of this.#candidates(each)) {
        try {
          return new SecretBytes(await this.#call(configured, (service, signal) => service.decrypt(each, signal)));
        } catch (error) {
          if (!(error instanceof KeyServiceError)) throw error;
          errors.push(error);
        }
      }
    }
    throw errors.length > 0 ? allFailed(errors) : noneConfigured(sealed);
  }

  /**
   * `sealedKeys` with new ciphertexts where a newer version of the same key exists, among the seals that `isDue` accepts.
   * Undefined if there is none. The caller keeps `unsealKey`. Throws `KeyServiceError`.
   */
  async renew(
    sealedKeys: readonly SealedUnsealKey[],
    unsealKey: Uint8Array,
    isDue: SealFilter = () => true,
  ): Promise<readonly SealedUnsealKey[] | undefined> {
    const renewed = await Promise.all(
      sealedKeys.map(async (sealed) => {
        const configured = this.#enabledFor(sealed);
        if (configured === undefined || !isDue(sealed)) return sealed;
        const isRotated = (await this.#succession(configured, sealed)) === "newer-version";
        return isRotated ? this.#encryptBy(configured, unsealKey) : sealed;
      }),
    );
    return renewed.some((sealed, i) => sealed !== sealedKeys[i]) ? renewed : undefined;
  }

  /** The current keys of the enabled static seals, by the seal's name. A key that cannot be read is left out. */
  async staticKeys(): Promise<ReadonlyMap<string, LocalKey>> {
    const keys = new Map<string, LocalKey>();
    for (const configured of this.enabled.filter(isStaticSeal)) {
      const key = await this.#connect(configured)
        .then((service) => service.localKey?.())
        .catch(() => undefined);
      if (key !== undefined) keys.set(configured.name, key);
    }
    return keys;
  }

  /** Opens an auto seal with the first service that can. Throws `KeyServiceError`, which names the reason of each. */
  async open(record: SealRecord): Promise<OpenedSeal> {
    assert(record.type === "auto", "only an auto seal has key services");
    const attempts = record.sealedKeys.flatMap((sealed) => this.#attempts(sealed, record));
    if (attempts.length === 0) throw noneConfigured(record.sealedKeys);
    return this.#firstOf(attempts);
  }

  /** Decrypts `sealed` and compares it with `record`, as `open` does with the first that works. */
  async check(record: SealRecord, sealed: SealedUnsealKey): Promise<void> {
    const attempts = this.#attempts(sealed, record);
    if (attempts.length === 0)
      throw new KeyServiceError("misconfigured", `the configuration has no ${describe(sealed)}`);
    const { unsealKey, rootKey } = await this.#firstOf(attempts);
    unsealKey.wipe();
    rootKey.wipe();
  }

  /** Releases connections. Idempotent. */
  async close(): Promise<void> {
    const connected = [...this.#connected.values()];
    this.#connected.clear();
    for (const service of connected)
      await service.then(
        (open) => open.close(),
        () => {},
      );
  }

  async #encryptBy(configured: ConfiguredKeyService, unsealKey: Uint8Array): Promise<SealedUnsealKey> {
    const { type, name } = configured;
    const encrypted = await this.#call(configured, (service, signal) => service.encrypt(unsealKey, signal));
    const decrypted = await this.#call(configured, (service, signal) => service.decrypt(encrypted, signal));
    const same = equalBytes(decrypted, unsealKey);
    decrypted.fill(0);
    if (same) return { type, name, ...encrypted };
    throw new KeyServiceError("wrong_key", `${describe(configured)}: decrypted something else than it encrypted`);
  }

  #enabledFor(seal: SealName): ConfiguredKeyService | undefined {
    return this.enabled.find(({ type, name }) => type === seal.type && name === seal.name);
  }

  /** Like `#compare`. But an operator who has disabled the service of the recorded key is changing the seal. */
  async #succession(enabled: ConfiguredKeyService, sealed: SealedUnsealKey): Promise<KeyRelation> {
    const relation = await this.#compare(enabled, sealed);
    if (relation !== "newer-version") return relation;
    for (const configured of this.#candidates(sealed).filter(({ disabled }) => disabled)) {
      // A service that an earlier change has left behind may be gone, which must not hold up rotations.
      if ((await this.#compare(configured, sealed).catch(() => "other")) === "same") return "other";
    }
    return relation;
  }

  /** Ids alone prove nothing: two servers may each have a key of one name. Throws `KeyServiceError`. */
  async #compare(configured: ConfiguredKeyService, sealed: SealedUnsealKey): Promise<KeyRelation> {
    const probe = new Uint8Array(UNSEAL_KEY_BYTES);
    const { keyId } = await this.#call(configured, (service, signal) => service.encrypt(probe, signal));
    const connected = await this.#connect(configured);
    const isSame = keyId === sealed.keyId || connected.isSameKey?.(sealed.keyId, keyId) === true;
    if (!isSame && connected.isVersionOf?.(sealed.keyId) === false) return "other";
    try {
      (await this.#call(configured, (service, signal) => service.decrypt(sealed, signal))).fill(0);
    } catch (error) {
      if (error instanceof KeyServiceError && error.problem === "wrong_key") return "other";
      throw error;
    }
    return isSame ? "same" : "newer-version";
  }

  #attempts(sealed: SealedUnsealKey, record: SealRecord): readonly (() => Promise<OpenedSeal>)[] {
    return this.#candidates(sealed).map((configured) => () => this.#openBy(configured, sealed, record));
  }

  /**
   * The services that may have encrypted `sealed`. An operator may have renamed one since, also to give its name to the
   * service that replaces it.
   */
  #candidates({ type, name }: SealedUnsealKey): readonly ConfiguredKeyService[] {
    const alike = this.#configured.filter((configured) => configured.type === type);
    const named = alike.filter((configured) => configured.name === name);
    if (named.length === 0) return alike;
    return [...named, ...alike.filter((configured) => configured.disabled && configured.name !== name)];
  }

  async #openBy(configured: ConfiguredKeyService, sealed: SealedUnsealKey, record: SealRecord): Promise<OpenedSeal> {
    const unsealKey = new SecretBytes(
      await this.#call(configured, (service, signal) => service.decrypt(sealed, signal)),
    );
    try {
      if (unsealKey.expose().length !== UNSEAL_KEY_BYTES) throw new UnsealFailedError();
      const rootKey = openRootKey(unsealKey.expose(), record, this.#parts.keyWrap);
      return { unsealKey, rootKey, openedBy: configured.name };
    } catch (cause) {
      unsealKey.wipe();
      throw new KeyServiceError("wrong_key", `${describe(configured)}: decrypted something else than the unseal key`, {
        cause,
      });
    }
  }

  async #call<T>(
    configured: ConfiguredKeyService,
    use: (service: KeyService, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const timeout = new AbortController();
    const expired = Promise.withResolvers<never>();
    const cancel = this.#parts.timers.after(CALL_TIMEOUT_MS, () => {
      const error = new KeyServiceError("unreachable", `did not answer within ${CALL_TIMEOUT_MS / 1000} s`);
      timeout.abort(error);
      expired.reject(error);
    });
    try {
      const result = this.#connect(configured).then((service) =>
        use(service, endingIn(timeout.signal, CALL_TIMEOUT_MS)),
      );
      return await Promise.race([result, expired.promise]);
    } catch (thrown) {
      const cause = asError(thrown);
      const problem: KeyServiceProblem = cause instanceof KeyServiceError ? cause.problem : "unreachable";
      throw new KeyServiceError(problem, `${describe(configured)}: ${cause.message}`, { cause });
    } finally {
      cancel();
    }
  }

  #connect(configured: ConfiguredKeyService): Promise<KeyService> {
    const known = this.#connected.get(configured);
    if (known !== undefined) return known;
    const connecting = configured.connect();
    this.#connected.set(configured, connecting);
    // A failed attempt, such as an unreadable file, is repeated by the next call.
    connecting.catch(() => this.#connected.delete(configured));
    return connecting;
  }

  /**
   * Starts the next attempt when the previous one fails or takes long. Results that come after the first are wiped.
   */
  #firstOf(attempts: readonly (() => Promise<OpenedSeal>)[]): Promise<OpenedSeal> {
    return new Promise((resolve, reject) => {
      const errors = new Map<number, KeyServiceError>();
      let started = 0;
      let settled = false;
      let cancel: Cancel = () => {};
      const next = (): void => {
        cancel();
        const index = started++;
        const attempt = attempts[index];
        if (settled || attempt === undefined) return;
        cancel = this.#parts.timers.after(HEAD_START_MS, next);
        attempt().then(
          (opened) => {
            if (settled) {
              opened.unsealKey.wipe();
              opened.rootKey.wipe();
              return;
            }
            settled = true;
            cancel();
            resolve(opened);
          },
          (error: KeyServiceError) => {
            errors.set(index, error);
            if (errors.size === attempts.length) {
              cancel();
              reject(allFailed(attempts.map((_, i) => errors.get(i) as KeyServiceError)));
            } else if (index === started - 1) next();
          },
        );
      };
      next();
    });
  }
}

function noneConfigured(sealed: readonly SealedUnsealKey[]): KeyServiceError {
  const names = sealed.map(describe).join(", ");
  return new KeyServiceError("misconfigured", `the configuration has none of the cluster's seals: ${names}`);
}

function allFailed(errors: readonly KeyServiceError[]): KeyServiceError {
  const [first] = errors;
  assert(first !== undefined, "something was attempted");
  const message = [...new Set(errors.map((error) => error.message))].join("; ");
  return new KeyServiceError(first.problem, message, { cause: first });
}

/** The service in messages: `awskms`, or `awskms "backup"` if it has a name of its own. */
function describe({ type, name }: SealName): string {
  return `seal "${type}"${name === type ? "" : ` (${name})`}`;
}
