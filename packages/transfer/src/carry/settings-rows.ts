/** The rows of engines and auth methods that hold no secret. The import reads their contents through the API. */
import type { Carrier } from "./carrier.ts";

const DIRECTORY_LOGIN = ["user/", "group/"];
const JWT = ["role/", "cel/"];

export const SETTINGS_ROWS: Carrier = {
  understands: {
    aws: ["config/lease", "role/", "policy/"],
    azure: ["roles/"],
    database: ["role/"],
    gcp: ["roleset/", "static-account/", "impersonated-account/"],
    identity: ["casesensitivity"],
    kubernetes: ["roles/"],
    ldap: ["role/"],
    openldap: ["role/"],
    rabbitmq: ["config/lease", "role/"],
    "auth/approle": ["role/", "role_id/", "salt"],
    "auth/aws": ["config/identity", "config/sts/", "config/version", "role/"],
    "auth/azure": ["role/"],
    "auth/cert": ["config", "cert/"],
    "auth/gcp": ["role/"],
    "auth/github": ["config", "struct/map/", "salt"],
    "auth/jwt": JWT,
    "auth/kerberos": ["group/"],
    "auth/kubernetes": ["role/"],
    "auth/ldap": DIRECTORY_LOGIN,
    "auth/oidc": JWT,
    "auth/okta": DIRECTORY_LOGIN,
    "auth/radius": ["user/"],
  },
  after: "mount",
  carry: () => Promise.resolve(),
};
