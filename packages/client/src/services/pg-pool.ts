/** Makes a pool of the package `pg` log in with a rotating credential. The application brings that package. */

/** The package `pg`. */
export interface PgModule<Pool, Config> {
  /** The class of its pools. */
  readonly Pool: new (
    config?: Config,
  ) => Pool;
  /** The class of its connections. */
  readonly Client: new () => object;
}

interface Login {
  readonly username: string;
  readonly password: string;
}

interface Logins {
  /** The same object until the next rotation. */
  readonly current: Login;
  checked(): Promise<Login>;
}

interface Connection {
  readonly connectionParameters: object;
  release(destroy?: boolean): void;
  on(event: "error", listener: (error: Error) => void): unknown;
  listenerCount(event: string): number;
}

type Connected = (error: Error | undefined, connection: Connection | undefined, release: () => void) => void;

interface BasePool {
  connect(callback: Connected): unknown;
  emit(event: string, ...args: unknown[]): boolean;
  listenerCount(event: string): number;
}

/** `report` receives the errors of connections, unless the application listens for them. */
export function rotatingPool<Pool, Config>(
  pg: PgModule<Pool, Config>,
  config: Config | undefined,
  { logins, report }: { readonly logins: Logins; readonly report: (error: Error) => void },
): Pool {
  const loginOf = new WeakMap<object, Login>();
  const isOutdated = (connection: object): boolean => loginOf.get(connection) !== logins.current;
  const { Client: BaseClient = pg.Client } = (config ?? {}) as { Client?: unknown };

  class Client extends (BaseClient as new (options: unknown) => Connection) {
    constructor(options: unknown) {
      super(options);
      const { username: user, password } = logins.current;
      // As options, these would lose against a connection string, even one without a user.
      for (const target of [this, this.connectionParameters]) Object.assign(target, { user, password });
      loginOf.set(this, logins.current);
      // The pool does not listen to a connection that is checked out, so a revocation would end the process.
      this.on("error", (error) => {
        if (this.listenerCount("error") === 1) report(error);
      });
    }
  }

  class RotatingPool extends (pg.Pool as unknown as new (options: object) => BasePool) {
    /** `query` calls this too. */
    override connect(callback?: Connected): unknown {
      if (callback !== undefined) return this.#connect(callback);
      return new Promise((resolve, reject) => {
        this.#connect((error, connection) => (error ? reject(error) : resolve(connection)));
      });
    }

    /** A revocation ends the idle connections of its user. Without a listener, their errors would end the process. */
    override emit(event: string, ...args: unknown[]): boolean {
      if (event !== "error") return super.emit(event, ...args);
      const [error, connection] = args as [Error, object];
      if (loginOf.has(connection) && isOutdated(connection)) return false;
      if (this.listenerCount(event) > 0) return super.emit(event, ...args);
      report(error);
      return false;
    }

    #connect(callback: Connected): void {
      const used = logins.current;
      super.connect((error, connection, release) => {
        if (connection !== undefined && isOutdated(connection)) {
          connection.release(true);
          this.#connect(callback);
        } else if (isRefusedLogin(error)) {
          // The database can learn of a rotation or a revocation before this process does.
          void logins
            .checked()
            .then((next) => (next === used ? callback(error, connection, release) : this.#connect(callback)));
        } else {
          callback(error, connection, release);
        }
      });
    }
  }

  return new RotatingPool({ ...config, Client }) as Pool;
}

/** The SQLSTATEs of a wrong user or password, of a user without `CONNECT`, and of a session that was ended. */
function isRefusedLogin(error: (Error & { readonly code?: string }) | undefined): boolean {
  return ["28000", "28P01", "42501", "57P01"].includes(error?.code ?? "");
}
