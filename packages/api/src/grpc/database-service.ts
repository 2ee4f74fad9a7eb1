/** `DatabaseService`: each method is one request to the database engine. */
import type { CoreResult } from "@strongroom/core";
import type { DatabaseCredentialsSchema, DatabaseService, MessageInitShape } from "@strongroom/proto";
import type { Call, CoreCaller } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { leaseOf } from "./lease-service.ts";
import { dataOf, type Members, numberMember, optionalText, textMember } from "./members.ts";
import { engineTarget } from "./paths.ts";

export function databaseHandlers(core: CoreCaller): Handlers<typeof DatabaseService> {
  const read = (call: Call, section: string, { mount, role }: { mount: string; role: string }): Promise<CoreResult> =>
    core.call(call, { operation: "read", ...engineTarget("database", { mount, section, name: role }) });

  return {
    async generateCredentials(request, call) {
      const result = await read(call, "creds", request);
      return { credentials: credentialsOf(dataOf(result)), lease: leaseOf(result) };
    },

    async getStaticCredentials(request, call) {
      const data = dataOf(await read(call, "static-creds", request));
      return { credentials: credentialsOf(data), ttlSeconds: BigInt(numberMember(data, "ttl")) };
    },
  };
}

function credentialsOf(data: Members): MessageInitShape<typeof DatabaseCredentialsSchema> {
  return {
    username: textMember(data, "username"),
    password: optionalText(data, "password"),
    privateKey: optionalText(data, "private_key") || optionalText(data, "rsa_private_key"),
    clientCertificate: optionalText(data, "client_certificate"),
  };
}
