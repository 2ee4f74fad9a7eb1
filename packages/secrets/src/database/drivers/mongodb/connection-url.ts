/**
 * Reads MongoDB's connection strings. The library gets only what is read here, because its other options name files, start
 * programs, or log in with the node's own identity.
 */
import type { ConnectionSettings } from "../../driver.ts";
import { decodeUrlPart, type HostAndPort, hideInLogin, invalidUrl, readHostAndPort } from "../connection-string.ts";

export interface MongoTarget {
  /** Whether the only host is a name whose SRV records list the servers. */
  readonly isSrv: boolean;
  readonly hosts: readonly HostAndPort[];
  readonly username: string;
  readonly password: string;
  /** The database that has the user of the connection. */
  readonly authSource: string;
  /** The database that has the users of static roles. */
  readonly database: string;
  /** The URL's options, by their name in lower case. */
  readonly options: ReadonlyMap<string, string>;
}

export const ADMIN = "admin";
const DEFAULT_PORT = 27_017;
/** The scheme, the login and the hosts, the database, and the options. */
const PARTS = /^(mongodb(?:\+srv)?):\/\/([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/s;
const PLACEHOLDER = /(\{\{\s*(?:username|password)\s*\}\})/;

const FLAG = /^(?:true|false)$/;
const MILLISECONDS = /^\d{1,9}$/;
const TEXT = /^[^\0]{1,128}$/;

/** The options that have an effect, with the form of their values. */
const HONOURED: ReadonlyMap<string, RegExp> = new Map([
  ["appname", TEXT],
  ["authmechanism", /^(?:SCRAM-SHA-1|SCRAM-SHA-256|MONGODB-X509)$/],
  ["authsource", TEXT],
  ["connecttimeoutms", MILLISECONDS],
  ["directconnection", FLAG],
  ["loadbalanced", FLAG],
  ["replicaset", TEXT],
  ["serverselectiontimeoutms", MILLISECONDS],
  ["srvservicename", /^[\w-]{1,63}$/],
  ["ssl", FLAG],
  ["tls", FLAG],
  ["tlsallowinvalidcertificates", FLAG],
  ["tlsinsecure", FLAG],
]);

/** Options for applications, which URLs are often copied with. */
const IGNORED: ReadonlySet<string> = new Set(
  `compressors connect heartbeatfrequencyms journal localthresholdms maxconnecting maxidletimems maxpoolsize
  maxstalenessseconds minpoolsize readconcernlevel readpreference readpreferencetags retryreads retrywrites sockettimeoutms
  timeoutms uuidrepresentation w waitqueuetimeoutms wtimeoutms zlibcompressionlevel`.split(/\s+/),
);

/** Throws `LogicalError`. */
export function readConnectionUrl(settings: ConnectionSettings): MongoTarget {
  const [, scheme, authority = "", path = "", query = ""] = PARTS.exec(settings.connectionUrl.trim()) ?? [];
  if (scheme === undefined) throw invalidUrl("it must begin with mongodb:// or mongodb+srv://");
  // Otherwise the end of such a password would be shown as a database or an option.
  if ((path + query).includes("@"))
    throw invalidUrl("a / or ? in the password, or an @ after the hosts, is not escaped");
  const at = authority.lastIndexOf("@");
  const isSrv = scheme === "mongodb+srv";
  const hosts = readHosts(authority.slice(at + 1), isSrv);
  const options = readOptions(query);
  const login = at < 0 ? settings : readLogin(authority.slice(0, at), settings);
  const hasCertificate = Boolean(settings.extra.get("tls_certificate_key") || settings.tls?.certificate);
  if (hasCertificate && login.password === "" && !options.has("authmechanism"))
    options.set("authmechanism", "MONGODB-X509");
  const database = decodeUrlPart(path) || ADMIN;
  const usesCertificate = options.get("authmechanism") === "MONGODB-X509";
  const authSource = usesCertificate ? "$external" : (options.get("authsource") ?? (isSrv ? ADMIN : database));
  if (!isDatabaseName(database) || !isDatabaseName(authSource))
    throw invalidUrl("it has an invalid name of a database");
  return { isSrv, hosts, username: login.username, password: login.password, authSource, database, options };
}

/** Hides the password in a URL that `readConnectionUrl` accepts. */
export function redactConnectionUrl(url: string): string {
  const [start, at] = [url.indexOf("://") + 3, url.lastIndexOf("@")];
  return at < 0 ? url : url.slice(0, start) + hideInLogin(url.slice(start, at)) + url.slice(at);
}

export function isDatabaseName(name: string): boolean {
  return name === "$external" || /^[^\0/\\. "$]{1,63}$/.test(name);
}

function readHosts(list: string, isSrv: boolean): readonly HostAndPort[] {
  if (isSrv && /[,:]/.test(list)) throw invalidUrl("mongodb+srv takes one name, without a port");
  const hosts = list.split(",").map((text) => readHostAndPort(text, DEFAULT_PORT));
  // The library takes a name with this end for the path of a Unix socket.
  if (hosts.some((each) => each === undefined || /\.sock$/i.test(each.host))) {
    throw invalidUrl("it has an invalid host or port; Unix sockets are not supported");
  }
  return hosts.filter((each) => each !== undefined);
}

function readOptions(query: string): Map<string, string> {
  const options = new Map<string, string>();
  for (const pair of query.split("&").filter((text) => text !== "")) {
    const [given = "", ...rest] = pair.split("=");
    const [name, value] = [given.toLowerCase(), decodeUrlPart(rest.join("="))];
    if (IGNORED.has(name)) continue;
    const form = HONOURED.get(name);
    if (form === undefined) {
      const shown = /^[A-Za-z]{1,40}$/.test(given) ? `the option ${given}` : "one of its options";
      throw invalidUrl(`${shown} is not supported; certificates belong in tls_ca and tls_certificate_key`);
    }
    if (!form.test(value)) throw invalidUrl(`the value of ${given} is not supported`);
    options.set(name, value);
  }
  return options;
}

/** The values of placeholders are never parsed, so they cannot add a host or an option. */
function readLogin(login: string, settings: ConnectionSettings): Pick<MongoTarget, "username" | "password"> {
  const fillPart = (part: string): string => {
    if (!PLACEHOLDER.test(part)) return decodeUrlPart(part);
    const value = part.includes("username") ? settings.username : settings.password;
    return settings.disableEscaping ? decodeUrlPart(value) : value;
  };
  const fill = (text: string): string => text.split(PLACEHOLDER).map(fillPart).join("");
  const [username = "", ...password] = login.split(":");
  return { username: fill(username), password: fill(password.join(":")) };
}
