# kine on SQLite, from PATH: one server, with its database in its data directory.
# That is the working directory. Its full path may have characters that are special in a URL.
name: kine on SQLite
# The leak check reads Go's profiles at the port of this name.
ports: [pprof]
environment:
  KINE_METRICS_ENABLE_PROFILING: 'true'
command: >-
  kine --listen-address 127.0.0.1:{port} --metrics-bind-address 127.0.0.1:{ports.pprof}
  --endpoint 'sqlite://./kine.db?_journal=WAL&cache=shared&_busy_timeout=30000'
