# What an operator must act upon. severity page: now; ticket: within days. What each means,
# and what to do, is in the section of docs/alerts.md that bears its name (a test holds
# that); write the address at which you keep that page in front of runbook_url.
groups:
  - name: starling-node
    rules:
      - alert: StarlingNodeDown
        expr: up{job="starling"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} doesn't answer"
          runbook_url: docs/alerts.md#starlingnodedown
      - alert: StarlingNotReady
        expr: starling_ready == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} takes no work"
          runbook_url: docs/alerts.md#starlingnotready
      - alert: StarlingWarns
        expr: starling_warnings > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} messages for its operator at /readyz"
          runbook_url: docs/alerts.md#starlingwarns
      - alert: StarlingErrors
        expr: instance:starling_http_errors:ratio5m > 0.05 and instance:starling_http_requests:rate5m > 0.2
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of all requests with 5xx"
          runbook_url: docs/alerts.md#starlingerrors
      - alert: StarlingFilesOpen
        expr: process_open_fds{job="starling"} / process_max_fds{job="starling"} > 0.8
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the files open that it may"
          runbook_url: docs/alerts.md#starlingfilesopen
  - name: starling-log
    rules:
      - alert: StarlingNoLeader
        expr: starling_log_led == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} reaches nobody who leads the log"
          runbook_url: docs/alerts.md#starlingnoleader
      - alert: StarlingNoVoterSpare
        expr: |
          instance:starling_voters:spare < 1
            and on (instance) count by (instance) (starling_peer_info{role=~"leader|voter"}) > 2
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "as {{ $labels.instance }} sees it, one more failure stops the log"
          runbook_url: docs/alerts.md#starlingnovoterspare
      - alert: StarlingOldCopy
        expr: starling_log_age_seconds > 60
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "the copy of the record at {{ $labels.instance }} may be {{ $value | humanizeDuration }} old"
          runbook_url: docs/alerts.md#starlingoldcopy
      - alert: StarlingCopyBehind
        expr: starling_peer_lag_entries > 10000 and on (instance, peer) starling_peer_info{state="alive"}
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "the copy of {{ $labels.peer }} lacks {{ $value }} entries, as {{ $labels.instance }} sees it"
          runbook_url: docs/alerts.md#starlingcopybehind
      - alert: StarlingOutboxWaits
        expr: starling_outbox_oldest_seconds > 120
        for: 3m
        labels: {severity: ticket}
        annotations:
          summary: "records have waited at {{ $labels.instance }} for {{ $value | humanizeDuration }}"
          runbook_url: docs/alerts.md#starlingoutboxwaits
      - alert: StarlingLedgerRefuses
        expr: increase(starling_log_records_rejected_total[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "the record has refused what {{ $labels.instance }} handed in"
          runbook_url: docs/alerts.md#starlingledgerrefuses
      - alert: StarlingCommandDropped
        expr: increase(starling_dropped_commands_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has dropped an invalid entry for the history or the ledger"
          runbook_url: docs/alerts.md#starlingcommanddropped
      - alert: StarlingInvalidChange
        expr: increase(starling_invalid_changes_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has made an invalid change to a job"
          runbook_url: docs/alerts.md#starlinginvalidchange
      - alert: StarlingJobQuarantined
        expr: starling_sessions_quarantined > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has quarantined {{ $value }} of its jobs after panics"
          runbook_url: docs/alerts.md#starlingjobquarantined
      - alert: StarlingUnpriced
        expr: increase(starling_unpriced_attempts_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} could not price what was used"
          runbook_url: docs/alerts.md#starlingunpriced
      - alert: StarlingAuditGaps
        expr: increase(starling_audit_uncounted_total[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "not every refusal at {{ $labels.instance }} is in its audit trail"
          runbook_url: docs/alerts.md#starlingauditgaps
  - name: starling-federation
    rules:
      - alert: StarlingPeerGone
        expr: starling_peer_info{state=~"dead|unknown",role=~"leader|voter|replica"} == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has not heard of {{ $labels.peer }} for 10 minutes"
          runbook_url: docs/alerts.md#starlingpeergone
      - alert: StarlingFlapping
        expr: changes(starling_federation_members{state="alive"}[15m]) > 6
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "nodes come and go as {{ $labels.instance }} sees it"
          runbook_url: docs/alerts.md#starlingflapping
      - alert: StarlingImpostor
        expr: starling_peer_info{state="impostor"} == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "another node answers at the address of {{ $labels.peer }}"
          runbook_url: docs/alerts.md#starlingimpostor
      - alert: StarlingRevokedCalls
        expr: increase(starling_line_refused_total{reason="revoked"}[10m]) > 0
        labels: {severity: page}
        annotations:
          summary: "somebody calls {{ $labels.instance }} with a revoked certificate"
          runbook_url: docs/alerts.md#starlingrevokedcalls
      - alert: StarlingStrangersCall
        expr: sum by (instance) (increase(starling_line_refused_total{reason=~"certificate|version|name|federation"}[15m])) > 20
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "connections without a good certificate come to {{ $labels.instance }} all the time"
          runbook_url: docs/alerts.md#starlingstrangerscall
      - alert: StarlingGossipKeysDiffer
        expr: increase(starling_gossip_refused_total{reason="keys"}[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} can't read some gossip"
          runbook_url: docs/alerts.md#starlinggossipkeysdiffer
      - alert: StarlingNameTaken
        expr: increase(starling_gossip_refused_total{reason=~"name|collision"}[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "as {{ $labels.instance }} sees it, two nodes go by one name, or can't be told apart"
          runbook_url: docs/alerts.md#starlingnametaken
      - alert: StarlingClockDiffers
        expr: abs(starling_peer_clock_skew_seconds) > 10
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the clocks of {{ $labels.instance }} and {{ $labels.peer }} differ by {{ $value | humanizeDuration }}"
          runbook_url: docs/alerts.md#starlingclockdiffers
      - alert: StarlingClockOff
        expr: abs(instance:starling_clock:offset_seconds) > 10
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          runbook_url: docs/alerts.md#starlingclockoff
      - alert: StarlingVersionsDiffer
        expr: count by (instance) (count by (instance, version) (starling_peer_info{state="alive"})) > 1
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "as {{ $labels.instance }} sees it, nodes have run different versions for a day"
          runbook_url: docs/alerts.md#starlingversionsdiffer
      - alert: StarlingBadOffers
        expr: sum by (instance) (increase(starling_peer_answer_seconds_count{outcome=~"wrong|broken"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "another node has answered {{ $labels.instance }} with what makes no sense"
          runbook_url: docs/alerts.md#starlingbadoffers
  - name: starling-disk
    rules:
      - alert: StarlingStoreFails
        expr: increase(starling_store_failures_total[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} can't write to its store"
          runbook_url: docs/alerts.md#starlingstorefails
      - alert: StarlingStoreSlow
        expr: instance:starling_store_commit_seconds:p99 > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "commits at {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          runbook_url: docs/alerts.md#starlingstoreslow
      - alert: StarlingDiskFull
        expr: starling_data_free_bytes >= 0 and starling_data_free_bytes < 2 * 1024 * 1024 * 1024
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk left"
          runbook_url: docs/alerts.md#starlingdiskfull
      - alert: StarlingDiskFills
        expr: predict_linear(starling_data_free_bytes[6h], 86400) < 0 and starling_data_free_bytes >= 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "the disk of {{ $labels.instance }} will be full within a day"
          runbook_url: docs/alerts.md#starlingdiskfills
      - alert: StarlingUploadsFull
        expr: starling_uploads_bytes > 0.9 * starling_uploads_space_bytes
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "executors of {{ $labels.instance }} will soon have no room for files"
          runbook_url: docs/alerts.md#starlinguploadsfull
  - name: starling-keys
    rules:
      - alert: StarlingCertificateEnds
        expr: starling_certificate_expires_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "the {{ $labels.source }} certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          runbook_url: docs/alerts.md#starlingcertificateends
      - alert: StarlingCertificateEnded
        expr: starling_certificate_expires_timestamp_seconds - time() < 86400
        labels: {severity: page}
        annotations:
          summary: "the {{ $labels.source }} certificate of {{ $labels.instance }} ends within a day, or has"
          runbook_url: docs/alerts.md#starlingcertificateended
      - alert: StarlingReloadFails
        expr: starling_reload_failing == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the new files of {{ $labels.source }} at {{ $labels.instance }} can't be used"
          runbook_url: docs/alerts.md#starlingreloadfails
      - alert: StarlingIssuerKeysOld
        expr: starling_issuer_keys_age_seconds > 3600 or starling_issuer_keys_age_seconds < 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} can't fetch the keys of {{ $labels.issuer }}"
          runbook_url: docs/alerts.md#starlingissuerkeysold
  - name: starling-work
    rules:
      - alert: StarlingExecutorLost
        expr: starling_executors{state="lost"} > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} executors of {{ $labels.instance }} are not heard of"
          runbook_url: docs/alerts.md#starlingexecutorlost
      - alert: StarlingExecutorSick
        expr: starling_executors_sick > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} executors of {{ $labels.instance }} fail their jobs"
          runbook_url: docs/alerts.md#starlingexecutorsick
      - alert: StarlingSharedDirectoryUnavailable
        expr: starling_shared_directory_outages > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The shared directory of {{ $labels.instance }} is stalled or not mounted"
          runbook_url: docs/alerts.md#starlingshareddirectoryunavailable
      - alert: StarlingNoExecutor
        expr: starling_executors{state="alive"} == 0 and on (instance) starling_sessions_due > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "sessions are due at {{ $labels.instance }}, and no executor is there"
          runbook_url: docs/alerts.md#starlingnoexecutor
      - alert: StarlingWorkStranded
        expr: starling_sessions_stranded > 0 unless on (instance) starling_executors{state="alive"} == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "no executor of {{ $labels.instance }} can run {{ $value }} of the sessions that are due"
          runbook_url: docs/alerts.md#starlingworkstranded
      - alert: StarlingQueueStands
        expr: starling_sessions_due > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "sessions are due at {{ $labels.instance }} that no executor takes"
          runbook_url: docs/alerts.md#starlingqueuestands
      - alert: StarlingAttemptsStall
        expr: increase(starling_attempts_total{outcome="STALLED"}[1h]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has lost {{ $value | humanize }} attempts within an hour"
          runbook_url: docs/alerts.md#starlingattemptsstall
      - alert: StarlingAttemptsFail
        expr: |
          sum by (instance) (increase(starling_attempts_total{outcome=~"FAILED|ABANDONED|STALLED"}[1h])) / sum by (instance) (increase(starling_attempts_total[1h])) > 0.5
            and on (instance) sum by (instance) (increase(starling_attempts_total[1h])) > 20
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the attempts at {{ $labels.instance }} fail"
          runbook_url: docs/alerts.md#starlingattemptsfail
      - alert: StarlingPolicyFails
        expr: increase(starling_policy_failures_total[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "rule {{ $labels.rule }} of {{ $labels.instance }} can't be evaluated, and denies"
          runbook_url: docs/alerts.md#starlingpolicyfails
  - name: starling-clients
    rules:
      - alert: StarlingThrottles
        expr: sum by (instance, by) (increase(starling_http_throttled_total{by!="failed-logins"}[15m])) > 500
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} refuses requests by {{ $labels.by }} for being too many"
          runbook_url: docs/alerts.md#starlingthrottles
      - alert: StarlingFailedLogins
        expr: increase(starling_http_throttled_total{by="failed-logins"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "somebody tries bad tokens at {{ $labels.instance }}"
          runbook_url: docs/alerts.md#starlingfailedlogins
      - alert: StarlingConnectionsRefused
        expr: increase(starling_http_refused_connections_total[15m]) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has more connections than it takes"
          runbook_url: docs/alerts.md#starlingconnectionsrefused
