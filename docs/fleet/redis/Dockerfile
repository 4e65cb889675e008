# The image of raft-crucible with the two packages that a queue on Redis needs:
#   docker build -t raft-crucible/worker:0.1.0 docs/fleet/redis
ARG REFERENCE=raft-crucible/reference:0.1.0
FROM ${REFERENCE}
# package.json lists both for development, which --omit=dev alone would leave out.
RUN npm install --prefix /opt/raft-crucible --omit=dev --ignore-scripts --save-prod \
    bullmq@6.9.14 ioredis@6.2.0 \
    && cd /opt/raft-crucible && node -e "require('bullmq'); require('ioredis')"
CMD ["worker", "--help"]
