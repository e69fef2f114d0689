# `promtool test rules` of group starling-log: node bad has what the alert is for, once it has
# lasted, and node good has something that comes near to it.
rule_files: [../rules/records.yaml, ../rules/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: StarlingNoLeader
    interval: 1m
    input_series:
      - {series: 'starling_log_led{instance="bad"}', values: '1 0x9'}
      - {series: 'starling_log_led{instance="good"}', values: '1x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: StarlingNoLeader}
      - eval_time: 3m
        alertname: StarlingNoLeader
        exp_alerts:
          - exp_labels: {instance: bad, severity: page}
            exp_annotations:
              summary: "bad reaches nobody who leads the log"
              runbook_url: docs/alerts.md#starlingnoleader
  - name: StarlingNoVoterSpare
    interval: 1m
    input_series:
      - {series: 'starling_peer_info{instance="bad",peer="a",role="leader",state="alive",version="1"}', values: '1x30'}
      - {series: 'starling_peer_info{instance="good",peer="a",role="leader",state="alive",version="1"}', values: '1x30'}
      - {series: 'starling_peer_info{instance="bad",peer="b",role="voter",state="alive",version="1"}', values: '1x30'}
      - {series: 'starling_peer_info{instance="good",peer="b",role="voter",state="alive",version="1"}', values: '1x30'}
      - {series: 'starling_peer_info{instance="bad",peer="c",role="voter",state="alive",version="1"}', values: '1 _x30'}
      - {series: 'starling_peer_info{instance="good",peer="c",role="voter",state="alive",version="1"}', values: '1x30'}
      - {series: 'starling_peer_info{instance="bad",peer="c",role="voter",state="dead",version="1"}', values: '_ 1x30'}
    alert_rule_test:
      - {eval_time: 4m, alertname: StarlingNoVoterSpare}
      - eval_time: 12m
        alertname: StarlingNoVoterSpare
        exp_alerts:
          - exp_labels: {instance: bad, severity: page}
            exp_annotations:
              summary: "as bad sees it, one more failure stops the log"
              runbook_url: docs/alerts.md#starlingnovoterspare
  - name: StarlingOldCopy
    interval: 1m
    input_series:
      - {series: 'starling_log_age_seconds{instance="bad"}', values: '90x9'}
      - {series: 'starling_log_age_seconds{instance="good"}', values: '3x9'}
    alert_rule_test:
      - {eval_time: 1m, alertname: StarlingOldCopy}
      - eval_time: 3m
        alertname: StarlingOldCopy
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "the copy of the record at bad may be 1m 30s old"
              runbook_url: docs/alerts.md#starlingoldcopy
  - name: StarlingCopyBehind
    interval: 1m
    input_series:
      - {series: 'starling_peer_lag_entries{instance="bad",peer="c"}', values: '20000x30'}
      - {series: 'starling_peer_lag_entries{instance="good",peer="c"}', values: '10x30'}
      - {series: 'starling_peer_info{instance="bad",peer="c",role="voter",state="alive",version="1"}', values: '1x30'}
      - {series: 'starling_peer_info{instance="good",peer="c",role="voter",state="alive",version="1"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: StarlingCopyBehind}
      - eval_time: 16m
        alertname: StarlingCopyBehind
        exp_alerts:
          - exp_labels: {peer: c, instance: bad, severity: ticket}
            exp_annotations:
              summary: "the copy of c lacks 20000 entries, as bad sees it"
              runbook_url: docs/alerts.md#starlingcopybehind
  - name: StarlingOutboxWaits
    interval: 1m
    input_series:
      - {series: 'starling_outbox_oldest_seconds{instance="bad"}', values: '300x9'}
      - {series: 'starling_outbox_oldest_seconds{instance="good"}', values: '1x9'}
    alert_rule_test:
      - {eval_time: 2m, alertname: StarlingOutboxWaits}
      - eval_time: 4m
        alertname: StarlingOutboxWaits
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "records have waited at bad for 5m 0s"
              runbook_url: docs/alerts.md#starlingoutboxwaits
  - name: StarlingLedgerRefuses
    interval: 1m
    input_series:
      - {series: 'starling_log_records_rejected_total{instance="bad"}', values: '0x5 1x20'}
      - {series: 'starling_log_records_rejected_total{instance="good"}', values: '7x25'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingLedgerRefuses}
      - eval_time: 8m
        alertname: StarlingLedgerRefuses
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "the record has refused what bad handed in"
              runbook_url: docs/alerts.md#starlingledgerrefuses
  - name: StarlingCommandDropped
    interval: 1m
    input_series:
      - {series: 'starling_dropped_commands_total{instance="bad"}', values: '0x5 1x20'}
      - {series: 'starling_dropped_commands_total{instance="good"}', values: '7x25'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingCommandDropped}
      - eval_time: 8m
        alertname: StarlingCommandDropped
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "bad has dropped an invalid entry for the history or the ledger"
              runbook_url: docs/alerts.md#starlingcommanddropped
  - name: StarlingInvalidChange
    interval: 1m
    input_series:
      - {series: 'starling_invalid_changes_total{instance="bad",kind="stale"}', values: '0x5 1x20'}
      - {series: 'starling_invalid_changes_total{instance="good",kind="stale"}', values: '7x25'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingInvalidChange}
      - eval_time: 8m
        alertname: StarlingInvalidChange
        exp_alerts:
          - exp_labels: {instance: bad, kind: stale, severity: ticket}
            exp_annotations:
              summary: "bad has made an invalid change to a job"
              runbook_url: docs/alerts.md#starlinginvalidchange
  - name: StarlingJobQuarantined
    interval: 1m
    input_series:
      - {series: 'starling_sessions_quarantined{instance="bad"}', values: '0x5 1x20'}
      - {series: 'starling_sessions_quarantined{instance="good"}', values: '0x25'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingJobQuarantined}
      - eval_time: 8m
        alertname: StarlingJobQuarantined
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "bad has quarantined 1 of its jobs after panics"
              runbook_url: docs/alerts.md#starlingjobquarantined
  - name: StarlingUnpriced
    interval: 1m
    input_series:
      - {series: 'starling_unpriced_attempts_total{instance="bad"}', values: '0x5 1x20'}
      - {series: 'starling_unpriced_attempts_total{instance="good"}', values: '7x25'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingUnpriced}
      - eval_time: 8m
        alertname: StarlingUnpriced
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "bad could not price what was used"
              runbook_url: docs/alerts.md#starlingunpriced
  - name: StarlingAuditGaps
    interval: 1m
    input_series:
      - {series: 'starling_audit_uncounted_total{instance="bad"}', values: '0x5 1x20'}
      - {series: 'starling_audit_uncounted_total{instance="good"}', values: '7x25'}
    alert_rule_test:
      - {eval_time: 5m, alertname: StarlingAuditGaps}
      - eval_time: 8m
        alertname: StarlingAuditGaps
        exp_alerts:
          - exp_labels: {instance: bad, severity: ticket}
            exp_annotations:
              summary: "not every refusal at bad is in its audit trail"
              runbook_url: docs/alerts.md#starlingauditgaps
