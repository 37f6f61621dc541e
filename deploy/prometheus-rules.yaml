# Alerts on /metrics, for any number of clusters in one Prometheus. They need no job name or target
# label: each member names its cluster in the label raft_cluster of seedraft_member_info and
# seedraft_cluster_voters. Clusters of one name, such as staging and production, are kept apart by the
# target labels `cluster` and `namespace`, if your Prometheus adds them. A cluster whose members are all
# down is remembered for a day.
groups:
  - name: seedraft
    rules:
      - alert: SeedraftNoMajority
        expr: |
          (
            max by (cluster, namespace, raft_cluster) (seedraft_cluster_voters)
              - 2 * (
                count by (cluster, namespace, raft_cluster) (seedraft_member_info{vote="voter"})
                or 0 * max by (cluster, namespace, raft_cluster) (seedraft_cluster_voters)
              ) >= 0
          )
          or (
            max by (cluster, namespace, raft_cluster) (last_over_time(seedraft_cluster_voters[1d]))
            unless max by (cluster, namespace, raft_cluster) (seedraft_cluster_voters)
          )
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: no majority of the voters answers"
          description: >-
            Nothing can be written. Start the members that are down again with their data; `seedraft status` says which, and what else helps.
      - alert: SeedraftNoLeader
        expr: |
          sum by (cluster, namespace, raft_cluster) (
            seedraft_raft_is_leader * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
          ) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: no leader"
          description: Writes and linearizable reads wait. `seedraft status` asks every member why it does not lead.
      - alert: SeedraftMemberDown
        expr: |
          max by (cluster, namespace, raft_cluster) (seedraft_cluster_voters)
            - (
              count by (cluster, namespace, raft_cluster) (seedraft_member_info{vote="voter"})
              or 0 * max by (cluster, namespace, raft_cluster) (seedraft_cluster_voters)
            ) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: {{ $value }} of its voters cannot be scraped"
          description: The cluster goes on while a majority is up. `seedraft status` says which member gives no answer, and what helps.
      - alert: SeedraftNothingScraped
        expr: absent(seedraft_is_started)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: No member of any cluster is scraped
          description: Either all of them are down, or Prometheus does not find their port for figures (http-listen).
      - alert: SeedraftStartTakesLong
        expr: seedraft_is_started == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has been starting for 15 minutes"
          description: The first line of its /readyz says what it waits for.
      - alert: SeedraftProblem
        expr: |
          seedraft_problem{code!~"DAMAGED|DISK_FULL|STATE_LIMIT|TIMER_FAILS|EFFECT_FAILS|MIGRATION_FAILS|FIELDS_CONFLICT|COMMITS_STALLED|RESTART_NEEDED|WORK_HELD_BACK|STATE_CORRUPT|STATE_DIVERGED|COMMANDS_PAUSED|TIMERS_PAUSED"}
            * on (cluster, namespace, job, instance) group_left (raft_cluster, name) seedraft_member_info > 0
        for: 5m
        labels: { severity: warning }
        annotations: &problem
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: {{ $labels.name }} reports {{ $labels.code }} {{ $labels.subject }}"
          description: "`seedraft status` and the member's /readyz give the cause and the remedy."
      - alert: SeedraftSevereProblem
        expr: |
          seedraft_problem{code=~"DAMAGED|DISK_FULL|STATE_LIMIT|TIMER_FAILS|EFFECT_FAILS|MIGRATION_FAILS|FIELDS_CONFLICT|COMMITS_STALLED|RESTART_NEEDED|WORK_HELD_BACK|STATE_CORRUPT"}
            * on (cluster, namespace, job, instance) group_left (raft_cluster, name) seedraft_member_info > 0
        for: 1m
        labels: { severity: critical }
        annotations: *problem
      - alert: SeedraftPaused
        expr: |
          max by (cluster, namespace, raft_cluster, switch) (
            seedraft_paused * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
          ) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: {{ $labels.switch }} are paused"
          description: "Once the incident is over, `seedraft resume` ends the pause."
      - alert: SeedraftStateDiverged
        expr: |
          max by (cluster, namespace, raft_cluster, subject) (
            seedraft_problem{code="STATE_DIVERGED"}
              * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
          )
        labels: { severity: critical }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: the state of member {{ $labels.subject }} differs from another member's"
          description: A member that a majority contradicts has stopped; otherwise clients may read different data. `seedraft status` gives the remedy.
      - alert: SeedraftHandlerFails
        expr: |
          sum by (cluster, namespace, raft_cluster, handler) (
            increase(seedraft_handler_calls_total{outcome="failed", kind!="timer"}[10m])
              * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
          ) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: calls of {{ $labels.handler }} fail"
          description: The handler throws or exceeds a limit; such a call changes nothing. The log of the member that ran it has the error.
      - alert: SeedraftFollowerBehind
        expr: |
          seedraft_raft_follower_lag_entries
            * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: a follower is {{ $value }} entries behind"
          description: The next failure may leave no member that can lead. `seedraft status` shows which one is behind.
      - alert: SeedraftElections
        expr: |
          sum by (cluster, namespace, raft_cluster) (
            increase(seedraft_raft_elections_total[10m])
              * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
          ) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: leadership is not stable"
          description: The members' logs name stalls, slow writes and slow links. See docs/operating/troubleshooting.md.
      - alert: SeedraftSlowDisk
        expr: |
          histogram_quantile(0.99, rate(seedraft_store_persist_duration_seconds_bucket[5m]))
            * on (cluster, namespace, job, instance) group_left (raft_cluster, name) seedraft_member_info > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: durable writes of {{ $labels.name }} take long"
          description: A leader whose write takes longer than an election timeout steps down.
      - alert: SeedraftNoBackup
        expr: |
          time()
            - max by (cluster, namespace, raft_cluster) (
              seedraft_backup_last_success_timestamp_seconds
                * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
            )
            > 2 * max by (cluster, namespace, raft_cluster) (
              seedraft_backup_interval_seconds
                * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
            )
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: there has been no backup for two intervals"
          description: The leader makes them; its log and `backup` in its /status say why it cannot. A cluster without a leader makes none.
      - alert: SeedraftNotRestorable
        expr: |
          max by (cluster, namespace, raft_cluster) (
            seedraft_restorable
              * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
          ) == 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: the present state cannot be restored from the object store"
          description: The store has no usable backup, the archive has a gap after the newest, or the leader cannot check. `seedraft status` says which.
      - alert: SeedraftArchiveLags
        expr: |
          max by (cluster, namespace, raft_cluster) (
            seedraft_archive_lag_seconds
              * on (cluster, namespace, job, instance) group_left (raft_cluster) seedraft_member_info
          ) > 60
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.raft_cluster }}: the archive of the log lags by more than a minute"
          description: The loss of all disks would lose those writes. `seedraft status` says why. With an archive-every above 15s, raise this threshold.
