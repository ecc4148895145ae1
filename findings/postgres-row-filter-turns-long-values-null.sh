#!/usr/bin/env bash
# PostgreSQL: a row that is updated into a publication's row filter reaches the subscriber with NULL for its long values.
#
# Versions: postgresql 18.6 (conda-forge).
# Expected: when the old row fails the filter and the new one passes, the subscriber is sent an insert of the new row.
# Happens: it is, but a value that is stored outside the row (from about 2 kB on, after compression) and that the update did
#   not touch is not in the log. It is sent as "unchanged", and the subscriber, which has no older row, stores NULL. Short values
#   arrive, and so do long ones of a row that is inserted into the filter, or with REPLICA IDENTITY FULL. No error is counted.
#   Patches for this were under discussion on the project's list in August 2026.
# Why it matters: moving a document to another region or tenant is the plain use of such a filter. Row counts and keys agree,
#   tests with short texts pass, and only the big documents are empty.
# Seen:
#   publisher: keyed, moved long: 6400
#   publisher: keyed, moved short: 320
#   publisher: keyed, put there long: 6400
#   publisher: whole, moved long: 6400
#   subscriber: keyed, moved long: NULL
#   subscriber: keyed, moved short: 320
#   subscriber: keyed, put there long: 6400
#   subscriber: whole, moved long: 6400
#   errors of the subscription: 0
set -euo pipefail
servers=()
dir=$(mktemp -d) && trap 'kill -INT "${servers[@]}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-23120}
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge postgresql=18.6 >install.log 2>&1 || { cat install.log; exit 2; }

# The server does not run as root.
as=()
mkdir data
if ((EUID == 0)); then
  chmod 755 . && chown nobody data
  as=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups)
fi
sql() { env/bin/psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p $((port + $1)) -U demo postgres -c "$2"; }
await() {
  for _ in $(seq 120); do [[ $(sql "$1" "$2" 2>&1) == t ]] && return; sleep 0.5; done
  echo "never true: $2"; cat ./*.log; exit 2
}
for n in 0 1; do
  "${as[@]}" env/bin/initdb -N -A trust -U demo -D "data/$n" >"$n.log" 2>&1
  "${as[@]}" env/bin/postgres -D "data/$n" -h 127.0.0.1 -p $((port + n)) -k '' -c wal_level=logical >>"$n.log" 2>&1 &
  servers+=($!)
  await $n 'select true'
  sql $n 'create table keyed (name text, region text, body text, primary key (name, region));
          create table whole (like keyed including all); alter table whole replica identity full'
done
sql 0 "create publication west for table keyed where (region = 'west'), whole where (region = 'west')"
sql 1 "create subscription west connection 'host=127.0.0.1 port=$port user=demo dbname=postgres' publication west" 2>>1.log
await 1 "select bool_and(srsubstate = 'r') from pg_subscription_rel"

sql 0 "create function words(n int) returns text return (select string_agg(md5(i::text), '') from generate_series(1, n) i);
       insert into keyed values ('moved short', 'east', words(10)), ('moved long', 'east', words(200)), ('put there long', 'west', words(200));
       insert into whole values ('moved long', 'east', words(200))"
sql 0 "update keyed set region = 'west' where region = 'east'; update whole set region = 'west'"
await 1 'select count(*) = 1 from whole'

lengths="select format('%s, %s: %s', tab, name, coalesce(length(body)::text, 'NULL'))
         from (select 'keyed' tab, * from keyed union all select 'whole', * from whole) both_tables order by tab, name"
{
  sql 0 "$lengths" | sed 's/^/publisher: /'
  sql 1 "$lengths" | sed 's/^/subscriber: /'
  echo "errors of the subscription: $(sql 1 'select apply_error_count + sync_error_count from pg_stat_subscription_stats')"
} | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
publisher: keyed, moved long: 6400
publisher: keyed, moved short: 320
publisher: keyed, put there long: 6400
publisher: whole, moved long: 6400
subscriber: keyed, moved long: NULL
subscriber: keyed, moved short: 320
subscriber: keyed, put there long: 6400
subscriber: whole, moved long: 6400
errors of the subscription: 0
SEEN
