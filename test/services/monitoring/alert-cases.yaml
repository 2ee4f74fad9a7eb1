# Cases for promtool test rules. An underscore is a missing sample.
rule_files: [../../../packaging/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: silent nodes of the guide's job, the chart's job and a job that has answered before
    interval: 1m
    input_series:
      - { series: 'up{job="strongroom",instance="a"}', values: 1x20 }
      - { series: 'up{job="strongroom",instance="b"}', values: 1x9 0x10 }
      - { series: 'up{job="strongroom",instance="c"}', values: 0x20 }
      - { series: 'up{job="chart",instance="d",part="strongroom-server"}', values: 1x9 0x10 }
      - { series: 'up{job="renamed",instance="e"}', values: 1x9 0x10 }
      - { series: 'strongroom_raft_has_leader{job="renamed",instance="e"}', values: 1x9 stale }
      - { series: 'up{job="strongroom-controller-metrics",instance="f"}', values: 0x20 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="StrongroomNodeSilent",instance="c"}', value: 1 }]
      - expr: count by (job) (ALERTS{alertstate="firing",alertname="StrongroomMajoritySilent",severity="critical"})
        eval_time: 20m
        exp_samples:
          - { labels: '{job="strongroom"}', value: 1 }
          - { labels: '{job="chart"}', value: 1 }
          - { labels: '{job="renamed"}', value: 1 }

  - name: a job without targets
    interval: 1m
    input_series:
      - { series: 'up{job="strongroom",instance="a"}', values: _x4 1x20 }
      - { series: 'up{job="chart",instance="d",part="strongroom-server"}', values: _x4 1x5 stale }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="StrongroomNotScraped"}', value: 1 }]
      - expr: ALERTS
        eval_time: 8m
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="StrongroomNotScraped",job="chart"}', value: 1 }]

  - name: one alert for each node's condition, and one for the cluster's
    interval: 1m
    input_series:
      - { series: 'up{job="strongroom",instance="a"}', values: 1x9 }
      - { series: 'strongroom_condition{job="strongroom",instance="a",kind="sealed",severity="critical",scope="node"}', values: 1x9 }
      - { series: 'strongroom_condition{job="strongroom",instance="b",kind="sealed",severity="critical",scope="node"}', values: 0x9 }
      - { series: 'strongroom_condition{job="strongroom",instance="b",kind="ca_expiring",severity="warning",scope="cluster"}', values: 2x9 }
      - { series: 'strongroom_condition{job="strongroom",instance="c",kind="ca_expiring",severity="warning",scope="cluster"}', values: 2x9 }
    promql_expr_test:
      - expr: count by (kind, instance, severity) (ALERTS{alertstate="firing",alertname="StrongroomCondition"})
        eval_time: 6m
        exp_samples:
          - { labels: '{kind="sealed",instance="a",severity="critical"}', value: 1 }
          - { labels: '{kind="ca_expiring",severity="warning"}', value: 1 }

  - name: a node that is down, sealed and then unchecked keeps its alert, but not one that another node has cleared
    interval: 1m
    input_series:
      - { series: 'up{job="strongroom",instance="a"}', values: 1 1 0 0 1 1 1 1 1 }
      - { series: 'vault_core_unsealed{job="strongroom",instance="a"}', values: 1 1 stale _ 0 0 1 1 1 }
      - { series: 'strongroom_condition_unknown{job="strongroom",instance="a",kind="audit_device_failing"}', values: _x6 1 1 stale }
      - series: 'strongroom_condition{job="strongroom",instance="a",kind="audit_device_failing",severity="critical",scope="node"}'
        values: 1 1 stale _x5 0
      - { series: 'strongroom_condition{job="strongroom",instance="a",kind="backup_old",severity="critical",scope="cluster"}', values: 1 1 stale }
      - { series: 'strongroom_condition{job="strongroom",instance="b",kind="backup_old",severity="critical",scope="cluster"}', values: 1 1 0x6 }
    promql_expr_test:
      - expr: sum by (kind) (count_over_time(ALERTS{alertstate="firing",alertname="StrongroomCondition"}[10m]))
        eval_time: 8m
        exp_samples:
          - { labels: '{kind="audit_device_failing"}', value: 7 }
          - { labels: '{kind="backup_old"}', value: 1 }
