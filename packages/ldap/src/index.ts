/** Connections to LDAP directories, and the text formats of LDAP. */
export { findBindDn, PASSWORD_LENGTH, SCHEMAS, searchDn, setPassword } from "./accounts.ts";
export type { Directory, DirectoryReader } from "./directory.ts";
export { DIRECTORY_CA, OPEN_DIRECTORY, withCaInUse } from "./directory-ca.ts";
export { DirectoryError, RESULT } from "./directory-error.ts";
export { type LdifRecord, parseLdif } from "./ldif.ts";
export { checkAttributeName, escapeDnValue, escapeFilterValue, parseDn } from "./names.ts";
export { type Entry, textValues } from "./responses.ts";
export { CONNECTION_FIELDS, type ConnectionSettings, checkConnection } from "./settings.ts";
export { acceptsOnlyOld, type DirectoryWait, isFilter, withDirectory } from "./with-directory.ts";
