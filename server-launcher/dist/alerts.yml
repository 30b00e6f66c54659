# Rules for Prometheus, for a job that scrapes /metrics of every node. One job is one cluster.
groups:
  - name: raftqueue
    rules:
      - alert: QueueNoLeader
        expr: max by (job) (raftqueue_leader) < 1 or (max by (job) (up) == 0 and on (job) last_over_time(raftqueue_build_info[7d]))
        for: 10s
        annotations: { summary: "No node leads: sends and receives wait or answer 503. Bring members back." }

      - alert: QueueNodeNotReady
        expr: (raftqueue_ready == 0 and raftqueue_removed == 0) or (up == 0 and on (job) last_over_time(raftqueue_build_info[7d])) or (avg_over_time(up[2m]) < 0.5 and on (job) last_over_time(raftqueue_build_info[7d]))
        for: 1m
        annotations: { summary: "{{ $labels.instance }} cannot serve: its /readyz says why." }

      - alert: QueueTwoClusters
        expr: count by (job) (count by (job, cluster) (raftqueue_node_info{cluster!=""})) > 1
        for: 30s
        annotations: { summary: "The nodes are in different clusters, and no message of one is in the other: see \"A second cluster\" in server-launcher/docs/troubleshooting.md." }

      - alert: QueueNodeRemoved
        expr: raftqueue_removed == 1
        for: 1h
        annotations: { summary: "{{ $labels.instance }} was removed from its cluster and runs still: stop it." }

      - alert: QueueOneMoreFailureStops
        expr: max by (job) (raftqueue_voters_reachable and raftqueue_leader == 1) <= floor(max by (job) (raftqueue_voters) / 2) + 1 and max by (job) (raftqueue_voters) > max by (job) (raftqueue_voters_reachable and raftqueue_leader == 1)
        for: 1m
        annotations: { summary: "Just a majority is up: one more failure stops the queue." }

      - alert: QueueDiskStalls
        expr: raftqueue_fsync_running_millis > 3000 or raftqueue_status_age_millis > 3000
        for: 5s
        annotations: { summary: "The disk of {{ $labels.instance }} does not answer." }

      - alert: QueueSlowDisk
        expr: raftqueue_fsync_p99_millis > 500
        for: 1m
        annotations: { summary: "One fsync in a hundred takes over half a second on {{ $labels.instance }}." }

      - alert: QueueSlowCommits
        expr: histogram_quantile(0.99, sum by (job, le) (rate(raftqueue_commit_seconds_bucket[5m]))) > 1
        for: 5m
        annotations: { summary: "One batch of commands in a hundred takes over a second: look at the network and the disks." }

      - alert: QueueDiskNearlyFull
        expr: raftqueue_disk_free_bytes < 2 * raftqueue_disk_watermark_bytes
        annotations: { summary: "Sends will soon be refused: {{ $labels.instance }} needs room." }

      - alert: QueueSendsRefused
        expr: max by (job) (raftqueue_sends_refused) == 1
        for: 10s
        annotations: { summary: "Disks are nearly full, and sends answer 507: /readyz names the nodes that need room." }

      - alert: QueueMemberLags
        expr: max by (job, member) (raftqueue_member_lag) > 10000
        for: 2m
        annotations: { summary: "{{ $labels.member }} does not keep up." }

      - alert: QueueNobodyTakes
        expr: max by (job, queue) (raftqueue_queue_oldest_age_millis) > 600000
        annotations: { summary: "The oldest message of {{ $labels.queue }} has waited for ten minutes." }

      - alert: QueueClocksDiffer
        expr: max by (job) (raftqueue_clock_seconds - timestamp(raftqueue_clock_seconds)) - min by (job) (raftqueue_clock_seconds - timestamp(raftqueue_clock_seconds)) > 5
        for: 5m
        annotations: { summary: "The members' clocks differ by seconds: sentAt and the age of the oldest message are wrong by as much." }

      - alert: QueueDeadMessages
        expr: max by (job, queue) (raftqueue_queue_dead) > 0
        annotations: { summary: "Messages of {{ $labels.queue }} were set aside: GET /queues/{{ $labels.queue }}/messages?state=dead says why." }

      - alert: QueueElectionsAgainAndAgain
        expr: max by (job) (increase(raftqueue_leader_changes[10m])) > 5
        annotations: { summary: "The leader changes often: look at the network and the disks." }

      - alert: QueueRequestsFail
        expr: sum by (job) (rate(raftqueue_http_responses_total{code=~"5.."}[5m])) > 0.1
        for: 1m
        annotations: { summary: "Requests fail: their answers say why." }

      - alert: QueueNodeRestartsAgainAndAgain
        expr: changes(process_start_time_seconds[10m]) > 3 and on (job) last_over_time(raftqueue_build_info[7d])
        annotations: { summary: "{{ $labels.instance }} starts again and again: see its log." }

      - alert: QueueCertificateExpires
        expr: min by (job, instance) (raftqueue_certificate_days_left) < 21
        annotations: { summary: "The certificate of {{ $labels.instance }} expires in less than three weeks: put a new one in its place." }

      - alert: QueueMixedReleases
        expr: count by (job) (count by (job, version) (raftqueue_build_info)) > 1
        for: 1d
        annotations: { summary: "Not all members run the same release: end the upgrade." }
