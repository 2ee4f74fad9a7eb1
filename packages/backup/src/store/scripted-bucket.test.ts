/** The calls that a `BucketStore` makes, and what it makes of answers that a real store rarely gives. */
import { buffer } from "node:stream/consumers";
import { serve } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { collect } from "../testing/collect.ts";
import { chunksOf, NEVER } from "../testing/store-suite.ts";
import { BucketStore } from "./bucket-store.ts";

const LARGE = new Uint8Array(8 * 1024 * 1024 + 1);
const OPENED = "<R><UploadId>u</UploadId></R>";
const SETTINGS = { bucket: "box", accessKey: "a", secretKey: "s", region: "eu-west-1", pathPrefix: "/f/" };
const refusal = (code: string) => `<Error><Code>${code}</Code></Error>`;
const file = (key: string, size = 1) => `<Contents><Key>${key}</Key><Size>${size}</Size></Contents>`;
const LAST = "<IsTruncated>false</IsTruncated>";
const MORE = "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>";
const page = (files: string, end = LAST) => `<ListBucketResult>${files}${end}</ListBucketResult>`;

/** The store gives these answers in their order. */
async function bucket(...answers: string[]) {
  const calls: string[] = [];
  const { url } = await serve((request, response) => {
    void buffer(request).then((body) => {
      const answer = answers.shift() ?? "";
      const key = request.headers["x-amz-server-side-encryption-aws-kms-key-id"] ?? "";
      calls.push(
        `${request.method} ${request.url} ${body.length > 1000 ? body.length : body.toString()}${String(key)}`.trim(),
      );
      const refused = answer.includes("InvalidArgument") ? 400 : 404;
      response.writeHead(answer.startsWith("<Error>") ? refused : 200, { etag: `<&${calls.length}` }).end(answer);
    });
  });
  return { calls, store: new BucketStore({ ...SETTINGS, endpoint: url, encryption: "aws:kms", kmsKey: "key" }) };
}

describe("BucketStore", () => {
  it("uploads in parts of 8 MiB, and takes a completion for done if the whole file is there", async () => {
    const { store, calls } = await bucket(OPENED, "", "", refusal("NoSuchUpload"), page(file("f/a", LARGE.length)));
    expect(await store.write("a", chunksOf(LARGE), NEVER)).toBe(LARGE.length);
    const parts = [1, 2].map((n) => `<Part><PartNumber>${n}</PartNumber><ETag>&lt;&amp;${n + 1}</ETag></Part>`);
    expect(calls.slice(0, 4)).toEqual([
      "POST /box/f/a?uploads= key",
      "PUT /box/f/a?partNumber=1&uploadId=u 8388608",
      "PUT /box/f/a?partNumber=2&uploadId=u \0",
      `POST /box/f/a?uploadId=u <CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`,
    ]);
  });

  it("aborts an upload whose completion has failed, and sends no part without an upload", async () => {
    const others = page(file("f/a") + file("f/ab", LARGE.length));
    const { store, calls } = await bucket(OPENED, "", "", refusal("NoSuchUpload"), others, "", "<R></R>");
    await expect(store.write("a", chunksOf(LARGE), NEVER)).rejects.toThrow("cannot write a in the bucket box");
    await expect(store.write("a", chunksOf(LARGE), NEVER)).rejects.toThrow("opened no upload");
    expect(calls.slice(5)).toEqual(["DELETE /box/f/a?uploadId=u", "POST /box/f/a?uploads= key"]);
  });

  it("lists the files of its folder through all pages, and stops at a page that repeats", async () => {
    const first = page(["f/a1", "f/a/below", "g/a2", "f/b"].map((key) => file(key)).join(""), MORE);
    const { store, calls } = await bucket(first, page(file("f/a3", 3)), first, first);
    expect(await store.list("a", NEVER)).toEqual([
      { name: "a1", bytes: 1 },
      { name: "a3", bytes: 3 },
    ]);
    expect(calls[1]).toBe(`${calls[0]}&continuation-token=t`);
    await expect(store.list("", NEVER)).rejects.toThrow("repeats a page");
  });

  it.each(["", "<html><p>Welcome</p></html>", `<Other>${LAST}</Other>`, page(file("f/a"), "")])(
    "does not take %j for a listing",
    async (answer) => {
      const { store } = await bucket(answer, page(file("f/a"), MORE), answer);
      await expect(store.list("", NEVER)).rejects.toThrow("something other than a listing");
      await expect(collect(store.namesAfter("", NEVER))).rejects.toThrow("something other than a listing");
    },
  );

  it("gives no name from a page that is out of order, also across pages", async () => {
    const unordered = page(file("f/1") + file("f/3") + file("f/2"));
    const { store } = await bucket(unordered, page(file("f/2"), MORE), page(file("f/1")), unordered);
    await expect(store.namesAfter("", NEVER).next()).rejects.toThrow("in the order of their names");
    await expect(collect(store.namesAfter("", NEVER))).rejects.toThrow("in the order of their names");
    expect((await store.list("", NEVER)).map(({ name }) => name)).toEqual(["1", "2", "3"]);
  });

  it("lists the whole folder if a gateway refuses start-after", async () => {
    const { store, calls } = await bucket(refusal("InvalidArgument"), page(file("f/1") + file("f/2")));
    expect(await collect(store.namesAfter("1", NEVER))).toEqual(["2"]);
    expect(calls.map((call) => call.includes("start-after"))).toEqual([true, false]);
  });

  it("aborts only its own open uploads, and takes only a missing file or upload for removed", async () => {
    const uploads = ["f/ours", "f/theirs", "g/ours"].map(
      (key) => `<Upload><Key>${key}</Key><UploadId>u</UploadId></Upload>`,
    );
    const codes = ["NoSuchUpload", "NoSuchKey", "NoSuchBucket", "NoSuchKey"];
    const { store, calls } = await bucket(
      `<ListMultipartUploadsResult>${uploads.join("")}${LAST}</ListMultipartUploadsResult>`,
      ...codes.map(refusal),
    );
    await store.removeUnfinished((name) => name !== "theirs", NEVER);
    await store.remove("a", NEVER);
    expect(calls.slice(1)).toEqual(["DELETE /box/f/ours?uploadId=u", "DELETE /box/f/a"]);
    await expect(store.remove("a", NEVER)).rejects.toThrow("cannot remove a");
    await expect(buffer(store.read("a", NEVER))).rejects.toThrow("cannot read a");
  });

  it.each(["a/..", "./a", "\ud800"])("refuses the folder %j", (pathPrefix) => {
    expect(() => new BucketStore({ ...SETTINGS, pathPrefix })).toThrow("must be valid text");
  });
});
