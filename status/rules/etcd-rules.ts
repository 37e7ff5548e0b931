import type { EtcdFact, Facts } from "../facts.ts";
import { type Finding, failure, warning } from "../finding.ts";

/** The database size at which a warning is reported: three quarters of etcd's default quota. */
const databaseBytesMax = 1.5 * 1024 ** 3;

/** Rules for servers that keep their log in etcd (`-engine`). */
export const etcdRules: readonly ((facts: Facts) => readonly Finding[])[] = [findEtcdFailure, findLargeDatabase];

function findEtcdFailure({ etcd, leader }: Facts): readonly Finding[] {
	if (etcd === undefined || (etcd.isReachable && !etcd.hasNoSpace)) return [];

	// Without a leader, `describeNoLeaderOnEtcd` reports the same failure.
	if (leader === "") return [];

	return [describeEtcdFailure(etcd, etcd.isReachable ? "nothing can be written" : "writes will fail soon")];
}

/** Warns before etcd runs out of space. Once it has, `findEtcdFailure` reports that instead. */
function findLargeDatabase({ etcd }: Facts): readonly Finding[] {
	if (etcd === undefined || etcd.hasNoSpace || etcd.databaseBytes < databaseBytesMax) return [];

	return [
		warning(
			"etcd-database-large",
			`etcd's database has grown to ${Math.round(etcd.databaseBytes / 1024 ** 2)} MiB; etcd rejects all writes above its quota (2 GiB by default)`,
			"start etcd with --auto-compaction-retention=1h, run etcdctl defrag for each member, or raise --quota-backend-bytes",
		),
	];
}

/** Returns the problem to report when a cluster on etcd has no leader. */
export function describeNoLeaderOnEtcd({ etcd }: Pick<Facts, "etcd">): Finding {
	if (etcd !== undefined && (!etcd.isReachable || etcd.hasNoSpace))
		return describeEtcdFailure(etcd, "no leader can be elected");

	return failure(
		"no-leader",
		"there is no leader, so nothing can be written",
		"after a failure, another server takes over once the lease expires (engine_lease), so try again. If the problem persists, check the servers' logs, and check etcd with etcdctl endpoint health",
	);
}

/** Describes why etcd is unusable. `consequence` completes the sentence after "so". */
function describeEtcdFailure(etcd: EtcdFact, consequence: string): Finding {
	if (etcd.isRefused)
		return failure(
			"etcd-refused",
			`etcd rejects this server, so ${consequence}`,
			"correct the options engine_user, engine_password_file and engine_tls, or the user's role in etcd. The server's log has the reason. If you change options, restart the servers one at a time",
		);

	if (!etcd.isReachable)
		return failure(
			"etcd-unreachable",
			`etcd is not responding to this server, so ${consequence}`,
			"check etcd with etcdctl endpoint health, and the network between the servers and etcd. Stale reads and DNS keep working in the meantime; do not restart the servers, because they would be unable to respond until etcd is back",
		);

	return failure(
		"etcd-no-space",
		`etcd is out of space, so ${consequence}`,
		'compact and defragment etcd (etcdctl compact, etcdctl defrag), then run "etcdctl alarm disarm"',
	);
}
