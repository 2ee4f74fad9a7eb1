/** The `connection_url` of a plugin. Its syntax is the plugin's own, so only what is certainly no secret is shown. */
import { HIDDEN } from "../connection-string.ts";

const SCHEME = /^[a-z][a-z0-9+.-]{0,30}:\/\//i;
const PLACEHOLDER = /^\{\{ ?(?:username|password) ?\}\}$/;
/** Hosts with a port and a path, such as `db.example.com:1521/orders`. */
const ADDRESS = /^[\w.:/,[\]-]*$/;
const SECRET_NAME = /pass|pwd|secret|token|key/i;

interface Parts {
  readonly scheme: string;
  /** The text before the last `@`, with that mark. */
  readonly login: string;
  readonly address: string;
  /** With the mark before them. */
  readonly parameters: string;
}

/** Keeps the scheme, the placeholders and the address. Returns `HIDDEN` for another form than that of a URL. */
export function redactConnectionUrl(url: string): string {
  const { scheme, login, address, parameters } = partsOf(url);
  // Without a login or a scheme, `scott/tiger` looks like an address.
  if (!ADDRESS.test(address) || (url !== "" && login === "" && scheme === "")) return HIDDEN;
  const isOpen = login === "" || wordsOf(login).every((word) => PLACEHOLDER.test(word));
  return scheme + (isOpen ? login : `${HIDDEN}@`) + address + (parameters && parameters.charAt(0) + HIDDEN);
}

/** Returns the texts that are written where passwords usually stand. */
export function passwordsInUrl(url: string): readonly string[] {
  const { login } = partsOf(url);
  const [user = ""] = wordsOf(login);
  const named = url.split(/[?&; ]/).flatMap((pair) => {
    const at = pair.indexOf("=");
    return at > 0 && SECRET_NAME.test(pair.slice(0, at)) ? pair.slice(at + 1) : [];
  });
  return [login.slice(user.length + 1, -1), ...named].filter((text) => text !== "" && !PLACEHOLDER.test(text));
}

function partsOf(url: string): Parts {
  const scheme = SCHEME.exec(url)?.[0] ?? "";
  const rest = url.slice(scheme.length);
  const login = rest.slice(0, rest.lastIndexOf("@") + 1);
  const [address = ""] = rest.slice(login.length).split(/[?;]/, 1);
  const parameters = rest.slice(login.length + address.length);
  // That `@` may stand in the value of a parameter, so what follows it is no address.
  if (/[?;=]/.test(login)) return { scheme, login, address: "", parameters: "" };
  return { scheme, login, address, parameters };
}

/** Oracle separates the name and the password by a slash. */
function wordsOf(login: string): readonly string[] {
  return login.slice(0, -1).split(/[:/]/);
}
