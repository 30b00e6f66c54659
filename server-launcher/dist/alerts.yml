# Prometheus alerting rules. They assume one job per cluster, which scrapes /metrics on every node.
groups:
  - name: raftqueue
    rules:
      - alert: QueueNoLeader
        expr: max by (job) (raftqueue_leader) < 1 or (max by (job) (up) == 0 and on (job) last_over_time(raftqueue_build_info[7d]))
        for: 10s
        annotations: { summary: "No leader: sends and receives block or fail with 503. Restart the members that are down." }

      # "and up" leaves out an instance that service discovery has dropped, as after a scale-down.
      - alert: QueueNodeNotReady
        expr: (raftqueue_ready == 0 and raftqueue_removed == 0) or (up == 0 and on (job) last_over_time(raftqueue_build_info[7d])) or (avg_over_time(up[2m]) < 0.5 and up and on (job) last_over_time(raftqueue_build_info[7d]))
        for: 1m
        annotations: { summary: "{{ $labels.instance }} is not ready. Check its /readyz for the reason." }

      # Every node reports the problems of the cluster and its queues, so one alert stands for all. A restart ends sooner.
      - alert: QueueCriticalProblems
        expr: max by (job) (raftqueue_critical_problems and raftqueue_removed == 0) > 0
        for: 5m
        annotations: { summary: "The cluster has a critical problem. queue status names it, with its remedy." }

      - alert: QueueTwoClusters
        expr: count by (job) (count by (job, cluster) (raftqueue_node_info{cluster!=""})) > 1
        for: 30s
        annotations: { summary: "The nodes belong to different clusters, which share no messages. See \"A second cluster\" in server-launcher/docs/troubleshooting.md." }

      - alert: QueueNodeRemoved
        expr: raftqueue_removed == 1
        for: 1h
        annotations: { summary: "{{ $labels.instance }} was removed from its cluster but is still running. Stop it." }

      - alert: QueueOneMoreFailureStops
        expr: max by (job) (raftqueue_voters_reachable and raftqueue_leader == 1) <= floor(max by (job) (raftqueue_voters) / 2) + 1 and max by (job) (raftqueue_voters) > max by (job) (raftqueue_voters_reachable and raftqueue_leader == 1)
        for: 1m
        annotations: { summary: "Only a bare majority is up: one more failure stops the queue." }

      - alert: QueueDiskStalls
        expr: raftqueue_fsync_running_millis > 3000 or raftqueue_status_age_millis > 3000
        for: 5s
        annotations: { summary: "{{ $labels.instance }} has stalled: its disk hangs, or its process was paused or is overloaded." }

      - alert: QueueDamageNotRepaired
        expr: raftqueue_damaged_files + raftqueue_missing_bodies > 0
        for: 5m
        annotations: { summary: "{{ $labels.instance }} has damaged files that it could not repair from the other members. Start those that are down, and read its log." }

      - alert: QueueSlowDisk
        expr: raftqueue_fsync_p99_millis > 500
        for: 1m
        annotations: { summary: "The p99 fsync latency is above 500 ms on {{ $labels.instance }}." }

      - alert: QueueSlowCommits
        expr: histogram_quantile(0.99, sum by (job, le) (rate(raftqueue_commit_seconds_bucket[5m]))) > 1
        for: 5m
        annotations: { summary: "The p99 commit latency is above 1 s. Check the network and the disks." }

      - alert: QueueDiskNearlyFull
        expr: raftqueue_disk_free_bytes < 2 * raftqueue_disk_watermark_bytes
        annotations: { summary: "{{ $labels.instance }} is low on disk space, and sends will soon be rejected. Free up space." }

      # The subscribers of a topic share their messages in the log, but a snapshot transfer has a copy for each.
      - alert: QueueBacklogExceedsDisk
        expr: sum by (job, instance) (raftqueue_queue_bytes) > sum by (job, instance) (raftqueue_log_bytes + raftqueue_disk_free_bytes)
        for: 1m
        annotations: { summary: "The queues hold more than the disk of {{ $labels.instance }} could, so a backup or a catch-up from a snapshot would not fit. Consume or purge the largest subscribers, or enlarge the disks." }

      - alert: QueueSendsRefused
        expr: max by (job) (raftqueue_sends_refused) == 1
        for: 10s
        annotations: { summary: "Disks are nearly full, and sends fail with 507. /readyz lists the nodes that need space." }

      # The largest queue may change from scrape to scrape, so these rules wait for no duration.
      - alert: QueueHeapFillsUp
        expr: topk by (job) (1, max by (job, queue) (raftqueue_queue_heap_bytes)) and on (job) (raftqueue_state_heap_bytes >= 0.8 * raftqueue_state_heap_limit_bytes)
        annotations: { summary: "The heap is filling up, and {{ $labels.queue }} takes the most. queue status names the topic or tenant behind it." }

      - alert: QueueDiskFillsUp
        expr: topk by (job) (1, max by (job, queue) (raftqueue_queue_disk_bytes)) and on (job) (raftqueue_backlog_disk_bytes >= 0.8 * raftqueue_backlog_disk_limit_bytes and raftqueue_backlog_disk_bytes >= raftqueue_log_bytes / 8)
        annotations: { summary: "The disks are filling up, and {{ $labels.queue }} takes the most. queue status names its largest part and the remedy." }

      - alert: QueueDiskShareFull
        expr: max by (job, queue) (max_over_time(raftqueue_queue_disk_refused[1m])) == 1
        annotations: { summary: "{{ $labels.queue }} has used up its share of the disk, and its sends fail with 507." }

      - alert: QueueWaitsFillUp
        expr: topk by (job, instance) (1, max by (job, instance, queue) (raftqueue_queue_waiting_consumers)) and on (job, instance) (raftqueue_http_waits >= 0.8 * raftqueue_http_waits_limit)
        annotations: { summary: "{{ $labels.instance }} is running out of long polls, and {{ $labels.queue }} has the most." }

      - alert: QueueConnectionsFillUp
        expr: raftqueue_http_connections >= 0.8 * raftqueue_http_connections_limit
        annotations: { summary: "{{ $labels.instance }} is running out of HTTP connections. Let clients reuse them." }

      - alert: QueueCountNearLimit
        expr: max by (job) (raftqueue_queues / raftqueue_queues_limit) >= 0.8
        annotations: { summary: "The number of queues is near its limit. Delete unused ones; queue status names their commonest prefix." }

      - alert: QueueMemberLags
        expr: max by (job, member) (raftqueue_member_lag) > 10000
        for: 2m
        annotations: { summary: "{{ $labels.member }} is lagging behind the leader." }

      # A queue that delivers at half of its rate limit or more is expected to have a backlog.
      - alert: QueueNobodyTakes
        expr: max by (job, queue) (raftqueue_queue_oldest_age_millis) > 600000 unless on (job, queue) (max by (job, queue) (raftqueue_queue_rate_limit) > 0 and max by (job, queue) (increase(raftqueue_queue_acknowledged_total[10m]) + increase(raftqueue_queue_taken_total[10m])) >= floor(300 * max by (job, queue) (raftqueue_queue_rate_limit))) unless on (job, queue) label_replace(raftqueue_topic_published_total, "queue", "$1", "topic", "(.*)")
        annotations: { summary: "The oldest message in {{ $labels.queue }} has waited for over ten minutes. Check that its workers are running, and whether queue status names a limit of a tenant." }

      - alert: QueueGroupsBlocked
        expr: max by (job, queue) (min_over_time(raftqueue_queue_blocked[5m])) > 0 and max by (job, queue) (min_over_time(raftqueue_queue_oldest_age_millis[5m])) > 60000 and (max by (job, queue) (increase(raftqueue_queue_failed_total[10m])) > 0 or max by (job, queue) (increase(raftqueue_queue_acknowledged_total[5m])) == 0 unless on (job, queue) (raftqueue_queue_rate_limit > 0 and raftqueue_queue_rate_limit * 300 < 2))
        for: 1m
        annotations: { summary: "Messages in {{ $labels.queue }} are stuck behind an earlier message of their group. queue status names the message and its error." }

      - alert: QueueDeliveriesFail
        expr: max by (job, queue) (increase(raftqueue_queue_failed_total[10m])) > max by (job, queue) (increase(raftqueue_queue_acknowledged_total[10m])) and max by (job, queue) (increase(raftqueue_queue_failed_total[10m])) >= 3
        for: 2m
        annotations: { summary: "Most deliveries of {{ $labels.queue }} fail. queue status names the error; fix the consumers, or pause the queue." }

      # A queue at its limit is admitted again whenever it has settled a message, so these two gauges may alternate.
      - alert: QueueLeasesRefused
        expr: max by (job, queue) (max_over_time(raftqueue_queue_leases_refused[1m])) == 1
        for: 10s
        annotations: { summary: "{{ $labels.queue }} has used up its share of the heap, and its workers get only retries. queue status names its largest part and the remedy." }

      - alert: QueueHeapShareFull
        expr: max by (job, queue) (max_over_time(raftqueue_queue_sends_refused[1m])) == 1
        for: 10s
        annotations: { summary: "{{ $labels.queue }} has used up its share of the heap, and sends with a delay, group, priority, name, tenant or key are refused. queue status names its largest part and the remedy." }

      # A subscriber at its limit has room whenever it has settled a message, so the gauge may alternate.
      - alert: QueueSubscriberBlocks
        expr: max by (job, topic, subscriber) (max_over_time(raftqueue_subscription_blocking[1m])) == 1 or max by (job, topic, subscriber) (increase(raftqueue_subscription_refused_total[5m])) > 0
        for: 10s
        annotations: { summary: "Subscriber {{ $labels.subscriber }} refuses sends to topic {{ $labels.topic }}, so no subscriber gets them. Consume its messages, or raise its limits." }

      - alert: QueueSubscriberDrops
        expr: max by (job, topic, subscriber) (increase(raftqueue_subscription_dropped_total[5m])) > 0
        annotations: { summary: "Subscriber {{ $labels.subscriber }} is full, and misses messages of topic {{ $labels.topic }}. Consume its messages, or raise its limits." }

      - alert: QueueTopicHoldsMessages
        expr: max by (job, queue) (raftqueue_queue_oldest_age_millis) > 600000 and on (job, queue) label_replace(raftqueue_topic_published_total, "queue", "$1", "topic", "(.*)")
        annotations: { summary: "Topic {{ $labels.queue }} still holds messages that no subscriber got. The command queue move {{ $labels.queue }} {{ $labels.queue }} passes them on." }

      - alert: QueueClocksDiffer
        expr: max by (job) (raftqueue_clock_seconds - timestamp(raftqueue_clock_seconds)) - min by (job) (raftqueue_clock_seconds - timestamp(raftqueue_clock_seconds)) > 5
        for: 5m
        annotations: { summary: "The members' clocks differ by more than 5 s, which skews sentAt and the age of the oldest message." }

      - alert: QueueDeadMessages
        expr: max by (job, queue) (raftqueue_queue_dead) > 0
        annotations: { summary: "{{ $labels.queue }} has dead letters. GET /queues/{{ $labels.queue }}/messages?state=dead shows the reasons." }

      - alert: QueueDeadMessagesMoved
        expr: max by (job, queue) (raftqueue_queue_dead_moved) > 0
        for: 1m
        annotations: { summary: "Dead letters of {{ $labels.queue }} wait in its dead-letter queue. The command queue errors {{ $labels.queue }} shows the reasons." }

      - alert: QueueElectionsAgainAndAgain
        expr: max by (job) (increase(raftqueue_leader_changes[10m])) > 5
        annotations: { summary: "The leader changes frequently. Check the network and the disks." }

      - alert: QueueRequestsFail
        expr: sum by (job) (rate(raftqueue_http_responses_total{code=~"5.."}[5m])) > 0.1
        for: 1m
        annotations: { summary: "Requests are failing with 5xx. Check the error responses for the cause." }

      - alert: QueueNodeRestartsAgainAndAgain
        expr: changes(process_start_time_seconds[10m]) > 3 and on (job) last_over_time(raftqueue_build_info[7d])
        annotations: { summary: "{{ $labels.instance }} keeps restarting. Check its log." }

      - alert: QueueCertificateExpires
        expr: max by (job, instance) (raftqueue_certificate_expiring) == 1
        annotations: { summary: "The certificate of {{ $labels.instance }} expires soon. Renew it." }

      - alert: QueueMixedReleases
        expr: count by (job) (count by (job, version) (raftqueue_build_info)) > 1
        for: 1d
        annotations: { summary: "The members run different releases. Finish the upgrade." }
