/** Secrets that were moved and copied, and a held change of a protected folder. */
import type { Writer } from "./writer.ts";

export async function storeChangeData(writer: Writer): Promise<void> {
  await writer.call("secret/data/first/place", { data: { password: "travels" } });
  await writer.command("kv move secret/first/place secret/second/place");
  await writer.command("kv copy secret/second/place secret/third/place");
  writer.keep("secret/data/second/place", "secret/metadata/second/place", "secret/metadata/third/place");
  writer.expect("lasting", { path: "secret/data/first/place", status: 404 });

  const [author, approver] = [await writer.person("author"), await writer.person("reviewer")];
  await writer.command("kv share secret/third author editor");
  await writer.command("kv protect secret/third reviewer");
  const path = "secret/data/third/new";
  const change = { secrets: [{ path, version: 0, set: { password: "changed" } }], apply_on_approval: true };
  const { accessor } = (await writer.call("sys/change", change, author.client_token)).wrap_info;
  const approve = { path: "sys/control-group/authorize", body: { accessor }, token: approver.client_token };
  writer.expect("lasting", { path, status: 404 });
  writer.expect(
    "once",
    { ...approve, only: "directory" },
    { path, only: "directory", returns: { data: { data: { password: "changed" } } } },
    { ...approve, only: "backup", returns: { data: { state: "withdrawn" } }, mentions: "was restored" },
    { path, only: "backup", status: 404 },
  );
}
