/** Users of a RabbitMQ server, made on demand and removed with their leases. The API is that of Vault's engine. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { configuredGrant } from "../common/lease-row.ts";
import { RETIRED } from "./connection-row.ts";
import { pathConnection, pathLease } from "./path-config.ts";
import { pathCreds, revokeUser } from "./path-creds.ts";
import { pathRoleList, pathRoles } from "./path-roles.ts";

export const rabbitmqFactory: BackendFactory = {
  type: "rabbitmq",
  category: "secret",
  create: (): Backend => rabbitmq,
};

const rabbitmq: Backend = defineBackend({
  type: "rabbitmq",
  title: "RabbitMQ users",
  help: "This backend creates users of a RabbitMQ server for clients.",
  paths: [pathConnection, pathLease, pathRoleList, pathRoles, pathCreds],
  importedLeases: { add: (_context, { data }) => ({ username: data.required("username") }) },
  renew: configuredGrant,
  revoke: revokeUser,
  jobs: [RETIRED.job],
});
