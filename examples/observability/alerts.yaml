# Alert rules for disco. Each has a section of the same name in docs/reference/alerts.md; replace that path with the URL
# where you host the page.
groups:
  - name: disco
    rules:
      - alert: DiscoTargetDown
        expr: 'up{job=~"disco.*"} == 0'
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} at {{ $labels.instance }} is not responding'
          runbook_url: docs/reference/alerts.md#discotargetdown
      - alert: DiscoNoLeader
        expr: 'consul_problems{code="no-leader"} > 0'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the server {{ $labels.instance }} has no leader, so nothing can be written'
          runbook_url: docs/reference/alerts.md#disconoleader
      - alert: DiscoServerUnhealthy
        expr: 'max(consul_problems{code=~"server-unhealthy|server-failed"}) > 0'
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'a server is unhealthy'
          runbook_url: docs/reference/alerts.md#discoserverunhealthy
      - alert: DiscoServerLost
        expr: 'max(consul_problems{code="server-lost"}) > 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} servers failed and were removed with their services'
          runbook_url: docs/reference/alerts.md#discoserverlost
      - alert: DiscoCannotWrite
        expr: 'max by (code) (consul_problems{code=~"server-stopped|etcd-no-space|etcd-unreachable|etcd-refused"}) > 0'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'a server cannot write ({{ $labels.code }})'
          runbook_url: docs/reference/alerts.md#discocannotwrite
      - alert: DiscoDiskLow
        expr: 'max(consul_problems{code="disk-full"}) > 0'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the disk of a server is full, or has less than 256 MiB left'
          runbook_url: docs/reference/alerts.md#discodisklow
      - alert: DiscoStateLarge
        expr: 'max(consul_problems{code="state-large"}) > 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the state uses more than 70% of its quota'
          runbook_url: docs/reference/alerts.md#discostatelarge
      - alert: DiscoStateFull
        expr: 'max(consul_problems{code="state-full"}) > 0'
        for: 0m
        labels: { severity: critical }
        annotations:
          summary: 'the state has reached its quota, so writes that grow it are rejected'
          runbook_url: docs/reference/alerts.md#discostatefull
      - alert: DiscoNoReserve
        expr: 'max(consul_problems{code="no-spare-server"}) > 0'
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'one more server failure will stop all writes'
          runbook_url: docs/reference/alerts.md#disconoreserve
      - alert: DiscoBackupOld
        expr: 'max(consul_problems{code="backup-old"}) > 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'no server has a backup from the last two intervals'
          runbook_url: docs/reference/alerts.md#discobackupold
      - alert: DiscoBackupFailing
        expr: 'max(consul_problems{code="backup-failed"}) > 0'
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'the leader cannot save or send its backups'
          runbook_url: docs/reference/alerts.md#discobackupfailing
      - alert: DiscoAgentFailed
        expr: 'sum(consul_problems{code=~"member-failed|server-failed"}) > 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} agents have failed'
          runbook_url: docs/reference/alerts.md#discoagentfailed
      - alert: DiscoCertificateExpires
        expr: 'min by (instance) ({__name__=~"consul_(agent_tls_cert|agent_https_cert|mesh_active_root_ca)_expiry"}) < 7 * 86400'
        for: 1h
        labels: { severity: critical }
        annotations:
          summary: 'a certificate of {{ $labels.instance }} expires within 7 days'
          runbook_url: docs/reference/alerts.md#discocertificateexpires
      - alert: DiscoMainThreadBlocked
        expr: 'min_over_time(consul_runtime_event_loop_delay_max_ms[5m]) > 500'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the main thread of {{ $labels.instance }} is repeatedly blocked'
          runbook_url: docs/reference/alerts.md#discomainthreadblocked
      - alert: DiscoWritesSlow
        expr: 'max(consul_raft_commitTime{quantile="0.5"}) > 250'
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'half of the writes take longer than 250 ms'
          runbook_url: docs/reference/alerts.md#discowritesslow
      - alert: DiscoRegistratorCutOff
        expr: 'disco_registrator_registry_reachable == 0 or disco_registrator_source_connected == 0'
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'disco-registrator at {{ $labels.instance }} cannot reach its agent or Docker'
          runbook_url: docs/reference/alerts.md#discoregistratorcutoff
      - alert: DiscoServicesPending
        expr: 'disco_registrator_services_pending > 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} services are not registered'
          runbook_url: docs/reference/alerts.md#discoservicespending
      - alert: DiscoTemplateNotReady
        expr: 'disco_template_ready == 0 or disco_template_watches_failing > 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'disco-template at {{ $labels.instance }} is missing data'
          runbook_url: docs/reference/alerts.md#discotemplatenotready
      - alert: DiscoTemplateFailed
        expr: 'increase(disco_template_refused_total[10m]) + increase(disco_template_rolled_back_total[10m]) + increase(disco_template_failed_total[10m]) > 0'
        for: 0m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.destination }} was not updated'
          runbook_url: docs/reference/alerts.md#discotemplatefailed
      - alert: DiscoHaproxyOutdated
        expr: 'disco_haproxy_applied == 0 or disco_haproxy_up == 0'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'HAProxy does not have the newest servers'
          runbook_url: docs/reference/alerts.md#discohaproxyoutdated
      - alert: DiscoCommandDown
        expr: 'disco_env_command_running == 0'
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'the command of disco-env at {{ $labels.instance }} is not running'
          runbook_url: docs/reference/alerts.md#discocommanddown
      - alert: DiscoChangesSlow
        expr: 'histogram_quantile(0.9, sum by (le) (rate(disco_propagation_seconds_bucket{step="total"}[15m]))) > 10'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'changes take more than 10 s to reach all programs'
          runbook_url: docs/reference/alerts.md#discochangesslow
      - alert: DiscoServiceProtected
        expr: 'max(consul_state_protected_services) > 0'
        for: 0m
        labels: { severity: critical }
        annotations:
          summary: 'most instances of {{ $value }} services failed within a minute; responses keep the last healthy ones'
          runbook_url: docs/reference/alerts.md#discoserviceprotected
      - alert: DiscoRouteDown
        expr: 'sum(consul_problems{code=~"route-down|route-refused"}) > 0'
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} routes are down; disco routes lists them'
          runbook_url: docs/reference/alerts.md#discoroutedown
      - alert: DiscoRouteErrors
        expr: 'sum by (route) (rate(disco_route_errors_total[5m])) / sum by (route) (rate(disco_route_requests_total[5m])) > 0.05 and sum by (route) (increase(disco_route_errors_total[5m])) >= 5'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests for {{ $labels.route }} fail'
          runbook_url: docs/reference/alerts.md#discorouteerrors
      - alert: DiscoRouteCertificateExpires
        expr: 'min by (route) (disco_route_certificate_expiry_seconds) - time() < 86400 or (min by (route) (disco_route_certificate_expiry_seconds) - time() < 7 * 86400 and min by (route) (disco_route_certificate_expiry_seconds) == min by (route) (disco_route_certificate_expiry_seconds offset 7d))'
        for: 1h
        labels: { severity: critical }
        annotations:
          summary: 'the certificate of {{ $labels.route }} expires in {{ $value | humanizeDuration }}'
          runbook_url: docs/reference/alerts.md#discoroutecertificateexpires
      - alert: DiscoEdgeProgramDown
        expr: 'disco_edge_program_up == 0'
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'the {{ $labels.program }} of disco-edge at {{ $labels.instance }} is not responding'
          runbook_url: docs/reference/alerts.md#discoedgeprogramdown
      - alert: DiscoBalancerDown
        expr: 'max by (code) (consul_problems{code=~"balancer-missing|balancer-down|balancer-not-ready|port-in-use"}) > 0'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'a balancer is not working ({{ $labels.code }})'
          runbook_url: docs/reference/alerts.md#discobalancerdown
      - alert: DiscoServiceDown
        expr: 'max(consul_problems{code="service-down"}) > 0'
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} services have no healthy instance; disco status lists them'
          runbook_url: docs/reference/alerts.md#discoservicedown
      - alert: DiscoProblem
        expr: 'max by (code) (consul_problems{code!~"no-leader|server-unhealthy|server-failed|server-lost|server-stopped|etcd-no-space|etcd-unreachable|etcd-refused|disk-full|state-large|state-full|no-spare-server|backup-old|backup-failed|member-failed|route-down|route-refused|balancer-missing|balancer-down|balancer-not-ready|port-in-use|service-down|maintenance|service-maintenance|service-critical|service-warning"}) > 0'
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'disco status reports {{ $labels.code }}'
          runbook_url: docs/reference/alerts.md#discoproblem
      - alert: DiscoVerdictMissing
        expr: 'count(consul_raft_known_leader) unless count(consul_verdict_ok)'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'no server reports a status, so most alerts cannot fire'
          runbook_url: docs/reference/alerts.md#discoverdictmissing
