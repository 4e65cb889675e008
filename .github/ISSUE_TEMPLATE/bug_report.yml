name: Bug report
description: raft-crucible crashes, reports a false finding, or misses a violation.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >
        Report a defect of the tested store to that store's maintainers. If a finding is labelled
        `possible vulnerability`, do not post its request, log or run directory here; read
        SECURITY.md first.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations: { required: true }
  - type: textarea
    id: reproduce
    attributes:
      label: Command or test that reproduces it
      description: Include the seed, and say whether it fails every time.
      render: shell
    validations: { required: true }
  - type: textarea
    id: output
    attributes:
      label: Output
      description: >
        Paste the end of the output, or attach the run's `summary.md`. For a wrong result of a
        check, attach the plan or the history too. Histories contain the keys and values that
        the clients saw.
  - type: input
    id: store
    attributes:
      label: Tested store and its version
      placeholder: etcd 3.7.5, as local processes
  - type: textarea
    id: environment
    attributes:
      label: Environment
      description: >
        Give the output of `npx crucible --version` and `node --version`, your operating system,
        the number of cores, and whether you ran as root.
    validations: { required: true }
