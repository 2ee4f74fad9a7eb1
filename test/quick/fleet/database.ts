/** A database on virtual time, which can be slow or away. The real engine uses it in place of PostgreSQL. */
import { present, sleep, type Timers } from "@strongroom/runtime";
import { type Database, DatabaseError, DRIVERS } from "@strongroom/secrets/testing";

export const PLUGIN = "postgresql-database-plugin";

export class ModelDatabase implements Disposable {
  /** The users that can log in. */
  readonly users: Set<string> = new Set();
  /** The number of users that it has ever had. */
  created = 0;
  /** The time from the creation of a user to the answer. */
  delayMs = 0;
  isAway = false;
  readonly #timers: Timers;
  readonly #restore: () => void;

  constructor(timers: Timers) {
    const driver = present(
      DRIVERS.find(({ plugins }) => plugins.includes(PLUGIN)),
      "PostgreSQL has a driver",
    );
    const original = { ...driver };
    this.#timers = timers;
    this.#restore = () => Object.assign(driver, original);
    driver.open = async () => this.#open();
  }

  [Symbol.dispose](): void {
    this.#restore();
  }

  #open(): Database {
    const reach = async (): Promise<void> => {
      if (this.isAway) throw new DatabaseError("shop", "the server refuses connections", { unchanged: true });
    };
    return {
      verify: reach,
      logIn: reach,
      renewUser: reach,
      changeCredential: reach,
      createUser: async ({ username }) => {
        await reach();
        this.users.add(username);
        this.created++;
        if (this.delayMs > 0) await sleep(this.#timers, this.delayMs);
      },
      dropUser: ({ username }) => reach().then(() => this.users.delete(username)),
      privilegesOf: async () => [],
      close: async () => {},
    };
  }
}
