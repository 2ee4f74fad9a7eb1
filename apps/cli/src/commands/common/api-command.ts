import { type Command, type Definition, defineCommand, type Invocation } from "../../command.ts";
import { CONNECTION_FLAGS, type Connection, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import type { FlagDeclarations } from "../../input/flags.ts";

export type { Command };

/** The server that the flags and the environment name. Both functions throw `LocalError` for an invalid setting. */
interface Server {
  readonly readConnection: () => Connection;
  readonly connect: (overrides?: Partial<Connection>) => ServerApi;
}

type ApiDefinition<Flags extends FlagDeclarations> = Omit<Definition<FlagDeclarations>, "flags" | "run"> & {
  readonly flags?: Flags;
  run(context: Context, invocation: Invocation<Flags> & Server): Promise<number>;
};

/** Defines a command that calls the API. It gets the flags of the connection before its own. */
export function defineApiCommand<const Flags extends FlagDeclarations>(command: ApiDefinition<Flags>): Command {
  return defineCommand<typeof CONNECTION_FLAGS>({
    ...command,
    flags: { ...CONNECTION_FLAGS, ...command.flags },
    run(context, invocation) {
      const readConnection = (): Connection => connectionFrom(context, invocation.flags);
      const connect: Server["connect"] = (overrides) => new ServerApi({ ...readConnection(), ...overrides });
      return command.run(context, { ...(invocation as unknown as Invocation<Flags>), readConnection, connect });
    },
  });
}
