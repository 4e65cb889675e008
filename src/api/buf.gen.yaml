# `npm run generate` reads this file (see README.md).
version: v2
clean: true
plugins:
  - local: protoc-gen-ts_proto
    out: generated
    opt:
      - outputServices=grpc-js
      - esModuleInterop=true
      - forceLong=bigint
      - env=node
      # A oneof is a union: two of its members can never be set at once.
      - oneof=unions-value
      - outputJsonMethods=false
      - useExactTypes=false
