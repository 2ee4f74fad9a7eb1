/** The rows of engines and auth methods that hold no secret. The import reads their contents through the API. */
const DIRECTORY_LOGIN = ["user/", "group/"];
const JWT = ["role/", "cel/"];

export const SETTINGS_ROWS: Readonly<Record<string, readonly string[]>> = {
  aws: ["config/lease", "role/", "policy/"],
  database: ["role/"],
  gcp: ["impersonated-account/"],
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
};
