version: v2
modules:
  - path: .
lint:
  use:
    - STANDARD
  ignore:
    # The gRPC project defines the names of these services.
    - grpc
breaking:
  use:
    - WIRE
