# Needs a pipeline schedule, and WEBHOOK among the variables of the project.
nightly:
  image: node:22
  rules: [{ if: $CI_PIPELINE_SOURCE == "schedule" }]
  timeout: 5h
  script:
    - npm ci
    - REPORT_URL="$CI_JOB_URL/artifacts/file/public/index.html" ./nightly.sh
  cache: { key: nights, paths: [nights], when: always }
  artifacts: { paths: [public, nights], access: developer, when: always, expire_in: 7 days }
