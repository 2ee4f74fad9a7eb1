/** The outside programs that call the Kubernetes parts: kubeseal, and grpcurl in place of the CSI driver. */
import { execFile } from "node:child_process";
import { join, resolve } from "node:path";
import { promisify } from "node:util";

const ROOT = resolve(import.meta.dirname, "../../..");
const execute = promisify(execFile);
const paths = new Map<string, Promise<string>>();

/** Returns the path of a program, which its script in `test/programs` installs. */
export function tool(name: string): Promise<string> {
  const path = paths.get(name) ?? execute(join(ROOT, `test/programs/${name}.sh`)).then(({ stdout }) => stdout.trim());
  paths.set(name, path);
  return path;
}

export function runKubeseal(kubeconfig: string, args: readonly string[], input: object | string = ""): Promise<string> {
  return outputOf("kubeseal", [`--kubeconfig=${kubeconfig}`, ...args], input);
}

/** Calls a method of a plugin. Like the CSI driver 1.5, it names the path of the socket as the authority. */
export async function callPlugin<Reply>(socket: string, method: string, request: object = {}): Promise<Reply> {
  const proto = method.startsWith("v2.") ? "kms.proto" : "csi.proto";
  const files = ["-import-path", join(ROOT, "proto/kubernetes"), "-proto", proto];
  const args = ["-plaintext", "-authority", socket, ...files, "-d", "@", `unix://${socket}`, method];
  return JSON.parse(await outputOf("grpcurl", args, request)) as Reply;
}

async function outputOf(name: string, args: readonly string[], input: object | string): Promise<string> {
  const running = execute(await tool(name), args);
  // A command that reads no input may have ended already.
  running.child.stdin?.on("error", () => {}).end(typeof input === "string" ? input : JSON.stringify(input));
  const { stdout } = await running.catch((cause: { stderr: string }) => {
    throw new Error(`${name} failed: ${cause.stderr}`, { cause });
  });
  return stdout;
}
