# The image of raft-crucible with kubectl, for job.yaml. With a kubectl for Linux in this directory:
#   docker build -t raft-crucible/kubectl:0.1.0 .
ARG REFERENCE=raft-crucible/reference:0.1.0
FROM ${REFERENCE}
COPY kubectl /usr/local/bin/
