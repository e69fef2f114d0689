# `promtool test rules` of group starling-work: node bad has what the alert is for, once it has
# lasted, and node good has something that comes near to it.
rule_files: [../rules/records.yaml, ../rules/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: StarlingExecutorLost
    interval: 1m
    input_series:
      - {series: 'starling_executors{instance="bad",state="lost"}', values: '2x30'}
      - {series: 'starling_executors{instance="good",state="lost"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 9m, alertname: StarlingExecutorLost}
      - eval_time: 11m
        alertname: StarlingExecutorLost
        exp_alerts:
          - exp_labels: {state: lost, instance: bad, severity: ticket}
            exp_annotations:
              summary: "2 executors of bad are not heard of"
              runbook_url: docs/alerts.md#starlingexecutorlost
  - name: StarlingExecutorSick
    interval: 1m
    input_series:
      - {series: 'starling_executors_sick{instance="bad"}', values: '2x30'}
      - {series: 'starling_executors_sick{instance="good"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 4m, alertname: StarlingExecutorSick}
      - eval_time: 6m
        alertname: StarlingExecutorSick
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "2 executors of bad fail their jobs"
              runbook_url: docs/alerts.md#starlingexecutorsick
  - name: StarlingSharedDirectoryUnavailable
    interval: 1m
    input_series:
      - {series: 'starling_shared_directory_outages{instance="bad"}', values: '2x30'}
      - {series: 'starling_shared_directory_outages{instance="good"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 1m, alertname: StarlingSharedDirectoryUnavailable}
      - eval_time: 3m
        alertname: StarlingSharedDirectoryUnavailable
        exp_alerts:
          - exp_labels: {instance: bad, severity: page}
            exp_annotations:
              summary: "The shared directory of bad is stalled or not mounted"
              runbook_url: docs/alerts.md#starlingshareddirectoryunavailable
  - name: StarlingNoExecutor
    interval: 1m
    input_series:
      - {series: 'starling_executors{instance="bad",state="alive"}', values: '0x30'}
      - {series: 'starling_executors{instance="good",state="alive"}', values: '0x30'}
      - {series: 'starling_sessions_due{instance="bad"}', values: '3x30'}
      - {series: 'starling_sessions_due{instance="good"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 9m, alertname: StarlingNoExecutor}
      - eval_time: 11m
        alertname: StarlingNoExecutor
        exp_alerts:
          - exp_labels: {state: alive, instance: bad, severity: page}
            exp_annotations:
              summary: "sessions are due at bad, and no executor is there"
              runbook_url: docs/alerts.md#starlingnoexecutor
  - name: StarlingWorkStranded
    interval: 1m
    input_series:
      - {series: 'starling_sessions_stranded{instance="bad"}', values: '3x30'}
      - {series: 'starling_sessions_stranded{instance="good"}', values: '0x30'}
      - {series: 'starling_sessions_stranded{instance="deserted"}', values: '3x30'}
      - {series: 'starling_executors{instance="bad",state="alive"}', values: '2x30'}
      - {series: 'starling_executors{instance="good",state="alive"}', values: '2x30'}
      - {series: 'starling_executors{instance="deserted",state="alive"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 9m, alertname: StarlingWorkStranded}
      - eval_time: 11m
        alertname: StarlingWorkStranded
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "no executor of bad can run 3 of the sessions that are due"
              runbook_url: docs/alerts.md#starlingworkstranded
  - name: StarlingQueueStands
    interval: 1m
    input_series:
      - {series: 'starling_sessions_due{instance="bad"}', values: '0x5 4x60'}
      - {series: 'starling_sessions_due{instance="good"}', values: '4x20 0 4x60'}
    alert_rule_test:
      - {eval_time: 30m, alertname: StarlingQueueStands}
      - eval_time: 38m
        alertname: StarlingQueueStands
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "sessions are due at bad that no executor takes"
              runbook_url: docs/alerts.md#starlingqueuestands
  - name: StarlingAttemptsStall
    interval: 1m
    input_series:
      - {series: 'starling_attempts_total{instance="bad",outcome="STALLED"}', values: '0x5 6x60'}
      - {series: 'starling_attempts_total{instance="good",outcome="STALLED"}', values: '0x5 1x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingAttemptsStall}
      - eval_time: 30m
        alertname: StarlingAttemptsStall
        exp_alerts:
          - exp_labels: {outcome: 'STALLED', instance: bad, severity: ticket}
            exp_annotations:
              summary: "bad has lost 6 attempts within an hour"
              runbook_url: docs/alerts.md#starlingattemptsstall
  - name: StarlingAttemptsFail
    interval: 1m
    input_series:
      - {series: 'starling_attempts_total{instance="bad",outcome="FAILED"}', values: '0+3x90'}
      - {series: 'starling_attempts_total{instance="good",outcome="FAILED"}', values: '0x90'}
      - {series: 'starling_attempts_total{instance="bad",outcome="COMPLETED"}', values: '0+1x90'}
      - {series: 'starling_attempts_total{instance="good",outcome="COMPLETED"}', values: '0+4x90'}
    alert_rule_test:
      - {eval_time: 10m, alertname: StarlingAttemptsFail}
      - eval_time: 60m
        alertname: StarlingAttemptsFail
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "75% of the attempts at bad fail"
              runbook_url: docs/alerts.md#starlingattemptsfail
  - name: StarlingPolicyFails
    interval: 1m
    input_series:
      - {series: 'starling_policy_failures_total{instance="bad",rule="pinned"}', values: '0x5 1x20'}
      - {series: 'starling_policy_failures_total{instance="good",rule="pinned"}', values: '3x25'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingPolicyFails}
      - eval_time: 8m
        alertname: StarlingPolicyFails
        exp_alerts:
          - exp_labels: {rule: pinned, instance: bad, severity: ticket}
            exp_annotations:
              summary: "rule pinned of bad can't be evaluated, and denies"
              runbook_url: docs/alerts.md#starlingpolicyfails
