# Prometheus alert rules for chatty. They assume one cluster for each scrape job, and a job name that starts with
# "chatty". The servers wait before they report a passing problem, so the rules on problems need no `for`.
groups:
  - name: chatty
    rules:
      - alert: ChattyServerDown
        expr: up{job=~"chatty.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus can't scrape {{ $labels.instance }}."
          description: "Start the server, or check its log and its network."

      - alert: ChattyServerUnreachable
        expr: >-
          count by (job, peer) (
            chatty_link_up == 0 and on (job, server) chatty_problems{code="server_unreachable"} > 0
          )
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} is unreachable from {{ $value }} other servers."
          description: "Start {{ $labels.peer }}, or check its log and its network."

      - alert: ChattyNoQuorum
        expr: chatty_problems{code="no_quorum"} > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.server }} can't reach a majority of the servers."
          description: "Its new messages are not replicated. Start the other servers, or repair the network."

      - alert: ChattyServerBroken
        expr: chatty_problems{code=~"roster_conflict|log_forked|disk_full|disk_failing|disk_rolled_back|clock_wrong"} > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.server }} reports {{ $labels.code }}."
          description: "Run `chatty health` to see what to do."

      # All other codes, including those of later versions.
      - alert: ChattyNeedsAttention
        expr: >-
          chatty_problems{
            code!~"server_unreachable|no_quorum|roster_conflict|log_forked|disk_full|disk_failing|disk_rolled_back|clock_wrong"
          } > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.server }} reports {{ $labels.code }}."
          description: "Run `chatty health` to see what to do."

      - alert: ChattyDiskFillingUp
        expr: predict_linear(chatty_disk_free_bytes[6h], 3 * 86400) < chatty_disk_reserve_bytes
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.server }} will be full within three days."
          description: "Free some space, enlarge the volume, or limit retention."

      - alert: ChattyMemoryLow
        expr: chatty_warnings{code="memory_low"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Accounts, rooms, memberships and logs take over a quarter of the memory budget of {{ $labels.server }}."
          description: "Give the server more memory, and restart it."

      - alert: ChattyReplicationSlow
        expr: histogram_quantile(0.99, rate(chatty_replication_seconds_bucket[5m])) > 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Replication from {{ $labels.server }} takes over a second."
          description: "Look for a slow disk or a slow link on the dashboard."

      - alert: ChattyServerLagging
        expr: chatty_lag_events > 1000
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.server }} is {{ $value }} events behind the other servers."
          description: "Look for a slow disk or a slow link on the dashboard."
