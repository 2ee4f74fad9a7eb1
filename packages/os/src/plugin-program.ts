/** Finds the program of a plugin in the node's `plugin_directory`, and compares its hash with the registered one. */
import { createHash } from "node:crypto";
import { type BigIntStats, constants } from "node:fs";
import { access, type FileHandle, open, realpath, stat } from "node:fs/promises";
import { isAbsolute, join, relative, sep } from "node:path";

interface Program {
  readonly command: string;
  /** The program's hash, in lower-case hex. */
  readonly sha256: string;
}

/** The node cannot run a program. */
class PluginProgramError extends Error {}

const CHUNK_BYTES = 1024 * 1024;

/** The last hash of each file, with the state of the file that it was computed for. */
const hashes = new Map<string, { readonly stamp: string; readonly hash: Promise<string> }>();

/**
 * Returns the real path of a program, and the open file that it has hashed. The caller executes that descriptor, so that a file which
 * is swapped afterwards never runs, and closes it. Throws `PluginProgramError`.
 */
export async function verifiedProgram(
  directory: string | undefined,
  program: Program,
): Promise<{ readonly path: string; readonly file: FileHandle }> {
  const { path } = await locate(directory, program.command);
  const file = await open(path).catch(unreadable(program.command));
  try {
    requireHash(program, await hashOf(file).catch(unreadable(program.command)));
    return { path, file };
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Returns the reason why `verifiedProgram` would fail. It reads a file again only after the file has changed. */
export async function faultOfProgram(directory: string | undefined, program: Program): Promise<string | undefined> {
  try {
    const { path, stats } = await locate(directory, program.command);
    requireHash(program, await rememberedHashOf(path, stats).catch(unreadable(program.command)));
    return undefined;
  } catch (error) {
    if (error instanceof PluginProgramError) return error.message;
    throw error;
  }
}

async function locate(
  directory: string | undefined,
  command: string,
): Promise<{ readonly path: string; readonly stats: BigIntStats }> {
  if (directory === undefined)
    throw new PluginProgramError("a development server needs -dev-plugin-dir to run plugins");
  const name = JSON.stringify(command);
  const root = await realpath(directory).catch(failWith(`the node cannot open its plugin_directory ${directory}`));
  const path = await realpath(join(root, command)).catch(
    failWith(`the node's plugin_directory ${directory} has no file ${name}`),
  );
  // A link may lead to a folder inside, as in a volume of Kubernetes.
  const below = relative(root, path);
  if (isAbsolute(below) || below.split(sep)[0] === "..")
    throw new PluginProgramError(`${name} leads out of plugin_directory: copy the program there`);
  const stats = await stat(path, { bigint: true }).catch(unreadable(command));
  if (!stats.isFile()) throw new PluginProgramError(`${name} in plugin_directory is not a file`);
  await access(path, constants.X_OK).catch(failWith(`the server's user cannot execute ${name}: give it the mode 755`));
  return { path, stats };
}

function requireHash({ command, sha256 }: Program, actual: string): void {
  if (actual !== sha256)
    throw new PluginProgramError(`the file ${JSON.stringify(command)} does not have the SHA-256 ${sha256}`);
}

async function hashOf(file: FileHandle): Promise<string> {
  const hash = createHash("sha256");
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  for (let position = 0, length = -1; length !== 0; position += length) {
    length = (await file.read({ buffer, position })).bytesRead;
    hash.update(buffer.subarray(0, length));
  }
  return hash.digest("hex");
}

function rememberedHashOf(path: string, { dev, ino, size, ctimeNs }: BigIntStats): Promise<string> {
  const stamp = [dev, ino, size, ctimeNs].join();
  const known = hashes.get(path);
  if (known?.stamp === stamp) return known.hash;
  const hash = open(path).then(async (opened) => {
    await using file = opened;
    return await hashOf(file);
  });
  hashes.set(path, { stamp, hash });
  hash.catch(() => hashes.delete(path));
  return hash;
}

function unreadable(command: string): (error: NodeJS.ErrnoException) => never {
  return failWith(`the server's user cannot read ${JSON.stringify(command)}`);
}

function failWith(message: string): (error: NodeJS.ErrnoException) => never {
  return ({ code }) => {
    throw new PluginProgramError(`${message} (${code})`);
  };
}
