/** The secrets engines and auth methods that can be mounted. Register a new one here, under the cluster version of the release that adds it. */
import {
  approleFactory,
  awsAuthFactory,
  azureAuthFactory,
  certFactory,
  gcpAuthFactory,
  githubFactory,
  jwtFactory,
  kerberosFactory,
  kubernetesAuthFactory,
  ldapAuthFactory,
  oidcFactory,
  oktaFactory,
  radiusFactory,
  userpassFactory,
} from "@strongroom/auth";
import type { BackendFactory } from "@strongroom/logical";
import {
  awsFactory,
  azureFactory,
  cubbyholeFactory,
  databaseFactory,
  gcpFactory,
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
  ...since(1, [kvFactory, cubbyholeFactory, userpassFactory, approleFactory]),
  ...since(6, [
    transitFactory,
    databaseFactory,
    pkiFactory,
    rabbitmqFactory,
    awsFactory,
    kubernetesFactory,
    ldapFactory,
    totpFactory,
    sshFactory,
    awsAuthFactory,
    kubernetesAuthFactory,
    jwtFactory,
    oidcFactory,
    certFactory,
    ldapAuthFactory,
    kerberosFactory,
    radiusFactory,
  ]),
  ...since(9, [gcpFactory, azureFactory, gcpAuthFactory, azureAuthFactory, githubFactory, oktaFactory]),
];

function since(clusterVersion: number, factories: readonly BackendFactory[]): readonly BackendFactory[] {
  return factories.map((factory) => ({ ...factory, clusterVersion }));
}
