/** The secrets engines, one folder each. */

export { awsFactory } from "./aws/backend.ts";
export { azureFactory } from "./azure/backend.ts";
export { cubbyholeFactory } from "./cubbyhole/backend.ts";
export { databaseFactory, databaseFactoryWith } from "./database/backend.ts";
export { gcpFactory } from "./gcp/backend.ts";
export { kubernetesFactory } from "./kubernetes/backend.ts";
export { kvFactory } from "./kv/backend.ts";
export { ldapFactory } from "./ldap/backend.ts";
export { pkiFactory } from "./pki/backend.ts";
export { rabbitmqFactory } from "./rabbitmq/backend.ts";
export { sshFactory } from "./ssh/backend.ts";
export { totpFactory } from "./totp/backend.ts";
export { transitFactory } from "./transit/backend.ts";
