/** The way to Strongroom, and the login, of the parts that take them from flags. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { Delivery, type HttpConnection, type LoginMethod, loginOf } from "@strongroom/delivery";
import { parseHttpUrl } from "@strongroom/network/http";
import { caOverRemoteHttp, findUnusedCa, type Logger } from "@strongroom/runtime";
import { orFail, SetupError } from "../cluster/errors.ts";

export interface ServerSettings {
  readonly addresses: readonly string[];
  readonly namespace?: string | undefined;
  /** A PEM file, or a folder of them. */
  readonly caPath?: string | undefined;
  readonly clientCertFile?: string | undefined;
  readonly clientKeyFile?: string | undefined;
  readonly serverName?: string | undefined;
  readonly skipVerify?: boolean | undefined;
}

export interface LoginSettings {
  /** `token`, or one of `MACHINE_LOGINS`. */
  readonly method: string;
  /** Default: the name of the method. */
  readonly mount?: string | undefined;
  readonly role?: string | undefined;
  readonly jwtFile?: string | undefined;
  readonly roleIdFile?: string | undefined;
  readonly secretIdFile?: string | undefined;
  readonly tokenFile?: string | undefined;
}

export interface UpstreamSettings {
  readonly server: ServerSettings;
  readonly login: LoginSettings;
}

const MAX_PEM_BYTES = 1024 * 1024;
const MAX_CA_FILES = 256;
const DEADLINE_MS = 5000;

/** Each request reads the files again, so a renewed certificate needs no restart. Throws `SetupError`. */
export function connectionOf(server: ServerSettings, logger: Logger): HttpConnection {
  const { addresses, namespace, caPath, clientCertFile, clientKeyFile, serverName, skipVerify } = server;
  if (addresses.some((address) => parseHttpUrl(address) === undefined)) {
    throw new SetupError("an address must be a URL such as https://strongroom:8200");
  }
  if ((clientCertFile === undefined) !== (clientKeyFile === undefined)) {
    throw new SetupError("a client certificate and its key must be given together");
  }
  const [caCert, clientCert, clientKey] = [caPath, clientCertFile, clientKeyFile].map((path) =>
    path === undefined ? undefined : () => readPemFiles(path),
  );
  const unusedCa = findUnusedCa(addresses.map((address) => caOverRemoteHttp({ "the CA": caPath }, address, address)));
  if (unusedCa !== undefined) logger.warn(unusedCa);
  for (const read of [caCert, clientCert, clientKey]) read?.();
  return { addresses, namespace, caCert, clientCert, clientKey, serverName, skipVerify };
}

/** Starts to log in, and tries until that succeeds. Throws `SetupError`. */
export function connect({ server, login }: UpstreamSettings, logger: Logger): Delivery {
  if (server.addresses.length === 0) throw new SetupError("-address must name a node of Strongroom");
  if (login.method === "cert" && server.clientCertFile === undefined) throw needsFlag(login, "client-cert");
  if (server.skipVerify === true) logger.warn("the server's certificate is not verified");
  return new Delivery({
    connection: { ...connectionOf(server, logger), deadlineMs: DEADLINE_MS },
    login: methodOf(login),
    onError: (error) => logger.warn("the login has a problem", { error }),
    onDiscoveryProblem: (error) => logger.info("not all members can be used", { error }),
    onActivity({ kind }) {
      if (kind === "login") logger.info("logged in", { method: login.method });
    },
  });
}

function methodOf(login: LoginSettings): LoginMethod {
  const { method, mount, role } = login;
  const files = {
    jwt: login.jwtFile,
    role_id: login.roleIdFile,
    secret_id: login.secretIdFile,
    token: login.tokenFile,
  };
  const sources = Object.entries(files).map(([key, file]) => [key, file ? { file } : undefined] as const);
  const missing = (key: string): Error => needsFlag(login, key in files ? `${key.replace("_", "-")}-file` : key);
  const values = { role, name: role, ...Object.fromEntries(sources) };
  return loginOf(method, { mount, values, environment: process.env, missing });
}

function needsFlag({ method }: LoginSettings, flag: string): SetupError {
  return new SetupError(`the login with -method=${method} needs -${flag}`);
}

/** The author of a SecretProviderClass chooses the path, so only regular files of a bounded size are read. */
function readPemFiles(path: string): string {
  return orFail(`cannot use ${path}`, () => {
    const files = statSync(path).isDirectory() ? readdirSync(path).map((name) => join(path, name)) : [path];
    if (files.length > MAX_CA_FILES) throw new Error(`it has more than ${MAX_CA_FILES} entries`);
    const texts = files.flatMap((file) => {
      const stats = statSync(file);
      return stats.isFile() && stats.size > 0 && stats.size <= MAX_PEM_BYTES ? readFileSync(file, "latin1") : [];
    });
    const pem = texts.filter((text) => text.includes("-----BEGIN ")).join("\n");
    if (pem === "") throw new Error("it contains no PEM");
    return pem;
  });
}
