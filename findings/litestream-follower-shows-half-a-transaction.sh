#!/usr/bin/env bash
# Litestream: a connection that stays open on a read replica sees half of a transaction.
#
# Versions: litestream 0.5.10, sqlite 3.53.4 (both conda-forge).
# Expected: `restore -f` keeps a database file up to date for read-only connections, and each query sees whole transactions.
# Happens: a transfer of 30 between two tables has been applied to the file, and a new connection sees it. A connection that had
#   read the first table earlier returns its old value together with the new value of the second, in one SELECT. SQLite keeps its
#   page cache while the change counter in page 1 stays the same. Litestream changes that counter only if page 1 is among the
#   shipped pages, and an update in place does not touch page 1. The connection recovers when a later write grows the file.
# Why it matters: applications keep their connections in a pool, so they can read a state that never existed on the primary, without
#   an error. A check from the command line opens a new connection and finds nothing wrong. Open a connection for each read.
# Seen:
#   before the transfer, open connection: checking 100
#   after the transfer, new connection: checking 70, savings 30, total 100
#   after the transfer, open connection: checking 100, savings 30, total 130
#   after the file has grown, open connection: checking 70, savings 30, total 100
set -euo pipefail
processes=()
dir=$(mktemp -d) && trap 'kill "${processes[@]}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge litestream=0.5.10 sqlite=3.53.4 >install.log 2>&1 || { cat install.log; exit 2; }

primary() { env/bin/sqlite3 -cmd '.timeout 10000' primary.db "$1" >/dev/null; }
reader=(env/bin/sqlite3 -readonly -cmd '.timeout 10000' follower.db)
new_connection() { "${reader[@]}" "$1"; }
open_connection() {
  local row
  echo "$1;" >&"${pooled[1]}"
  read -r -t 20 row <&"${pooled[0]}"
  echo "$row"
}
await() {
  for _ in $(seq 150); do "$@" >/dev/null 2>&1 && return; sleep 0.2; done
  echo "timed out waiting for: $*" >&2; cat ./*.log >&2; exit 2
}
replicated() { [[ $(new_connection "$1") == 1 ]]; }

primary 'pragma journal_mode = wal;
         create table checking(n); insert into checking values (100);
         create table savings(n); insert into savings values (0)'
env/bin/litestream replicate primary.db "file://$dir/archive" >replicate.log 2>&1 &
processes+=($!)
await compgen -G 'archive/ltx/0/*.ltx'
env/bin/litestream restore -f -o follower.db "file://$dir/archive" >follow.log 2>&1 &
processes+=($!)
await grep -q 'entering follow mode' follow.log
# The follower applies one change before the first reader connects, as it would have in normal operation.
primary 'create table filler(bytes)'
await grep -q 'applied updates' follow.log
await replicated 'select count(*) = 0 from filler'

coproc pooled { exec "${reader[@]}"; }
processes+=($!)
balances="select format('checking %d, savings %d, total %d', c.n, s.n, c.n + s.n) from checking c, savings s"
{
  echo "before the transfer, open connection: checking $(open_connection 'select n from checking')"
  primary 'begin; update checking set n = n - 30; update savings set n = n + 30; commit'
  await replicated 'select n = 30 from savings'
  echo "after the transfer, new connection: $(new_connection "$balances")"
  echo "after the transfer, open connection: $(open_connection "$balances")"
  primary 'insert into filler values (zeroblob(10000))'
  await replicated 'select count(*) = 1 from filler'
  echo "after the file has grown, open connection: $(open_connection "$balances")"
} >seen
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
before the transfer, open connection: checking 100
after the transfer, new connection: checking 70, savings 30, total 100
after the transfer, open connection: checking 100, savings 30, total 130
after the file has grown, open connection: checking 70, savings 30, total 100
SEEN
