/** The functions that use the agent's environment and files. */
import { constants, lstat, open, realpath } from "node:fs/promises";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { concatBytes, ownMember } from "@strongroom/runtime";
import { bytesOf, type Call, FunctionError, type Functions, fn, textOf, variadic } from "@strongroom/template";
import type { OutputFile } from "../host/output-file.ts";
import { stampOf } from "./input-watch.ts";
import type { Rendering } from "./types.ts";

const MAX_FILE_BYTES = 16 * 1024 * 1024;
const FILE_STEPS = 100;

const ENV = fn(["string"], ({ context }: Call<Rendering>, name) => ownMember(context.env, name) ?? "");

export const HOST_FUNCTIONS: Functions<Rendering> = {
  env: ENV,
  sprig_env: ENV,
  envOrDefault: fn(
    ["string", "string"],
    ({ context }: Call<Rendering>, name, fallback) => ownMember(context.env, name) ?? fallback,
  ),
  mustEnv: fn(["string"], ({ context }: Call<Rendering>, name) => {
    const value = ownMember(context.env, name);
    if (!value) throw new FunctionError(`the environment variable ${named(name, context)} is empty`);
    return value;
  }),
  sprig_expandenv: fn(["string"], ({ budget, context }: Call<Rendering>, text) =>
    text.replace(/\$(?:(\w+)|\{(\w+)\})/g, (_all, bare?: string, braced?: string) => {
      const value = ownMember(context.env, bare ?? braced ?? "") ?? "";
      budget.spend(1, value.length);
      return value;
    }),
  ),
  file: fn(["string"], async ({ budget, context }: Call<Rendering>, given) => {
    if (given === "") return "";
    budget.spend(FILE_STEPS);
    const path = resolve(given.trim());
    const real = await checkSandbox(path, context);
    context.inputs.set(path, stampOf(path));
    return readInput(real).catch((error: NodeJS.ErrnoException) => {
      throw new FunctionError(
        `it cannot read ${named(given, context)}: ${error instanceof FunctionError ? error.message : error.code}`,
      );
    });
  }),
  writeToFile: variadic(
    ["string", "string", "string", "string", "string"],
    "string",
    async ({ budget, context }: Call<Rendering>, given, user, group, permissions, ...rest) => {
      const [content = "", flags = "", ...others] = rest.toReversed();
      if (others.length > 0)
        throw new FunctionError("it takes a path, a user, a group, a mode, optional flags and the content");
      if (given === "") throw new FunctionError("the path is empty");
      if (!/^0?[0-7]{1,4}$/.test(permissions)) throw new FunctionError('the mode must be octal, such as "0640"');
      const path = resolve(given);
      for (const place of [path, dirname(path)]) await checkSandbox(place, context);
      const appends = flags.includes("append");
      const before = appends ? context.files.get(path) : undefined;
      budget.spend(FILE_STEPS, before?.bytes.length);
      context.files.set(path, {
        path,
        bytes: concatBytes([
          before?.bytes ?? new Uint8Array(),
          bytesOf(flags.includes("newline") ? `${content}\n` : content),
        ]),
        mode: Number.parseInt(permissions, 8),
        user: user || undefined,
        group: group || undefined,
        appends: before?.appends ?? appends,
      });
      return "";
    },
  ),
};

/** Returns an argument for an error message only if the template spells it out. A computed one may hold a secret. */
export function named(argument: string, { settings }: Rendering): string {
  return settings.source.includes(argument) ? argument : "the computed name";
}

/** Returns the whole content of each file. Text that already ends a file is not appended again. */
export function completeFiles({ files }: Rendering): Promise<OutputFile[]> {
  return Promise.all(
    Array.from(files.values(), async ({ appends, ...file }) => {
      if (!appends) return file;
      // The new file replaces a link, so a user who has planted one would get a copy of its target.
      const present = await readInput(file.path, constants.O_NOFOLLOW).then(bytesOf, (error: NodeJS.ErrnoException) => {
        if (error.code === "ENOENT") return Buffer.alloc(0);
        throw error;
      });
      const isThere = present.subarray(Math.max(0, present.length - file.bytes.length)).equals(file.bytes);
      return { ...file, appended: file.bytes, bytes: isThere ? present : concatBytes([present, file.bytes]) };
    }),
  );
}

/** Reads a regular file. A pipe or a device could block forever or never end. */
export async function readInput(path: string, flags = 0): Promise<string> {
  await using file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | flags);
  const status = await file.stat();
  if (!status.isFile() || status.size > MAX_FILE_BYTES)
    throw new FunctionError("it is not a regular file of at most 16 MiB");
  return textOf(await file.readFile());
}

/** Returns the path to open. Throws if it leads out of the sandbox, directly or through a link. */
async function checkSandbox(path: string, { settings: { sandboxPath } }: Rendering): Promise<string> {
  if (!sandboxPath) return path;
  const [real, sandbox] = await Promise.all([withoutLinks(path), withoutLinks(resolve(sandboxPath))]);
  if (real === undefined || sandbox === undefined || relative(sandbox, real).split(sep)[0] === "..") {
    throw new FunctionError("the file is outside of sandbox_path");
  }
  return real;
}

/** Resolves the links in a path whose end may not exist yet. Returns `undefined` for a link that leads nowhere. */
async function withoutLinks(path: string): Promise<string | undefined> {
  const real = await realpath(path).catch(() => undefined);
  if (real !== undefined) return real;
  const failure = await lstat(path).then(
    () => undefined,
    (error: NodeJS.ErrnoException) => error.code,
  );
  const parent = failure === "ENOENT" ? await withoutLinks(dirname(path)) : undefined;
  return parent === undefined ? undefined : join(parent, basename(path));
}
