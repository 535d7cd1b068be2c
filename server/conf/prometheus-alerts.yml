groups:
  - name: headrace
    rules:
      - alert: HeadraceNotReady
        expr: 'headrace_node_ready == 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A node is not ready; see /health for the cause'
      - alert: HeadraceNodeDown
        expr: 'up == 0 and on (job, instance) last_over_time(headrace_node_ready[1d])'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A node is not responding'
      - alert: HeadracePartitionFlapping
        expr: 'increase(headrace_partition_open_attempts_total[10m]) > 5'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'A partition is being reopened repeatedly; check the node log'
      - alert: HeadraceMetadataHeapHigh
        expr: 'max by (instance) (headrace_partition_heap_ratio) > 0.7'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Stream metadata is approaching its heap limit; delete streams or increase the heap size'
      - alert: HeadraceLogLatencyHigh
        expr: 'histogram_quantile(0.99, sum by (le, instance) (rate(headrace_log_append_seconds_bucket[5m]))) > 0.5'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'The p99 log append latency exceeds 500 ms; check the bookie disks'
      - alert: HeadraceBookieSuspect
        expr: 'max by (bookie, address) (headrace_bookie_suspect) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The bookie at {{ $labels.address }} is slow, unresponsive or stopped; check that machine'
      - alert: HeadraceReaderLagHigh
        expr: 'headrace_reader_group_lag_seconds > 900'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Reader group lag exceeds 15 minutes; see headrace reader-group describe'
      - alert: HeadraceReaderGroupStalled
        expr: 'headrace_reader_group_stalled_seconds >= 300'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'A reader group has readers but has not advanced for 5 minutes; see headrace reader-group describe'
      - alert: HeadraceDeadLettersPending
        expr: 'headrace_dead_letters_pending > 0'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Consumers could not process some events; see headrace dead-letter list {{ $labels.stream }}'
      - alert: HeadraceDiskSpaceLow
        expr: 'headrace_log_disk_free_bytes < 2e9'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The log disk is nearly full; writers will be blocked if free space keeps falling'
      - alert: HeadraceWritersBlocked
        expr: 'headrace_storage_writers_blocked > 0'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'Writers are blocked by the long-term storage backlog'
      - alert: HeadraceCommandsDropped
        expr: 'sum by (instance) (rate(headrace_bus_dropped_total[5m])) > 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Commands to other nodes are being dropped; check connectivity between nodes'
      - alert: HeadraceNodeUnreachable
        expr: 'headrace_cluster_unreachable_nodes > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A node cannot reach another node at its advertised address; see headrace cluster status'
      - alert: HeadraceClockSkew
        expr: 'abs(headrace_cluster_clock_offset_seconds) > 5'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Clock skew detected between a node and ZooKeeper'
      - alert: HeadraceEventLoopLagHigh
        expr: 'max by (instance) (headrace_loop_lag_seconds) > 1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Event loop lag exceeds one second; the node or its machine is overloaded'
      - alert: HeadracePartitionUnavailable
        expr: 'headrace_problems{kind="partition_unavailable"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A partition cannot be opened: fix the reported error, and first any bookie_awaited; if the partition log is lost, see headrace cluster rebuild --help'
      - alert: HeadraceCheckpointFailing
        expr: 'headrace_problems{kind="checkpoint_failing"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'A partition cannot store checkpoints, so its log keeps growing: check long-term storage and the local disk'
      - alert: HeadraceCheckpointCorrupt
        expr: 'headrace_problems{kind="checkpoint_corrupt"} > 0'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'A checkpoint file has no intact copy: keep the node running until it has stored new checkpoints, and check the storage'
      - alert: HeadraceNodeIsolated
        expr: 'headrace_problems{kind="node_isolated"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A running node accepts no connections from the other nodes: check its firewall, its host name and its advertised-bus setting'
      - alert: HeadraceDiskFailing
        expr: 'headrace_problems{kind="disk_failing"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A server''s disk is full or unresponsive: free up disk space, or repair the disk'
      - alert: HeadraceBookieMissing
        expr: 'headrace_problems{kind="bookie_missing"} > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A bookie that holds ledgers is not running: start the bookie, even with an empty disk; otherwise its ledgers are re-replicated to a spare bookie'
      - alert: HeadraceBookieSlow
        expr: 'headrace_problems{kind="bookie_slow"} > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A bookie is much slower than the others: check the disk, CPU and network of its machine; nodes avoid the bookie if a spare exists'
      - alert: HeadraceBookieUnresponsive
        expr: 'headrace_problems{kind="bookie_unresponsive"} > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A registered bookie does not respond: check the process, disk and network of its machine; stop a hung bookie, so that its ledgers are re-replicated'
      - alert: HeadraceBookieAwaited
        expr: 'headrace_problems{kind="bookie_awaited"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Partitions cannot recover without a missing bookie: start that bookie, or run headrace cluster recover to continue without it. That loses the latest acknowledged events if the disk of a running bookie was rolled back or lost synced writes'
      - alert: HeadraceBookiesUnreachable
        expr: 'headrace_problems{kind="bookies_unreachable"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A node cannot write to enough bookies: check the bookies and the node''s network; its partitions move to nodes that are not affected'
      - alert: HeadraceBookieReadOnly
        expr: 'headrace_problems{kind="bookie_read_only"} > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A bookie is read-only: free up disk space on the bookie, or expand its disk'
      - alert: HeadraceTooFewBookies
        expr: 'headrace_problems{kind="too_few_bookies"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Too few bookies are writable: start more bookies, or free up disk space on the existing ones'
      - alert: HeadraceBookiesFull
        expr: 'headrace_problems{kind="bookies_full"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The bookies are nearly full, so writers are paused: check that long-term storage accepts data, or give the bookies more disk space'
      - alert: HeadraceLedgersUnderReplicated
        expr: 'headrace_problems{kind="ledgers_under_replicated"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'A partition has under-replicated ledgers: do not stop another bookie until re-replication has finished; re-replication requires a spare writable bookie'
      - alert: HeadraceLedgersUnrecoverable
        expr: 'headrace_problems{kind="ledgers_unrecoverable"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A partition has ledgers with no usable replica: start the missing bookies, even with empty disks, or resolve bookie_awaited; if the partition still cannot be opened or read, see headrace cluster rebuild --help'
      - alert: HeadraceDataDamaged
        expr: 'headrace_problems{kind="data_damaged"} > 0'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'Stream data in long-term storage is corrupt or missing: see headrace damage list; restore the files from a backup, or run headrace damage skip'
      - alert: HeadraceCleaningBlocked
        expr: 'headrace_problems{kind="cleaning_blocked"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Retained journal files cannot be freed, so deleted data keeps using disk space: fix the reported error; the server retries automatically'
      - alert: HeadraceStorageFailing
        expr: 'headrace_problems{kind="storage_fails"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Long-term storage is failing, so new data stays in the log: restore access to the storage; writers are paused when the backlog reaches tier2-lag-mib'
      - alert: HeadraceCertificateExpiring
        expr: 'headrace_problems{kind="certificate_expiring"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'A certificate expires soon or has expired: replace the file with a renewed certificate; only a new CA requires a restart'
