/** The page of the manual that explains each page of the console. A guide is its path below `docs/`, without `.md`. */

/** The longest address that matches decides. */
export const GUIDES_OF_PAGES: Readonly<Record<string, string>> = {
  "": "guides/console/README",
  access: "guides/access/policies",
  "access/entities": "guides/access/identity",
  "access/groups": "guides/access/identity",
  "access/namespaces": "guides/access/namespaces",
  "access/settings": "guides/operate/safe-defaults",
  trash: "guides/operate/trash",
  approvals: "guides/access/approvals",
  audit: "guides/operate/audit-search",
  "audit/devices": "guides/operate/audit",
  ceremony: "guides/operate/ceremonies",
  cluster: "guides/operate/README",
  engines: "guides/engines/README",
  "engines/sys/leases": "guides/access/tokens",
  incident: "guides/operate/secret-leaked",
  invitation: "guides/access/people",
  logins: "guides/logins/README",
  people: "guides/access/people",
  "people/groups": "guides/access/identity",
  "people/mfa": "guides/access/identity",
  secrets: "guides/console/secrets",
  setup: "guides/console/setup",
  "setup/approle": "guides/logins/approle",
  "setup/backup": "guides/operate/backups",
  "setup/ca": "guides/engines/pki",
  "setup/database": "guides/engines/database",
  "setup/ldap": "guides/logins/ldap",
  "setup/link": "guides/engines/kv-links",
  "setup/oidc": "guides/logins/oidc",
  token: "guides/access/tokens",
};

/** The guide of an engine or of an auth method has the name of its type, except for these. */
const GUIDES_OF_TYPES: Readonly<Record<string, string>> = {
  "engines/openldap": "guides/engines/ldap",
  "logins/ns_token": "guides/access/tokens",
  "logins/token": "guides/access/tokens",
};

/** `address` follows `/ui/`, as in `access/policies/admin`. */
export function guideOfPage(address: string): string {
  const guide = Object.hasOwn(GUIDES_OF_PAGES, address) ? GUIDES_OF_PAGES[address] : undefined;
  return guide ?? guideOfPage(address.slice(0, Math.max(0, address.lastIndexOf("/"))));
}

export function guideOfType(section: "engines" | "logins", type: string): string {
  return GUIDES_OF_TYPES[`${section}/${type}`] ?? `guides/${section}/${type}`;
}

/** Returns the address at which the node serves a guide. The guide may end with `#anchor`. */
export function guideAddress(guide: string): string {
  const [page = "", anchor] = guide.split("#");
  return `/ui/docs/${page.replace(/\bREADME$/, "index")}.html${anchor === undefined ? "" : `#${anchor}`}`;
}
