/** The programs that write committed files. */

export interface Generator {
  readonly name: string;
  readonly summary: string;
  /** A shell command, for the repository's root. */
  readonly command: string;
  /** Globs of the files that it reads. */
  readonly inputs: readonly string[];
  /** Globs of the files that it may write. */
  readonly outputs: readonly string[];
}

export const GENERATORS: readonly Generator[] = [
  {
    name: "reference",
    summary: "most of docs/reference, and what clients know of the routes",
    command: "node --conditions=source packaging/reference/main.ts",
    inputs: ["{packages,apps}/**/!(*.test.ts)", "packaging/{reference,helm,monitoring}/**"],
    outputs: [
      "docs/reference/**/*.md",
      "packages/catalogue/src/gen/*.ts",
      "packages/client/src/transport/{repeatable,node-paths}.ts",
      "packages/client/src/gen/declared.ts",
      "packages/client-go/{paths,declared,code_variables}.go",
      "packages/client-python/src/strongroom/{_paths,_declared,_code_variables}.py",
    ],
  },
  {
    name: "figures",
    summary: "the tables of the figures in bench/results",
    command: "node --conditions=source bench/src/report.ts",
    inputs: ["bench/**"],
    outputs: ["docs/reference/**/*.svg", "docs/reference/performance.md", "bench/results/README.md", "README.md"],
  },
  {
    name: "stubs",
    summary: "the code and the reference of gRPC; needs Python and Go",
    command: "proto/generate-stubs.sh && cd proto && buf lint && buf generate && buf generate --template buf.docs.yaml",
    inputs: ["proto/**", "packaging/src/grpc-reference.ts"],
    outputs: [
      "docs/reference/grpc*.md",
      "packages/proto/src/gen/**/*.ts",
      "packages/client-go/internal/pb/*.go",
      "packages/client-python/src/strongroom/v1/*.{py,pyi}",
    ],
  },
];
