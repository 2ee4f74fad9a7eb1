/** Recognizes the calls with which a cloud issues a credential, and those that use it. */
import { verify, X509Certificate } from "node:crypto";

/** Matches the name of a call that issues a credential. */
export const ISSUES: RegExp = /^CreateAccessKey$|\/addPassword$|\/keys:upload$/;

/** Returns a test of the `Authorization` and the body of later calls, which is true if they use the issued credential. */
export function usesOf({ request, answer }: Record<"answer" | "request", string>): (call: string) => boolean {
  const [, text] = /(?:<AccessKeyId>|"secretText":")([^<"]+)/.exec(answer) ?? [];
  if (text !== undefined) return (call) => call.includes(`Credential=${text}`) || call.includes(`secret=${text}`);
  const { publicKey } = new X509Certificate(Buffer.from(JSON.parse(request).publicKeyData, "base64"));
  return (call) => {
    const [, signed = "", signature = ""] = /assertion=([\w-]+\.[\w-]+)\.([\w-]+)/.exec(call) ?? [];
    return verify("sha256", Buffer.from(signed), publicKey, Buffer.from(signature, "base64url"));
  };
}
