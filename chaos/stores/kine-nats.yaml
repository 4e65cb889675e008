# kine on NATS JetStream: one kine server and one NATS server, both from PATH.
name: kine on NATS
# The leak check reads Go's profiles at the port of this name.
ports: [pprof]
environment:
  KINE_METRICS_ENABLE_PROFILING: 'true'
command: >-
  kine --listen-address 127.0.0.1:{port} --metrics-bind-address 127.0.0.1:{ports.pprof}
  --endpoint 'nats://127.0.0.1:{nats.port}?noEmbed'
companions:
  nats:
    command: nats-server --addr 127.0.0.1 --port {port} --jetstream --store_dir {data}
