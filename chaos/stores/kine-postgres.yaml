# Two kine servers on one PostgreSQL database. Needs kine on PATH, and PostgreSQL's programs there
# or where Debian puts them. PostgreSQL refuses to run as root, so root starts it as `postgres`.
name: kine on PostgreSQL
members: 2
# Two servers that create the tables at the same time can both crash.
oneByOne: true
# The leak check reads Go's profiles at the port of this name.
ports: [pprof]
environment:
  KINE_METRICS_ENABLE_PROFILING: 'true'
command: >-
  kine --listen-address 127.0.0.1:{port} --metrics-bind-address 127.0.0.1:{ports.pprof}
  --endpoint 'postgres://postgres@127.0.0.1:{postgres.port}/kine?sslmode=disable'
companions:
  postgres:
    environment:
      LC_ALL: C.UTF-8
    prepare: |
      PATH="$PATH:$(ls -d /usr/lib/postgresql/*/bin | tail -1)"
      [ "$(id -u)" != 0 ] || { chown postgres {data}; as='runuser -u postgres --'; }
      $as initdb --pgdata {data}/db --username postgres --auth trust
    command: |
      PATH="$PATH:$(ls -d /usr/lib/postgresql/*/bin | tail -1)"
      [ "$(id -u)" != 0 ] || as='runuser -u postgres --'
      # A killed server that is still a zombie would appear to hold these locks.
      rm -f {data}/db/postmaster.pid {data}/.s.PGSQL.{port}.lock
      exec $as postgres -D {data}/db -p {port} -c listen_addresses=127.0.0.1 -k {data}
    ready: |
      PATH="$PATH:$(ls -d /usr/lib/postgresql/*/bin | tail -1)"
      pg_isready --host 127.0.0.1 --port {port}
    stopSignal: SIGINT
