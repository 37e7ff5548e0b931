#!/bin/bash
# Patroni elects the primary of two PostgreSQL servers through disco. The last line is `N passed, N failed`.
source test/peers/lib.sh
start_agent
postgres=$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)

start_patroni() {
	cat >"$1.yml" <<-END
		scope: db
		name: member$1
		consul: { host: "127.0.0.1:8500", register_service: true, service_check_interval: 1s }
		restapi: { listen: "127.0.0.1:1$1", connect_address: "127.0.0.1:1$1" }
		bootstrap:
		  dcs: { ttl: 20, loop_wait: 2, retry_timeout: 5 }
		  initdb: [auth: trust, no-sync]
		postgresql:
		  listen: 127.0.0.1:$1
		  connect_address: 127.0.0.1:$1
		  data_dir: $work/$1
		  bin_dir: $postgres
		  pgpass: $work/$1.pgpass
		  parameters: { unix_socket_directories: $work }
		  authentication: { superuser: { username: postgres }, replication: { username: replicator, password: unused } }
	END
	setpriv --reuid=nobody --regid=nogroup --clear-groups patroni "$1.yml" >"$1.log" 2>&1 &
}
sql() { "$postgres/psql" -qAt -h 127.0.0.1 -p "$1" -U postgres -c "$2"; }

start_patroni 5432
first=$!
check "the first member becomes the primary" within prints 5432 healthy db master
start_patroni 5433
check "the second one becomes a replica" within prints 5433 healthy db replica
check "the primary accepts a write" sql 5432 "create table t as select 'kept' as v"
check "the replica has it" within prints kept sql 5433 "select v from t"
kill -KILL $first
kill -QUIT "$(head -n 1 5432/postmaster.pid)"
check "the replica takes over when the primary's session expires" within prints 5433 healthy db master
check "it accepts a write" within sql 5433 "insert into t values ('new')"
finish
