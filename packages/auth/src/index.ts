/** The auth methods, one folder each. */
export { approleFactory } from "./approle/backend.ts";
export { awsAuthFactory } from "./aws/backend.ts";
export { azureAuthFactory } from "./azure/backend.ts";
export { certFactory } from "./cert/backend.ts";
export { gcpAuthFactory } from "./gcp/backend.ts";
export { githubFactory } from "./github/backend.ts";
export { jwtFactory, oidcFactory } from "./jwt/backend.ts";
export { kerberosFactory } from "./kerberos/backend.ts";
export { kubernetesAuthFactory } from "./kubernetes/backend.ts";
export { ldapAuthFactory } from "./ldap/backend.ts";
export { oktaFactory } from "./okta/backend.ts";
export { radiusFactory } from "./radius/backend.ts";
export { userpassFactory } from "./userpass/backend.ts";
