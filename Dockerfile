# An image with the reference store and the whole `crucible` command line.
#
#   docker build -t raft-crucible/reference .
#   docker run --rm raft-crucible/reference --help
#
# If no image registry is reachable, .ci/dockerImages creates a base image from the installed Node
# and passes it with --build-arg BASE_IMAGE=...
ARG BASE_IMAGE=node:26-bookworm-slim

FROM ${BASE_IMAGE} AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
# Skip install scripts, since nothing in the image needs to compile an add-on. Like `npm ci`, `npm
# install` uses the versions in the lock file. Unlike it, it tolerates a lock file that lacks the
# optional packages of other platforms.
RUN npm install --ignore-scripts
COPY tsconfig.json tsconfig.build.json LICENSE NOTICE ./
COPY src ./src
COPY models ./models
COPY chaos ./chaos
COPY reports ./reports
# Build the image from the npm tarball, so that both always contain the same files.
RUN npm run --silent build && npm pack --silent --ignore-scripts && \
    tar -xzf raft-crucible-*.tgz && npm prune --omit=dev --ignore-scripts

FROM ${BASE_IMAGE}
LABEL org.opencontainers.image.title="raft-crucible" \
      org.opencontainers.image.licenses="Apache-2.0"
WORKDIR /opt/raft-crucible
COPY --from=build /build/package ./
COPY --from=build /build/node_modules ./node_modules
# These settings make glibc return freed memory (see docs/internals/reference-store.md).
ENV MALLOC_MMAP_THRESHOLD_=32768 MALLOC_TRIM_THRESHOLD_=65536
# Any user can write to /tmp, and the container runtime keeps a member's data there.
WORKDIR /tmp
EXPOSE 2379 2380
ENTRYPOINT ["node", "/opt/raft-crucible/dist/src/cli/main.js"]
CMD ["serve", "--listen-client-urls", "http://0.0.0.0:2379", \
     "--advertise-client-urls", "http://127.0.0.1:2379"]
