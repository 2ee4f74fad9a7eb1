/** The auth methods, one folder each. */
export { approleFactory } from "./approle/backend.ts";
export { awsAuthFactory } from "./aws/backend.ts";
export { kubernetesAuthFactory } from "./kubernetes/backend.ts";
export { userpassFactory } from "./userpass/backend.ts";
