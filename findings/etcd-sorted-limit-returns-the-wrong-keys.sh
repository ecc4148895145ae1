#!/usr/bin/env bash
# `etcdctl get --sort-by CREATE --limit N` does not return the N oldest keys, unless the default order is also spelled out.
#
# Versions: etcd and etcdctl 3.4.16 (conda-forge).
# Expected: the help describes --order as "ASCEND by default", so `--order ASCEND` changes nothing, and a limit returns the beginning
#   of the unlimited result.
# Happens: without --order, the server reads only the first N + 1 keys in key order, sorts those, and returns N of them. Without a
#   limit, the same request is sorted correctly. Sorting by MODIFY and by VALUE has the same problem.
# Why it matters: a queue that takes its oldest entry this way is correct with up to two entries. With a backlog, it takes the entries
#   out of order, and an old entry with a high key can wait forever. The response is sorted, so it looks right.
# Seen:
#   --sort-by CREATE: 1st 2nd 3rd 4th 5th
#   --sort-by CREATE --limit 1: 4th
#   --sort-by CREATE --limit 2: 3rd 4th
#   --sort-by CREATE --limit 2 --order ASCEND: 1st 2nd
#   --sort-by MODIFY --limit 1: 4th
#   --sort-by VALUE --limit 1: 4th
set -euo pipefail
dir=$(mktemp -d) && trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27379}
micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 >"$dir/install.log" 2>&1 || { cat "$dir/install.log"; exit 2; }
cd "$dir"
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://127.0.0.1:$port PATH=$dir/env/bin:$PATH

etcd --listen-client-urls "$ETCDCTL_ENDPOINTS" --advertise-client-urls "$ETCDCTL_ENDPOINTS" \
  --listen-peer-urls "http://127.0.0.1:$((port + 1))" >etcd.log 2>&1 &
for _ in $(seq 60); do etcdctl get x >/dev/null 2>&1 && break; sleep 0.5; done
for job in e=1st d=2nd c=3rd b=4th a=5th; do etcdctl put "queue/${job%=*}" "${job#*=}" >/dev/null; done

show() { echo "$*: $(etcdctl get queue/ --prefix --print-value-only "$@" | xargs)"; }
{
  show --sort-by CREATE
  show --sort-by CREATE --limit 1
  show --sort-by CREATE --limit 2
  show --sort-by CREATE --limit 2 --order ASCEND
  show --sort-by MODIFY --limit 1
  show --sort-by VALUE --limit 1
} >seen
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
--sort-by CREATE: 1st 2nd 3rd 4th 5th
--sort-by CREATE --limit 1: 4th
--sort-by CREATE --limit 2: 3rd 4th
--sort-by CREATE --limit 2 --order ASCEND: 1st 2nd
--sort-by MODIFY --limit 1: 4th
--sort-by VALUE --limit 1: 4th
SEEN
