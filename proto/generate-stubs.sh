#!/usr/bin/env bash
# Generates the stubs of the libraries for Go and Python. It installs the generators if they are missing.
cd "$(dirname "$0")"
set -- . 0
. ../test/programs/lib.sh
shopt -s inherit_errexit
files=(strongroom/v1/{batch,database,kv,lease,logical,token,transit,watch}.proto)
go=../packages/client-go
python=../packages/client-python/src

messages=$(go_command protoc-gen-go google.golang.org/protobuf/cmd/protoc-gen-go v1.36.12)
services=$(go_command protoc-gen-go-grpc google.golang.org/grpc/cmd/protoc-gen-go-grpc v1.6.2)
interpreter=$(../test/programs/python.sh)
options=module=strongroom$(printf ',M%s=strongroom/internal/pb' "${files[@]}")

rm -rf $go/internal/pb $python/strongroom/v1/*_pb2.*
"$interpreter" -m grpc_tools.protoc -I . --python_out=$python --pyi_out=$python \
  --plugin=protoc-gen-go="$messages" --go_out="$options:$go" \
  --plugin=protoc-gen-go-grpc="$services" --go-grpc_out="$options:$go" "${files[@]}"
