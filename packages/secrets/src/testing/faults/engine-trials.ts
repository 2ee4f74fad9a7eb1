/** The operations that engines have in common, as trials of the contract for faults. */
import { CLAIM_MS } from "@strongroom/cloud/engines";
import { expect } from "vitest";
import type { EffectMount } from "../effect-mount.ts";
import type { Operations } from "./fault-contract.ts";

type Data = Readonly<Record<string, string>>;
/** Logs in with the data of a response, without the engine. */
type Works = (credential: Data) => Promise<boolean> | boolean;

interface Engine {
  readonly mount: EffectMount;
  /** Names all that the engine may have created in the other system. */
  objects(): Promise<readonly string[]> | readonly string[];
}

/** Repeats a failed login as often as a lockout takes, because a fault of the other system must not count against the user. */
export function loginTrials(prepare: () => Promise<() => Promise<unknown>>): Operations {
  return {
    async "logs a client in"() {
      const logIn = await prepare();
      const insist = async (error: unknown): Promise<never> => {
        for (let tries = 0; tries < 5; tries++) await logIn().catch(() => undefined);
        throw error;
      };
      return { run: () => logIn().catch(insist), check: async () => void (await logIn()) };
    },
  };
}

/** `noun` names the object in the titles of the tests. Each operation begins without connections and access tokens. */
export class EngineTrials {
  readonly #engine: Engine;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Returns the data of a request that must succeed. */
  async must(request: string, body?: object): Promise<Data> {
    const { error, text } = await this.#engine.mount.ask(request, body);
    if (error !== undefined) throw new Error(error);
    return JSON.parse(text || "{}");
  }

  /** `request` returns a credential with a lease. With `hasIds`, a lease may also lack the ID of its credential. */
  leased(
    noun: string,
    request: string,
    works: Works,
    { hasIds = false }: { readonly hasIds?: boolean } = {},
  ): Operations {
    const revocation = (amendsLeases: boolean) => async () => {
      const { mount } = this.#engine;
      const before = await this.#engine.objects();
      mount.amendsLeases = amendsLeases;
      const credential = await this.must(request);
      mount.amendsLeases = true;
      mount.nowMs += CLAIM_MS;
      mount.restart();
      return {
        run: () => mount.revoke(mount.lease),
        check: async ({ hasSucceeded }: { readonly hasSucceeded: boolean }) => {
          if (!hasSucceeded) await this.#recover();
          expect(await works(credential), "the revoked credential works").toBe(false);
          await this.#expectOnly(before);
        },
      };
    };
    return {
      [`issues ${noun}`]: async () => {
        const { mount } = this.#engine;
        const before = await this.#engine.objects();
        let credential: Data | undefined;
        mount.restart();
        return {
          run: async () => {
            credential = await this.must(request);
          },
          check: async () => {
            await this.#recover();
            if (credential !== undefined) {
              expect(await works(credential), "the served credential works").toBe(true);
              await mount.revoke(mount.lease);
            }
            await this.#expectOnly(before);
          },
        };
      },
      [`revokes ${noun}`]: revocation(true),
      ...(hasIds && { [`revokes ${noun} whose lease has no ID`]: revocation(false) }),
    };
  }

  /** `rotate` replaces the credential that `read` returns. With `keepsPrevious`, that one stays valid until the next rotation. */
  rotated(noun: string, role: { rotate: string; read: string; works: Works; keepsPrevious?: true }): Operations {
    const { rotate, read, works, keepsPrevious = false } = role;
    const secretOf = (data: Data) => data["password"] ?? data["secret_key"];
    return {
      [`rotates ${noun}`]: async () => {
        // A rotation that has failed may have deleted the previous credential, to make room.
        if (keepsPrevious) await this.must(rotate);
        const [before, { length }] = [await this.must(read), await this.#engine.objects()];
        this.#engine.mount.restart();
        return {
          run: () => this.must(rotate),
          meanwhile: async () => expect(secretOf(await this.must(read))).toBe(secretOf(before)),
          check: async ({ hasSucceeded, fault }) => {
            // A system that stays away cannot be asked which password it has.
            if (hasSucceeded || !fault?.isLasting)
              expect(await works(await this.must(read)), "the credential that is served at once works").toBe(true);
            await this.#recover();
            const after = await this.must(read);
            expect((await this.#engine.mount.ask(read)).warnings, "the rotation has ended").toEqual([]);
            expect(await works(after), "the served credential works").toBe(true);
            const isReplaced = secretOf(after) !== secretOf(before);
            expect(isReplaced || !hasSucceeded, "the credential is replaced").toBe(true);
            if (isReplaced) expect(await works(before), "the previous credential works").toBe(keepsPrevious);
            const lengths = keepsPrevious && !isReplaced ? [length - 1, length] : [length];
            expect(lengths, "the number of objects").toContain((await this.#engine.objects()).length);
          },
        };
      },
    };
  }

  /** `use` rejects unless the engine can log in. */
  root(request: string, use: () => Promise<unknown>, meanwhile: () => Promise<unknown> = use): Operations {
    const useAnew = (): Promise<unknown> => {
      this.#engine.mount.restart();
      return use();
    };
    return {
      "rotates its own credential": async () => {
        const { length } = await this.#engine.objects();
        this.#engine.mount.restart();
        return {
          run: () => this.must(request),
          meanwhile,
          check: async () => {
            await useAnew();
            await this.#recover();
            await useAnew();
            expect(await this.#engine.objects()).toHaveLength(length);
          },
        };
      },
    };
  }

  /** The row at `path` owns objects, which are `count` if that is fixed. `use` rejects unless they work. */
  owner(noun: string, row: { path: string; body(): object; count?: number; use(): Promise<unknown> }): Operations {
    const { path, count } = row;
    const end = async (before: readonly string[]): Promise<void> => {
      await this.#recover();
      if ((await this.#engine.mount.ask(`GET ${path}`)).status === 200) {
        if (count !== undefined) expect(await this.#engine.objects()).toHaveLength(before.length + count);
        await row.use();
        await this.must(`DELETE ${path}`);
      }
      await this.#expectOnly(before);
    };
    return {
      [`creates ${noun}`]: async () => {
        const before = await this.#engine.objects();
        this.#engine.mount.restart();
        return { run: () => this.must(`POST ${path}`, row.body()), check: () => end(before) };
      },
      [`deletes ${noun}`]: async () => {
        const { mount } = this.#engine;
        const before = await this.#engine.objects();
        await this.must(`POST ${path}`, row.body());
        mount.restart();
        return {
          async run() {
            const { error, warnings } = await mount.ask(`DELETE ${path}`);
            if (error !== undefined || warnings.length > 0) throw new Error(error ?? warnings.join());
          },
          check: ({ hasSucceeded }) => (hasSucceeded ? this.#expectOnly(before) : end(before)),
        };
      },
    };
  }

  /** Issues a credential and revokes it. */
  async cycle(request: string): Promise<void> {
    await this.must(request);
    await this.#engine.mount.revoke(this.#engine.mount.lease);
  }

  /** Lets time pass, and does the leader's work. */
  async #recover(): Promise<void> {
    const { mount } = this.#engine;
    mount.nowMs += CLAIM_MS;
    await mount.revoke();
    await mount.tick();
  }

  async #expectOnly(objects: readonly string[]): Promise<void> {
    const left = (await this.#engine.objects()).filter((object) => !objects.includes(object));
    expect(left, `left over: ${left.join(", ")}`).toEqual([]);
    expect(this.#engine.mount.leases.size, "the number of leases").toBe(0);
  }
}
