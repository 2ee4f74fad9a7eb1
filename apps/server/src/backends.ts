/** The secrets engines and auth methods that can be mounted. Register new ones here. */
import {
  approleFactory,
  awsAuthFactory,
  kerberosFactory,
  kubernetesAuthFactory,
  ldapAuthFactory,
  radiusFactory,
  userpassFactory,
} from "@strongroom/auth";
import type { BackendFactory } from "@strongroom/logical";
import {
  awsFactory,
  cubbyholeFactory,
  databaseFactory,
  kubernetesFactory,
  kvFactory,
  ldapFactory,
  pkiFactory,
  rabbitmqFactory,
  sshFactory,
  totpFactory,
  transitFactory,
} from "@strongroom/secrets";

export const BACKENDS: readonly BackendFactory[] = [
  kvFactory,
  cubbyholeFactory,
  transitFactory,
  databaseFactory,
  pkiFactory,
  rabbitmqFactory,
  awsFactory,
  kubernetesFactory,
  ldapFactory,
  totpFactory,
  sshFactory,
  userpassFactory,
  awsAuthFactory,
  kubernetesAuthFactory,
  approleFactory,
  ldapAuthFactory,
  kerberosFactory,
  radiusFactory,
];
