# Separate from buf.gen.yaml, which empties its output folder first.
version: v2
plugins:
  - local: [node, --conditions=source, ../packaging/src/grpc-reference.ts]
    out: ../docs/reference
    strategy: all
    opt: target=ts
