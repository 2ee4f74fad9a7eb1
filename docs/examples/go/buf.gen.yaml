version: v2
clean: true
inputs:
  - directory: ../../../proto
    paths: [../../../proto/strongroom/v1]
# The .proto files name no Go package. The prefix is the module's name and the output folder.
managed:
  enabled: true
  override:
    - file_option: go_package_prefix
      value: example.com/client/gen
# `go build -o bin/ tool` builds the versions that go.mod pins.
plugins:
  - local: bin/protoc-gen-go
    out: gen
    opt: paths=source_relative
  - local: bin/protoc-gen-go-grpc
    out: gen
    opt: paths=source_relative
