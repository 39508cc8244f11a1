site_name: dra-scheduler
site_dir: build/site
# The site then works from a folder, without a server.
use_directory_urls: false
theme:
  name: readthedocs
  highlightjs: false
extra_css: [tables.css]
extra_javascript: [diagrams.js]
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
# Pages that have moved. Each only says where its sections are now.
not_in_nav: |
  operate/opt-in.md
  operate/kube-scheduler.md
  operate/sole-scheduler.md
  use/queue-edits.md
  use/placement.md

nav:
  - index.md
  - Start:
      - start/tutorial.md
      - start/trial.md
      - start/concepts.md
      - start/bind-and-gate.md
  - Run jobs:
      - use/first-job.md
      - use/devices.md
      - use/fractions.md
      - use/workloads.md
      - use/gangs.md
      - use/serving.md
      - use/waiting.md
      - use/preemption.md
  - Share a cluster:
      - use/queues.md
      - use/models.md
      - operate/recipes.md
      - operate/gpu-hours.md
      - use/idle-gpus.md
      - use/failures.md
      - operate/tenants.md
  - Operate:
      - operate/install.md
      - operate/other-schedulers.md
      - use/kueue.md
      - use/migrating.md
      - operate/upgrading.md
      - operate/scaling.md
      - use/web-view.md
      - use/capacity-planning.md
      - operate/troubleshooting.md
  - Nodes:
      - nodes/setup.md
      - nodes/autoscalers.md
      - nodes/karpenter.md
      - nodes/cluster-api.md
      - nodes/planning.md
      - nodes/providers.md
  - Reference:
      - reference/cli.md
      - reference/json.md
      - reference/input-files.md
      - reference/settings.md
      - reference/messages.md
      - reference/job-rules.md
      - reference/placement.md
      - reference/queue-rules.md
      - reference/gpu-health-rules.md
      - reference/operating-rules.md
      - reference/node-rules.md
      - reference/queue-fields.md
      - reference/node-fields.md
      - reference/record-fields.md
      - reference/metrics.md
      - reference/labels.md
      - reference/limits.md
      - reference/differences.md
      - reference/public-api.md
      - reference/benchmarks.md
  - Develop:
      - develop/architecture.md
      - develop/decisions.md
      - develop/binding.md
      - develop/order.md
      - develop/victims.md
      - develop/reservations.md
      - develop/testing.md
      - develop/releasing.md
